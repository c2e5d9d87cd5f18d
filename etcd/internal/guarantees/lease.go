package guarantees

import (
	"fmt"
	"maps"
	"time"
)

// leaseSlack is how early a lease may end. TTLs are whole seconds, on the leader's clock.
const leaseSlack = time.Second

// knownLeaseBugs ends each violation, because the default release of etcd can cause one.
const knownLeaseBugs = "if a leader was paused or stalled, this may be a known bug: etcd #15247, or its variant in 3.7.5 (see docs/bugs.md)"

// lease has the grant or the latest renewals.
type lease struct{ renewals []renewal }

type renewal struct {
	node             int
	sent, acked, ttl time.Duration
}

func (l *lease) last() renewal { return l.renewals[len(l.renewals)-1] }

// expiry counts from the request, so that a slow reply or a stalled client can only shorten it.
func (l *lease) expiry() time.Duration { return l.last().sent + l.last().ttl }

// Now returns the checker's time.
func (c *Checker) Now() time.Duration { return c.now() }

// Granted reports a lease that was requested at the time sent. No client may revoke it.
func (c *Checker) Granted(node int, id int64, sent, ttl time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	maps.DeleteFunc(c.leases, func(_ int64, l *lease) bool { return l.expiry() < now })
	c.leases[id] = &lease{[]renewal{{node, sent, now, ttl}}}
	c.coverage.Leases++
}

// Renewed reports an acknowledged keep-alive, and returns whether it was in time. A late one
// promises nothing, because the revocation may be in the log already.
func (c *Checker) Renewed(node int, id int64, sent, ttl time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	l, now := c.leases[id], c.now()
	if l == nil || now >= l.expiry() {
		return false
	}
	l.renewals = appendLast(l.renewals, renewal{node, sent, now, ttl}, keptResponses)
	c.coverage.Renewals++
	return true
}

// Revoked reports that a node has applied the revocation of a lease, at or before a revision.
func (c *Checker) Revoked(node int, id, revision int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l, now := c.leases[id], c.now()
	delete(c.leases, id)
	if l == nil || now >= l.expiry()-leaseSlack {
		return
	}
	var evidence []string
	for _, r := range l.renewals {
		evidence = append(evidence, fmt.Sprintf("node %d confirmed a TTL of %v, requested at %.3f s, at %.3f s", r.node, r.ttl, r.sent.Seconds(), r.acked.Seconds()))
	}
	r := l.last()
	c.fail(LeaseTTL, append(evidence, c.around(revision)...), "lease %x was revoked by revision %d (reported by node %d), at most %.1f s after node %d had confirmed a TTL of %v; %s",
		id, revision, node, (now - r.sent).Seconds(), r.node, r.ttl, knownLeaseBugs)
}
