package etcd

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/bbolt"

	"raftrig/loadgen"
)

func TestPollsReuseTheCommandLine(t *testing.T) {
	var reads atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		reads.Add(1)
		io.WriteString(w, `{"cmdline": ["etcd", "--name", "n1", "--initial-cluster-token", "raftrig-go-hash"]}`)
	}))
	defer server.Close()
	s := &system{access: access{addrs: []netip.AddrPort{netip.MustParseAddrPort(server.Listener.Addr().String())}}}
	for _, x := range []struct {
		poll  bool
		id    uint64
		reads int64
	}{{true, 7, 1}, {true, 7, 1}, {false, 7, 2}, {true, 8, 3}} {
		ctx, m := t.Context(), new(member)
		if m.member = x.id; x.poll {
			ctx = loadgen.Polling(ctx)
		}
		if d, err := s.description(ctx, 1, m); err != nil || d.status.Foreign || reads.Load() != x.reads {
			t.Errorf("%+v: %+v after %d reads: %v", x, d, reads.Load(), err)
		}
	}
}

func TestDatabaseDoesNotStayResident(t *testing.T) {
	const values, size = 256, 64 << 10
	path := filepath.Join(t.TempDir(), "resident.db")
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	value := bytes.Repeat([]byte{1}, size)
	_ = db.Update(func(tx *bbolt.Tx) error { // the reads below find what has failed
		b, err := tx.CreateBucket(keyBucket)
		for i := 0; i < values && err == nil; i++ {
			err = b.Put([]byte{byte(i)}, value)
		}
		return err
	})
	read := 0
	_ = db.View(func(tx *bbolt.Tx) error {
		release := pageReleaser(tx)
		return tx.Bucket(keyBucket).ForEach(func(_, v []byte) error {
			release(len(v))
			read += bytes.Count(v, []byte{1})
			return nil
		})
	})
	maps, _ := os.ReadFile("/proc/self/smaps")
	_, mapping, _ := strings.Cut(string(maps), filepath.Base(path))
	_, rss, _ := strings.Cut(mapping, "Rss:")
	var kB int
	if _, err := fmt.Sscan(rss, &kB); err != nil || read != values*size || kB<<10 > read/2 {
		t.Errorf("%d kB are resident after reading %d bytes: %v", kB, read, err)
	}
}
