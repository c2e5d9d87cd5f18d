package loadgen

// LogGrower is a System whose nodes, with Memory
// durability, keep every request in /dev/shm until they stop. The client then
// refuses an open-loop run that would not fit.
type LogGrower interface {
	// LogBytes is what a request with a payload of size bytes adds on each node.
	LogBytes(size int) int
}
