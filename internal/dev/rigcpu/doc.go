// Package rigcpu has the benchmarks of the CPU time that the client and the emulator take from the
// servers at a few thousand requests per second. They require root, an idle host and make build.
//
//	go test ./internal/dev/rigcpu -bench Loads -benchtime 5x -baseline OTHER_CHECKOUT -seed 1
//	go test ./internal/dev/rigcpu -bench ClientFloor -benchtime 5x
//
// An iteration is one interleaved pair of runs.
package rigcpu
