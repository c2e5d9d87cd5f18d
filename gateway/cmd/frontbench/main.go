// Command frontbench measures the common front ends with no Raft behind them.
package main

import (
	"os"

	"raftrig/gateway/internal/frontbench"
)

func main() { os.Exit(frontbench.Main(os.Args[1:], os.Stdout, os.Stderr)) }
