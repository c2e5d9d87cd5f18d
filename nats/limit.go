package nats

import (
	"context"
	"slices"
	"sync"
	"time"

	"raftrig/internal/host/cputime"
	"raftrig/internal/system/wait"
	"raftrig/loadgen/nodehttp"
)

// limiter keeps the streams of raftrig's own cluster from exhausting its hosts. They are created without
// a limit, because the safety check identifies only the messages that they still hold. Once a host
// is short of room, the limiter holds them at their size, and they discard their oldest messages.
type limiter struct {
	stop context.CancelFunc
	busy sync.WaitGroup
}

// limitable describes a stream that raftrig has created without a limit, and may give one.
const limitable = "raftrig limits this stream when it has to"

// limitEvery is the interval at which one server's usage is read.
const limitEvery = time.Second

// serverRoom is the part of /varz that shows a server's room, in bytes.
type serverRoom struct {
	Tags      []string `json:"tags"`
	Resident  float64  `json:"mem"`
	JetStream struct {
		// By default, the limits are three quarters of the host's memory and of the free disk space.
		Config struct {
			Memory float64 `json:"max_memory"`
			File   float64 `json:"max_storage"`
		} `json:"config"`
		Stats struct {
			Memory float64 `json:"memory"`
			File   float64 `json:"storage"`
		} `json:"stats"`
	} `json:"jetstream"`
}

// isShort reports whether the streams exceed keep, and half of a host's memory or disk is gone. The other half
// is for the garbage collector. The nodes may share a disk, and their memory with the client, which has available bytes left.
func (u serverRoom) isShort(nodes int, available func() float64) bool {
	limit, held := u.JetStream.Config, u.JetStream.Stats
	if held.Memory+held.File < keep || slices.Contains(u.Tags, tagStock) {
		return false
	}
	half := limit.Memory * 2 / 3
	return u.Resident > half || held.File*float64(nodes) > limit.File*2/3 || available() < half
}

func (l *limiter) start(s *system) {
	if l.stop != nil {
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	l.stop = stop
	l.busy.Go(func() {
		for node := 0; wait.Sleep(ctx, limitEvery); node = (node + 1) % len(s.pages) {
			if s.limitIfShort(ctx, node) {
				return
			}
		}
	})
}

func (l *limiter) close() {
	if l.stop != nil {
		l.stop()
		l.busy.Wait()
	}
}

// limitIfShort reports whether the streams have a limit now. A node may be down, or the cluster have no leader.
func (s *system) limitIfShort(ctx context.Context, at int) bool {
	var u serverRoom
	brief, cancel := context.WithTimeout(ctx, limitEvery)
	defer cancel()
	available := func() float64 { return float64(cputime.ReadRoom("nats").MemoryBytes) }
	if nodehttp.Get(brief, s.pages[at], "/varz", &u) != nil || !u.isShort(len(s.pages), available) {
		return false
	}
	all := s.streams()
	return all.each(ctx, func(group int) error { return s.limitStream(ctx, at, all.name(group), keep/int64(all)) }) == nil
}

// limitStream holds a stream at its size, or at least bytes if that is more. It keeps an earlier limit.
func (s *system) limitStream(ctx context.Context, at int, name string, least int64) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var info struct {
		Config map[string]any
		State  struct{ Bytes int64 }
	}
	err := s.ask(ctx, s.addrs[at], "$JS.API.STREAM.INFO."+name, nil, &info)
	if limit, known := info.Config["max_bytes"].(float64); err != nil || !known || limit > 0 {
		return err
	}
	info.Config["max_bytes"] = max(info.State.Bytes, least)
	return s.ask(ctx, s.addrs[at], "$JS.API.STREAM.UPDATE."+name, info.Config, new(struct{}))
}
