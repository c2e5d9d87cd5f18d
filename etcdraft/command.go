package etcdraft

import (
	"cmp"
	"flag"
	"fmt"
	"strconv"
	"time"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/record"
)

// settings are the flags that are etcdraft's own.
type settings struct {
	// heartbeat is how often the leader sends heartbeats, and the tick by which
	// the library counts time.
	heartbeat time.Duration
	// maxInflight is how many append requests may be on their way to a follower.
	// While they are, entries gather for the next one.
	maxInflight int
	// asyncWrites lets the loop go on while the disk syncs.
	asyncWrites bool
	// commitDelay is how long a commit index that has risen waits for entries to
	// go out with. Followers apply that much later, and no request waits for that.
	commitDelay time.Duration
	// maxBatch is how many proposals, at most, go into the log at once, beside a
	// bound of 1 MiB.
	maxBatch int
	// lease has reads trust the leader's lease instead of asking the others. It holds
	// as long as clocks run alike, and outlives the next leader's election.
	lease bool
}

// Server is the server's program, for serve.Main.
func Server() serve.Program { return new(settings).program() }

func (s *settings) program() serve.Program {
	return serve.Program{
		Name:      "etcdraft",
		Port:      8410,
		RaftPort:  8411,
		Library:   "etcd raft",
		Module:    "go.etcd.io/raft/v3",
		MemoryLog: "in memory",
		DiskLog:   "raft-wal",
		// The library has no defaults. These are etcd's.
		Stock: &serve.Stock{Flags: map[string]string{
			record.ElectionTimeout: "1s", "async-writes": "false", "commit-delay": "0s", "max-batch": "1",
		}},
		Flags: func(fs *flag.FlagSet) {
			serve.Ranged(fs, &s.heartbeat, "heartbeat", 0, time.Millisecond, time.Minute, time.ParseDuration, "heartbeat `interval`, which is also the library's tick; at most half of -election-timeout (default a tenth)")
			serve.Ranged(fs, &s.maxInflight, "max-inflight", 512, 1, 1024, strconv.Atoi, "maximum append requests in flight per follower")
			serve.Ranged(fs, &s.commitDelay, "commit-delay", 10*time.Millisecond, 0, time.Second, time.ParseDuration, "`time` for which a new commit index waits to be sent with entries; 0 sends it at once")
			serve.Ranged(fs, &s.maxBatch, "max-batch", 4096, 1, 1<<16, strconv.Atoi, "maximum proposals per append")
			fs.BoolVar(&s.asyncWrites, "async-writes", true, "with -durable synced, send and apply while the log syncs (AsyncStorageWrites)")
			fs.BoolVar(&s.lease, "lease", false, "reads by lease, CONSISTENCY=lease, instead of linearizable ones")
		},
		Check: func(o serve.Options) error {
			most := o.ElectionTimeout / 2
			if s.heartbeat = cmp.Or(s.heartbeat, most/5); s.heartbeat > most {
				return fmt.Errorf("-heartbeat %v: %v, half of -election-timeout, is allowed", s.heartbeat, most)
			}
			return nil
		},
		Start:       func(o serve.Options) (gateway.Replica, error) { return start(o, *s) },
		StartGroups: func(o serve.Options, groups []serve.Options) (serve.Groups, error) { return startGroups(o, groups, *s) },
	}
}
