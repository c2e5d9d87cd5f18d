// Command common-client loads any library behind the common front end.
package main

import (
	"os"

	"raftrig/internal/cmd/commoncmd"
)

func main() { os.Exit(commoncmd.Main(os.Args[1:], os.Stdout, os.Stderr)) }
