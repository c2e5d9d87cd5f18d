package gateway

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
	"raftrig/record"
)

func TestEncodesAMixOfSizes(t *testing.T) {
	mix, _ := record.ParseSizeMix("8:1,100:1,70000:1")
	p, seen := newProtocol(loadgen.Wiring{Size: 70000, Sizes: mix}), map[int]bool{}
	msg := make([]byte, 0, p.most)
	for number := range uint64(50) {
		op := loadgen.Operation{Key: 7, Number: number + 1, Timed: true}
		if n := testing.AllocsPerRun(10, func() { msg = p.encode(msg[:0], 1<<32-1, op) }); n != 0 {
			t.Fatalf("%v allocations", n)
		}
		var request gatewaypb.ProposeRequest
		if err := proto.Unmarshal(msg, &request); err != nil {
			t.Fatal(err)
		}
		value := kv.Value(request.Proposals[0].Command)
		if slack := p.bound(op) - len(msg); loadgen.ReadNumber(value) != op.Number || slack < 0 || slack > 8 {
			t.Fatalf("write %d has the value of %d, and %d bytes within a bound of %d", op.Number, loadgen.ReadNumber(value), len(msg), p.bound(op))
		}
		seen[len(value)] = true
	}
	if len(seen) != 3 || !seen[8] || !seen[100] || !seen[70000] {
		t.Errorf("sizes %v", seen)
	}
}
