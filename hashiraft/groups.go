package hashiraft

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"time"

	wal "github.com/hashicorp/raft-wal"

	"raftrig/gateway/serve"
	"raftrig/internal/system/parallel"
	"raftrig/record"
)

const (
	// An idle leader sends each follower an empty append per CommitTimeout. So that the cost of
	// these does not grow with the groups, the default timeout does. Its limit bounds how late
	// a follower applies the last write.
	commitTimeoutPerGroup = time.Millisecond
	maxGroupCommitTimeout = 500 * time.Millisecond
	// leastSegmentBytes keeps rare the four syncs that a new file of the log takes.
	leastSegmentBytes = 256 << 10
	// startingAtOnce keeps a disk's queue full, without a blocked thread for every group.
	startingAtOnce = 64
)

// fitTo adapts the defaults to a number of groups. A profile's values count as given.
func (s *settings) fitTo(groups int) {
	given := false
	s.flags.Visit(func(f *flag.Flag) { given = given || f.Name == commitTimeoutFlag })
	if !given {
		s.commitTimeout = min(max(s.commitTimeout, time.Duration(groups)*commitTimeoutPerGroup), maxGroupCommitTimeout)
	}
}

// startGroups runs a node for each group, on one mux. Each has a data directory of its own within o's.
func startGroups(o serve.Options, groups []serve.Options, s settings) (serve.Groups, error) {
	peers, err := o.ListenRaft()
	if err != nil {
		return serve.Groups{}, err
	}
	logger := newLogger(o)
	m := newMux(peers, s.inFlight, logger)
	dir, err := claimDataDir(o)
	if err != nil {
		m.close()
		return serve.Groups{}, err
	}
	all := serve.Groups{Close: func() error { m.close(); return dir.Close() }}
	nodes := make([]*node, len(groups))
	for i, g := range groups {
		if o.DataDir != "" {
			g.DataDir = filepath.Join(o.DataDir, fmt.Sprintf("group-%d", i))
		}
		n := newNode(g, s, logger.With("group", i))
		n.transport = withPreVote(m.add(n.limit))
		nodes[i], all.Replicas = n, append(all.Replicas, n)
	}
	// No election timer runs until the slow part is over for all groups.
	if err = openAll(nodes); err == nil {
		err = parallel.Bounded(len(nodes), startingAtOnce, func(i int) error { return nodes[i].run() })
	}
	if err != nil {
		return serve.Groups{}, errors.Join(err, cmp.Or(parallel.Map(nodes, (*node).Close)...), all.Close())
	}
	m.start()
	return all, nil
}

// claimDataDir locks the directory of all groups, and refuses one with another number of them.
func claimDataDir(o serve.Options) (*serve.DataDir, error) {
	if o.DataDir == "" {
		return new(serve.DataDir), nil
	}
	o.Durable = record.Written // the groups sync their own directories, concurrently
	return o.OpenDataDir()
}

// openAll opens the groups' stores. They share the size of a single log's file, because raft-wal
// preallocates it. A log keeps the size with which it was opened.
func openAll(nodes []*node) error {
	single := wal.DefaultSegmentSize
	defer func() { wal.DefaultSegmentSize = single }()
	wal.DefaultSegmentSize = max(leastSegmentBytes, single/len(nodes))
	return parallel.Bounded(len(nodes), startingAtOnce, func(i int) error { return nodes[i].open() })
}
