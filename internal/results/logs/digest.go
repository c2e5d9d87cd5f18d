package logs

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftrig/internal/results/past"
	"raftrig/internal/text/logline"
)

const (
	maxCells   = 30_000
	maxSources = 64 // further ones count as the last
	maxEvents  = 20_000
	// keptText is how much of a line is kept. It exceeds what is quoted, so that a secret is masked whole.
	keptText = 1000
)

// Topic marks the lines that a caller knows more about. Its pattern must not depend on numbers or quoted text.
type Topic struct {
	Name    string
	Pattern *regexp.Regexp
	// Listed makes each such line an Event. The lines of other topics state a cause, and are never routine.
	Listed bool
}

// Source is one server's part of a log.
type Source struct {
	// Log is the name that Read was given, and Prefix the pod, container or host within it, or "".
	Log, Prefix string
	past.Period
	// fatal is the time of the line after which a stack trace is being skipped.
	fatal *time.Time
}

// Event is a fatal line, or one of a listed topic.
type Event struct {
	Time time.Time
	// Topic is nil for a fatal line.
	Topic  *Topic
	Source int
	text   string
}

// Text returns the line for quoting.
func (e Event) Text() string { return quoted(e.text) }

// Digest is what remains of logs that have been read.
type Digest struct {
	Topics []Topic
	// Now gives the zone, and the year, of times that lack them.
	Now time.Time

	Sources []Source
	// Span covers all lines. It is zero if none has a time.
	Span past.Period
	// Events are in the order in which they were read. Further counts those that did not fit.
	Events  []Event
	Further int

	templates templates
	cells     int
}

// Counts are the lines of one log.
type Counts struct {
	Lines int
	// Recognized ones have a time, a level or a collector's prefix. Unzoned and Undated ones have a time that lacks that.
	Recognized, Unzoned, Undated int
}

// Read adds a log. After an error, the digest has the lines before it.
func (d *Digest) Read(name string, r io.Reader) (n Counts, err error) {
	err = logline.Scan(r, d.Now, func(l logline.Line) {
		n.Lines++
		if d.add(name, l) || l.Own || l.Source != "" && !l.Time.IsZero() {
			n.Recognized++
		}
		if l.Own && !l.Time.IsZero() && !l.Zoned {
			n.Unzoned++
		}
		if !l.Time.IsZero() && !l.Dated {
			n.Undated++
		}
	})
	return n, err
}

// add reports whether the line belongs to the report of a crash.
func (d *Digest) add(log string, l logline.Line) (crashed bool) {
	i, at := d.source(log, l.Source), past.Period{From: l.Time, To: l.Time}
	s := &d.Sources[i]
	if !l.Own && strings.HasPrefix(l.Message, "-- ") { // a remark of journalctl
		return false
	}
	t := d.templates.of(l, d.Topics)
	inTrace := s.fatal != nil && l.Time.Sub(*s.fatal) <= time.Second
	if !l.Own && !t.isListed() && (inTrace || l.Indented && t.level != logline.Fatal) {
		return inTrace
	}
	s.Period, d.Span, s.fatal = spanning(s.Period, at), spanning(d.Span, at), nil
	switch {
	case t.level == logline.Fatal:
		s.fatal = new(l.Time)
		d.list(Event{l.Time, nil, i, kept(l)})
	case t.isListed():
		d.list(Event{l.Time, t.topic, i, kept(l)})
	}
	c, one := t.at(l.Time), cell{Period: at, count: 1, sources: 1 << i}
	if t.level >= logline.Warning || t.trouble {
		one.sample.took = l.Longest()
	}
	if c.count == 0 {
		d.cells++
	}
	if c.count == 0 || one.sample.took > c.sample.took {
		one.sample.text = kept(l)
	}
	if c.merge(one); d.cells > maxCells {
		d.cells -= slices.MaxFunc(d.templates.all, func(a, b *template) int { return len(a.byTime) - len(b.byTime) }).coarsen()
	}
	return t.level == logline.Fatal
}

func (d *Digest) list(e Event) {
	if len(d.Events) == maxEvents {
		d.Further++
		return
	}
	d.Events = append(d.Events, e)
}

func (d *Digest) source(log, prefix string) int {
	for i, s := range slices.Backward(d.Sources) {
		if s.Prefix == prefix && s.Log == log {
			return i
		}
	}
	if len(d.Sources) < maxSources-1 {
		d.Sources = append(d.Sources, Source{Log: log, Prefix: kept(logline.Line{Message: prefix})})
	} else if len(d.Sources) < maxSources {
		d.Sources = append(d.Sources, Source{Log: "others"})
	}
	return len(d.Sources) - 1
}

// kept copies the start of a line, so that the rest can be freed.
func kept(l logline.Line) string {
	text := l.Text()
	return strings.Clone(text[:min(len(text), keptText)])
}
