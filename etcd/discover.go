package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/internal/cluster"
	"raftrig/internal/results/signals"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
)

// endpointTimeout bounds the wait for one endpoint.
const endpointTimeout = 5 * time.Second

// listed is an entry of Cluster.MemberList.
type listed struct {
	id      uint64
	name    string
	peer    string   // URL
	urls    []string // for clients
	learner bool
}

func decodeMemberList(answer []byte) (h header, all []listed, err error) {
	var inner error
	err = fields(answer, func(field protowire.Number, _ uint64, b []byte) {
		if field == 1 {
			inner = errors.Join(inner, h.decode(b))
		}
		if field != 2 {
			return
		}
		var m listed
		inner = errors.Join(inner, fields(b, func(field protowire.Number, n uint64, b []byte) {
			switch field {
			case 1:
				m.id = n
			case 2:
				m.name = string(b)
			case 3:
				m.peer = string(b)
			case 4:
				m.urls = append(m.urls, string(b))
			case 5:
				m.learner = n != 0
			}
		}))
		all = append(all, m)
	})
	return h, all, errors.Join(err, inner)
}

// withoutScheme turns http://host:port into host:port.
func withoutScheme(url string) string {
	return strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(url, "https://"), "http://"), "/")
}

// endpointAnswer is what one endpoint has reported. A member whose storage hangs still lists the
// members, but does not report its status.
type endpointAnswer struct {
	header
	list []listed
	err  error
}

func (s *system) askEndpoint(ctx context.Context, node int) (a endpointAnswer) {
	bounded, cancel := context.WithTimeout(ctx, endpointTimeout)
	defer cancel()
	answer, listErr := s.ask(bounded, node, membersMethod, nil)
	if listErr == nil {
		a.header, a.list, listErr = decodeMemberList(answer)
	}
	switch m, err := s.member(bounded, node); {
	case err != nil:
		a.err = err
	case m.learner:
		a.header, a.list = m.header, nil
	default:
		a.header, a.err = m.header, listErr
	}
	if cluster.IsSilent(ctx, s.addrs[node-1].String(), a.err) {
		a.err = cluster.ErrSilent
	}
	return a
}

func (s *system) askEndpoints(ctx context.Context) []endpointAnswer {
	answers := make([]endpointAnswer, len(s.addrs))
	var wg sync.WaitGroup
	for i := range answers {
		wg.Go(func() { answers[i] = s.askEndpoint(ctx, i+1) })
		if s.current() == nil { // they share one login, and would time out behind a member that hangs in it
			wg.Wait()
		}
	}
	wg.Wait()
	return answers
}

// discover returns the address and the ID of each member of the cluster that s has some endpoints
// of: voters by name, and then learners. An endpoint takes precedence over the URL that
// its member advertises, which may not be reachable from here.
func (s *system) discover(ctx context.Context, endpoints []string, note func(string)) (hosts []string, ids []uint64, _ error) {
	var list []listed
	var clusterID uint64
	var failures []error
	given := map[uint64]string{}
	for i, a := range s.askEndpoints(ctx) {
		if a.err != nil {
			failures = append(failures, fmt.Errorf("endpoint %s: %w", endpoints[i], a.err))
			if a.err != cluster.ErrSilent || a.list == nil || !signals.IsPassive(ctx) {
				continue
			}
		}
		if clusterID = cmp.Or(clusterID, a.cluster); clusterID != a.cluster {
			return nil, nil, about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS: %s belongs to another cluster than the endpoints before it", endpoints[i]))
		}
		if given[a.member] = endpoints[i]; list == nil {
			list = a.list
		}
	}
	switch failure := cluster.Decisive(failures); {
	case list != nil:
	case errors.Is(failure, cluster.ErrSilent) && signals.IsPassive(ctx):
		return endpoints, nil, failure
	case failure == nil || forLearner(failure):
		return nil, nil, about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS: a learner does not list the members: add a voting member"))
	default:
		return nil, nil, failure
	}
	slices.SortFunc(list, func(a, b listed) int {
		return strings.Compare(fmt.Sprint(a.learner, a.name), fmt.Sprint(b.learner, b.name))
	})
	var names []string
	for _, m := range list {
		host := given[m.id]
		if host == "" && len(m.urls) > 0 {
			// A member may advertise one URL with TLS and one without.
			i := slices.IndexFunc(m.urls, func(url string) bool { return strings.HasPrefix(url, "https://") == (s.secure != nil) })
			host = withoutScheme(m.urls[max(i, 0)])
		}
		switch {
		case host == "":
			note(fmt.Sprintf("member %x has not started yet and is left out", m.id))
			continue
		case slices.Contains(hosts, host):
			return nil, nil, about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS: several members advertise %s: list the address of each member", host))
		}
		hosts, ids = append(hosts, host), append(ids, m.id)
		names = append(names, fmt.Sprintf("%d %.40q", len(hosts), m.name))
		if m.learner {
			names[len(names)-1] += " (learner)"
		}
	}
	note("members: " + strings.Join(names, ", "))
	return hosts, ids, nil
}
