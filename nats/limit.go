package nats

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"os"
	"slices"
	"syscall"

	"raftrig/loadgen"
)

// A full stream discards its oldest messages, which the safety check can then only count. A stream without a
// limit exhausts its host instead. raftrig's own streams therefore get as much as their servers can safely
// hold, when they are created. No limit changes while a load runs.
const (
	// diskShare of a server's max_storage is half of the free space by default. The rest is for the Raft logs.
	diskShare = 2.0 / 3
	// memoryShare of its max_memory leaves room for the garbage collector, which doubles the heap, and for the messages' overhead.
	memoryShare = 1.0 / 3
	// bytesPerMessage bounds that overhead through max_msgs. A message takes about 128 bytes of heap beyond what NATS counts.
	bytesPerMessage = 160
	// spareParts: of several streams' room, one part in so many is kept for runs that load at most that part of them.
	spareParts = 4
)

// capacity is what a server's /varz says that JetStream may use, in bytes. By default, that is three
// quarters of the host's memory and of the disk's free space, whoever else uses them.
type capacity struct {
	Memory float64 `json:"max_memory"`
	File   float64 `json:"max_storage"`
	Dir    string  `json:"store_dir"`
}

// place identifies what a replica may share with others: a host's memory, or one of its file systems.
type place struct {
	host   netip.Addr // zero for this host
	device uint64
}

// placeOf recognizes a server on this host by its folder, because nodes in network namespaces have addresses of their own.
func placeOf(addr netip.Addr, dir string, inMemory bool) place {
	info, err := os.Stat(dir)
	switch {
	case err != nil && !addr.IsLoopback():
		return place{host: addr}
	case err != nil || inMemory:
		return place{}
	}
	return place{device: info.Sys().(*syscall.Stat_t).Dev}
}

// serversRoom returns the bytes that each replica may hold, or +Inf if no server has reported its capacity.
func serversRoom(addrs []netip.AddrPort, servers []server, members []loadgen.NodeStatus, inMemory bool) float64 {
	least, replicas, unknown := map[place]float64{}, map[place]int{}, 0
	for _, n := range members {
		c := servers[n.Node-1].JetStream.Config
		room := c.File * diskShare
		if inMemory {
			room = c.Memory * memoryShare
		}
		if room <= 0 { // it is still starting, and may turn out to be anywhere
			unknown++
			continue
		}
		p := placeOf(addrs[n.Node-1].Addr(), c.Dir, inMemory)
		if replicas[p]++; replicas[p] == 1 || room < least[p] {
			least[p] = room
		}
	}
	room := math.Inf(1)
	for p := range least {
		room = min(room, least[p]/float64(replicas[p]+unknown))
	}
	return room
}

// limitOfEach returns the max_bytes with which to create each of all streams, or 0 for the stock profile, which has
// none. It asks the server with index at for the account's limits, which SERVER_CONFIG may set.
func (s *system) limitOfEach(ctx context.Context, all streams, at int, servers []server, members []loadgen.NodeStatus) (int64, error) {
	tags := servers[at].Tags
	if slices.Contains(tags, tagStock) {
		return 0, nil
	}
	t, err := s.dial(ctx, s.addrs[at])
	if err != nil {
		return 0, err
	}
	defer t.close()
	q, err := t.quota(storageOf(tags), len(members))
	if err != nil {
		return 0, err
	}
	room := serversRoom(s.addrs, servers, members, storageOf(tags) == "memory")
	if q.limit >= 0 {
		room = min(room, q.limit*maxShare/float64(len(members)))
	}
	if room = min(room, q.perStream); math.IsInf(room, 1) {
		return 0, errors.New("no server reports its storage limits")
	}
	return all.share(room), nil
}

// share is what each stream gets of room bytes.
func (n streams) share(room float64) int64 {
	if n >= spareParts {
		room -= room / spareParts
	}
	return max(1, int64(room)/int64(n))
}

// limitUnder returns the max_bytes of a group's stream, whose share is given, while the first active groups get the load.
func (n streams) limitUnder(active, group int, share int64) int64 {
	if group >= active || active > int(n)/spareParts {
		return share
	}
	spare := share * int64(n) / (spareParts - 1)
	return share + spare/int64(active)
}

// withLimit sets max_bytes in a stream's configuration, unless bytes is 0.
func withLimit(config map[string]any, bytes int64) map[string]any {
	if bytes > 0 {
		config["max_bytes"] = bytes
		if config["storage"] == "memory" {
			config["max_msgs"] = max(1, bytes/bytesPerMessage)
		}
	}
	return config
}

// lendSpare gives the spare room to the streams that the next run loads, and takes it from those of an earlier run.
// Servers reserve each max_bytes, so the streams cannot all have a large one.
func (s *system) lendSpare(ctx context.Context, all streams, active int) error {
	at := max(0, slices.IndexFunc(s.Status(ctx), func(n loadgen.NodeStatus) bool { return n.Err == nil }))
	_, share, err := s.limitOf(ctx, at, all.name(int(all)-1)) // the last never borrows
	if err != nil || share <= 0 {
		return err
	}
	if _, first, err := s.limitOf(ctx, at, all.name(0)); err != nil || first == all.limitUnder(active, 0, share) {
		return err
	}
	for _, growing := range []bool{false, true} {
		err := all.each(ctx, func(group int) error {
			if group >= int(all)/spareParts {
				return nil
			}
			config, have, err := s.limitOf(ctx, at, all.name(group))
			want := all.limitUnder(active, group, share)
			if err != nil || want == have || (want > have) != growing {
				return err
			}
			return s.ask(ctx, s.addrs[at], "$JS.API.STREAM.UPDATE."+all.name(group), withLimit(config, want), new(struct{}))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// limitOf returns a stream's configuration and its max_bytes, which is negative for none.
func (s *system) limitOf(ctx context.Context, at int, name string) (config map[string]any, bytes int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var info struct{ Config map[string]any }
	if err := s.ask(ctx, s.addrs[at], "$JS.API.STREAM.INFO."+name, nil, &info); err != nil {
		return nil, 0, err
	}
	limit, known := info.Config["max_bytes"].(float64)
	if !known {
		return nil, 0, fmt.Errorf("stream %s reports no max_bytes", name)
	}
	return info.Config, int64(limit), nil
}
