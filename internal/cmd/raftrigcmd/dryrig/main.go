// Command dryrig is raftrig for tests that start no nodes. It hands each request to the fleet to
// a script in bin/fleet.
package main

import (
	"raftrig/internal/cmd/raftrigcmd"
	"raftrig/internal/fleet/control/controltest"
	"raftrig/internal/system/envargs"
)

func main() {
	controltest.UseScript()
	envargs.Restore()
	raftrigcmd.Main()
}
