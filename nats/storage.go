package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"raftrig/internal/text/about"
	"raftrig/loadgen"
)

// When an account or a server runs out of storage, all of its streams refuse messages.
// The stream is created with at most half of what the others leave. They may grow later,
// so each run checks that it cannot take more than maxShare of what is left then.
const maxShare = 0.8

const (
	// minProbe is the smallest reservation that create tries.
	minProbe = 8 << 20
	// probing describes a stream while it has twice its final size.
	probing = "raftrig is measuring the free storage"
	// settleTimeout bounds a step that must be completed even after an interrupt.
	settleTimeout = 15 * time.Second
	// messageOverhead is what a stored message takes beside its payload, in bytes.
	messageOverhead = 30 + len(subject)
)

// Error codes of the JetStream API.
const (
	accountFull  = 10002
	noPeers      = 10005
	noMetaLeader = 10008
	serverFull   = 10023
	noJetStream  = 10039
	nameInUse    = 10058 // by a stream with other settings, such as the limit of an earlier attempt
	noStream     = 10059
	overlapping  = 10065
	notClustered = 10074
	noTier       = 10120
)

// tier is an account's usage and limits, for all streams or those with one replica count.
// A negative limit is none.
type tier struct {
	Memory float64 `json:"memory"`
	File   float64 `json:"storage"`
	Limits struct {
		Memory     float64 `json:"max_memory"`
		File       float64 `json:"max_storage"`
		FileStream float64 `json:"storage_max_stream_bytes"`
	} `json:"limits"`
}

// space is what an account's other streams leave to ours, in bytes per replica.
type space struct {
	free float64 // +Inf if the account has no limit
	// unreserved is held by streams without max_bytes. A single server ignores it when
	// it grants a reservation.
	unreserved float64
	perStream  float64 // the account's limit for one stream on disk, or +Inf
}

// quota is an account's limit and usage that apply to a stream, in bytes of all replicas.
type quota struct {
	limit, used float64 // a negative limit is none
	perStream   float64 // the limit for one stream on disk, or +Inf
	tiered      bool    // it covers only the streams with as many replicas
}

func (t *talk) quota(storage string, replicas int) (quota, error) {
	var account struct {
		tier
		Tiers map[string]tier `json:"tiers"`
	}
	if err := t.ask("$JS.API.INFO", nil, &account); err != nil {
		return quota{}, fmt.Errorf("the account's storage: %w", err)
	}
	in, q := account.tier, quota{perStream: math.Inf(1), tiered: len(account.Tiers) > 0}
	if q.tiered {
		var ok bool
		if in, ok = account.Tiers[fmt.Sprintf("R%d", replicas)]; !ok {
			return quota{}, &apiError{ErrCode: noTier, Description: fmt.Sprintf("the account has no tier for %d replicas", replicas)}
		}
	}
	q.limit, q.used = in.Limits.File, in.File
	if storage == "memory" {
		q.limit, q.used = in.Limits.Memory, in.Memory
	}
	if q.tiered { // a tier's limit is per replica
		q.limit *= float64(replicas)
	}
	if in.Limits.FileStream > 0 {
		q.perStream = in.Limits.FileStream
	}
	return q, nil
}

// space asks the account. The servers check a new stream only against the reservations of
// the others, but each message against the real usage, so both are subtracted here.
func (t *talk) space(storage string, replicas int) (space, error) {
	q, err := t.quota(storage, replicas)
	if err != nil {
		return space{}, err
	}
	sp := space{free: math.Inf(1), perStream: q.perStream}
	if q.limit < 0 && t.greeting.Cluster != "" {
		return sp, nil
	}
	var own, listed, promised float64 // of all replicas
	complete, err := t.streams(math.MaxInt, func(r replica) {
		if r.Config.Storage != storage || q.tiered && r.Config.Replicas != replicas {
			return
		}
		copies, held := float64(r.Config.Replicas), float64(r.State.Bytes)
		switch {
		case r.Config.Name == stream:
			own = copies * held
			return
		case r.Config.MaxBytes > 0:
			promised += copies * max(0, float64(r.Config.MaxBytes)-held)
		default:
			sp.unreserved += held
		}
		listed += copies * held
	})
	if !complete { // otherwise the list is better, because the total lags behind in a cluster
		listed = max(listed, q.used-own)
	}
	if q.limit >= 0 {
		sp.free = max(0, q.limit-listed-promised) / float64(replicas)
	}
	return sp, err
}

// streams calls f for each stream of the account, and stops at the page that reaches limit.
// It reports whether it saw all: offline streams are not listed.
func (t *talk) streams(limit int, f func(replica)) (complete bool, err error) {
	for offset, seen := 0, 0; ; {
		var page struct {
			Total, Limit int
			Streams      []replica
		}
		if err := t.ask("$JS.API.STREAM.LIST", map[string]int{"offset": offset}, &page); err != nil {
			return false, fmt.Errorf("the account's streams: %w", err)
		}
		for _, r := range page.Streams {
			f(r)
			seen++
		}
		if offset += page.Limit; offset >= min(page.Total, limit) || page.Limit <= 0 {
			return seen >= page.Total, nil
		}
	}
}

// create creates the stream with as many replicas as the cluster can place, within bounds.
func (s *system) create(ctx context.Context, least, replicas int, did func(string)) error {
	t, err := s.dial(ctx, s.addrs[0])
	if err != nil {
		return err
	}
	defer t.close()
	if t.greeting.Cluster == "" {
		replicas = 1
	}
	limit, err := t.create(ctx, replicas)
	for replicas > least && refusedWith(err, noPeers, notClustered, noTier) {
		replicas--
		limit, err = t.create(ctx, replicas)
	}
	if err != nil {
		return fmt.Errorf("cannot create stream %s: %w", stream, err)
	}
	did(fmt.Sprintf("created stream %s on disk: %d replicas of at most %d MiB; cleanup removes it", stream, replicas, limit>>20))
	return nil
}

var errNoRoom = fmt.Errorf("other streams hold or have reserved all but %d MiB per replica of the storage: free some, or use another account", minProbe>>20)

// create limits the stream to half of what the account and the servers have free, and to
// keep. An account cannot ask for the servers' storage, so it tries reservations.
func (t *talk) create(ctx context.Context, replicas int) (limit int64, err error) {
	sp, err := t.space("file", replicas)
	if err != nil {
		return 0, err
	}
	if t.greeting.Cluster != "" {
		sp.unreserved = 0 // placement counts it
	}
	// An interrupt must not leave the stream at twice its size.
	if !t.stop() {
		return 0, errTimeout
	}
	settle, cancel := context.WithTimeout(context.WithoutCancel(ctx), settleTimeout)
	defer cancel()
	t.endWith(settle)
	defer func() {
		t.stop()
		t.endWith(ctx)
	}()
	c := config(nil, replicas)
	c["description"] = probing
	refusal := errNoRoom
	for limit = keep; ; limit /= 2 {
		if 2*limit < minProbe {
			return 0, refusal
		}
		if float64(2*limit) > sp.free || float64(limit) > sp.perStream {
			continue
		}
		c["max_bytes"] = int64(min(float64(2*limit)+sp.unreserved, sp.perStream))
		if err = t.insist("$JS.API.STREAM.CREATE."+stream, c); !noRoom(err) {
			break
		}
		refusal = fmt.Errorf("%w (%v)", errNoRoom, err)
	}
	if err != nil {
		return 0, err
	}
	delete(c, "description")
	c["max_bytes"] = limit
	if err = t.insist("$JS.API.STREAM.UPDATE."+stream, c); err != nil {
		if t.ask("$JS.API.STREAM.DELETE."+stream, nil, new(struct{})) != nil {
			return 0, fmt.Errorf("%v: it has reserved too much storage until the next run or cleanup", err)
		}
	}
	return limit, err
}

func refusedWith(err error, codes ...int) bool {
	var refused *apiError
	return errors.As(err, &refused) && slices.Contains(codes, refused.ErrCode)
}

func noRoom(err error) bool {
	var refused *apiError
	return errors.Is(err, errNoRoom) || errors.As(err, &refused) && slices.ContainsFunc([]string{"storage", "resource", "max bytes"},
		func(word string) bool { return strings.Contains(refused.Description, word) })
}

// Reserve implements loadgen.Reserver. A full stream discards its oldest messages, so only
// one that is too large for the account limits a run.
func (s *system) Reserve(ctx context.Context, c loadgen.Config) (estimate string, err error) {
	if all := s.streams(); c.Client == 0 && all >= spareParts {
		if err := s.lendSpare(ctx, all, c.ActiveGroups); err != nil { // the limits are still safe
			return fmt.Sprintf("warning: the active streams may discard messages early, because their limits could not be set: %v", err), nil
		}
	}
	if !c.Foreign {
		return "", nil
	}
	nodes, _ := s.look(ctx)
	leader := loadgen.Leading(nodes)
	if leader == nil {
		return "", cmp.Or(nodes[0].Err, errors.New("cannot check the storage: no node leads"))
	}
	if !leader.Foreign {
		return "", nil
	}
	r, _, err := s.streamAt(ctx, leader.Node)
	if err != nil {
		return "", err
	}
	t, err := s.dial(ctx, s.addrs[leader.Node-1])
	if err != nil {
		return "", err
	}
	defer t.close()
	switch size, payload, message := int64(c.Size), t.greeting.MaxPayload, r.Config.MaxMessage; {
	case payload > 0 && size > payload:
		return "", about.Option("SIZE", loadgen.Usagef("SIZE=%d exceeds the max_payload of server %.40q: use at most %d", size, t.greeting.Name, payload))
	case message > 0 && size > message:
		return "", about.Option("SIZE", loadgen.Usagef("SIZE=%d exceeds the max_msg_size of stream %s: use at most %d", size, stream, message))
	}
	sp, err := t.space(r.Config.Storage, r.Config.Replicas)
	if err != nil {
		return "", err
	}
	if estimate, err = r.plan(c, sp.free); err != nil {
		return "", err
	}
	reserve := 0.0
	if !math.IsInf(sp.free, 1) { // the largest message must fit, and the run itself leaves twice the share
		reserve = max(float64(t.greeting.MaxPayload), sp.free*(1-maxShare)/2)
	}
	s.arm(c.Client == 0, leader.Node, r, reserve)
	return estimate, nil
}

// plan refuses a run that could let the stream grow beyond maxShare of free bytes.
func (r *replica) plan(c loadgen.Config, free float64) (string, error) {
	const anew = "run cleanup, and the next run creates one that fits"
	limit, cost := float64(r.Config.MaxBytes), float64(c.Size+messageOverhead)
	switch {
	case r.Config.Description == probing:
		return "", loadgen.Usagef("the creation of stream %s was interrupted: %s", stream, anew)
	case limit <= 0 && math.IsInf(free, 1):
		return "", loadgen.Usagef("stream %s has no size limit, so a run could fill the servers: set its max_bytes, or %s", stream, anew)
	}
	state := fmt.Sprintf("stream %s keeps at most %s per replica", stream, mebibytes(limit))
	if limit <= 0 {
		limit, state = math.Inf(1), "stream "+stream+" has no size limit"
	}
	if !math.IsInf(free, 1) {
		state += fmt.Sprintf(", and the account's other streams leave %s", mebibytes(free))
	}
	held := float64(r.State.Bytes)
	if c.Preload && !c.Preloaded { // it replaces what the stream holds
		if held = float64(c.Keys) * cost; held > limit {
			return "", loadgen.Usagef("the preload takes %s, but %s: lower KEYS or SIZE", mebibytes(held), state)
		}
	}
	most := limit
	if c.Mode == loadgen.Open {
		most = min(most, held+c.Scheduled(0, c.Warmup+c.Measure)*cost)
	}
	if most > maxShare*free {
		return "", loadgen.Usagef("%s; the run could take over 80%% of that: lower the stream's max_bytes, or %s", state, anew)
	}
	return state, nil
}

func mebibytes(n float64) string { return fmt.Sprintf("%.1f MiB", n/(1<<20)) }
