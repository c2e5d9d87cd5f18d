// Package findings reproduces bugs of etcd with etcd's own packages alone. Each test passes while
// its bug exists.
package findings

import (
	"fmt"
	"net/url"
	"os"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// The indexes of a member's own snapshot, and of the one that it receives from its leader.
const own, received = 10, 100

// The apply goroutine records a member's own snapshot in the WAL, and the raft goroutine a received
// one. Nothing orders the two, and a restart uses the last record instead of the highest index.
// The test writes the WAL that each order leaves; it does not provoke the race.
func TestRestartUsesTheLastSnapshotRecord(t *testing.T) {
	if err := restartAfter(t, own, received); err != nil {
		t.Errorf("control: with the records in order, the restart failed: %v", err)
	}
	const want = "failed to read WAL, cannot be repaired"
	if err := restartAfter(t, received, own); fmt.Sprint(err) != want {
		t.Errorf("the bug has been fixed or has changed: the restart returned %v, want %q", err, want)
	}
}

// restartAfter gives a member the WAL of a follower that has caught up by snapshot, and starts it.
func restartAfter(t *testing.T, snapshots ...uint64) error {
	t.Chdir(t.TempDir())
	member, err := serve(t, received)
	must(t, err)

	dir := datadir.ToWALDir("data")
	w, err := wal.Open(zap.NewNop(), dir, &walpb.Snapshot{})
	must(t, err)
	metadata, state, entries, err := w.ReadAll()
	must(t, err)
	must(t, w.Close())
	must(t, os.RemoveAll(dir))

	committed := func(index uint64) *raftpb.HardState {
		return &raftpb.HardState{Term: state.Term, Vote: state.Vote, Commit: &index}
	}
	w, err = wal.Create(zap.NewNop(), dir, metadata)
	must(t, err)
	must(t, w.Save(committed(own), entries[:own]))
	for _, index := range snapshots {
		must(t, w.SaveSnapshot(&walpb.Snapshot{Index: &index, Term: state.Term, ConfState: &raftpb.ConfState{Voters: []uint64{member}}}))
		if index == received {
			must(t, w.Save(committed(received), nil))
		}
	}
	must(t, w.Save(state, entries[received:]))
	must(t, w.Close())

	_, err = serve(t, 1)
	return err
}

// serve runs a member in the working directory for some writes. A fatal log entry becomes the error.
func serve(t *testing.T, writes int) (member uint64, err error) {
	defer func() {
		if fatal := recover(); fatal != nil {
			err = fmt.Errorf("%v", fatal)
		}
	}()
	cfg := embed.NewConfig()
	cfg.Dir, cfg.TickMs, cfg.ElectionMs = "data", 10, 100
	peer, client := []url.URL{{Scheme: "unix", Host: "localhost:1"}}, []url.URL{{Scheme: "unix", Host: "localhost:2"}}
	cfg.ListenPeerUrls, cfg.AdvertisePeerUrls, cfg.ListenClientUrls, cfg.AdvertiseClientUrls = peer, peer, client, client
	cfg.InitialCluster = cfg.InitialClusterFromName(cfg.Name)
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop().WithOptions(zap.WithFatalHook(zapcore.WriteThenPanic)))
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return 0, err
	}
	defer e.Close()
	<-e.Server.ReadyNotify()
	for range writes {
		if _, err := e.Server.Put(t.Context(), &etcdserverpb.PutRequest{Key: []byte("key")}); err != nil {
			return 0, err
		}
	}
	return uint64(e.Server.MemberID()), nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
