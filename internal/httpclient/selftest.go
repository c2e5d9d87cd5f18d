package httpclient

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/httpclient/textvalue"
	"raftrig/loadgen"
)

// The self-test's keys are beyond those of any run, and differ only in their last digit.
const (
	testKey = 9_999_999_990 + iota
	otherKey
	unwrittenKey
)

// testSize is that of a value, unless a run gives one.
const testSize = 32

// Exchange is one step of a self-test.
type Exchange struct {
	Step    string
	Node    int
	Request string
	Reply   string
	// Class is what the description makes of the reply.
	Class string
	Err   error
	// Unchecked means that the reply is evidence neither way.
	Unchecked bool
}

// tester tries a description on a healthy cluster, where every surprise is a mistake in it.
type tester struct {
	*System
	leader httpapi.Node
	size   int
	report func(Exchange) // may be nil
}

// SelfTest implements loadgen.Safety.SelfTest.
func (s *System) SelfTest(ctx context.Context, c loadgen.Config) error {
	t := &tester{System: s, size: c.Size}
	if err := t.run(ctx, false); err != nil {
		return err
	}
	return t.connections(ctx, c.Conns)
}

// FailedWriteRead implements loadgen.Safety.FailedWriteRead.
func (s *System) FailedWriteRead() error {
	if s.api.NotApplied == nil {
		return nil
	}
	return loadgen.Usagef("HTTP_NOT_APPLIED: a write got such a reply, but its value was read: remove that reply from the variable")
}

// Conformance is the self-test with a report of each step. It stops at the first that fails.
func (s *System) Conformance(ctx context.Context, report func(Exchange)) error {
	t := &tester{System: s, size: testSize, report: report}
	if err := t.run(ctx, true); err != nil {
		return err
	}
	return t.members(ctx)
}

func (t *tester) run(ctx context.Context, thorough bool) error {
	if err := t.findLeader(ctx, thorough); err != nil {
		return err
	}
	if thorough {
		if err := t.setUp(ctx); err != nil {
			return err
		}
	}
	var want []uint64
	for _, w := range []struct {
		step string
		key  uint64
	}{{"write", testKey}, {"overwrite", testKey}, {"other key", otherKey}} {
		numbers, err := t.write(ctx, w.step, w.key)
		if err != nil {
			return err
		}
		if w.key == testKey {
			want = numbers
		}
	}
	for _, level := range t.api.Levels() {
		if err := t.readValue(ctx, level, want); err != nil {
			return err
		}
		if err := t.readMissing(ctx, level); err != nil {
			return err
		}
	}
	return nil
}

// step repeats an exchange until it is right, and reports the last attempt.
func (t *tester) step(ctx context.Context, name string, try func(context.Context, *Exchange) error) error {
	ctx, cancel := context.WithTimeout(ctx, cluster.ChangeTimeout)
	defer cancel()
	var last Exchange
	last.Err = retry(ctx, func() error {
		x := Exchange{Step: name, Node: t.leader.ID, Reply: "none", Class: "unknown"}
		err := try(ctx, &x)
		if err == nil || ctx.Err() == nil || last.Step == "" {
			last = x
		}
		return err
	})
	if t.report != nil {
		t.report(last)
	}
	return last.Err
}

// exchange sends the request of a variable to the leader.
func (t *tester) exchange(ctx context.Context, x *Exchange, variable string, r *httpapi.Request, key uint64, value []byte) (httpapi.Reply, error) {
	f := &httpapi.Fill{Node: t.leader, Key: new(keyName).of(key), Value: value}
	x.Request = shorten(r.Text(f))
	reply, err := send(ctx, r, f)
	switch {
	case errors.As(err, new(protocolError)):
		return reply, loadgen.Usagef("%s: node %d at %s: %v", variable, f.ID, f.Addr, err)
	case err != nil:
		return reply, fmt.Errorf("%s: node %d at %s: %w: see the servers' logs", variable, f.ID, f.Addr, err)
	}
	x.Reply = show(reply)
	return reply, nil
}

func (t *tester) findLeader(ctx context.Context, all bool) error {
	return t.step(ctx, "status", func(ctx context.Context, x *Exchange) error {
		answers := t.survey(ctx)
		leader, err := t.leaderIn(ctx, answers, all)
		shown := max(0, slices.Index(answers, leader))
		t.leader, x.Node = t.nodes[shown], shown+1
		a := answers[shown]
		t.showStatus(x, t.leader, a)
		if a.Err == nil {
			x.Class = t.describe(a)
		}
		return err
	})
}

// showStatus puts a node's status request and its reply into x.
func (s *System) showStatus(x *Exchange, n httpapi.Node, a *answer) {
	if s.api.Status == nil {
		x.Request, x.Reply = shorten(s.api.StatusCommand.For(n)), shorten(a.reply.Body)
	} else if x.Request = shorten(s.api.Status.Text(&httpapi.Fill{Node: n})); a.reply.Status != 0 {
		x.Reply = show(a.reply)
	}
}

func (t *tester) describe(a *answer) string {
	parts := []string{"does not lead"}
	if a.Leads {
		parts[0] = "leads"
	}
	add := func(described *httpapi.Selector, name string, value any) {
		if described != nil {
			parts = append(parts, fmt.Sprint(name, " ", value))
		}
	}
	add(t.api.Term, "term", a.Term)
	add(t.api.Applied, "applied", a.Applied)
	add(t.api.Voters, "voters", a.Voters)
	add(t.api.Version, "version", a.Version)
	return strings.Join(parts, ", ")
}

func (t *tester) setUp(ctx context.Context) error {
	if t.api.Setup == nil {
		return nil
	}
	return t.step(ctx, "setup", func(ctx context.Context, x *Exchange) error {
		reply, err := t.exchange(ctx, x, "HTTP_SETUP", t.api.Setup, 0, nil)
		if err != nil {
			return err
		}
		if !t.api.SetupOK.Matches(reply) && (t.api.SetupOK != nil || !reply.Successful()) {
			return loadgen.Usagef("HTTP_SETUP: the reply was %s: correct the request, or accept that reply in HTTP_SETUP_OK", x.Reply)
		}
		x.Class = "done"
		return nil
	})
}

// write returns the numbers of its attempts, any of which may take effect last.
func (t *tester) write(ctx context.Context, name string, key uint64) (numbers []uint64, err error) {
	err = t.step(ctx, name, func(ctx context.Context, x *Exchange) error {
		value, number := make([]byte, t.size), uint64(time.Now().UnixNano())
		textvalue.Seal(value, number)
		numbers = append(numbers, number)
		reply, err := t.exchange(ctx, x, "HTTP_WRITE", t.api.Write, key, value)
		if err != nil {
			return err
		}
		outcome := t.api.Written(reply)
		x.Class = [...]string{loadgen.OK: "acknowledged", loadgen.Failed: "not applied", loadgen.Unknown: "unknown"}[outcome]
		switch {
		case outcome == loadgen.OK:
			return nil
		case t.api.WriteOK.Matches(reply):
			return loadgen.Usagef("HTTP_NOT_APPLIED: it matches %s, as HTTP_WRITE_OK does: narrow one of them", x.Reply)
		case reply.Successful():
			return loadgen.Usagef("HTTP_WRITE_OK: %v does not match the reply %s: correct it, or HTTP_WRITE if that is an error", t.api.WriteOK, x.Reply)
		}
		return loadgen.Usagef("HTTP_WRITE: a write of %d bytes got %s: correct the request, or see the servers' logs", t.size, x.Reply)
	})
	return numbers, err
}

// read makes one, and classifies its reply.
func (t *tester) read(ctx context.Context, x *Exchange, level loadgen.Consistency, key uint64) (reply httpapi.Reply, number uint64, ok bool, err error) {
	if reply, err = t.exchange(ctx, x, httpapi.ReadVariable(level), t.api.Reads[level], key, nil); err != nil {
		return reply, 0, false, err
	}
	switch number, ok = new(httpapi.Decoder).Read(t.api, reply); {
	case !ok:
		x.Class = "failed"
	case number == 0:
		x.Class = "no such key"
	case number == loadgen.Damaged:
		x.Class = "a damaged value"
	default:
		x.Class = fmt.Sprintf("the value of write %016x", number)
	}
	return reply, number, ok, nil
}

func (t *tester) readValue(ctx context.Context, level loadgen.Consistency, want []uint64) error {
	variable := httpapi.ReadVariable(level)
	return t.step(ctx, "read, "+level.String(), func(ctx context.Context, x *Exchange) error {
		switch reply, number, ok, err := t.read(ctx, x, level, testKey); {
		case err != nil:
			return err
		case !ok && !reply.Successful():
			return loadgen.Usagef("%s: a read got %s: correct the request, or see the servers' logs", variable, x.Reply)
		case ok && number == loadgen.Damaged:
			return loadgen.Usagef("HTTP_WRITE: a value of %d bytes was read back changed or cut short, in %s: store {value} as it is, or lower SIZE", t.size, x.Reply)
		case !ok:
			return loadgen.Usagef("HTTP_VALUE: it does not select the written value in %s: name its place, as in .value or .value base64, or correct %s", x.Reply, variable)
		case number == 0:
			return loadgen.Usagef("%s: a key that was just written got %s, which matches HTTP_MISSING: read the key that HTTP_WRITE writes", variable, x.Reply)
		case t.api.Missing.Matches(reply):
			return loadgen.Usagef("HTTP_MISSING: it also matches a reply with a value, %s: narrow it", x.Reply)
		case !slices.Contains(want, number):
			return loadgen.Usagef("HTTP_WRITE: %s does not return the key's latest value: a write must replace the value of {key}, and of no other key", variable)
		}
		return nil
	})
}

func (t *tester) readMissing(ctx context.Context, level loadgen.Consistency) error {
	return t.step(ctx, "missing key, "+level.String(), func(ctx context.Context, x *Exchange) error {
		switch _, number, ok, err := t.read(ctx, x, level, unwrittenKey); {
		case err != nil:
			return err
		case !ok:
			return loadgen.Usagef("HTTP_MISSING: %v does not match %s, the reply for a key that was never written: describe that reply", t.api.Missing, x.Reply)
		case number != 0:
			return loadgen.Usagef("%s: it returns a value for a key that was never written: read only {key}", httpapi.ReadVariable(level))
		}
		return nil
	})
}
