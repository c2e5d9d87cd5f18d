// Command pack prepares the programs of an installation for scripts/package.sh.
package main

import (
	"os"

	"raftrig/internal/cmd/packcmd"
)

func main() { os.Exit(packcmd.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr)) }
