package loadgen

import "raftrig/internal/workload"

// slot holds one outstanding request. Its index is the id by which the client knows the request.
type slot struct {
	due    int64 // its scheduled time; in a closed loop, the end of the thread's previous request
	start  int64 // when its latency starts, which the schedule decides
	sentAt int64 // when it was handed to the client
	// The operation is chosen when the request is sent.
	number uint64 // of a write
	after  uint64 // the highest position in the system's order of writes that had been acknowledged by then
	key    uint32
	kind   Kind
	verb   workload.Verb

	phase phase
	state slotState
}

type slotState uint8

const (
	slotFree     slotState = iota
	slotUnsent             // due, but not yet accepted by the client
	slotInFlight           // accepted, but not yet completed
)

// outstanding is a lane's requests that are due and have not ended. Its slots are allocated once,
// and their number is the lane's share of MAX_INFLIGHT, or of THREADS in a closed loop.
type outstanding struct {
	slots []slot
	free  deque
	// queue has the unsent requests in the order in which they became due.
	queue deque
	// rotate uses all ids in turn, because an id selects the connection and all must be loaded.
	// With one connection, or one per request, the last id to be freed is reused: it is in the cache.
	rotate bool
}

func newOutstanding(c Config, lane int) *outstanding {
	n := c.share(c.Outstanding(), lane)
	o := &outstanding{
		slots: make([]slot, n), free: newDeque(n), queue: newDeque(n),
		rotate: c.Conns > c.Lanes && c.Conns < c.Outstanding(),
	}
	for id := n - 1; id >= 0; id-- {
		o.free.pushBack(uint32(id))
	}
	return o
}

// len counts the requests that are in flight or unsent.
func (o *outstanding) len() int { return len(o.slots) - o.free.len() }

func (o *outstanding) full() bool { return o.free.len() == 0 }

func (o *outstanding) overHalfFull() bool { return 2*o.free.len() < len(o.slots) }

func (o *outstanding) slot(id uint32) *slot { return &o.slots[id] }

// inFlight returns nil unless the client has accepted a request with that id, and not completed it.
func (o *outstanding) inFlight(id uint32) *slot {
	if int(id) >= len(o.slots) || o.slots[id].state != slotInFlight {
		return nil
	}
	return &o.slots[id]
}

// add gives an unsent request a slot, of which one must be free. It does not queue the request.
func (o *outstanding) add(due int64, phase phase) (id uint32) {
	if o.rotate {
		id = o.free.popFront()
	} else {
		id = o.free.popBack()
	}
	s := &o.slots[id]
	s.state, s.due, s.phase = slotUnsent, due, phase
	return id
}

// queueAll queues a request in every free slot.
func (o *outstanding) queueAll(due int64) {
	for !o.full() {
		o.requeue(o.free.popBack(), due)
	}
}

// requeue keeps a slot for another request, and queues that.
func (o *outstanding) requeue(id uint32, due int64) {
	s := &o.slots[id]
	s.state, s.due = slotUnsent, due
	o.queue.pushBack(id)
}

func (o *outstanding) release(id uint32) {
	o.slots[id].state = slotFree
	o.free.pushBack(id)
}

// deque is a ring buffer of ids. It has room for every slot, so it checks neither end.
type deque struct {
	ids        []uint32
	head, size int
}

func newDeque(n int) deque { return deque{ids: make([]uint32, n)} }

func (d *deque) len() int { return d.size }

// index is the position in ids of the ith element. It avoids a division.
func (d *deque) index(i int) int {
	i += d.head
	if i >= len(d.ids) {
		i -= len(d.ids)
	}
	return i
}

func (d *deque) pushBack(id uint32) {
	d.ids[d.index(d.size)] = id
	d.size++
}

func (d *deque) popBack() uint32 {
	d.size--
	return d.ids[d.index(d.size)]
}

func (d *deque) pushFront(id uint32) {
	d.head = d.index(len(d.ids) - 1)
	d.ids[d.head] = id
	d.size++
}

func (d *deque) popFront() uint32 {
	id := d.ids[d.head]
	d.head = d.index(1)
	d.size--
	return id
}
