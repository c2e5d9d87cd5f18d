package serve

import (
	"math"
	"time"
)

const (
	// holdIdle ends a hold whose follower has the snapshot but makes no known progress.
	// etcd keeps its log for the same time after a transfer.
	holdIdle = 30 * time.Second
	// A hold keeps at most holdBudgets times -log-mib of entries, or holdStates times the
	// state if that is more.
	holdBudgets, holdStates = 8, 2
	// entryOverhead approximates what a library stores per entry beside the command.
	entryOverhead = 128
)

// hold keeps the log for a follower that receives a snapshot or catches up from one.
// Without it, a transfer that outlasts the trailing log ends in a snapshot loop.
type hold struct {
	index    uint64    // the follower needs the entries after this one
	deadline time.Time // -snapshot-hold after the start of the transfer
	sent     time.Time // the end of the transfer; zero before
	active   time.Time // the last progress; zero during the transfer
}

// Sending reports that the transfer of the snapshot at index to a peer begins. Sent must
// follow.
func (l *LogLimit) Sending(peer int, index uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holds[peer] = &hold{index: index, deadline: l.now().Add(l.holdFor)}
	l.holding.Store(true)
}

// Sent reports the end of a transfer. After a failure, the log is no longer held.
func (l *LogLimit) Sent(peer int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h := l.holds[peer]; h != nil && ok {
		h.sent, h.active = l.now(), l.now()
	} else {
		l.release(peer)
	}
}

// Replicated reports that a peer's log reaches index. It takes no lock unless the log is
// held, so it may be called for every append.
func (l *LogLimit) Replicated(peer int, index uint64) {
	if !l.holding.Load() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.holds[peer]
	if h == nil || index <= h.index {
		return
	}
	h.index, h.active = index, l.now()
	// dragonboat acknowledges entries while it still restores the snapshot, and may fall
	// behind again. So the hold follows the peer for a while even if it has caught up.
	if h.sent.IsZero() || h.active.Sub(h.sent) < holdIdle {
		return
	}
	if entries, bytes := l.lag(index); entries <= l.trailing/2 && bytes <= l.budget/2 {
		l.release(peer) // the trailing log is enough from here on
	}
}

// Compactable returns the last entry, up to index, that no follower's catch-up needs.
func (l *LogLimit) Compactable(index uint64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return min(index, l.heldAfter())
}

// heldAfter ends the holds that exceed their bounds, and returns the last entry that the
// others allow to compact.
func (l *LogLimit) heldAfter() uint64 {
	last, now := uint64(math.MaxUint64), l.now()
	for peer, h := range l.holds {
		entries, bytes := l.lag(h.index)
		switch {
		case !now.Before(h.deadline),
			!h.active.IsZero() && now.Sub(h.active) > holdIdle,
			bytes+int64(entries)*entryOverhead > max(holdBudgets*l.budget, holdStates*l.size):
			l.release(peer)
		default:
			// The entry at index stays: an append names the term of the entry before it.
			last = min(last, max(h.index, 1)-1)
		}
	}
	return last
}

func (l *LogLimit) release(peer int) {
	delete(l.holds, peer)
	l.holding.Store(len(l.holds) > 0)
}

// lag returns how many entries follow index, and their bytes at the recent mean size.
func (l *LogLimit) lag(index uint64) (entries uint64, bytes int64) {
	first, end := l.marks[0], l.end()
	if index >= end.index {
		return 0, 0
	}
	entries = end.index - index
	mean := float64(end.bytes-first.bytes) / float64(max(1, end.index-first.index))
	return entries, int64(mean * float64(entries))
}
