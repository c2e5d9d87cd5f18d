package diagnosis

import (
	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
)

const (
	// adviceResends is declared by a product whose followers can reject an append that arrives early.
	adviceResends = "resent-appends"
	// entryOverhead allows for an entry's key and header, in bytes.
	entryOverhead = 64
	// headerPerReply allows for the header of an append, in multiples of the bytes of its reply. Empirical.
	headerPerReply = 5
	// resendFactor times the bytes that the load needs mean that each entry is sent more than twice.
	resendFactor = 2
	// minResentFollowers must get too much, because a single one may be catching up.
	minResentFollowers = 2
)

// resentAppends finds a leader that sends its followers far more than the load needs, although TCP
// loses nothing. An existing cluster may have other clients, which would explain that.
func resentAppends(e evidence.Evidence) []finding {
	needed := max(e.Load.Offered, e.Load.Rate) * (e.Load.MeanSize + entryOverhead)
	if e.Setup.Existing || needed == 0 || advisorFor(e.Setup).on(adviceResends) == "" {
		return nil
	}
	nodes := results.Where(e.Path.Followers(), func(n int) bool {
		appends, replyBytes := e.Network.Connection(e.Leader, n), e.Network.Connection(n, e.Leader).Sent.Rate()
		entryBytes := appends.Sent.Rate() - headerPerReply*replyBytes
		return replyBytes > 0 && entryBytes > resendFactor*needed && appends.Loss() < nearLoss
	})
	if len(nodes) < minResentFollowers || !e.DependsOn(nodes) {
		return nil
	}
	c := e.Network.Connection(e.Leader, nodes[0])
	return only(found(ReplicationWindow, nodes, "the leader sends the same entries repeatedly, probably because followers reject appends that arrive out of order").
		because("it sends node %d %s/s where the load needs about %s/s, and TCP retransmits only %.2f%%", c.To, size(c.Sent.Rate()), size(needed), 100*c.Loss()).
		withTopic(adviceResends).withCost(tailWeight * e.Latency.Max))
}
