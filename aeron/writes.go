package aeron

import (
	"context"
	"errors"
	"fmt"

	"raftrig/loadgen/nodehttp"
	"raftrig/record/requests"
)

// Values implements loadgen.Inspector.
func (s *system) Values(context.Context, int, []uint64) ([]uint64, uint64, error) {
	return nil, 0, fmt.Errorf("the service echoes requests and keeps no values: %w", errors.ErrUnsupported)
}

// Writes implements loadgen.Inspector.
func (s *system) Writes(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	return requests.Gather(first, func(from uint64) (p requests.Page, err error) {
		err = nodehttp.Get(ctx, s.status[node-1], fmt.Sprintf("/writes?first=%d&last=%d", from, last), &p)
		return p, err
	})
}
