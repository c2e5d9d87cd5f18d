package compare

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/results/archive"
	"raftrig/record"
)

// Volume has one product's runs on a disk with limits: searches for the ceiling, and open loops
// across snapshots.
type Volume []*record.Run

// ReadVolumes reads those of a folder of figures, by product. It may have none.
func ReadVolumes(dir string) (map[string]Volume, error) {
	all, first := map[string]Volume{}, map[string]string{}
	err := archive.Records(filepath.Join(dir, "conditions", "disk.tar.gz"), func(name string, r *record.Run, err error) error {
		if err != nil {
			return err
		} else if r.Conditions == nil || r.Conditions.Disk == nil {
			return fmt.Errorf("%s was measured without DISK: remove it", name)
		}
		// No column has both closed and open loops, so each mode may have its own disk model.
		shared := map[string]string{"setup": fmt.Sprintf("%v SIZE=%d", r.Conditions, r.Knobs.Size), r.Knobs.Mode: "a disk with interleaved syncs"}
		if !r.Conditions.Disk.Interleaved {
			shared[r.Knobs.Mode] = "a disk without interleaved syncs"
		}
		shared["model"] = fmt.Sprint("emulator model ", r.Conditions.Model)
		if r.Knobs.Mode == record.OpenLoop {
			shared["rate"] = fmt.Sprint("RATE=", r.Knobs.Rate)
		}
		for key, value := range shared {
			if first[key] != "" && first[key] != value {
				return fmt.Errorf("%s has %s, and other runs have %s: measure all products alike", name, value, first[key])
			}
			first[key] = value
		}
		all[r.Product] = append(all[r.Product], r)
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return all, err
}

// Mode returns the closed or the open loops.
func (v Volume) Mode(mode string) []*record.Run {
	return results.Where(v, func(r *record.Run) bool { return r.Knobs.Mode == mode })
}

// Counted reports whether the disk has charged for all that the product wrote. If it missed some
// in one run, it may have missed less in others, and no figure is comparable.
func (v Volume) Counted() bool {
	return !slices.ContainsFunc(v, func(r *record.Run) bool { return r.DiskUncounted() != "" })
}

// Highest is the ceiling.
func (v Volume) Highest() results.Value {
	if !v.Counted() {
		return results.Value{}
	}
	return Repeats{All: v}.Highest()
}

// SearchOptions repeat the search for a known ceiling with raftrig compare. They omit paths, which
// exist only on the host that measured it.
func (v Volume) SearchOptions() []string {
	r := results.Valid(v.Mode(record.ClosedLoop))[0]
	load := spec.Load{Size: spec.Is(int64(r.Knobs.Size))}
	options := slices.Concat(r.Conditions.Options(), spec.Run{Load: load}.Options(), []string{option.WINDOW.Is(fmt.Sprintf("%gs", 2*r.Knobs.MeasureS))})
	if r.Knobs.Keys > 0 {
		options = append(options, spec.Load{Keys: spec.Is(r.Knobs.Keys)}.String())
	}
	for _, v := range option.ParseVars(r.Cluster.Options) {
		if o := option.Lookup(v.Name); o == nil || o.Type.Name != option.Path.Name {
			options = append(options, v.String())
		}
	}
	return options
}

// VolumeHeader names the cells of Volume.Cells.
var VolumeHeader = []string{"ceiling", "disk B/B at the ceiling", "disk B/B with snapshots", "snapshots per node", "p50, ms", "p99, ms"}

// Cells formats the figures of the VALID runs.
func (v Volume) Cells() []string {
	if !v.Counted() {
		return []string{"-", "not counted", "not counted", "-", "-", "-"}
	}
	highest, open := v.Highest(), results.Valid(v.Mode(record.OpenLoop))
	fastest := results.Where(results.Valid(v.Mode(record.ClosedLoop)), func(r *record.Run) bool { return slices.Contains(highest.Samples, r.Throughput()) })
	ceiling := orRejected(highest.Format(perSecond), v.Mode(record.ClosedLoop))
	if n := len(highest.Samples); n > 1 {
		ceiling += fmt.Sprintf(" (%s, n=%d)", distance(highest.Samples, highest.Median(), results.RateTie), n)
	} else if n == 1 {
		ceiling += " (n=1)"
	}
	// A disk that serves each sync whole stalls the log for as long as a snapshot takes, unlike a real one.
	timed := results.Where(open, func(r *record.Run) bool { return r.Conditions.Disk.Interleaved })
	return []string{
		ceiling, results.Of(fastest, (*record.Run).WriteAmplification).Format(figures.Digits),
		orRejected(results.Of(open, (*record.Run).WriteAmplification).Format(figures.Digits), v.Mode(record.OpenLoop)), snapshots(open),
		results.Latency(50, timed...).Format(figures.Milliseconds), results.Latency(99, timed...).Format(figures.Milliseconds),
	}
}

// orRejected replaces the text by the reasons of the last run, if no run is VALID.
func orRejected(text string, runs []*record.Run) string {
	if len(runs) == 0 || len(results.Valid(runs)) > 0 {
		return text
	}
	codes := results.Map(runs[len(runs)-1].Verdict.Reasons, func(r record.Reason) string { return r.Code })
	return "INVALID (" + strings.Join(slices.Compact(codes), ", ") + ")"
}

// snapshots formats how many each node reported in a measured window. Nodes are polled once per
// second, so a report in the first second may be of an earlier one.
func snapshots(runs []*record.Run) string {
	var counts []int
	for _, r := range runs {
		for _, n := range r.Cluster.Nodes {
			counts = append(counts, len(results.Where(r.Events, func(e record.Event) bool {
				at := e.AtS - r.Knobs.WarmupS
				return e.Kind == record.Snapshot && e.Node == n.ID && at > 1 && at <= r.MeasuredS
			})))
		}
	}
	if counts == nil {
		return "-"
	}
	low, high := slices.Min(counts), slices.Max(counts)
	text := fmt.Sprint(high)
	if high == 0 {
		return "**none**"
	} else if low < high {
		text = fmt.Sprint(low, " to ", high)
	}
	if k := runs[0].Knobs; k.Preload {
		return fmt.Sprintf("%s, state %s MiB", text, figures.Digits(float64(k.Keys)*float64(k.Size)/(1<<20)))
	}
	return text + ", **no preloaded state**"
}
