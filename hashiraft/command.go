package hashiraft

import (
	"flag"
	"strconv"
	"time"

	"github.com/hashicorp/raft"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/record"
)

// settings are the flags that are the library's own.
type settings struct {
	// maxAppend bounds the batches that the library makes: from its queue, on the
	// wire, into the state machine.
	maxAppend int
	// inFlight is how many append requests a follower may have at a time. A leader sends one
	// per sync, so the window has to hold a round trip of syncs.
	inFlight int
	// batchApply lets the library buffer proposals, and commitTimeout is how long entries beyond
	// maxAppend wait for an append if no further proposal comes.
	batchApply    bool
	commitTimeout time.Duration
	// snapshotInterval is the least time between two snapshots.
	snapshotInterval time.Duration

	flags *flag.FlagSet
}

const commitTimeoutFlag = "commit-timeout"

// Server is the server's program, for serve.Main.
func Server() serve.Program { return new(settings).program() }

func (s *settings) program() serve.Program {
	return serve.Program{
		Name:      "hashiraft",
		Port:      8400,
		RaftPort:  8401,
		Library:   "hashicorp/raft",
		Module:    "github.com/hashicorp/raft",
		MemoryLog: "in memory",
		DiskLog:   "raft-wal",
		Stock: &serve.Stock{Flags: map[string]string{
			record.ElectionTimeout: raft.DefaultConfig().HeartbeatTimeout.String(),
			"max-append":           strconv.Itoa(raft.DefaultConfig().MaxAppendEntries),
			"max-rpcs-in-flight":   strconv.Itoa(raft.DefaultMaxRPCsInFlight),
			"batch-apply":          strconv.FormatBool(raft.DefaultConfig().BatchApplyCh),
			commitTimeoutFlag:      raft.DefaultConfig().CommitTimeout.String(),
		}},
		Flags: func(fs *flag.FlagSet) {
			s.flags = fs
			serve.Ranged(fs, &s.maxAppend, "max-append", 512, 1, 1024, strconv.Atoi, "maximum entries per batch")
			serve.Ranged(fs, &s.inFlight, "max-rpcs-in-flight", 128, 1, 1024, strconv.Atoi, "maximum append requests in flight per follower")
			fs.BoolVar(&s.batchApply, "batch-apply", true, "buffer proposals during writes (BatchApplyCh), instead of blocking a goroutine for each")
			serve.Ranged(fs, &s.commitTimeout, commitTimeoutFlag, 10*time.Millisecond, time.Millisecond, time.Second, time.ParseDuration, "`time` without proposals after which the leader sends an append (CommitTimeout); the default grows with -raft-groups")
			serve.Ranged(fs, &s.snapshotInterval, "snapshot-interval", 0, 0, time.Minute, time.ParseDuration, "minimum `time` between snapshots")
		},
		Start: func(o serve.Options) (gateway.Replica, error) { return start(o, *s) },
		StartGroups: func(o serve.Options, groups []serve.Options) (serve.Groups, error) {
			s.fitTo(len(groups))
			return startGroups(o, groups, *s)
		},
	}
}
