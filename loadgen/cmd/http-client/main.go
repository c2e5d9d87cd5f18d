// Command http-client loads a server whose HTTP API a Makefile describes.
package main

import (
	"os"

	"raftrig/internal/cmd/httpcmd"
)

func main() { os.Exit(httpcmd.Main(os.Args[1:], os.Stdout, os.Stderr)) }
