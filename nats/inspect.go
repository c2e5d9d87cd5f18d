package nats

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sort"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record/requests"
)

const (
	// atOnce bounds what a server is asked for at a time, in bytes. It ends a connection
	// that has 64 MiB to take.
	atOnce = 8 << 20
	// overhead of a message on the wire, about, in bytes.
	overhead = 128
)

// Values implements loadgen.Inspector: a stream has no keys.
func (s *system) Values(context.Context, int, []uint64) ([]uint64, uint64, error) {
	return nil, 0, fmt.Errorf("a stream has no keys (%w)", errors.ErrUnsupported)
}

// Writes implements loadgen.Inspector: it reads the node's replica of each stream. That
// is what a consumer does whose one replica is there.
func (s *system) Writes(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error) {
	s.hashes[node-1] = replicaHash{}
	nodes, servers := s.look(ctx)
	// Until the servers have a leader themselves, a request has no answer.
	for nodes[node-1].Err == nil && servers[node-1].first == "" {
		if !wait.Sleep(ctx, 50*time.Millisecond) {
			return nil, 0, errNobody
		}
		nodes, servers = s.look(ctx)
	}
	if err := nodes[node-1].Err; err != nil {
		return nil, 0, err
	}
	all := s.streams()
	found, hashes := &foundWrites{first: first, last: last}, make([]replicaHash, all)
	err := all.each(ctx, func(group int) error {
		t, err := s.dial(ctx, s.addrs[node-1])
		if err != nil {
			return err
		}
		defer t.close()
		hashes[group], err = t.readReplica(all.name(group), all.subject(group), servers[node-1].Name, found)
		return err
	})
	if err != nil {
		return nil, 0, err
	}
	s.hashes[node-1] = combine(hashes)
	return &found.numbers, found.twice, nil
}

// foundWrites collects the writes from first to last that a node's streams hold.
type foundWrites struct {
	first, last uint64
	mu          sync.Mutex
	numbers     requests.Set
	twice       uint64
}

func (w *foundWrites) add(number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if number >= w.first && number <= w.last && !w.numbers.Add(number) {
		w.twice++
	}
}

// readReplica adds the run's messages in a server's replica of a stream to found.
func (t *talk) readReplica(stream, subject, server string, found *foundWrites) (none replicaHash, err error) {
	from, to, size, err := t.span(stream, subject, found.first)
	if err != nil || from > to || to == 0 {
		return none, err
	}
	name, pending, err := t.consume(stream, from, server)
	if err != nil {
		return none, err
	}
	defer t.request("$JS.API.CONSUMER.DELETE."+stream+"."+name, nil)
	batch := max(1, atOnce/(size+overhead))
	more := func() error {
		return t.request("$JS.API.CONSUMER.MSG.NEXT."+stream+"."+name, map[string]any{"batch": batch, "expires": 5 * time.Second})
	}
	if err := more(); err != nil {
		return none, err
	}
	hash := xxhash.New()
	for got := range pending {
		if got%batch == 0 { // one batch is on its way while the next is asked for
			if err := more(); err != nil {
				return none, err
			}
		}
		f, err := t.next()
		if err != nil {
			return none, err
		}
		if len(f.headers) > 0 {
			return none, fmt.Errorf("it does not give all of its %d messages: %.100q", pending, f.headers)
		}
		_, _ = hash.Write(f.payload)
		found.add(loadgen.ReadNumber(f.payload))
	}
	return replicaHash{hash.Sum64(), from + uint64(pending) - 1}, nil
}

// combine covers all of a node's streams. Sequence numbers only grow, so two nodes that were
// level in each stream still are if their sums are equal.
func combine(streams []replicaHash) replicaHash {
	all := streams[0]
	for _, h := range streams[1:] {
		all.hash = xxhash.Sum64(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, all.hash), h.hash))
		all.last += h.last
	}
	return all
}

// replicaHash covers the messages that Writes read from a node, up to sequence number last.
type replicaHash struct{ hash, last uint64 }

// Hash implements loadgen.Hasher. The servers' own state reports only sizes and times.
func (s *system) Hash(node int) (hash, position uint64) {
	return s.hashes[node-1].hash, s.hashes[node-1].last
}

// span is where in the stream the writes of a run lie whose first is known, and how
// large a message is from there on. Runs come one after the other, and so do their writes.
func (t *talk) span(stream, subject string, first uint64) (from, to uint64, size int, err error) {
	var says struct {
		Config struct {
			MaxBytes    float64 `json:"max_bytes"`
			MaxMessages int64   `json:"max_msgs"`
		} `json:"config"`
		State struct {
			First uint64 `json:"first_seq"`
			Last  uint64 `json:"last_seq"`
		} `json:"state"`
	}
	if err := t.ask("$JS.API.STREAM.INFO."+stream, nil, &says); err != nil {
		return 0, 0, 0, err
	}
	state := says.State
	i := sort.Search(int(state.Last+1-state.First), func(i int) bool {
		var says struct {
			Message struct {
				Data []byte `json:"data"`
			} `json:"message"`
		}
		if err != nil {
			return true
		}
		// A message may have been deleted; then it is the next.
		err = t.ask("$JS.API.STREAM.MSG.GET."+stream, map[string]any{"seq": state.First + uint64(i), "next_by_subj": subject}, &says)
		if none := (*apiError)(nil); errors.As(err, &none) && none.Code == 404 {
			err = nil
			return true
		}
		if loadgen.ReadNumber(says.Message.Data) < first {
			return false
		}
		size = max(size, len(says.Message.Data))
		return true
	})
	if i == 0 && state.First > 1 && err == nil {
		why := "for a later preload"
		if c := says.Config; c.MaxBytes > 0 && c.MaxMessages > 0 {
			why = fmt.Sprintf("at its limit of %s or %d messages, or %s", mebibytes(c.MaxBytes), c.MaxMessages, why)
		} else if c.MaxBytes > 0 {
			why = fmt.Sprintf("at its limit of %s, or %s", mebibytes(c.MaxBytes), why)
		}
		err = fmt.Errorf("the stream discarded the run's first messages, %s (%w)", why, errors.ErrUnsupported)
	}
	return state.First + uint64(i), state.Last, size, err
}

// consume makes a consumer on a server, from a place in the stream on, and says how many
// messages there are for it. Which server gets one is drawn.
func (t *talk) consume(stream string, from uint64, server string) (name string, pending int, err error) {
	for range 100 {
		var says struct {
			Pending int `json:"num_pending"`
			Cluster struct {
				Leader string `json:"leader"`
			} `json:"cluster"`
		}
		name = unique()
		err := t.ask("$JS.API.CONSUMER.CREATE."+stream+"."+name, map[string]any{"stream_name": stream, "config": map[string]any{
			"name": name, "deliver_policy": "by_start_sequence", "opt_start_seq": from, "ack_policy": "none",
			"num_replicas": 1, "mem_storage": true, "inactive_threshold": 10 * time.Second,
		}}, &says)
		if err != nil || says.Cluster.Leader == server || says.Cluster.Leader == "" && t.greeting.Cluster == "" {
			return name, says.Pending, err
		}
		if err := t.ask("$JS.API.CONSUMER.DELETE."+stream+"."+name, nil, new(struct{})); err != nil {
			return "", 0, err
		}
	}
	return "", 0, fmt.Errorf("no consumer came to server %s", server)
}
