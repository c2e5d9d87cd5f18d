// Package join has further clients take part in a run, each a process of its own, on its
// own host or beside the first one.
//
// The first client listens on its private address and has the others started, with an
// invitation (Env) that tells where, and a nonce that only this run has. Each gets its
// part of the run, says when its lanes are ready, and begins at the run's first instant,
// which it is told by its own clock. Once a second it hands over what it has recorded, and
// at the end its history.
//
// Clocks are compared over the same connection, by Cristian's rule: of many questions for
// the time the one counts that was answered fastest, and the answer is wrong by half of
// that at most. It is done just before the first instant, and again at the end.
package join

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/host/cputime"
	"raftrig/internal/host/files"
	"raftrig/loadgen"
	"raftrig/record"
)

// Env is the variable that has the invitation of a client which is to join a run, with
// its number behind it: "HOST:PORT NONCE NUMBER".
const Env = "RAFTRIG_JOIN"

// Hello is what a client says of itself that joins.
type Hello struct {
	Nonce string `json:"nonce"`
	// Program tells builds apart: all clients have to be of one.
	Program string `json:"program"`
	// Number from 2.
	Number int `json:"number"`
	// Boot names the kernel: clients that have it in common are on one host.
	Boot string `json:"boot"`
	// Err is why it cannot take part.
	Err string `json:"err,omitempty"`
}

// Task is a client's part of the run.
type Task struct {
	Config loadgen.Config `json:"config"`
	// Pace and Idle as they were asked for: each host decides what "auto" is there.
	Pace string `json:"pace"`
	Idle string `json:"idle"`
	// Boot is that of the first client's host.
	Boot string `json:"boot"`
	Beside
}

// Program tells this process's program from others.
func Program() string {
	sum, _ := files.Sum("/proc/self/exe")
	return sum
}

// Beside says that so many clients are on one host, and which of them this one is, from 0.
type Beside struct {
	Clients int `json:"clients"`
	Place   int `json:"place"`
}

// Ending is what a client tells when it is done. Its history and its endings follow, where
// it has some.
type Ending struct {
	Rig      record.Rig         `json:"rig"`
	DrainedS float64            `json:"drained_s"`
	Aways    []loadgen.Away     `json:"aways,omitempty"`
	Samples  loadgen.Samples    `json:"samples"`
	Host     record.Environment `json:"host"`
	Pace     string             `json:"pace"`
	// Counters of its host, as the measured window opened and closed.
	Counters [2]cputime.Counters `json:"counters"`
	History  bool                `json:"history"`
}

// ready says that a client's lanes are, or why not.
type ready struct {
	Err string `json:"err,omitempty"`
}

const (
	dialTimeout = 10 * time.Second
	// taskTimeout is how long the first client may take until all others are there.
	taskTimeout = time.Minute
	// byeTimeout is how long it may take at the end to hear what all have to say.
	byeTimeout = time.Minute
)

// Joined is the run that this client takes part in.
type Joined struct {
	Task Task

	conn  *conn
	clock loadgen.Clock
	begin chan int64
	open  chan int64
	stop  chan bool
	lost  chan struct{}
}

// Join the run of an invitation. A program of another build is refused, and so is one that
// says why it cannot take part.
func Join(ctx context.Context, invitation, program, boot string, clock loadgen.Clock, cannot error) (*Joined, error) {
	words := strings.Fields(invitation)
	if len(words) != 3 {
		return nil, fmt.Errorf("%s: malformed message from the first client", Env)
	}
	number, err := strconv.Atoi(words[2])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", Env, err)
	}
	c, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", words[0])
	if err != nil {
		return nil, fmt.Errorf("the first client cannot be reached from here: %w", err)
	}
	j := &Joined{conn: newConn(c), clock: clock, begin: make(chan int64, 1), open: make(chan int64, 1), stop: make(chan bool, 2), lost: make(chan struct{})}
	waiting := context.AfterFunc(ctx, func() { c.Close() })
	hello := Hello{Nonce: words[1], Program: program, Number: number, Boot: boot}
	if cannot != nil {
		hello.Err = cannot.Error()
	}
	if err = j.conn.say(kindHello, hello); err == nil {
		err = j.conn.hear(kindTask, &j.Task, taskTimeout)
	}
	if waiting(); err == nil {
		err = cmp.Or(ctx.Err(), j.Task.Config.Validate())
	}
	if cannot != nil {
		err = cannot // which the first client has been told
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("could not join the run: %w", err)
	}
	go j.serve()
	return j, nil
}

// serve what the first client asks, until it is gone.
func (j *Joined) serve() {
	defer close(j.lost)
	defer close(j.stop)
	defer close(j.open)
	tell := func(abort bool) {
		select {
		case j.stop <- abort:
		default: // told already
		}
	}
	for {
		k, text, err := j.conn.read(0)
		if err != nil {
			tell(true)
			return
		}
		switch k {
		case kindPing:
			b := binary.BigEndian.AppendUint64(nil, uint64(j.clock.Now()))
			if j.conn.write(kindPong, binary.BigEndian.AppendUint64(b, uint64(time.Now().UnixNano()))) != nil {
				j.conn.Close()
			}
		case kindBegin:
			passTime(j.begin, text)
		case kindOpen:
			passTime(j.open, text)
		case kindStop, kindAbort:
			tell(k == kindAbort)
		}
	}
}

// passTime passes on the first well-formed frame with a time.
func passTime(to chan<- int64, text []byte) {
	if len(text) == 8 {
		select {
		case to <- int64(binary.BigEndian.Uint64(text)):
		default:
		}
	}
}

// AwaitWarmup calls end with the argument of Run.EndWarmup, unless the first client goes away before.
func (j *Joined) AwaitWarmup(end func(at time.Duration)) {
	if at, ok := <-j.open; ok {
		end(time.Duration(at))
	}
}

// Stops tells when the first client ends the run before its time, true when the drain ends
// too, as when that client is gone. It is closed then.
func (j *Joined) Stops() <-chan bool { return j.stop }

// Origin is loadgen.Options.Origin.
func (j *Joined) Origin() (int64, error) {
	if err := j.conn.say(kindReady, ready{}); err != nil {
		return 0, err
	}
	select {
	case at := <-j.begin:
		return at, nil
	case <-j.lost:
		return 0, errors.New("the first client ended before the run began")
	}
}

// Hand is loadgen.Options.Hand. Whoever does not take it is gone, which Stops tells.
func (j *Joined) Hand(p *loadgen.Part) { _ = j.conn.write(kindPart, p.Append(nil)) }

// Refuse tells why the run cannot begin here.
func (j *Joined) Refuse(err error) {
	_ = j.conn.say(kindReady, ready{err.Error()})
	j.leave()
}

// End hands over what a client tells at its end, and returns when the first one has it.
func (j *Joined) End(e Ending, res *loadgen.Result) error {
	e.Rig, e.DrainedS, e.Aways, e.History = res.Run.Rig, res.Run.DrainedS, res.Aways, res.History != nil
	e.Samples = res.Samples
	err := j.conn.say(kindEnd, e)
	data := dataWriter{j.conn}
	if err == nil && e.History {
		err = errors.Join(res.History.Encode(data), data.end())
	}
	if err == nil {
		err = errors.Join(loadgen.WriteEndings(data, res.Endings), data.end())
	}
	if err != nil {
		err = fmt.Errorf("the results could not be sent to the first client: %w", err)
	}
	j.leave()
	return err
}

// leave when the first client has heard all, or is gone.
func (j *Joined) leave() {
	select {
	case <-j.lost:
	case <-time.After(byeTimeout):
	}
	j.conn.Close()
}
