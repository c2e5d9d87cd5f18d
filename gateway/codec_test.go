package gateway

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
)

func TestAppendProposal(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		want := &gatewaypb.ProposeRequest{}
		var got []byte
		for range rng.IntN(5) {
			id := rng.Uint32() >> rng.IntN(33)
			command := make([]byte, rng.IntN(1<<rng.IntN(18)))
			read, timed := gatewaypb.Read(rng.IntN(4)), rng.IntN(2) == 0
			want.Proposals = append(want.Proposals, &gatewaypb.Proposal{Id: id, Command: command, Read: read, Timed: timed})
			before := len(got)
			var place []byte
			got, place = appendProposal(got, id, len(command), read, timed)
			copy(place, command)
			if n := len(got) - before; n > proposalMax(len(command)) {
				t.Fatalf("a command of %d bytes takes %d, more than the bound of %d", len(command), n, proposalMax(len(command)))
			}
		}
		var read gatewaypb.ProposeRequest
		if err := proto.Unmarshal(got, &read); err != nil || !proto.Equal(&read, want) {
			t.Fatalf("%d proposals: the generated code reads other ones, %v", len(want.Proposals), err)
		}
	}
}

// A command must not keep the others of its message alive, but a large one alone is not copied.
func TestDetach(t *testing.T) {
	for _, sizes := range [][]int{{1 << 20}, {1 << 20, 8}, {1 << 20, 1 << 20}, {64, 64, 64}} {
		var message []byte
		for _, n := range sizes {
			message, _ = appendProposal(message, 1, n, 0, false)
		}
		in := request{maxProposals: len(sizes)}
		if err := in.decode(message); err != nil {
			t.Fatal(err)
		}
		for _, p := range in.proposals {
			before := &p.Command[0]
			if p.Detach(); (&p.Command[0] == before) != (len(p.Command) > len(message)*3/4) {
				t.Errorf("%d bytes of %v: copied: %v", len(p.Command), sizes, &p.Command[0] != before)
			}
		}
	}
}

// sameAsGenerated decodes b both ways and fails where they differ.
func sameAsGenerated(t *testing.T, a *answers, b []byte) {
	t.Helper()
	var want gatewaypb.ProposeResponse
	wantErr := proto.Unmarshal(b, &want)
	err := a.decode(b)
	if (err == nil) != (wantErr == nil) {
		t.Fatalf("%x: %v; the generated code says %v", b, err, wantErr)
	}
	if err != nil {
		return
	}
	l := want.Leadership
	if !slices.Equal(a.ids[Applied], want.Applied) || !slices.Equal(a.ids[Rejected], want.Rejected) ||
		!slices.Equal(a.ids[Uncertain], want.Unknown) || !slices.Equal(a.read, want.Read) || !slices.EqualFunc(a.values, want.Values, bytes.Equal) || !proto.Equal(a.leadership, l) ||
		!slices.EqualFunc(a.timed, want.Timed, sameTimed) {
		t.Fatalf("%x: decoded %+v; the generated code says %v", b, a, &want)
	}
}

// sameTimed allows for times that are cut.
func sameTimed(a timed, b *gatewaypb.Timed) bool {
	same := func(a int64, b uint64) bool { return uint64(a) == min(b, 1<<60) }
	return a.id == b.Id && same(a.stages.Queue, b.Queue) && same(a.stages.Disk, b.Disk) && same(a.stages.Followers, b.Followers) && same(a.stages.Apply, b.Apply)
}

func TestAnswersDecode(t *testing.T) {
	var a answers
	rng := rand.New(rand.NewPCG(5, 6))
	ids := func() (l []uint32) {
		for range rng.IntN(6) {
			l = append(l, rng.Uint32()>>rng.IntN(32))
		}
		return l
	}
	for range 200 {
		r := &gatewaypb.ProposeResponse{Applied: ids(), Rejected: ids(), Unknown: ids(), Read: ids(), Values: [][]byte{[]byte("one"), nil}[:rng.IntN(3)]}
		if rng.IntN(2) == 0 {
			r.Leadership = &gatewaypb.Leadership{Leader: rng.Uint32N(4), Term: rng.Uint64(), Self: rng.Uint32N(4)}
		}
		for _, id := range ids() {
			r.Timed = append(r.Timed, &gatewaypb.Timed{Id: id, Queue: rng.Uint64(), Disk: rng.Uint64() >> 40, Followers: 7, Apply: rng.Uint64() >> 5})
		}
		if rng.IntN(2) == 0 {
			r.Reason = "not the leader"
		}
		b, err := proto.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		sameAsGenerated(t, &a, b)
		sameAsGenerated(t, &a, append(b, b...)) // messages concatenated are merged
	}
}

func FuzzAnswersDecode(f *testing.F) {
	for _, r := range []*gatewaypb.ProposeResponse{
		{},
		{Applied: []uint32{1, 2, 300, 1<<32 - 1}, Rejected: []uint32{0}, Unknown: []uint32{7}},
		{Timed: []*gatewaypb.Timed{{Id: 1 << 20, Queue: 1 << 63, Disk: 5, Followers: 1, Apply: 300}, {}}},
		{Read: []uint32{7, 1 << 20}, Values: [][]byte{nil, []byte("value")}},
		{Leadership: &gatewaypb.Leadership{Leader: 1, Term: 1 << 60, Self: 3}, Reason: "näh"},
	} {
		b, _ := proto.Marshal(r)
		f.Add(b)
	}
	f.Add([]byte("\x08\x05\x08\x06"))                     // not packed
	f.Add([]byte("\x2a\x01\xff"))                         // not UTF-8
	f.Add([]byte("\x22\x02\x08\x01\x22\x02\x10\x02"))     // leadership in two parts
	f.Add([]byte("\x3b\x08\x01\x3c"))                     // a group
	f.Add([]byte("\x0a\xff\xff\xff\xff\xff\xff\xff\x7f")) // a length without bytes
	f.Fuzz(func(t *testing.T, b []byte) {
		var a answers
		sameAsGenerated(t, &a, b)
	})
}

func TestAppendResponse(t *testing.T) {
	many := make([]uint32, 200)
	for i := range many {
		many[i] = 1<<(i%33) - 1
	}
	for _, m := range []*gatewaypb.ProposeResponse{
		{Applied: []uint32{0}}, {Applied: many}, {Applied: many, Unknown: []uint32{1}},
		{Applied: many, Leadership: &gatewaypb.Leadership{}}, {Applied: many, Reason: "why"},
	} {
		got := new(gatewaypb.ProposeResponse)
		if err := proto.Unmarshal(appendResponse(nil, m), got); err != nil || !proto.Equal(got, m) {
			t.Errorf("%v became %v: %v", m, got, err)
		}
	}
}
