package loadgen

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"time"

	"raftrig/internal/text/about"
)

// Ending is how one request of a run with faults ended: when it was due, when it ended,
// and whether it was acknowledged. Times are whole microseconds from the run's first
// instant, so that a request takes 8 bytes.
type Ending struct{ due, took uint32 }

const (
	// notServed marks Ending.took.
	notServed = 1 << 31
	// isRead marks Ending.due.
	isRead = 1 << 31
	// maxEndings are 128 MiB, and longestEndings what both fields hold.
	maxEndings     = 1 << 24
	longestEndings = 35 * time.Minute
)

func newEnding(kind Kind, due, at int64, ok bool) Ending {
	e := Ending{uint32(due / 1e3), uint32(min(max(at-due, 0)/1e3, notServed-1))}
	if !ok {
		e.took |= notServed
	}
	if kind == Read {
		e.due |= isRead
	}
	return e
}

// Kind of the request. A dropped one has the kind of the lane's next operation.
func (e Ending) Kind() Kind {
	if e.due&isRead != 0 {
		return Read
	}
	return Write
}

// Due is the scheduled instant.
func (e Ending) Due() time.Duration { return time.Duration(e.due&^isRead) * time.Microsecond }

// Latency from the scheduled instant to the end.
func (e Ending) Latency() time.Duration { return time.Duration(e.took&^notServed) * time.Microsecond }

// At is when it was answered, dropped, or given up.
func (e Ending) At() time.Duration { return e.Due() + e.Latency() }

// OK says that it was acknowledged.
func (e Ending) OK() bool { return e.took&notServed == 0 }

// Away is a time in which a lane was stopped, or without a core.
type Away struct {
	Lane     int
	From, To time.Duration // from the run's first instant
}

// endings are what a lane keeps of each request; nil where nobody wants it. The memory
// is there before the first request.
type endings struct {
	all   []Ending
	aways []Away
}

// newEndings has room for all requests, also for more than chance adds to Poisson's.
func newEndings(c Config) *endings {
	if !c.keepsEndings() {
		return nil
	}
	n := c.offers()/int64(c.Lanes) + int64(c.Burst)
	n += n/10 + 1000
	e := &endings{all: make([]Ending, n), aways: make([]Away, 0, 1000)}
	for i := range e.all {
		e.all[i].due = 1
	}
	e.all = e.all[:0]
	return e
}

// offers is how many requests an open run has.
func (c Config) offers() int64 { return int64(c.Scheduled(0, c.Warmup+c.Measure)) }

// keepsEndings also for a ramp, whose bands are computed from them.
func (c Config) keepsEndings() bool { return c.Endings || c.change().RampTo > 0 }

func (c Config) validateEndings() error {
	length, n := c.Warmup+c.Measure, c.offers()
	switch to := c.change().RampTo; {
	case to > 0 && (length > longestEndings || n > maxEndings):
		return about.Option("RATE", Usagef("RATE=%d..%d: a ramp records every request and is limited to %d in %v, and this one has %d in %v: shorten MEASURE or WARMUP",
			c.Rate, to, maxEndings, longestEndings, n, length))
	case length > longestEndings:
		return Usagef("the run may take %v with this script, but the limit is %v: split the script", length, longestEndings)
	case n > maxEndings:
		return about.Option("RATE", Usagef("RATE=%d: the run may take %v with this script and record %d requests, but the limit is %d: use RATE=%d",
			c.Rate, length, n, maxEndings, c.Rate*maxEndings/n))
	}
	return nil
}

// add keeps the ending of n requests, as far as there is room.
func (e *endings) add(n int, ending Ending) {
	for range min(n, cap(e.all)-len(e.all)) {
		e.all = append(e.all, ending)
	}
}

// addAway keeps a stall of the lane. Without room it extends the last one, so that none is left out.
func (e *endings) addAway(lane int, from, to int64) {
	if len(e.aways) == cap(e.aways) {
		e.aways[len(e.aways)-1].To = time.Duration(to)
		return
	}
	e.aways = append(e.aways, Away{lane, time.Duration(from), time.Duration(to)})
}

// endingsOf all lanes, in the order in which requests ended.
func endingsOf(lanes []*lane) (all []Ending, aways []Away) {
	var parts [][]Ending
	for _, l := range lanes {
		if l.meter.endings != nil {
			parts, aways = append(parts, l.meter.endings.all), append(aways, l.meter.endings.aways...)
			l.meter.endings = nil
		}
	}
	all = slices.Concat(parts...)
	inOrder(all)
	return all, aways
}

func inOrder(all []Ending) {
	slices.SortFunc(all, func(a, b Ending) int { return cmp.Compare(a.At(), b.At()) })
}

// WriteEndings for ReadEndings, 8 bytes each.
func WriteEndings(w io.Writer, all []Ending) error {
	out := bufio.NewWriter(w)
	for _, e := range all {
		_, _ = out.Write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, e.due), e.took)) // Flush has its error
	}
	return out.Flush()
}

// ReadEndings up to the end of r. More than a run may have are an error.
func ReadEndings(r io.Reader) (all []Ending, err error) {
	in := bufio.NewReader(r)
	for b := make([]byte, 8); ; {
		if _, err := io.ReadFull(in, b); err == io.EOF {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		if len(all) == 2*maxEndings { // chance may have a Poisson run exceed it
			return nil, errors.New("too many requests for one run")
		}
		all = append(all, Ending{binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:])})
	}
}
