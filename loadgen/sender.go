package loadgen

// sender gives each request the next operation of the workload, and hands it to the client.
// Both schedules send through it.
type sender struct {
	client   Client
	can      ClientCapabilities
	hasReads bool
	// ops.next is used up only when the client has accepted it, so back-pressure does not change the mix.
	ops    *operations
	groups *laneGroups // nil with one Raft group

	requests *outstanding
	meter    *meter
}

func newSender(c Config, lane int, requests *outstanding, m *meter) *sender {
	return &sender{
		hasReads: c.Reads > 0, ops: newOperations(c, lane), groups: newLaneGroups(c, len(requests.slots), &m.rec.groups),
		requests: requests, meter: m,
	}
}

// connect sets the client, which is created after the lane because it calls back into it.
func (s *sender) connect(c Client, can ClientCapabilities) {
	s.client, s.can = c, can
	if s.groups != nil {
		s.groups.router = can.GroupRouter
	}
}

// kindSet is a set of [Kind].
type kindSet uint8

const anyKind kindSet = 1<<Write | 1<<Read

func (k kindSet) includes(kind Kind) bool { return k&(1<<kind) != 0 }

// acceptsWithoutLeader returns what the client can send while it is not Ready: reads, or nothing.
func (s *sender) acceptsWithoutLeader() kindSet {
	if reader := s.can.LeaderlessReader; s.hasReads && reader != nil && reader.ReadsWithoutLeader() {
		return 1 << Read
	}
	return 0
}

// submit hands an unsent request to the client, for its next Flush. The request's latency starts
// at start. It returns false under back-pressure, and the request then remains unsent.
func (s *sender) submit(id uint32, now, start int64) bool {
	// Everything is noted first, because the client may complete the request within Submit.
	r, op := s.requests.slot(id), s.ops.next
	r.state, r.sentAt, r.start = slotInFlight, now, start
	r.kind, r.verb, r.key, r.number = op.Kind, op.Verb, uint32(op.Key), op.Number
	r.after = s.meter.acknowledgedOrder()
	op.Timed = op.Kind == Write && s.meter.samples.has(op.Number)
	measuredVerb := op.Verb != 0 && r.phase == measure
	if measuredVerb {
		s.meter.verbs.submitting(op, start)
	}
	if s.groups != nil {
		s.groups.submitting(op.Key, now)
	}

	accepted := s.client.Submit(id, op)

	if measuredVerb {
		s.meter.verbs.submitted(op, accepted)
	}
	if !accepted {
		r.state = slotUnsent
		if s.groups != nil {
			s.groups.refused(op.Key)
		}
		return false
	}
	if op.Timed {
		s.meter.samples.asks()
	}
	s.ops.advance()
	return true
}

// close closes the client, which ends the requests in flight, and abandons those that remain.
func (s *sender) close(now int64) {
	_ = s.client.Close()
	for id := range s.requests.slots {
		r := &s.requests.slots[id]
		switch r.state {
		case slotFree:
			continue
		case slotUnsent: // it counts as the operation that it would have had
			r.kind = s.ops.next.Kind
			s.ops.advance()
		}
		s.meter.abandoned(r, now)
		r.state = slotFree
	}
	if s.groups != nil {
		s.groups.findWorst()
	}
}
