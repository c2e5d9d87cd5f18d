// Package faultcost summarizes what each fault cost a product over several runs, and
// prints the tables of raftrig faults.
package faultcost

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/quick"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// ErrViolated reports that a run found a safety violation.
var ErrViolated = errors.New("safety violation")

// Product is what faults cost one product: that of its VALID runs or, where there are
// none, of all.
type Product struct {
	Product string  `json:"product"`
	Version string  `json:"version,omitempty"`
	Rate    int64   `json:"rate"`
	Nodes   int     `json:"nodes"`
	Durable string  `json:"durable,omitempty"`
	TimeS   float64 `json:"election_timeout_s,omitempty"` // 0: not known
	Runs    int     `json:"runs"`
	// Safety is "passed" only if the safety check of every run passed.
	Safety string `json:"safety"`
	// SLO is nil if the runs had none.
	SLO *record.Repeats `json:"slo,omitempty"`
	// Violated are the runs whose answers cannot be those of a correct system, and
	// Invalid the other INVALID ones; see results.CountsFaults.
	Violated []Note `json:"violated,omitempty"`
	Invalid  []Note `json:"invalid,omitempty"`
	// Unrecovered are the runs in which a node did not return to service. They are not
	// counted either.
	Unrecovered []Note `json:"unrecovered,omitempty"`
	// LivenessFailures have no effect on the figures or the exit status.
	LivenessFailures []Note `json:"liveness_failures,omitempty"`
	Faults           []Cost `json:"faults"`
	// Diagnoses has that of each run, in order.
	Diagnoses []*record.Diagnosis `json:"diagnoses"`
	// Quick is nil for a full plan.
	Quick *quick.Note `json:"quick,omitempty"`

	// Files are the records of all runs.
	Files []string `json:"-"`
	all   []*record.Run
}

// Note is a remark on one record.
type Note struct {
	Record string `json:"record"`
	Text   string `json:"text"`
}

// Cost of one fault: a value for each time that it was made, in ascending order, in
// seconds.
type Cost struct {
	Fault string `json:"fault"`
	// LeaderNotHit sets these samples apart from those in which the same step hit the leader. Fault says so too.
	LeaderNotHit bool      `json:"leader_not_hit,omitempty"`
	OutageS      []float64 `json:"outage_s"`
	LostS        []float64 `json:"lost_s"`
	// ElectedS, RecoveredS, BackS and CaughtUpS are shorter where that did not come about.
	ElectedS   []float64 `json:"elected_s"`
	RecoveredS []float64 `json:"recovered_s"`
	BackS      []float64 `json:"back_s"`
	CaughtUpS  []float64 `json:"caught_up_s"`
	// Open says that the longest outages went on for longer than was looked.
	Open bool `json:"outage_open,omitempty"`
	// Groups has an entry per sample, if the cluster had several Raft groups.
	Groups []record.GroupOutages `json:"groups,omitempty"`
	// NotMade is why it was not made or had no effect, each time that it was so.
	NotMade []string `json:"not_made,omitempty"`
	// Ended are which nodes ended by themselves after it, each time that some did.
	Ended []string `json:"ended,omitempty"`
	Cold  bool     `json:"cold,omitempty"`
	catchUp
	medians
	outage results.Outage
}

// Read summarizes records, or the records that CSV files name. Every error is one of the
// input.
func Read(files []string) ([]*Product, error) {
	if len(files) == 0 {
		return nil, errors.New("no input: expected run records, or the CSV files beside them")
	}
	var all []*Product
	first := map[string]*record.Run{}
	for _, file := range files {
		paths := []string{file}
		if !record.IsName(file) {
			l, err := ladder.ReadFigures(file)
			if err != nil {
				return nil, err
			}
			paths = results.Map(l.Rows, ladder.Row.RecordPath)
		}
		for _, path := range paths {
			run, err := record.Read(path)
			if err != nil {
				return nil, err
			}
			if len(run.Faults) == 0 && (run.Script == "" || len(run.Spikes) > 0 && !results.Unfinished(run)) { // a script may only wait
				return nil, fmt.Errorf("%s: there was no fault in that run", path)
			}
			i := slices.IndexFunc(all, func(d *Product) bool { return d.Product == run.Product })
			if i < 0 {
				i = len(all)
				all, first[run.Product] = append(all, newProduct(run)), run
			}
			if run.Knobs.Rate != all[i].Rate {
				return nil, fmt.Errorf("%s: rate %d, not %d as in the first run of %s: print them separately", path, run.Knobs.Rate, all[i].Rate, run.Product)
			}
			for _, d := range first[run.Product].Identity().Differences(run.Identity()) {
				if d.Name != "client.faults" { // it was calm before each
					return nil, fmt.Errorf("%s: %s as in the first run of %s: print them separately", path, d, run.Product)
				}
			}
			all[i].add(path, run)
		}
	}
	for _, d := range all {
		d.sum()
	}
	return all, nil
}

// Of summarizes runs of one product and script. names stand for their files.
func Of(runs []*record.Run, names []string) *Product {
	d := newProduct(runs[0])
	for i, run := range runs {
		d.add(names[i], run)
	}
	d.sum()
	return d
}

func newProduct(run *record.Run) *Product {
	d := &Product{Product: run.Product, Version: run.Cluster.Versions[run.Product], Rate: run.Knobs.Rate, Nodes: len(run.Cluster.Nodes), Durable: run.Cluster.Durable}
	for _, n := range run.Cluster.Nodes {
		if t, err := time.ParseDuration(n.Settings["election-timeout"]); err == nil {
			d.TimeS = t.Seconds()
		}
	}
	return d
}

func (d *Product) add(path string, run *record.Run) {
	d.Runs++
	d.Diagnoses = append(d.Diagnoses, explain.Run(run))
	if proof.Violated(run) {
		d.Violated = append(d.Violated, Note{path, run.Proof.Text})
	} else if err := run.Unrecovered(); err != nil {
		d.Unrecovered = append(d.Unrecovered, Note{path, err.Error()})
	} else if !run.Verdict.Valid {
		d.Invalid = append(d.Invalid, Note{path, strings.Join(ladder.FromRun(run).Invalid(), ", ")})
	}
	for _, p := range proof.Liveness(run).With(check.Violated) {
		d.LivenessFailures = append(d.LivenessFailures, Note{path, p.Name() + ": " + p.Text})
	}
	d.all, d.Files = append(d.all, run), append(d.Files, path)
}

// sum up the runs that count.
func (d *Product) sum() {
	d.Safety = d.safety().Result().String()
	if d.all[0].SLO != nil {
		d.SLO = new(record.JudgeRepeats(results.Map(d.all, (*record.Run).Evidence)))
	}
	runs, _ := results.FaultRuns(d.all)
	for _, run := range runs {
		for _, f := range run.Faults {
			i := slices.IndexFunc(d.Faults, func(c Cost) bool { return c.Fault == f.Event() })
			if i < 0 {
				i = len(d.Faults)
				d.Faults = append(d.Faults, Cost{Fault: f.Event(), LeaderNotHit: f.LeaderNotHit})
			}
			d.Faults[i].add(run, f)
		}
	}
}

func (c *Cost) add(run *record.Run, f record.Fault) {
	if f.Err != "" {
		c.NotMade = append(c.NotMade, f.Err)
		return
	}
	if died := f.Died(); died != "" {
		c.Ended = append(c.Ended, died)
	}
	put := func(to *[]float64, v *float64) {
		if v != nil {
			i, _ := slices.BinarySearch(*to, *v)
			*to = slices.Insert(*to, i, *v)
		}
	}
	if f.Groups != nil {
		c.Groups = append(c.Groups, *f.Groups)
	}
	c.note(f)
	c.noteMedians(f)
	c.outage.Add(run, f)
	c.OutageS, c.ElectedS, c.Open, c.Cold = c.outage.Samples, c.outage.Election.Samples, c.outage.Bound == results.AtLeast, c.outage.Cold
	put(&c.LostS, &f.LostS)
	put(&c.RecoveredS, f.RecoveredS)
	put(&c.BackS, f.BackS)
	put(&c.CaughtUpS, f.CaughtUpS)
}
