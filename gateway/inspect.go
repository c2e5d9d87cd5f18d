package gateway

import (
	"context"
	"fmt"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/loadgen"
	"raftrig/record/requests"
)

// valuesAtOnce bounds a Values request. A gRPC response must fit whatever the keys hold,
// because an earlier run may have left values of any size there. The common front end
// answers as many keys as fit into a frame.
const valuesAtOnce = 256

// Values implements loadgen.Inspector.
func (c *remote) Values(ctx context.Context, node int, keys []uint64) (numbers []uint64, applied uint64, err error) {
	err = c.connect(ctx, c.addrs[node-1], func(call caller) error {
		for len(keys) > 0 {
			part := keys[:min(len(keys), valuesAtOnce)]
			var r gatewaypb.ValuesResponse
			if err := call(frame.Values, &gatewaypb.ValuesRequest{Keys: part}, &r); err != nil {
				return err
			}
			if len(r.Values) == 0 || len(r.Values) > len(part) {
				return fmt.Errorf("%d values for %d keys", len(r.Values), len(part))
			}
			for _, v := range r.Values {
				numbers = append(numbers, loadgen.ReadNumber(v))
			}
			keys, applied = keys[len(r.Values):], r.Applied
		}
		return nil
	})
	if err != nil {
		numbers = nil
	}
	return numbers, applied, err
}

// Writes implements loadgen.Inspector.
func (c *remote) Writes(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	return requests.Gather(first, func(from uint64) (requests.Page, error) {
		var r gatewaypb.WritesResponse
		err := c.call(ctx, c.addrs[node-1], frame.Writes, &gatewaypb.WritesRequest{First: from, Last: last}, &r)
		return requests.Page{Writes: r.Writes, Next: r.Next, Floor: r.Floor, Twice: r.Twice}, err
	})
}
