package ladder

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/served"
	figure "raftrig/internal/results/table"
	"raftrig/record"
)

// Read reads files in the order given: each CSV file is a ladder, and the run
// records (*.json) make one ladder a product, named by their folder. A CSV file of more
// than 10,000 rows is sorted by rate. The records of interrupted runs are left out.
func Read(paths []string) ([]Ladder, error) {
	var ladders []Ladder
	ofRecords := map[string]int{}
	for _, path := range paths {
		if !record.IsName(path) {
			l, err := ReadFigures(path)
			if err != nil {
				return nil, err
			}
			ladders = append(ladders, l)
			continue
		}
		row, run, err := ReadRecord(path)
		if err != nil {
			return nil, err
		}
		if results.Unfinished(run) {
			continue
		}
		i, ok := ofRecords[row.Product]
		if !ok {
			i = len(ladders)
			ofRecords[row.Product] = i
			ladders = append(ladders, Ladder{Name: filepath.Dir(path), Product: row.Product})
		}
		ladders[i].Rows = append(ladders[i].Rows, row)
	}
	if ladders == nil && len(paths) > 0 {
		return nil, &InputError{paths[0], 0, "the run was interrupted, so it has no figures: name a run that has finished"}
	}
	for _, l := range ladders {
		if err := Check(l.Rows); err != nil {
			return nil, err
		}
		if rows := l.Rows; len(rows) > planRows && rows[0].Line > 0 { // in place, which spares Rungs a copy
			sort.Slice(rows, func(i, j int) bool {
				return cmp.Or(cmp.Compare(rows[i].Offered, rows[j].Offered), cmp.Compare(rows[i].Line, rows[j].Line)) < 0
			})
		}
	}
	return ladders, nil
}

// ReadRecord reads a run record, and makes a row of it.
func ReadRecord(path string) (Row, *record.Run, error) {
	run, err := record.Read(path)
	if err != nil {
		if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
			return Row{}, nil, &InputError{path, 0, "cannot be read: " + pathErr.Err.Error()}
		}
		if syntax, ok := errors.AsType[*record.SyntaxError](err); ok {
			return Row{}, nil, &InputError{path, syntax.Line, syntax.Text}
		}
		text := strings.TrimPrefix(err.Error(), "read record "+path+": ")
		return Row{}, nil, &InputError{path, 0, text}
	}
	row := FromRun(run)
	row.File, row.Record = path, filepath.Base(path)
	check := row.check
	if results.Unfinished(run) { // it may have measured nothing
		check = row.checkLoad
	}
	if err := check(); err != nil {
		return Row{}, nil, &InputError{path, 0, err.Error()}
	}
	return row, run, nil
}

// FromRun makes a row of a run.
func FromRun(run *record.Run) Row {
	k, m := run.Knobs, run.Measured
	percentile := func(d record.Distribution, rank float64) float64 {
		if p, ok := d.Figure(rank); ok {
			return p.US
		}
		return math.NaN()
	}
	latency := func(rank float64) float64 {
		if s, known := results.All.Sample(rank, run); known {
			return s.Value
		}
		return percentile(run.Latency, rank) // NaN, or a latency of 0, which Row.check refuses
	}
	row := Row{
		Product: run.Product, Mode: k.Mode, Achieved: run.Throughput(), Dropped: m.Dropped(), MeasureS: run.MeasuredS,
		P50US: latency(50), P99US: latency(99), P999US: latency(99.9), MaxUS: percentile(run.Latency, 100),
		LagP50US: percentile(run.Lag, 50), LagP99US: percentile(run.Lag, 99),
		ReadsP50US: percentile(run.Kinds["reads"].Latency, 50), ReadsP99US: percentile(run.Kinds["reads"].Latency, 99),
		WritesP50US: percentile(run.Kinds["writes"].Latency, 50), WritesP99US: percentile(run.Kinds["writes"].Latency, 99),
		Failed: m.Failed, Unanswered: m.Unanswered, Verdict: verdict(run.Verdict),
		Settings: run.Identity(),
	}
	row.ServedP50US, row.ServedP99US = served.Percentiles(run)
	row.LeaderCPUUS, row.OtherCPUUS, row.DiskB, row.NodesB, row.MemoryMB = math.NaN(), math.NaN(), math.NaN(), math.NaN(), math.NaN()
	short := func(v float64) float64 { return math.Round(v*1e3) / 1e3 }
	leader, other, sent, costKnown := run.Cost()
	if most, _ := run.Memory(); most > 0 || costKnown {
		row.MemoryMB = short(float64(most) / 1e6)
	}
	if costKnown {
		row.LeaderCPUUS, row.OtherCPUUS = short(leader), short(other)
		if written, known := run.DiskBytes(); known {
			row.DiskB = short(written)
		}
		if sent > 0 { // else it is not known
			row.NodesB = short(sent)
		}
	}
	row.SyncsPerWrite, row.ClientCPUUS = math.Round(syncsPerWrite(run)*1e8)/1e8, math.NaN()
	spins := slices.ContainsFunc(run.Clients, func(c record.Client) bool { return c.Pace != "park" })
	if us := run.Rig.CPUUSPerRequest; us > 0 && k.Pace == "park" && !spins {
		row.ClientCPUUS = math.Round(us*1e3) / 1e3
	}
	if o := run.Objective(); o != nil {
		row.SLO = o.Word()
	}
	row.optional = optionalCellsOf(sloCellsOf(run), furtherCellsOf(figure.Further(nil), run))
	for _, rank := range latencyRanks {
		if v := results.Latency(rank, run); v.Bound != results.Exact {
			row.Bounds = strings.TrimPrefix(row.Bounds+"; "+v.Label(rank), "; ")
		}
	}
	if run.Cold() != "" {
		row.JIT = cold
	}
	if !run.Started.IsZero() {
		row.Started = run.Started.UTC().Format(startedLayout)
	}
	if k.Mode == record.ClosedLoop {
		row.Threads = k.Threads
	} else {
		row.Offered = k.Rate
	}
	return row
}

// syncsPerWrite is NaN if none were counted, or the count includes probes. For nodes that share a disk, only the sum of their
// cache flushes is known. It divides by the writes even among reads, as stored CSV files do, so
// whatever prints it for such a run converts it to syncs per request.
func syncsPerWrite(run *record.Run) float64 {
	if run.Probed() {
		return math.NaN()
	}
	_, writes := run.Writes()
	if syncs := run.PerRequest().Syncs; syncs > 0 && writes > 0 {
		return syncs * float64(run.Measured.OK) / float64(writes)
	}
	var flushes float64
	for _, n := range run.Cluster.Nodes {
		if n.Cost != nil {
			flushes += run.InWindow(n.ID, float64(n.Cost.Flushes))
		}
	}
	if run.Cluster.Durable == record.Synced && flushes > 0 && writes > 0 {
		return flushes / float64(writes)
	}
	return math.NaN()
}

// verdict with the code of each reason, each once.
func verdict(v record.Verdict) string {
	if v.Valid {
		return v.Word()
	}
	oneWord := func(code string) string { return strings.Join(strings.Fields(code), "-") }
	return strings.Join(append([]string{"INVALID"}, results.Map(v.Codes(), oneWord)...), " ")
}

// checkLoad checks what every row has to have.
func (r Row) checkLoad() error {
	switch {
	case r.Product == "":
		return errors.New("product is empty")
	case r.Mode != record.OpenLoop && r.Mode != record.ClosedLoop:
		return fmt.Errorf("mode %q: expected open or closed", r.Mode)
	case r.Mode == record.OpenLoop && (r.Offered < 1 || r.Offered > record.MaxRate):
		return fmt.Errorf("offered %d: expected a rate from 1 to %d", r.Offered, record.MaxRate)
	}
	return nil
}

// check is checkLoad for a row that also has to have figures.
func (r Row) check() error {
	switch err := r.checkLoad(); {
	case err != nil:
		return err
	case math.IsNaN(r.Achieved):
		return errors.New("achieved is empty: expected the rate of answered requests, 0 if there were none")
	case !(r.MeasureS > 0):
		return errors.New("measure_s: expected the length of the measurement window in seconds, above 0")
	case r.Achieved == 0 && math.IsNaN(r.P50US) && math.IsNaN(r.P99US):
		return nil // nothing was answered
	case math.IsNaN(r.P50US) && math.IsNaN(r.P99US) && r.mayLack(50):
	case !(r.P50US > 0):
		return errors.New("p50_us: expected a latency above 0")
	case math.IsNaN(r.P99US) && !r.mayLack(99):
		return errors.New("p99_us is empty: expected a latency")
	case r.P99US < r.P50US:
		return fmt.Errorf("p99_us %s is below p50_us %s", number(r.P99US), number(r.P50US))
	}
	return nil
}
