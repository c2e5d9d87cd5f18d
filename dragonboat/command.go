package dragonboat

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"time"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/record"
)

// settings are the flags that are the library's own.
type settings struct {
	// shm is where a node in memory makes its directory.
	shm string
	// heartbeat is how often the leader is heard of when nothing happens. Rounded up to
	// the library's clock.
	heartbeat time.Duration
	quiesce   bool
}

// Server is the server's program, for serve.Main.
func Server() serve.Program { return new(settings).program() }

func (s *settings) program() serve.Program {
	return serve.Program{
		Name:      "dragonboat",
		Port:      8420,
		RaftPort:  8421,
		Library:   "dragonboat",
		Module:    "github.com/lni/dragonboat/v4",
		MemoryLog: "in memory",
		DiskLog:   "tan",
		Stock: &serve.Stock{DiskLog: "pebble", Unsupported: map[string]string{
			record.Memory:  "dragonboat has no log store in memory; use synced",
			record.Written: "dragonboat always syncs its log; use synced",
		}},
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&s.shm, "shm", "/dev/shm", "`directory` on a tmpfs for the files of a node in memory")
			serve.Ranged(fs, &s.heartbeat, "heartbeat", 0, finestTick, time.Minute, time.ParseDuration, "heartbeat `interval`; at most a fifth of -election-timeout (default a tenth)")
			fs.BoolVar(&s.quiesce, "quiesce", false, "stop the heartbeats of a group that has been idle for 20 election timeouts (experimental in the library)")
			fs.Var(fs.Lookup("snapshot-threshold").Value, "snapshot-entries", "the library's name of -snapshot-threshold")
		},
		OptIn: []string{"quiesce"},
		Check: func(o serve.Options) error {
			if s.shm == "" {
				return errors.New("-shm is empty: it names a directory on a tmpfs")
			}
			most := o.ElectionTimeout / 5
			if s.heartbeat = cmp.Or(s.heartbeat, most/2); s.heartbeat > most {
				return fmt.Errorf("-heartbeat %v: %v, a fifth of -election-timeout, is allowed", s.heartbeat, most)
			}
			return nil
		},
		Start:       func(o serve.Options) (gateway.Replica, error) { return start(o, *s) },
		StartGroups: func(o serve.Options, groups []serve.Options) (serve.Groups, error) { return startGroups(o, groups, *s) },
	}
}
