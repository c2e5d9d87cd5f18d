package hashiraft

import (
	"sync"

	"github.com/hashicorp/raft"

	"raftrig/gateway"
)

// maxCallers bounds the goroutines of callers. The stock library replicates 128 entries at
// a time, so further proposals would only wait in another place.
const maxCallers = 4096

// callers submits each proposal from a goroutine of its own, as the RPC handlers of Consul
// and Nomad do. Without BatchApplyCh the library groups only the callers that are blocked
// in Apply, so a single one gets one entry per sync. Their order in the log is arbitrary.
type callers struct {
	room chan struct{} // a token per goroutine

	mu   sync.Mutex
	open map[*byte]ended // proposals without an end, by the first byte of the command
}

func newCallers() *callers {
	return &callers{room: make(chan struct{}, maxCallers), open: make(map[*byte]ended)}
}

// submit implements submitter.
func (c *callers) submit(batch []gateway.Proposal, sink gateway.Sink, apply applyFunc) {
	for _, p := range batch {
		c.room <- struct{}{}
		c.mu.Lock()
		c.open[&p.Command[0]] = ended{sink: sink, id: p.ID, timed: p.Timed}
		c.mu.Unlock()
		go func() {
			err := apply(p.Command, 0).Error()
			<-c.room
			if e, ok := c.take(&p.Command[0]); ok { // otherwise applied has ended it
				e.sink.Done(e.id, endOf(err), err)
			}
		}()
	}
}

// take returns a proposal to the first who asks, who has to end it.
func (c *callers) take(first *byte) (ended, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.open[first]
	delete(c.open, first)
	return e, ok
}

// applied implements submitter. Ending proposals here keeps them in the order of the log,
// which the latency breakdown requires.
func (c *callers) applied(logs []*raft.Log) {
	if c.empty() {
		return
	}
	for _, log := range logs {
		if len(log.Data) == 0 {
			continue
		}
		if e, ok := c.take(&log.Data[0]); ok {
			e.entry = log.Index
			e.applied()
		}
	}
}

// drain implements submitter.
func (c *callers) drain(err error) {
	c.mu.Lock()
	left := c.open
	c.open = make(map[*byte]ended)
	c.mu.Unlock()
	for _, e := range left {
		e.sink.Done(e.id, gateway.Uncertain, err)
	}
}

// empty implements submitter.
func (c *callers) empty() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open) == 0
}
