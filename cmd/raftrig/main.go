// Command raftrig load-tests Raft implementations; see raftrig help.
package main

import (
	"raftrig/internal/cmd/raftrigcmd"
	"raftrig/internal/system/envargs"
)

func main() {
	envargs.Restore()
	raftrigcmd.Main()
}
