package etcd

import (
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"raftrig/internal/workload"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/h2"
	"raftrig/record"
)

type laneNotes struct {
	wrong     string
	delivered int
}

func (n *laneNotes) Delivered(uint64, int64)  { n.delivered++ }
func (n *laneNotes) Contradicted(text string) { n.wrong += text }

// offline has three pods at revision 5, and has sent an operation on pod 1.
func offline(verb workload.Verb) (a *apiServer, notes *laneNotes, request []byte) {
	notes = new(laneNotes)
	w := loadgen.Wiring{Slots: 1, Size: 20 << 10, Observer: notes, Clock: loadgen.NewSystemClock(), Event: func(record.Event) {}}
	a = &apiServer{p: newProtocol(w, new(access), nil), pods: []pod{{5, 0}, {5, 0}, {5, 0}}, leases: new(leases)}
	a.calls = []call{a.newCall(loadgen.Operation{Verb: verb, Key: 1, Number: 77})}
	request, _, _ = a.request(nil, 0)
	return a, notes, request
}

func encoded(m proto.Message) []byte {
	b, _ := proto.Marshal(m)
	return b
}

func decoded[M proto.Message](t *testing.T, b []byte, m M) M {
	t.Helper()
	if err := proto.Unmarshal(b, m); err != nil {
		t.Fatal(err)
	}
	return m
}

func podAt(key uint64, revision int64) *mvccpb.KeyValue {
	kv := &mvccpb.KeyValue{Key: appendPod(nil, key), ModRevision: revision, Value: make([]byte, 16)}
	loadgen.SetNumber(kv.Value, 100+key)
	return kv
}

var atNine = &pb.ResponseHeader{Revision: 9}

func pageOfPods(more bool, kvs ...*mvccpb.KeyValue) *pb.RangeResponse {
	return &pb.RangeResponse{Header: atNine, Kvs: kvs, More: more}
}

func conflictWith(kv *mvccpb.KeyValue) *pb.TxnResponse {
	return &pb.TxnResponse{Header: atNine, Responses: []*pb.ResponseOp{{Response: &pb.ResponseOp_ResponseRange{ResponseRange: pageOfPods(false, kv)}}}}
}

func TestUpdateIsConditional(t *testing.T) {
	a, _, request := offline(workload.Update)
	key := []byte("raftrig/k8s/registry/pods/00000001")
	want := &pb.TxnRequest{
		Compare: []*pb.Compare{{Target: pb.Compare_MOD, Key: key, TargetUnion: &pb.Compare_ModRevision{ModRevision: 5}}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: a.p.w.Value(a.p.value, 77)}}}},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}},
	}
	if got := decoded(t, request, new(pb.TxnRequest)); !proto.Equal(got, want) {
		t.Errorf("%.300s", got)
	}
	_, err := a.answer(0, encoded(conflictWith(podAt(1, 8))))
	if done := a.p.slots[0].done; err != nil || done != (loadgen.Completion{Conflict: true, Value: 101}) || a.pods[1].revision != 8 {
		t.Errorf("%+v, %+v, %v", done, a.pods, err)
	}
}

func TestListKeepsItsRevision(t *testing.T) {
	a, _, _ := offline(workload.List)
	if _, err := a.answer(0, encoded(pageOfPods(true, podAt(0, 5), podAt(1, 5)))); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		after    h2.Status
		from     uint64
		revision int64
	}{{h2.Status{}, 2, 9}, {h2.Status{Code: codes.OutOfRange, Text: "etcdserver: mvcc: required revision has been compacted"}, 0, 0}} {
		more := a.continues(0, c.after)
		request, _, _ := a.request(nil, 0)
		want := &pb.RangeRequest{Key: appendPod(nil, c.from), RangeEnd: appendPod(nil, 3), Limit: workload.PageLength, Revision: c.revision}
		if got := decoded(t, request, new(pb.RangeRequest)); !more || !proto.Equal(got, want) {
			t.Errorf("after %v: %v, %v", c.after, more, got)
		}
	}
}

func TestWrongAnswersAreContradictions(t *testing.T) {
	succeeded := &pb.TxnResponse{Header: atNine, Succeeded: true}
	for i, c := range []struct {
		verb   workload.Verb
		seen   []int64 // revisions of pod 1, while the request was under way
		answer proto.Message
		want   string
	}{
		{workload.Update, []int64{9, 12}, succeeded, ""},
		{workload.Update, []int64{7, 9}, succeeded, "had changed in between"},
		{workload.Update, []int64{12}, conflictWith(podAt(1, 7)), ""},
		{workload.Update, nil, conflictWith(podAt(1, 5)), "failed its condition"},
		{workload.List, []int64{10}, pageOfPods(false, podAt(0, 5), podAt(1, 5), podAt(2, 9)), ""},
		{workload.List, []int64{8}, pageOfPods(true, podAt(0, 5), podAt(1, 5)), "not current then"},
		{workload.List, nil, pageOfPods(true, podAt(0, 10)), "not current then"},
		{workload.List, nil, pageOfPods(false, podAt(0, 5), podAt(2, 5)), "pod 2 in position 1"},
		{workload.List, nil, pageOfPods(true, podAt(1000, 5)), "pod 1000 in position 0"},
		{workload.List, nil, pageOfPods(false, podAt(0, 5)), "lacks pods 1 to 2"},
	} {
		a, notes, _ := offline(c.verb)
		for _, revision := range c.seen {
			a.pods[1].saw(revision)
		}
		if _, err := a.answer(0, encoded(c.answer)); err != nil || !strings.Contains(notes.wrong, c.want) || c.want == "" && notes.wrong != "" {
			t.Errorf("case %d: %q, %v, want %q", i, notes.wrong, err, c.want)
		}
	}
}

func TestCompactedWatchResumes(t *testing.T) {
	a, _, _ := offline(workload.Get)
	c := &conn{link: new(follow.Link)}
	a.watch = laneWatch{conn: c, id: 1, next: 6}
	if err := a.watched(c, encoded(&pb.WatchResponse{WatchId: 1, Canceled: true, CompactRevision: 20})); err != nil || a.watch.conn != nil || a.watch.next != 20 {
		t.Errorf("%+v, %v", a.watch, err)
	}
}

func TestKubernetesDoesNotAllocate(t *testing.T) {
	a, notes, buffer := offline(workload.Update)
	event := encoded(&pb.WatchResponse{Header: atNine, Events: []*mvccpb.Event{{Kv: podAt(1, 9), PrevKv: podAt(1, 5)}}})
	wrote, page := encoded(&pb.TxnResponse{Header: atNine, Succeeded: true}), encoded(pageOfPods(true, podAt(0, 5)))
	answers := map[workload.Verb][]byte{workload.Update: wrote, workload.Create: wrote, workload.Get: page, workload.List: page}
	n := testing.AllocsPerRun(10, func() {
		for verb, answer := range answers {
			a.calls[0] = a.newCall(loadgen.Operation{Verb: verb, Key: 1, Number: 77})
			buffer, _, _ = a.request(buffer[:0], 0)
			_, _ = a.answer(0, answer)
			a.ended(0)
			a.continues(0, h2.Status{})
		}
		_ = a.watched(nil, event)
	})
	if n != 0 || notes.delivered != 11 || notes.wrong != "" {
		t.Errorf("%v allocations, %+v", n, notes)
	}
}
