package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/internal/system/parallel"
)

// Campaigner is a Replica that can hold a new cluster's first election without waiting for a timeout.
type Campaigner interface {
	// Campaign starts an election if this node is a founder that has seen none, and otherwise
	// fails. It leaves the election timeout as it is, and does not wait for the result.
	Campaign(ctx context.Context) error
}

// campaignsAtOnce hides the time for which a Campaigner waits until its library takes the request.
const campaignsAtOnce = 64

// Campaign implements the rpc of that name.
func (s *Server) Campaign(ctx context.Context, req *gatewaypb.CampaignRequest) (*gatewaypb.CampaignResponse, error) {
	groups := req.GetGroups()
	if len(groups) == 0 && len(s.groups) == 1 {
		groups = []uint32{0}
	}
	if err := s.checkCampaign(groups); err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "%v: name some of the groups 0 to %d, each once", err, len(s.groups)-1)
	}
	errs := make([]error, len(groups))
	_ = parallel.Bounded(len(groups), campaignsAtOnce, func(i int) error {
		errs[i] = errors.ErrUnsupported
		if node, ok := s.groups[groups[i]].Replica.(Campaigner); ok {
			errs[i] = node.Campaign(ctx)
		}
		return nil // the other groups go on
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, status.Error(codeOf(err), err.Error())
	}
	return &gatewaypb.CampaignResponse{}, nil
}

func (s *Server) checkCampaign(groups []uint32) error {
	if len(groups) == 0 {
		return errors.New("a campaign in no group")
	}
	named := make([]bool, len(s.groups))
	for _, group := range groups {
		if group >= uint32(len(named)) || named[group] {
			return fmt.Errorf("a campaign in group %d", group)
		}
		named[group] = true
	}
	return nil
}

// Campaign implements loadgen.Leadership.Campaign.
func (c *remote) Campaign(ctx context.Context, node int) error {
	return c.CampaignGroups(ctx, node, nil)
}

// CampaignGroups implements loadgen.Leadership.CampaignGroups.
func (c *remote) CampaignGroups(ctx context.Context, node int, groups []int) error {
	request := new(gatewaypb.CampaignRequest)
	for _, group := range groups {
		request.Groups = append(request.Groups, uint32(group))
	}
	if err := c.call(ctx, c.addrs[node-1], frame.Campaign, request, new(gatewaypb.CampaignResponse)); err != nil {
		return fmt.Errorf("campaign of node %d: %w", node, err)
	}
	return nil
}
