package gateway

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
)

type countedCampaigner struct {
	serverScript
	asked   atomic.Int32
	refusal error
}

func (c *countedCampaigner) Campaign(context.Context) error {
	c.asked.Add(1)
	return c.refusal
}

func TestCampaignInGroups(t *testing.T) {
	const count = 3 * campaignsAtOnce
	var all []uint32
	for group := range uint32(count) {
		all = append(all, group)
	}
	for name, test := range map[string]struct {
		groups []uint32
		want   codes.Code
	}{
		"some":                  {[]uint32{1, 4}, codes.OK},
		"the first one refuses": {all, codeOf(errors.New("not new"))},
		"none":                  {nil, codes.InvalidArgument},
		"one too many":          {[]uint32{1, count}, codes.InvalidArgument},
		"one twice":             {[]uint32{1, 2, 1}, codes.InvalidArgument},
	} {
		replicas, groups := make([]countedCampaigner, count), make([]Group, count)
		replicas[0].refusal = errors.New("not new")
		for i := range groups {
			groups[i] = Group{&replicas[i], kv.NewGroup(count)}
		}
		server := NewGroupServer(groups, NewChanges(count), ServerOptions{Self: 1})
		if _, err := server.Campaign(t.Context(), &gatewaypb.CampaignRequest{Groups: test.groups}); status.Code(err) != test.want {
			t.Errorf("%s: %v, want %v", name, err, test.want)
		}
		server.Stop(t.Context())
		var asked []uint32
		for i := range replicas {
			asked = append(asked, slices.Repeat([]uint32{uint32(i)}, int(replicas[i].asked.Load()))...)
		}
		if test.want == codes.InvalidArgument {
			test.groups = nil
		}
		if !slices.Equal(asked, test.groups) {
			t.Errorf("%s: groups %v campaigned, want %v", name, asked, test.groups)
		}
	}
}
