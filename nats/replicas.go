package nats

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sort"
	"time"

	"github.com/cespare/xxhash/v2"

	"raftrig/loadgen"
)

const (
	// readersAtOnce lets the meta group and the routes batch the requests for many consumers.
	readersAtOnce = 128
	// maxBatchBytes bounds what one reader asks for at a time. A server ends a connection that has 64 MiB to take.
	maxBatchBytes = 8 << 20
	// allBatchBytes bounds what all readers together ask for at a time.
	allBatchBytes = 256 << 20
	// overhead of a message on the wire, about, in bytes.
	overhead = 128
	// maxMisses is how many consumers in a row may be placed on servers that are not to be read.
	maxMisses = 100
)

// inspection reads the run's messages from some nodes' replicas of all streams.
//
// Only a consumer with a single replica reads a follower, and the meta leader places it on a random
// server. Creating and deleting consumers is most of the cost, so each one serves whichever node
// gets it: three nodes need 5.5 per stream on average, where one node after another would need 9.
type inspection struct {
	*access
	streams  streams
	first    uint64           // the number of the run's first write
	led      map[int]*replica // by group, as its leader has reported it
	replicas []*nodeReplicas
}

// nodeReplicas is what one node holds of all streams.
type nodeReplicas struct {
	addr   netip.AddrPort
	server string
	found  foundWrites
	hashes []replicaHash // by group
}

// reader has a connection for each of an inspection's replicas. Messages then never cross a route,
// which all readers would share.
type reader []*talk

func (r reader) close() {
	for _, t := range r {
		t.close()
	}
}

func (in *inspection) run(ctx context.Context) error {
	idle := make(chan reader, readersAtOnce)
	err := in.streams.eachUpTo(ctx, readersAtOnce, func(group int) (err error) {
		var r reader
		select {
		case r = <-idle:
		default:
			if r, err = in.connect(ctx); err != nil {
				return err
			}
		}
		if err := in.readStream(r, group); err != nil {
			r.close()
			return err
		}
		idle <- r
		return nil
	})
	for close(idle); len(idle) > 0; {
		(<-idle).close()
	}
	return err
}

func (in *inspection) connect(ctx context.Context) (r reader, _ error) {
	for _, replica := range in.replicas {
		t, err := in.dial(ctx, replica.addr)
		if err != nil {
			r.close()
			return nil, err
		}
		r = append(r, t)
	}
	return r, nil
}

// readStream reads each replica of one stream.
func (in *inspection) readStream(r reader, group int) error {
	api, stream := r[0], in.streams.name(group)
	from, to, size, err := in.span(api, group)
	if err != nil || from > to || to == 0 {
		return err
	}
	batch := max(1, min(maxBatchBytes, allBatchBytes/min(int(in.streams), readersAtOnce))/(size+overhead))
	unread := slices.Clone(in.replicas)
	for misses := 0; len(unread) > 0; misses++ {
		if misses == maxMisses {
			return fmt.Errorf("no consumer came to server %s", unread[0].server)
		}
		c, err := api.consume(stream, from)
		if err != nil {
			return err
		}
		standalone := c.server == "" && api.greeting.Cluster == ""
		if i := slices.IndexFunc(unread, func(x *nodeReplicas) bool { return x.server == c.server || standalone }); i >= 0 {
			replica := unread[i]
			replica.hashes[group], err = r[slices.Index(in.replicas, replica)].readAll(c, batch, &replica.found)
			unread, misses = slices.Delete(unread, i, i+1), -1
		}
		// An answer would cost the servers more. A consumer that stays is removed as inactive.
		if err := cmp.Or(err, api.say("PUB $JS.API.CONSUMER.DELETE.%s 0\r\n\r\n", c.path)); err != nil {
			return err
		}
	}
	return nil
}

// tailConsumer delivers a stream from a sequence number on, from the replica of one server.
type tailConsumer struct {
	path    string // STREAM.NAME
	server  string
	from    uint64
	pending int
}

// consume creates a consumer on a server that the meta leader chooses.
func (t *talk) consume(stream string, from uint64) (tailConsumer, error) {
	var says struct {
		Pending int `json:"num_pending"`
		Cluster struct {
			Leader string `json:"leader"`
		} `json:"cluster"`
	}
	name := unique()
	err := t.ask("$JS.API.CONSUMER.CREATE."+stream+"."+name, map[string]any{"stream_name": stream, "config": map[string]any{
		"name": name, "deliver_policy": "by_start_sequence", "opt_start_seq": from, "ack_policy": "none",
		"num_replicas": 1, "mem_storage": true, "inactive_threshold": 10 * time.Second,
	}}, &says)
	return tailConsumer{path: stream + "." + name, server: says.Cluster.Leader, from: from, pending: says.Pending}, err
}

// readAll adds a consumer's messages to found. It asks for no more than are pending, so that none
// is left for the connection's next consumer.
func (t *talk) readAll(c tailConsumer, batch int, found *foundWrites) (none replicaHash, _ error) {
	hash, asked, inbox := xxhash.New(), 0, []byte(t.inbox)
	for got := 0; got < c.pending; {
		for asked < c.pending && asked-got <= batch { // one batch is on its way while the next is asked for
			n := min(batch, c.pending-asked)
			if err := t.request("$JS.API.CONSUMER.MSG.NEXT."+c.path, map[string]any{"batch": n, "expires": 5 * time.Second}); err != nil {
				return none, err
			}
			asked += n
		}
		f, err := t.next()
		switch {
		case err != nil:
			return none, err
		case len(f.headers) > 0:
			return none, fmt.Errorf("it does not give all of its %d messages: %.100q", c.pending, f.headers)
		case bytes.HasPrefix(f.subject, inbox): // several servers may answer one request
			continue
		}
		_, _ = hash.Write(f.payload)
		found.add(loadgen.ReadNumber(f.payload))
		got++
	}
	return replicaHash{hash.Sum64(), c.from + uint64(c.pending) - 1}, nil
}

// state returns a stream as its leader has it. A server searches all streams to answer a request
// for one, so the nodes' status is used where it has that.
func (in *inspection) state(api *talk, group int) (*replica, error) {
	if r := in.led[group]; r != nil {
		return r, nil
	}
	return api.streamInfo(in.streams.name(group))
}

func (t *talk) streamInfo(stream string) (*replica, error) {
	r := new(replica)
	return r, t.ask("$JS.API.STREAM.INFO."+stream, nil, r)
}

// span returns where a stream's writes of the run lie, and how large a message is from there on. Runs
// come one after the other, and so do their writes.
func (in *inspection) span(api *talk, group int) (from, to uint64, size int, err error) {
	r, err := in.state(api, group)
	if err != nil {
		return 0, 0, 0, err
	}
	stream, state := in.streams.name(group), r.State
	size = int(state.Bytes / max(1, state.Messages))
	ofRun := func(i int) bool {
		var says struct {
			Message struct {
				Data []byte `json:"data"`
			} `json:"message"`
		}
		if err != nil {
			return true
		}
		// A message may have been deleted; then it is the next.
		err = api.ask("$JS.API.STREAM.MSG.GET."+stream, map[string]any{"seq": state.First + uint64(i), "next_by_subj": in.streams.subject(group)}, &says)
		if none := (*apiError)(nil); errors.As(err, &none) && none.Code == 404 {
			err = nil
			return true
		}
		if loadgen.ReadNumber(says.Message.Data) < in.first {
			return false
		}
		size = max(size, len(says.Message.Data))
		return true
	}
	i, length := 0, int(state.Last+1-state.First)
	if state.Last > 0 && length > 0 && !ofRun(0) { // on a fresh cluster, there is nothing to search
		i = 1 + sort.Search(length-1, func(i int) bool { return ofRun(1 + i) })
	}
	if i == 0 && state.First > 1 && err == nil {
		err = api.whyDiscarded(stream)
	}
	return state.First + uint64(i), state.Last, size, err
}

// whyDiscarded returns the error of a stream that may lack the run's first messages.
func (t *talk) whyDiscarded(stream string) error {
	r, err := t.streamInfo(stream)
	if err != nil {
		return err
	}
	why, limit := "for a later preload", mebibytes(float64(r.Config.MaxBytes))
	if c := r.Config; c.MaxBytes > 0 && c.MaxMessages > 0 {
		why = fmt.Sprintf("at its limit of %s or %d messages, or %s", limit, c.MaxMessages, why)
	} else if c.MaxBytes > 0 {
		why = fmt.Sprintf("at its limit of %s, or %s", limit, why)
	}
	return fmt.Errorf("the stream discarded the run's first messages, %s (%w)", why, errors.ErrUnsupported)
}
