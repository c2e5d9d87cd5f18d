package gateway

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc/status"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
)

// Campaigner is a Replica that can hold a new cluster's first election without waiting for a timeout.
type Campaigner interface {
	// Campaign starts an election if this node is a founder that has seen none, and otherwise
	// fails. It leaves the election timeout as it is, and does not wait for the result.
	Campaign(ctx context.Context) error
}

// Campaign implements the rpc of that name.
func (s *Server) Campaign(ctx context.Context, _ *gatewaypb.CampaignRequest) (*gatewaypb.CampaignResponse, error) {
	err := errors.ErrUnsupported
	if node, ok := s.node.(Campaigner); ok {
		err = node.Campaign(ctx)
	}
	if err != nil {
		return nil, status.Error(codeOf(err), err.Error())
	}
	return &gatewaypb.CampaignResponse{}, nil
}

// Campaign implements loadgen.Leadership.Campaign.
func (c *remote) Campaign(ctx context.Context, node int) error {
	if err := c.call(ctx, c.addrs[node-1], frame.Campaign, new(gatewaypb.CampaignRequest), new(gatewaypb.CampaignResponse)); err != nil {
		return fmt.Errorf("campaign of node %d: %w", node, err)
	}
	return nil
}
