package openraft

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"time"

	polling "raftrig/internal/cluster"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/listing"
	"raftrig/loadgen"
	"raftrig/loadgen/nodehttp"
)

const (
	// askTimeout bounds one question to a node.
	askTimeout = 2 * time.Second
	// repeatAfter is how long a change may take to show before it is requested again.
	repeatAfter = 50 * time.Millisecond
)

// initCluster makes a cluster of the members, node i at addrs[i-1], and
// returns when all of them are members and follow one leader; the text
// says which. did is told of each step.
//
// It may be run at any time, for it looks at what is there and does what is
// missing: node 1 is initialised only when all nodes answer and none knows of a
// cluster; a node that the cluster does not have, or that has lost its log, is
// added as a learner, for which the server takes out its former self first; at
// last all but nonVoters become voters.
//
// An error says what was missing when ctx ended, or what cannot be mended.
func initCluster(ctx context.Context, addrs []netip.AddrPort, members []int, did func(string), nonVoters ...int) (string, error) {
	voters := slices.DeleteFunc(slices.Clone(members), func(n int) bool { return slices.Contains(nonVoters, n) })
	f := forming{addrs: addrs, members: members, voters: voters, did: did, doneAt: time.Now()}
	var missing error
	for {
		text, err := f.step(ctx)
		if text != "" || errors.As(err, new(hopeless)) {
			return text, err
		}
		// What a question says once the time is up is not what is missing.
		if ctx.Err() == nil || missing == nil {
			missing = err
		}
		if !wait.Sleep(ctx, polling.RetryAfter(f.doneAt)) {
			return "", missing
		}
	}
}

// hopeless is what waiting does not mend.
type hopeless struct{ error }

type forming struct {
	addrs   []netip.AddrPort
	members []int // in order
	voters  []int // those of them that are to vote
	did     func(string)
	// done is the last request that succeeded, at doneAt.
	done   string
	doneAt time.Time
}

// step looks at the cluster and does the next thing. The text is not empty when
// there was nothing to do; else the error says what was missing.
func (f *forming) step(ctx context.Context) (string, error) {
	nodes, err := f.look(ctx)
	if err != nil {
		return "", err
	}
	leader, known := 0, 0
	for _, n := range f.members {
		m := nodes[n-1]
		if m.State == "Leader" && (leader == 0 || m.CurrentTerm > nodes[leader-1].CurrentTerm) {
			leader = n
		}
		if !m.empty() && (known == 0 || m.CurrentTerm > nodes[known-1].CurrentTerm) {
			known = n
		}
	}
	if known == 0 {
		n := f.members[0]
		return "", f.do(ctx, n, "/init", [][2]any{{n, f.addrs[n-1].String()}}, fmt.Sprintf("initialised node %d", n))
	}
	if leader != 0 {
		known = leader
	}
	membership := nodes[known-1].MembershipConfig.Membership
	if len(membership.Configs) != 1 {
		return "", errors.New("a membership change is in progress")
	}
	voters := membership.voters()
	var lost []int
	for _, n := range f.members {
		if nodes[n-1].empty() && slices.Contains(voters, n) {
			lost = append(lost, n)
		}
	}
	switch {
	case 2*len(lost) >= len(voters):
		return "", hopeless{fmt.Errorf("nodes %s have lost their log, so no majority has the acknowledged writes: start over (raftrig openraft restart)", listing.Join(lost, ","))}
	case leader == 0:
		return "", errors.New("no node leads: see the servers' logs")
	}
	for _, n := range f.members {
		if _, member := membership.Nodes[n]; !member || nodes[n-1].empty() {
			did := fmt.Sprintf("added node %d as a learner", n)
			if member {
				did = fmt.Sprintf("took out node %d, which has lost its log, and added it as a learner", n)
			}
			return "", f.do(ctx, leader, "/add-learner", []any{n, f.addrs[n-1].String()}, did)
		}
	}
	if !slices.Equal(voters, f.voters) {
		return "", f.do(ctx, leader, "/change-membership", f.voters, "made nodes "+listing.Join(f.voters, ",")+" the voters")
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout) // a spare may not answer
	defer cancel()
	for _, n := range loadgen.Among(nodehttp.Status(ctx, f.addrs, "/status", nil), f.members) {
		if n.Err != nil {
			return "", n.Err
		}
		if n.Leader != leader || !slices.Equal(nodes[n.Node-1].MembershipConfig.Membership.voters(), voters) {
			return "", fmt.Errorf("node %d at %s does not yet follow node %d", n.Node, n.Addr, leader)
		}
	}
	return fmt.Sprintf("node %d leads, term %d; nodes %s vote", leader, nodes[leader-1].CurrentTerm, listing.Join(voters, ",")), nil
}

// empty says whether the node knows of no cluster.
func (m *metrics) empty() bool { return len(m.MembershipConfig.Membership.Configs) == 0 }

// look asks all members for their metrics. Each has to answer.
func (f *forming) look(ctx context.Context) ([]*metrics, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	nodes := make([]*metrics, len(f.addrs))
	for _, n := range f.members {
		addr := f.addrs[n-1]
		var says json.RawMessage
		err := nodehttp.Get(ctx, addr, "/metrics", &says)
		if err == nil {
			nodes[n-1], err = readMetrics(http.StatusOK, says, n)
		}
		if err != nil {
			return nil, fmt.Errorf("node %d at %s: %w", n, addr, err)
		}
	}
	return nodes, nil
}

// do asks node to change the cluster; did is what it has then done. It returns
// an error in any case: that it may not be done yet.
func (f *forming) do(ctx context.Context, node int, path string, body any, did string) error {
	request, pending := fmt.Sprint(path, body), errors.New(did+", which does not show yet")
	if request == f.done && time.Since(f.doneAt) < repeatAfter {
		return pending
	}
	var says struct{ Ok, Err json.RawMessage }
	err := nodehttp.Post(ctx, f.addrs[node-1], path, body, &says)
	if err == nil && says.Err != nil {
		err = fmt.Errorf("%.200s", says.Err)
	}
	if err != nil {
		err = fmt.Errorf("node %d at %s: POST %s: %w", node, f.addrs[node-1], path, err)
		var refused *nodehttp.StatusError
		if errors.As(err, &refused) && refused.Code >= 400 && refused.Code < 500 {
			return hopeless{err}
		}
		return err
	}
	f.did(did)
	f.done, f.doneAt = request, time.Now()
	return pending
}
