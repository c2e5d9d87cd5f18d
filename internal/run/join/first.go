package join

// With several clients, the schedule, keys and write numbers depend only on the lane. No duration is
// computed from two clocks, and remote histories are widened by the clock uncertainty, so that no
// unobserved order is claimed. A run that has lost a client is not checked for safety.

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"sync"
	"time"

	"raftrig/internal/text/hint"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

const (
	// joinTimeout is how long the others may take to come, and readyTimeout until their
	// lanes know a leader.
	joinTimeout  = 30 * time.Second
	readyTimeout = 20 * time.Second
	// questions for the time, of which the one counts that is answered fastest.
	questions = 50
	// lead is how long before the first instant the others are told of it.
	lead = 50 * time.Millisecond
	// stray is by how much clocks may go apart and come together again between two
	// comparisons, as a share of the time.
	stray = 10e-6
	// maxParts bounds what waits to be taken, which comes once a second.
	maxParts = 100
)

// Run is a run that others join, as its first client has it.
type Run struct {
	clock   loadgen.Clock
	program string
	nonce   string
	clients int
	l       net.Listener
	silence time.Duration // that others may keep
	others  []*other
	origin  int64
}

// Listen for the others of so many clients, on this client's own address.
func Listen(addr string, clients int, program string, clock loadgen.Clock) (*Run, error) {
	l, err := net.Listen("tcp", net.JoinHostPort(addr, "0"))
	if err != nil {
		return nil, fmt.Errorf("listen for the other clients: %w: set CLIENT_PRIVATE to the address at which they reach this host", err)
	}
	return &Run{clock: clock, program: program, nonce: rand.Text(), clients: clients, l: l, silence: silence}, nil
}

// Invitation is what Env has, but for the number.
func (r *Run) Invitation() string { return r.l.Addr().String() + " " + r.nonce }

// Close leaves the others to themselves, who end then.
func (r *Run) Close() {
	r.l.Close()
	for _, o := range r.others {
		o.conn.Close()
	}
}

// Gather waits until all others are there. started tells why one of them will not come.
// Whoever does not know the nonce is none of them.
func (r *Run) Gather(ctx context.Context, started <-chan error) error {
	came := make(chan *other)
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	defer r.l.Close()
	go func() {
		for {
			c, err := r.l.Accept()
			if err != nil {
				return
			}
			go func() {
				o := &other{run: r, conn: newConn(c), done: make(chan struct{})}
				o.conn.silence = r.silence
				_ = c.SetReadDeadline(time.Now().Add(dialTimeout))
				k, text, err := readFrame(o.conn.in, maxHelloBytes)
				if err != nil || k != kindHello || json.Unmarshal(text, &o.Hello) != nil || subtle.ConstantTimeCompare([]byte(o.Nonce), []byte(r.nonce)) != 1 {
					c.Close()
					return
				}
				select {
				case came <- o:
				case <-ctx.Done():
					c.Close()
				}
			}()
		}
	}()
	for len(r.others) < r.clients-1 {
		select {
		case o := <-came:
			r.others = append(r.others, o)
			switch twice := slices.IndexFunc(r.others, func(x *other) bool { return x.Number == o.Number }); {
			case o.Number < 2 || o.Number > r.clients || twice < len(r.others)-1:
				return fmt.Errorf("client %d: it is not part of this run, or connected twice", o.Number)
			case o.Program != r.program:
				return fmt.Errorf("%s runs a different build: update it with %s", o.name(), hint.Command("push"))
			case o.Err != "":
				return fmt.Errorf("%s: %s", o.name(), o.Err)
			}
		case err := <-started:
			if err == nil {
				err = errors.New("the other clients ended before the run began")
			}
			return err
		case <-ctx.Done():
			return fmt.Errorf("%d of %d clients connected within %v: check that their hosts can reach %s", len(r.others)+1, r.clients, joinTimeout, r.l.Addr())
		}
	}
	slices.SortFunc(r.others, func(a, b *other) int { return a.Number - b.Number })
	return nil
}

// Assign tells each its part of the task, and gives what the first client has beside it.
func (r *Run) Assign(t Task) (Beside, error) {
	on := map[string]int{t.Boot: 1}
	for _, o := range r.others {
		o.place = on[o.Boot]
		on[o.Boot]++
	}
	t.Config.Clients = r.clients
	for _, o := range r.others {
		t.Config.Client, t.Beside = o.Number-1, Beside{on[o.Boot], o.place}
		if err := o.conn.say(kindTask, t); err != nil {
			return Beside{}, fmt.Errorf("%s: %w", o.name(), err)
		}
		o.cfg = t.Config
	}
	return Beside{on[t.Boot], 0}, nil
}

// Others are for loadgen.Options.
func (r *Run) Others() (all []loadgen.Other) {
	for _, o := range r.others {
		all = append(all, o)
	}
	return all
}

// Origin is that of loadgen.Options: it compares the clocks when all are ready, and tells
// each the first instant by its own.
func (r *Run) Origin() (int64, error) {
	for _, o := range r.others {
		var is ready
		err := o.conn.hear(kindReady, &is, readyTimeout)
		if err == nil && is.Err != "" {
			err = errors.New(is.Err)
		}
		if err == nil {
			o.before, err = o.compare()
		}
		if err != nil {
			return 0, fmt.Errorf("%s: %w", o.name(), err)
		}
	}
	r.origin = r.clock.Now() + lead.Nanoseconds()
	for _, o := range r.others {
		if err := o.conn.write(kindBegin, binary.BigEndian.AppendUint64(nil, uint64(r.origin+o.before.ahead))); err != nil {
			return 0, fmt.Errorf("%s: %w", o.name(), err)
		}
		go o.follow()
	}
	return r.origin, nil
}

// EndWarmup passes on a call of loadgen.Rig.EndWarmup. A client that does not get it has failed,
// which its result reports.
func (r *Run) EndWarmup(at time.Duration) {
	for _, o := range r.others {
		_ = o.conn.write(kindOpen, binary.BigEndian.AppendUint64(nil, uint64(at)))
	}
}

// other is another client, as the first one has it. It is a loadgen.Other.
type other struct {
	Hello
	run    *Run
	conn   *conn
	cfg    loadgen.Config
	place  int
	before reading

	mu    sync.Mutex
	parts []*loadgen.Part

	done chan struct{} // closed when what follows does not change any more
	end  Ending
	off  record.Clock
	res  *loadgen.Result
	err  error
}

func (o *other) name() string { return fmt.Sprintf("client %d of %d", o.Number, o.run.clients) }

// reading of another clock, in nanoseconds.
type reading struct {
	ahead int64 // of this one; both count from anywhere, but never jump
	day   int64 // the same of the times of day
	bound int64 // how far that may be from the truth
}

// compare this client's clock with the other's.
func (o *other) compare() (best reading, err error) {
	best.bound = math.MaxInt64
	for range questions {
		day, asked := time.Now().UnixNano(), o.run.clock.Now()
		if err := o.conn.write(kindPing, nil); err != nil {
			return best, err
		}
		k, text, err := o.conn.read(o.conn.silence)
		took := o.run.clock.Now() - asked
		if err == nil && (k != kindPong || len(text) != 16) {
			err = errFrame
		}
		if err != nil {
			return best, err
		}
		if half := took / 2; half < best.bound {
			best = reading{
				ahead: int64(binary.BigEndian.Uint64(text)) - asked - half,
				day:   int64(binary.BigEndian.Uint64(text[8:])) - day - half,
				bound: half,
			}
		}
	}
	return best, nil
}

// follow the client through the run.
func (o *other) follow() {
	defer close(o.done)
	defer o.conn.Close()
	err := o.hear()
	if err == nil {
		return
	}
	after := time.Duration(o.run.clock.Now() - o.run.origin).Seconds()
	var late net.Error
	switch {
	case errors.As(err, &late) && late.Timeout():
		o.err = fmt.Errorf("stopped responding after %.1f s", max(0, after-o.conn.silence.Seconds()))
	case errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed):
		o.err = fmt.Errorf("ended after %.1f s", after)
	default:
		o.err = fmt.Errorf("ended after %.1f s (%w)", after, err)
	}
}

func (o *other) hear() error {
	for {
		k, text, err := o.conn.read(o.conn.silence)
		if err != nil {
			return err
		}
		switch k {
		case kindPart:
			p, err := o.cfg.Part(text)
			if err != nil {
				return err
			}
			o.mu.Lock()
			o.parts = append(o.parts, p)
			many := len(o.parts) > maxParts
			o.mu.Unlock()
			if many {
				return errFrame
			}
		case kindEnd:
			if err := json.Unmarshal(text, &o.end); err != nil {
				return err
			}
			return o.farewell()
		default:
			return errFrame
		}
	}
}

// farewell reads what follows an Ending, and compares the clocks once more.
func (o *other) farewell() (err error) {
	res := &loadgen.Result{Aways: o.end.Aways, Samples: o.end.Samples}
	res.Run.Rig, res.Run.DrainedS = o.end.Rig, o.end.DrainedS
	if o.end.History {
		data := &dataReader{conn: o.conn}
		if res.History, err = history.Decode(data); err != nil {
			return err
		}
		if _, err = io.Copy(io.Discard, data); err != nil {
			return err
		}
	}
	if res.Endings, err = loadgen.ReadEndings(&dataReader{conn: o.conn}); err != nil {
		return err
	}
	after, err := o.compare()
	if err != nil {
		return err
	}
	drift := after.ahead - o.before.ahead
	o.off = record.Clock{OffsetUS: us(o.before.day), BoundUS: us(o.before.bound), DriftUS: us(drift)}
	if res.History != nil {
		length := float64(o.run.clock.Now() - o.run.origin)
		widen(res.History, o.before.bound+after.bound+max(drift, -drift)+int64(stray*length))
	}
	o.res = res
	return nil
}

// widen what a client did by how far its clock may be off: what seems to have come after
// something that another client did then certainly has.
func widen(h *history.History, by int64) {
	for i := range h.Ops {
		op := &h.Ops[i]
		op.Call -= by
		if op.Return != history.Never {
			op.Return += by
		}
	}
}

func us(ns int64) float64 { return float64(ns) / 1e3 }

// Take is that of loadgen.Other.
func (o *other) Take() (parts []*loadgen.Part, more bool) {
	select {
	case <-o.done:
	default:
		more = true
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	parts, o.parts = o.parts, nil
	return parts, more
}

// Stop is that of loadgen.Other.
func (o *other) Stop(abort bool) {
	k := kindStop
	if abort {
		k = kindAbort
	}
	_ = o.conn.write(k, nil)
}

// Result is that of loadgen.Other.
func (o *other) Result() (*loadgen.Result, error) {
	<-o.done
	return o.res, o.err
}

// Describe adds to the record of a run that is over what its clients have told of their
// hosts, and gives the counters of these by the numbers of fleet's hosts.
func (r *Run) Describe(run *record.Run, tell func(member int, e Ending)) {
	for i, o := range r.others {
		if i+1 >= len(run.Clients) {
			return
		}
		c := &run.Clients[i+1]
		c.Addr = o.conn.RemoteAddr().String()
		select {
		case <-o.done:
		default: // the run is under way
			continue
		}
		if o.err == nil {
			c.Clock, c.Host, c.Pace = &o.off, &o.end.Host, o.end.Pace
			tell(-o.Number, o.end)
		}
	}
}
