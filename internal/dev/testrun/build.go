package main

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// compile builds the test binaries that jobs need, so that none is built while clusters run.
func (r *runner) compile(ctx context.Context, jobs []*job) error {
	dir, err := filepath.Abs(r.binaries)
	if err != nil {
		return err
	}
	// One go command builds many binaries, but names each by the last element of its package.
	type batch struct {
		race   bool
		folder string
	}
	batches := map[batch]map[string]string{}
	for _, j := range jobs {
		if j.pkg == nil || j.binary != "" {
			continue
		}
		b, name := batch{j.race, "plain"}, filepath.Base(j.pkg.ImportPath)
		if j.race {
			b.folder = "race"
		}
		for batches[b][name] != "" && batches[b][name] != j.pkg.ImportPath {
			b.folder += "+"
		}
		if batches[b] == nil {
			batches[b] = map[string]string{}
		}
		batches[b][name], j.binary = j.pkg.ImportPath, filepath.Join(dir, b.folder, name+".test")
	}
	for b, packages := range batches {
		args := []string{"test", "-c", "-vet=off", "-ldflags=-s -w", "-o", filepath.Join(dir, b.folder) + "/"}
		if _, err := r.goCommand(ctx, b.race, slices.AppendSeq(args, maps.Values(packages))...); err != nil {
			return err
		}
	}
	if len(batches) == 0 {
		return nil
	}
	path, err := r.goCommand(ctx, false, "tool", "-n", "test2json") // go builds it on first use
	r.test2json = strings.TrimSpace(string(path))
	return err
}

// shell is a job that runs a command line. A line of its output that begins with SKIP is a skip.
func shell(title, line string) *job {
	return &job{title: title, argv: []string{"sh", "-ec", line}, final: true}
}

// makeCommand is followed by a product's folder and its targets.
const makeCommand = "make --no-print-directory -s -C "

// makeIn is a job that makes targets of a product, unless this host cannot build its server.
func makeIn(product, targets string) *job {
	command := makeCommand + product
	return shell(product+" "+targets, `why=$(`+command+` missing); if [ -n "$why" ]; then echo "SKIP $why"; else `+command+" "+targets+"; fi")
}

// makeEach is a command line that makes a target of each product whose server this host can build.
func makeEach(products []string, target string) string {
	return "for p in " + strings.Join(products, " ") + `; do [ -n "$(` + makeCommand + `$p missing)" ] || ` + makeCommand + "$p " + target + "; done"
}

// buildStage builds the products, what their tests would otherwise build, and the binaries of jobs.
func (r *runner) buildStage(products []string, jobs []*job) stage {
	return stage{"build", "programs, servers and test binaries", func(ctx context.Context) ([]*job, error) {
		line := "make -s build bin/detect bin/test/dryrig bin/common-client bin/http-client PRODUCTS='" + strings.Join(products, " ") + "'; make -s -C example build"
		if slices.Contains(products, "braft") {
			line += "; if command -v c++ >/dev/null; then make -s -C braft CXX=c++ null check-front; fi"
		}
		line += "; " + makeEach(products, "rig-test-servers")
		// Downloads and the last steps of a server's build leave cores idle.
		servers, built := []*job{shell("build", line)}, make(chan error)
		go func() { built <- r.runAll(ctx, servers) }()
		return servers, errors.Join(r.compile(ctx, jobs), <-built)
	}}
}
