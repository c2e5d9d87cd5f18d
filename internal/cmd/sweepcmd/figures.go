package sweepcmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"raftrig/record"
)

// tableParts are the parts that a product's file holds.
var tableParts = []string{partThroughput, partRate, partCrashes, partStockThroughput, partStockCrashes, partCurve}

// kept is one product's file in a folder of figures. Its records are in a folder of the
// product's name next to it.
type kept struct {
	chosen
	SLO string `json:"slo"`
	// Measured, CPU and Cores describe the most recent part.
	Measured time.Time `json:"measured"`
	CPU      string    `json:"cpu"`
	Cores    int       `json:"cores"`
	// Parts says when and where each part was measured.
	Parts map[string]origin `json:"parts"`
}

type origin struct {
	Measured time.Time `json:"measured"`
	CPU      string    `json:"cpu"`
	Cores    int       `json:"cores"`
	Version  string    `json:"version"`
	// Commit is raftrig's. Both are empty in older files.
	Commit string `json:"commit,omitempty"`
	Class  class  `json:"class,omitzero"`
	// Broken describes a safety violation. It stands until the part is measured again.
	Broken string `json:"broken,omitempty"`
}

func (o origin) host() string { return fmt.Sprintf("%d cores of %s", o.Cores, o.CPU) }

// readKept reads a product's file. The rate in a file from before confirmation existed
// becomes an unconfirmed candidate.
func readKept(path string) (*kept, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	k := new(kept)
	if err := json.Unmarshal(text, k); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if k.Parts == nil {
		k.Parts = map[string]origin{}
		for _, part := range []string{partThroughput, partRate, partCrashes} {
			k.Parts[part] = origin{Measured: k.Measured, CPU: k.CPU, Cores: k.Cores, Version: k.Version, Broken: k.Broken}
		}
	}
	if k.Memory.runs() > 0 && k.Memory.Conns == 0 { // an older file has this only in its records
		if run, err := record.Read(filepath.Join(filepath.Dir(path), k.Product, stepMemory+"-1.json")); err == nil {
			k.Memory.Conns, k.Synced.Conns = run.Knobs.Conns, run.Knobs.Conns
		}
	}
	if k.Confirmed == nil && k.Rate > 0 {
		k.Candidate, k.Rate, k.Above, k.Unconfirmed = k.Rate, 0, []string{}, "measured before rates were confirmed"
	}
	return k, nil
}

// readAllKept reads the file of each product in a folder of figures.
func readAllKept(dir string) (all []*kept, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil || len(files) == 0 {
		return nil, usageError{errors.Join(err, fmt.Errorf("%s: there are no figures", dir))}
	}
	for _, file := range files {
		k, err := readKept(file)
		if err != nil {
			return nil, usageError{err}
		}
		all = append(all, k)
	}
	return all, nil
}

// setPart replaces the figures of one part.
func (k *kept) setPart(part string, from *chosen, slo string) {
	switch part {
	case partRate:
		k.rateResult, k.SLO = from.rateResult, slo
	case partCrashes:
		k.crashResult = from.crashResult
	case partThroughput:
		k.throughputResult = from.throughputResult
	case partStockCrashes:
		k.StockCrashes = from.StockCrashes
	case partStockThroughput:
		k.StockThroughput = from.StockThroughput
	}
}

// keep stores the parts that were measured, with their records. Other products, other
// parts and parts that failed keep their earlier figures.
func (c *choice) keep(dir string) error {
	var errs []error
	for _, p := range c.all {
		errs = append(errs, c.keepProduct(dir, p))
	}
	return cmp.Or(errs...)
}

func (c *choice) keepProduct(dir string, p *contender) error {
	path := filepath.Join(dir, p.Product+".json")
	k, err := readKept(path)
	if errors.Is(err, fs.ErrNotExist) {
		k = &kept{chosen: chosen{Product: p.Product}, Parts: map[string]origin{}}
	} else if err != nil {
		return err
	}
	changed := false
	for _, part := range c.parts {
		// A violation ends the product's measurement, and leaves other parts unfinished.
		if !slices.ContainsFunc(p.done, func(s step) bool { return kinds[s.Kind].part == part }) || p.failed[part] != nil || p.Broken != "" && part != kinds[p.done[len(p.done)-1].Kind].part {
			continue
		}
		o, err := p.keepRecords(dir, part)
		if err != nil {
			return err
		}
		if part == partLong {
			continue
		}
		k.setPart(part, &p.chosen, c.SLO.String())
		if k.Parts[part], changed = o, true; o.Measured.After(k.Measured) {
			k.Measured, k.CPU, k.Cores, k.Version = o.Measured, o.CPU, o.Cores, o.Version
		}
	}
	if !changed {
		return nil
	}
	k.Runs, k.Broken = p.Runs, ""
	for _, part := range tableParts {
		k.Broken = cmp.Or(k.Broken, k.Parts[part].Broken)
	}
	text, err := json.MarshalIndent(k, "", "  ")
	if err != nil {
		return err
	}
	return record.WriteFile(path, append(text, '\n'))
}

// keepRecords replaces all records of a part, also those of kinds that it has no runs of.
func (p *contender) keepRecords(dir, part string) (o origin, err error) {
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		if kinds[kind].part != part {
			continue
		}
		var files []string
		for _, s := range p.done {
			if s.Kind == kind && (kind != stepClosed && kind != stepClosed100 && kind != stepPeak || p.Broken != "") {
				files = append(files, s.Record)
			}
		}
		last, err := keepRuns(dir, p.Product, kind, files)
		if err != nil {
			return o, err
		}
		if last == nil {
			continue
		}
		if at := last.Started.UTC().Truncate(time.Second); at.After(o.Measured) {
			o.Measured, o.CPU, o.Cores = at, last.Environment.CPU, last.Environment.CoresAllowed
			o.Commit = last.Environment.Commit
		}
		if last.Proof.State == record.Violated {
			public, err := last.Public()
			if err != nil {
				return o, err
			}
			o.Broken = cmp.Or(public.Proof.Text, p.Broken)
		}
	}
	o.Version, o.Class = p.Version, p.Class
	return o, nil
}

// keepRuns copies records, without host names and paths, to a product's folder of figures,
// where they replace those of their kind. It returns the last one.
func keepRuns(dir, product, kind string, files []string) (last *record.Run, err error) {
	var texts [][]byte
	for _, file := range files {
		if last, err = record.Read(file); err != nil {
			return nil, err
		}
		public, err := last.Public()
		if err != nil {
			return nil, err
		}
		text, err := json.Marshal(public) // on one line: only programs read it
		if err != nil {
			return nil, err
		}
		texts = append(texts, text)
	}
	path := filepath.Join(dir, product, kind+"-")
	err = os.MkdirAll(filepath.Dir(path), 0o755)
	old, _ := filepath.Glob(path + "*.json")
	for _, file := range old {
		err = errors.Join(err, os.Remove(file))
	}
	for i, text := range texts {
		err = errors.Join(err, os.WriteFile(fmt.Sprintf("%s%d.json", path, i+1), text, 0o644))
	}
	return last, err
}
