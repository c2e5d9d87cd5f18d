package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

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

func decodeMembers(answer []byte) (all []listed, err error) {
	var inner error
	err = fields(answer, func(field protowire.Number, _ uint64, b []byte) {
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
	return all, errors.Join(err, inner)
}

// withoutScheme turns http://host:port into host:port.
func withoutScheme(url string) string {
	return strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(url, "https://"), "http://"), "/")
}

// discover returns the address of each member of the cluster that s has some endpoints
// of: voters by name, and then learners. An endpoint takes precedence over the URL that
// its member advertises, which may not be reachable from here.
func (s *system) discover(ctx context.Context, endpoints []string, note func(string)) ([]string, error) {
	var list []listed
	var cluster uint64
	var failure error
	given := map[uint64]string{}
	for i, endpoint := range endpoints {
		bounded, cancel := context.WithTimeout(ctx, endpointTimeout)
		m, err := s.member(bounded, i+1)
		if err == nil && list == nil && !m.learner {
			list, err = s.list(bounded, i+1)
		}
		cancel()
		if err != nil {
			failure = cmp.Or(failure, fmt.Errorf("endpoint %s: %w", endpoint, err))
			continue
		}
		if cluster = cmp.Or(cluster, m.cluster); cluster != m.cluster {
			return nil, loadgen.Usagef("ENDPOINTS: %s belongs to another cluster than the endpoints before it", endpoint)
		}
		given[m.member] = endpoint
	}
	switch {
	case list == nil && (failure == nil || forLearner(failure)):
		return nil, loadgen.Usagef("ENDPOINTS: a learner does not list the members: add a voting member")
	case list == nil:
		return nil, failure
	}
	slices.SortFunc(list, func(a, b listed) int {
		return strings.Compare(fmt.Sprint(a.learner, a.name), fmt.Sprint(b.learner, b.name))
	})
	var hosts, names []string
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
			return nil, loadgen.Usagef("ENDPOINTS: several members advertise %s: list the address of each member", host)
		}
		hosts = append(hosts, host)
		names = append(names, fmt.Sprintf("%d %.40q", len(hosts), m.name))
		if m.learner {
			names[len(names)-1] += " (learner)"
		}
	}
	note("members: " + strings.Join(names, ", "))
	return hosts, nil
}
