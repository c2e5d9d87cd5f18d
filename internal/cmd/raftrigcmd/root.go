package raftrigcmd

import (
	"cmp"
	"errors"
	"iter"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/cmd/recordcmd"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/report"
	"raftrig/internal/study/pagedata"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/owned"
	"raftrig/internal/system/wait"
	"raftrig/record"
	"raftrig/rig"
)

// rootCommands implement option.RootCommands.
var rootCommands map[string]func(*session) error

func init() {
	rootCommands = map[string]func(*session) error{
		"demo":      (*session).demo,
		"calm":      (*session).calm,
		"figures":   (*session).figures,
		"faults":    (*session).faults,
		"power":     (*session).power,
		"predict":   (*session).predict,
		"recheck":   (*session).recheck,
		"report":    (*session).report,
		"submit":    (*session).submit,
		"doctor":    (*session).doctor,
		"build":     (*session).build,
		"clean":     (*session).clean,
		"version":   (*session).version,
		"node-rtt":  (*session).nodeRTT,
		"partition": (*session).partition,
		"heal":      (*session).heal,
	}
	for _, c := range option.Comparisons {
		if c.Several() {
			rootCommands[c.Name] = func(s *session) error { return s.compare(c.Name) }
		}
	}
	rootCommands["compare"] = (*session).compareAndReport
	for _, name := range []string{"plan", "deploy", "extend", "env", "destroy"} {
		rootCommands[name] = func(s *session) error { return s.deploy(name) }
	}
}

// each runs a command of every product.
func (s *session) each(streams rig.Streams, command string) error {
	products, err := s.products(s.passed(option.PRODUCTS)...)
	if err != nil {
		return err
	}
	return s.despiteFailures(slices.Values(products), func(p *rig.Product) error { return p.Do(s.ctx, streams, command) })
}

// despiteFailures calls do for each product until it is interrupted, and reports each error at once.
// A failure, such as a violation, decides the exit status even if an earlier product was undecided.
func (s *session) despiteFailures(products iter.Seq[*rig.Product], do func(*rig.Product) error) (worst error) {
	for p := range products {
		err := do(p)
		if s.ctx.Err() != nil {
			return s.ctx.Err()
		}
		status := s.status(err)
		if status != exit.OK && (worst == nil || isResult(worst) || status == exit.Failure) {
			worst = rig.ExitError(status)
		}
	}
	return worst
}

func (s *session) build() error {
	if err := s.Build(s.ctx, s.Streams, "raftrig", "fleet"); err != nil {
		return err
	}
	return s.each(s.aside(), "buildable")
}

func (s *session) clean() error {
	all, err := s.Products(s.ctx)
	if err != nil {
		return err
	}
	names, err := s.productNames()
	if err != nil {
		return err
	}
	if slices.Equal(names, all) {
		names = append(names, "example")
	}
	for _, name := range names {
		p, err := s.Product(name, s.passed(option.PRODUCTS)...)
		if name == "example" && err != nil {
			continue // not installed
		}
		if err == nil {
			err = p.Do(s.ctx, s.aside(), "clean")
		}
		if err != nil {
			return err
		}
	}
	if s.Root != s.Home || s.Installed() { // bin/ and run/ are in the user's project
		return nil
	}
	// A product that was not named may still run, and its data is not to be removed.
	if others, _ := filepath.Glob(filepath.Join(s.Root, "run/*/cluster")); others != nil {
		s.say("bin/ and run/ stay, because %s has not been cleaned: name it in PRODUCTS", filepath.Base(filepath.Dir(others[0])))
		return nil
	}
	return errors.Join(owned.RemoveBuilds(s.ctx, s.Home, s.Bin("")), owned.RemoveRuns(filepath.Join(s.Root, "run")))
}

func (s *session) version() error {
	version := record.Commit
	if text, err := os.ReadFile(filepath.Join(s.Home, "VERSION")); err == nil && s.Installed() {
		version = string(text[:max(0, len(text)-1)])
	}
	s.printf("raftrig %s %s %s/%s\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
	return s.writeResult(map[string]string{"version": version, "go": runtime.Version(), "os": runtime.GOOS, "arch": runtime.GOARCH})
}

const reportFile = "results/report.html"

// compareAndReport also writes the report page, if there are results.
func (s *session) compareAndReport() error {
	err := s.compare("compare")
	if err != nil && !isResult(err) {
		return err
	}
	s.Stdout = s.Stderr // the standard output may be JSON
	return cmp.Or(s.report(), err)
}

func (s *session) report() error {
	if err := s.options.For("report").CheckBooleans(); err != nil {
		return rig.UsageError{Err: err}
	}
	err := os.MkdirAll(filepath.Join(s.Root, "results"), 0o755)
	if err != nil {
		return err
	}
	files := report.Files{Page: reportFile, Site: s.options.Text(option.SITE)}
	o := report.Options{Features: pagedata.Features{}, Private: s.options.On(option.PRIVATE), Published: s.shipped("figures"), Limits: zone.DefaultLimits()}
	if folder := s.shipped("sweep/published"); folder != "" {
		o.Reference = []string{folder}
	}
	return s.inRoot(func() error {
		written, err := files.Write(s.ctx, []string{"results"}, o, s.Stderr)
		return cmp.Or(err, render.Write(s.Stdout, "text", written))
	})
}

// shipped returns the path of one of raftrig's folders, or "" if it is missing. It is relative if
// it lies in the working directory.
func (s *session) shipped(name string) string {
	folder := filepath.Join(s.Home, name)
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return ""
	}
	if below, err := filepath.Rel(s.Root, folder); err == nil && filepath.IsLocal(below) {
		return below
	}
	return folder
}

func (s *session) submit() error {
	file := s.options.Text(option.RECORD)
	if file == "" {
		return exit.Usagef("submit requires a record: submit RECORD=FILE")
	}
	// Checking a history can take long.
	return s.print(wait.For(s.ctx, 0, func() (render.Result, error) { return recordcmd.Submit(s.Root, file, s.Stderr) }))
}
