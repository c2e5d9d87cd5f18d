package fleet

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/netip"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/wire"
	"raftrig/internal/render"
	"raftrig/internal/system/parallel"
	"raftrig/record"
)

// RTT is one measurement of the round trips between the nodes, by ping over
// their private addresses.
type RTT record.RTT

const (
	// pingInterval is what is asked for first, and slowInterval what a user who is not root may have
	// everywhere. ping spins during the last 10 ms before a send if a reply has woken it there, so
	// a short interval would keep the hosts busy.
	pingInterval = 30 * time.Millisecond
	slowInterval = 200 * time.Millisecond
	// leadIn replies of each pair are left out: addresses are resolved for the first, and other pairs still start.
	leadIn = 10
	// maxPings bounds a measurement of one pair.
	maxPings = 100000
)

// errInterval is ping's refusal of a short interval.
var errInterval = errors.New("ping allows no such interval")

// MeasureRTT pings from each node to each other. All pairs are measured during the same period,
// each so sparsely that a host seldom handles two pings at once. The time therefore depends neither on
// the number of nodes nor, beyond one round trip, on their distance.
//
// pings is how many replies are wanted, 1 to 100000. A pair that cannot be measured is
// named in the error, and the others are kept.
func (f *Fleet) MeasureRTT(ctx context.Context, pings int, progress io.Writer) (*RTT, error) {
	if pings < 1 || pings > maxPings {
		return nil, fmt.Errorf("rtt: %d pings: expected 1 to %d", pings, maxPings)
	}
	m, err := f.measureRTT(ctx, pings, pingInterval, progress)
	if errors.Is(err, errInterval) {
		// All pairs by the same interval, or they do not compare.
		fmt.Fprintf(progress, "pings every %v require root there: retrying with %v\n", pingInterval, slowInterval)
		m, err = f.measureRTT(ctx, pings, slowInterval, progress)
	}
	return m, err
}

func (f *Fleet) measureRTT(ctx context.Context, pings int, interval time.Duration, progress io.Writer) (*RTT, error) {
	m := &RTT{At: time.Now().UTC().Truncate(time.Second), IntervalMS: float64(interval) / 1e6}
	type pair struct{ from, to inventory.Node }
	var pairs []pair
	for _, from := range f.Nodes {
		for _, to := range f.Nodes {
			if from.ID != to.ID {
				pairs = append(pairs, pair{from, to})
			}
		}
	}
	fmt.Fprintf(progress, "pinging between %d nodes for %.0f s\n", len(f.Nodes), (time.Duration(leadIn+pings) * interval).Seconds())
	ctx, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	measured, errs := parallel.Try(pairs, func(p pair) (record.RTTPair, error) {
		samples, lost, err := f.ping(ctx, p.from, p.to, pings, interval)
		if errors.Is(err, errInterval) {
			refuse(err)
		}
		return pairOf(p.from, p.to, samples, lost), err
	})
	if ctx.Err() != nil { // the pings that it has ended are incomplete
		return m, context.Cause(ctx)
	}
	for i, err := range errs {
		if err != nil {
			errs[i] = &NodeError{pairs[i].from.ID, err}
		} else {
			m.Pairs = append(m.Pairs, measured[i])
		}
	}
	return m, errors.Join(errs...)
}

// ping gives the round trips from one node to another in microseconds, without
// the lead-in, and how many of the others were lost.
func (f *Fleet) ping(ctx context.Context, from, to inventory.Node, pings int, interval time.Duration) (samples []float64, lost int, err error) {
	count := leadIn + pings
	argv := []string{"ping", "-n", "-c", strconv.Itoa(count), "-i", strconv.FormatFloat(interval.Seconds(), 'f', -1, 64), "-W", "2"}
	if _, err := netip.ParseAddr(from.Private); err == nil {
		argv = append(argv, "-I", from.Private)
	}
	argv = append(argv, to.Private)
	const beside = 15 * time.Second // connection, start, and the wait for a last reply
	ctx, cancel := context.WithTimeout(ctx, time.Duration(count)*interval+beside)
	defer cancel()
	var out bytes.Buffer
	var complaint output.Tail
	r, err := f.do(ctx, from, wire.Request{Verb: "run", Command: wire.Command{Argv: argv, Env: []string{"LC_ALL=C"}}, Stdout: &out, Stderr: &complaint})
	said := output.LastLine(complaint.Bytes())
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return nil, 0, errors.New("ping is missing: install iputils-ping")
	case err != nil:
		return nil, 0, fmt.Errorf("ping to node %d: %w", to.ID, err)
	case strings.Contains(said, "minimal interval"):
		return nil, 0, errInterval
	case r.ExitStatus > 1:
		return nil, 0, fmt.Errorf("ping to node %d: exit status %d: %s", to.ID, r.ExitStatus, said)
	}
	samples, sent := parsePing(out.Bytes())
	sent = cmp.Or(sent, count)
	if len(samples) <= leadIn {
		return nil, 0, fmt.Errorf("ping to node %d: %d of %d answered: do the nodes reach each other?", to.ID, len(samples), sent)
	}
	return samples[leadIn:], max(0, sent-len(samples)), nil
}

var (
	pingReplyRE = regexp.MustCompile(`seq=([0-9]+) .*time[=<]([0-9]+(?:\.[0-9]+)?) ms`)
	pingSentRE  = regexp.MustCompile(`(?m)^([0-9]+) packets transmitted`)
)

// parsePing reads what ping prints in the C locale: the round trips of the
// replies in microseconds, each sequence number once, and how many pings were
// sent; 0 when it does not say.
func parsePing(out []byte) (us []float64, sent int) {
	seen := make(map[string]bool)
	for line := range bytes.Lines(out) {
		m := pingReplyRE.FindSubmatch(line)
		if m == nil || seen[string(m[1])] {
			continue
		}
		ms, err := strconv.ParseFloat(string(m[2]), 64)
		if err != nil || math.IsInf(ms*1e3, 0) {
			continue
		}
		seen[string(m[1])] = true
		us = append(us, ms*1e3)
	}
	if m := pingSentRE.FindSubmatch(out); m != nil {
		sent, _ = strconv.Atoi(string(m[1]))
	}
	return us, sent
}

func pairOf(from, to inventory.Node, us []float64, lost int) record.RTTPair {
	p := record.RTTPair{From: from.ID, To: to.ID, FromZone: from.Zone, ToZone: to.Zone, N: len(us), Lost: lost}
	if len(us) == 0 {
		return p
	}
	slices.Sort(us)
	sum := 0.0
	for _, v := range us {
		sum += v
	}
	rank := func(percent int) float64 { return us[(len(us)*percent+99)/100-1] }
	// ping prints three digits after the point of a millisecond, or fewer.
	p.MinUS, p.P50US, p.P99US = us[0], rank(50), rank(99)
	p.AvgUS = math.Round(sum/float64(len(us))*10) / 10
	return p
}

// Write prints the matrix: a row for each node that pinged, a column for each
// that answered.
func (m *RTT) Write(w io.Writer, nodes []inventory.Node) error {
	title := func(n inventory.Node) string { return strings.TrimSpace(fmt.Sprintf("node %d %s", n.ID, n.Zone)) }
	rows := render.Table{{"from \\ to"}}
	for _, from := range nodes {
		row := []string{title(from)}
		for _, to := range nodes {
			cell := "-"
			for _, p := range m.Pairs {
				if p.From == from.ID && p.To == to.ID {
					cell = fmt.Sprintf("%.0f/%.0f/%.0f/%.0f (%d, %d)", p.MinUS, p.AvgUS, p.P50US, p.P99US, p.N, p.Lost)
				}
			}
			row = append(row, cell)
		}
		rows[0] = append(rows[0], title(from))
		rows = append(rows, row)
	}
	line := fmt.Sprintf("a ping every %g ms for each pair, without the first %d replies", m.IntervalMS, leadIn)
	if len(m.Pairs) > 0 {
		p := slices.MaxFunc(m.Pairs, func(a, b record.RTTPair) int { return cmp.Compare(a.P50US, b.P50US) })
		line += fmt.Sprintf("; worst: node %d to node %d, p50 %.0f us", p.From, p.To, p.P50US)
	}
	const heading = render.Heading("round trips in us between the nodes' private addresses, as min/avg/p50/p99 (replies, lost)")
	return render.Write(w, "text", render.Document{heading, rows, render.Lines{line}})
}
