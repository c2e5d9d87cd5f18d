// Command bench times each feature beside a floor or a peer; see bench -help.
package main

import "raftrig/internal/cmd/benchcmd"

func main() { benchcmd.Main() }
