package loadgen

// readsWithoutLeader reports whether the client takes reads although it is not Ready.
func (l *lane) readsWithoutLeader() bool {
	reader := l.can.LeaderlessReader
	return reader != nil && l.cfg.Reads > 0 && reader.ReadsWithoutLeader()
}

// issueReads is issue without a leader: it sends the burst's reads, and drops its writes.
func (l *lane) issueReads(t, now int64, w uint8) {
	count := &l.rec.windows[w]
	for range l.cfg.Burst {
		kind := l.ops.next.Kind
		switch {
		case kind == Write:
			count.DroppedNoLeader++
		case l.free.len() == 0:
			count.DroppedCap++
		default:
			id := l.take()
			l.slots[id] = slot{due: t, window: w, state: waiting}
			if !l.submit(id, l.clock.Now()) {
				l.pending.push(id)
				if w == measure {
					l.rec.waited++
				}
			}
			continue
		}
		if w == measure {
			l.rec.droppedByKind[kind]++
		}
		l.rec.row.dropped++
		l.ended(kind, 1, t, now, false)
		l.ops.advance()
	}
}

// droppedReads returns how many of the measured window's dropped requests were reads. Most are
// dropped before they have a kind, and count by the share of reads.
func (t *tally) droppedReads(c Config) int64 {
	known := t.droppedByKind
	return known[Read] + c.readsAmong(t.windows[measure].Dropped()-known[Read]-known[Write])
}
