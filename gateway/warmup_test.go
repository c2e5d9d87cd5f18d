package gateway

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
)

// A measured write with the mark would not pay APPLY.
func TestOnlyWarmupWritesAreMarked(t *testing.T) {
	for _, c := range []struct {
		warmup bool
		kind   loadgen.Kind
		want   uint64
	}{{false, loadgen.Write, 7}, {true, loadgen.Read, 7}, {true, loadgen.Write, 7 | kv.WarmupBit}} {
		var sent gatewaypb.ProposeRequest
		p := newProtocol(loadgen.Wiring{Size: 16, WarmupWrites: c.warmup})
		msg := p.encode(make([]byte, 0, p.most), 1, loadgen.Operation{Kind: c.kind, Key: 7, Number: 9})
		if err := proto.Unmarshal(msg, &sent); err != nil || kv.Key(sent.Proposals[0].Command) != c.want {
			t.Errorf("%+v: %v, %v", c, &sent, err)
		}
	}
}
