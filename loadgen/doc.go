// Package loadgen generates load in an open or a closed loop, measures it, and reports how far
// the result can be trusted. It knows no product.
//
// A [Rig] runs a [Config] against the clients that a product provides. The load is shared among
// lanes. A lane is one goroutine on a thread of its own, with one [Client], and has no lock,
// channel or allocation on the path of a request.
//
// # Open and closed loop
//
// In an open loop, arrival times are computed from one origin, and no reply can move them. Latency
// starts at the scheduled time, so there is no coordinated omission. A lane that falls behind sends
// all that is due, and records the delay as schedule lag. A request that finds no free slot or no
// leader is dropped by the rig, and counted.
//
// In a closed loop, each of a fixed number of threads sends its next request when the previous one
// has ended. Latency starts at the send, and includes the time blocked by back-pressure.
//
// # The measured window
//
// A run has a warm-up, a measured window and a drain. A request is measured if it was scheduled
// (in a closed loop, sent) within the window, whenever its reply comes. Percentiles rank a request
// that was offered and not acknowledged above all that were.
//
// # The parts of a lane
//
// Start reading at lane.go, which is the loop over these parts:
//
//	schedule_open.go    sends at the arrival times of arrivals.go, and drops what it cannot send
//	schedule_closed.go  sends when a reply has come, and times back-pressure with backpressure.go
//	pacer.go            spins or parks between sends; coalescer.go lets close arrivals share a write
//	outstanding.go      holds the requests that have not ended, and the queue of unsent ones
//	window.go           divides time into warm-up, measured window and drain
//	sender.go           gives each request an operation, and hands it to the client
//	meter.go            counts what became of each request, in the histograms of recorder.go
//
// # The verdict
//
// [Judge] checks a result against [Limits]. A large MAX_INFLIGHT and DRAIN_TIMEOUT let a system
// acknowledge every request eventually, so it also judges an open loop by its queue; trend.go has
// the two tests.
//
// README.md lists the packages around this one.
package loadgen
