package ladder

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"

	"raftrig/internal/text/about"
	"raftrig/internal/text/textfile"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// Columns that every file has.
var Columns = []string{"product", "mode", "offered", "achieved", "p50_us", "p99_us", "dropped", "measure_s", "burst"}

// rateSettings may differ between the rates of a ladder, but not between the
// repeats of one rate.
var rateSettings = []string{"measure_s", "max_inflight", "conns"}

// Row is one run. A figure that is not known is NaN.
type Row struct {
	Product string
	// Mode is open or closed.
	Mode string
	// Offered rate of open mode in requests a second; 0 in closed mode.
	Offered int64
	// Threads outstanding in closed mode; 0 in open mode.
	Threads int
	// Achieved is the rate of answered requests.
	Achieved float64
	// P50US and P99US of the latency; NaN when nothing was answered. Where
	// requests stayed unanswered a percentile may be a lower bound.
	P50US, P99US float64
	// Dropped requests, not sent by the rig.
	Dropped int64
	// MeasureS is the length of the measured window in seconds.
	MeasureS float64
	// Settings of the rig, the hosts and the servers. In a file of more than 10,000 rows,
	// equal settings are one map.
	Settings record.Identity

	P999US, MaxUS, LagP50US, LagP99US float64
	// Reads and writes apart, where there were both.
	ReadsP50US, ReadsP99US, WritesP50US, WritesP99US float64
	Failed, Unanswered                               int64
	// What a request cost the servers, as record.Run.Cost has it, and the most memory of a
	// node.
	LeaderCPUUS, OtherCPUUS, DiskB, NodesB, MemoryMB float64
	// SyncsPerWrite are those of all nodes. ClientCPUUS is per request, and unknown if lanes spin.
	SyncsPerWrite, ClientCPUUS float64
	// SLO is met, missed or not decided; empty when there was none.
	SLO string
	// optional has the further figures, or is nil.
	optional *optionalCells
	// Verdict is empty when nobody judged the run, VALID, or INVALID with the
	// codes of its reasons behind.
	Verdict string
	// JIT is "cold" if the servers' compilation had not settled, and otherwise empty.
	JIT string
	// Bounds lists the percentiles that are not exact, as in "p50 at most; p99 at least".
	Bounds string
	// ServedP50US and ServedP99US leave out the unacknowledged requests, and are only for display.
	// They are 0 if there were no such requests, or if they are not known.
	ServedP50US, ServedP99US float64
	// Started is the time of the first request, in UTC and so that texts are in the
	// order of their times; empty when not known.
	Started string
	// Repeat counts the runs of a rate from 1; 0 when not known.
	Repeat int
	// Record is the path of the run's record as its CSV file names it: relative
	// to that file's folder.
	Record string

	// File and Line where the row was read; Line is 0 for a record.
	File string
	Line int
}

// DropShare of the offered requests.
func (r Row) DropShare() float64 { return float64(r.Dropped) / (float64(r.Offered) * r.MeasureS) }

// RecordPath is where the run's record lies.
func (r Row) RecordPath() string {
	if filepath.IsAbs(r.Record) {
		return textfile.Locate(r.Record)
	}
	return textfile.Locate(filepath.Join(filepath.Dir(r.File), r.Record))
}

// Invalid gives the reasons of an INVALID verdict, nil for any other.
func (r Row) Invalid() []string {
	rest, ok := strings.CutPrefix(r.Verdict, "INVALID")
	if !ok {
		return nil
	}
	if codes := strings.Fields(rest); len(codes) > 0 {
		return codes
	}
	return []string{"unknown"}
}

// Interrupted says that the run did not come to its end.
func (r Row) Interrupted() bool { return slices.Contains(r.Invalid(), "interrupted") }

// Ladder is what one file holds, or all records of one product.
type Ladder struct {
	// Name of the file, or of the records' folder.
	Name    string
	Product string
	Rows    []Row
	// Warning is set if the file seems to hold several sweeps.
	Warning string
}

// Rung is one rate with its runs.
type Rung struct {
	Rate int64
	Rows []Row
}

// Rungs by ascending rate, repeats in the order of the rows. More than 10,000 rows that
// are already in this order are not copied.
func (l Ladder) Rungs() []Rung {
	rows := l.Rows
	byRate := func(a, b Row) int { return cmp.Compare(a.Offered, b.Offered) }
	if len(rows) <= planRows || !slices.IsSortedFunc(rows, byRate) {
		rows = slices.Clone(rows)
		slices.SortStableFunc(rows, byRate)
	}
	var rungs []Rung
	for len(rows) > 0 {
		n := sort.Search(len(rows), func(i int) bool { return rows[i].Offered > rows[0].Offered })
		rungs, rows = append(rungs, Rung{rows[0].Offered, rows[:n:n]}), rows[n:]
	}
	return rungs
}

// Identity of the row: its settings, and what has a column of its own.
func (r Row) Identity() record.Identity {
	id := maps.Clone(r.Settings)
	if id == nil {
		id = record.Identity{}
	}
	id["product"], id["mode"], id["measure_s"] = r.Product, r.Mode, number(r.MeasureS)
	if id["client.faults"] != "" {
		delete(id, "measure_s") // it lasts as long as they do
	}
	return id
}

// Differences of b's identity from r's. For equal rows it allocates nothing.
func (r Row) Differences(b Row) []record.Difference {
	if r.Product == b.Product && r.Mode == b.Mode && r.MeasureS == b.MeasureS && maps.Equal(r.Settings, b.Settings) {
		return nil
	}
	return r.Identity().Differences(b.Identity())
}

// Check that rows make one ladder: the error names the first row that does not
// belong.
func Check(rows []Row) error {
	type load struct {
		closed bool
		n      int64
	}
	first := map[load]int{}
	for i, r := range rows {
		key := load{false, r.Offered}
		if r.Mode == record.ClosedLoop {
			key = load{true, int64(r.Threads)}
		}
		j, again := first[key]
		if !again {
			first[key] = i
		}
		before := &rows[j]
		for _, d := range before.Differences(r) {
			switch {
			case d.Name == "product":
				return r.errorf("%s as in %s: a sweep has one product", d, before.where(r))
			case again:
				return r.errorf("rate %s appears twice with different settings: %s as in %s", r.Load(), d, before.where(r))
			case !slices.Contains(rateSettings, d.Name):
				return r.errorf("%s as in %s: a sweep has one set of settings; put the other runs in a separate file", d, before.where(r))
			}
		}
	}
	return nil
}

// Load is what the run asked for: the rate in open mode, the threads in closed.
func (r Row) Load() string {
	if r.Mode == record.ClosedLoop {
		return fmt.Sprintf("closed %d", r.Threads)
	}
	return FormatRate(r.Offered)
}

// where r was read, as seen from the row that an error is about.
func (r Row) where(from Row) string {
	if r.File == from.File && r.Line > 0 {
		return fmt.Sprintf("line %d", r.Line)
	}
	return at(r.File, r.Line)
}

func (r Row) errorf(format string, args ...any) error {
	return &InputError{r.File, r.Line, fmt.Sprintf(format, args...)}
}

// InputError is a file that cannot be used as it is. Programs exit with 2.
type InputError struct {
	File string
	// Line from 1; 0 when the file as a whole is meant.
	Line int
	Text string
}

func (e *InputError) Error() string {
	return at(e.File, e.Line) + ": " + strings.ReplaceAll(e.Text, "\n", `\n`)
}

func at(file string, line int) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}

// ParseRates takes a list with commas or spaces. A rate that is there twice is an error.
func ParseRates(s string) ([]int64, error) {
	var rates []int64
	if typed.Ungroup(s) != s {
		return nil, fmt.Errorf("%q: a space may separate thousands: put commas between the rates, and write thousands as 10k or 10000", s)
	}
	for _, word := range typed.Values(s) {
		if len(rates) > 0 && len(word) == 3 && word[0] == '0' && strings.Trim(word, "0123456789") == "" {
			return nil, fmt.Errorf("rate %q: commas separate the rates: write thousands as 10k or 10000", word)
		}
		r, err := record.ParseRate(word)
		if err != nil {
			return nil, fmt.Errorf("rate %q: %w", word, err)
		}
		if slices.Contains(rates, r) {
			return nil, about.Option("REPEATS", fmt.Errorf("rate %s appears twice: REPEATS runs each rate several times", FormatRate(r)))
		}
		rates = append(rates, r)
	}
	return rates, nil
}

// FormatRate writes a rate as record.ParseRate takes it: 400k, 92.5k, 850.
func FormatRate(r int64) string {
	if r < 1000 {
		return strconv.FormatInt(r, 10)
	}
	return strconv.FormatFloat(float64(r)/1000, 'f', -1, 64) + "k"
}

// number writes v with up to three decimals; NaN is empty.
func number(v float64) string {
	if math.IsNaN(v) {
		return ""
	}
	return strconv.FormatFloat(math.Round(v*1e3)/1e3, 'f', -1, 64)
}

// FormatUS writes microseconds, - for what is not known.
func FormatUS(v float64) string {
	if math.IsNaN(v) {
		return "-"
	}
	if v >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'f', 1, 64)
}
