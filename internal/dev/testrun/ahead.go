package main

import (
	"context"
	"io"
	"path/filepath"
	"strings"
)

// Tests leave the cores idle much of the time. The background jobs of this file use that time to
// compile what a later stage needs. That stage runs the same commands, and finds their results cached.

// prebuild builds the servers in Rust and Java. .ci/run starts it beside make test. It reports
// nothing, because the build stage makes the same targets, and waits for their locks.
func (r *runner) prebuild(ctx context.Context, _ []string) error {
	var jobs []*job
	for _, manifest := range []string{"pom.xml", "Cargo.toml"} {
		files, err := filepath.Glob(filepath.Join(r.dir, "*/server", manifest))
		if err != nil {
			return err
		}
		var products []string
		for _, file := range files {
			products = append(products, filepath.Base(filepath.Dir(filepath.Dir(file))))
		}
		jobs = append(jobs, makeAhead(products, "server"))
	}
	r.out = io.Discard
	return r.runAll(ctx, jobs)
}

// makeAhead is makeEach as a background job.
func makeAhead(products []string, target string) *job {
	j := shell("ahead: make "+target, makeEach(products, target))
	j.background = true
	return j
}

// raceAhead compiles packages and their tests for the race detector, and links nothing.
func raceAhead(packages []*pkg) *job {
	j := &job{title: "ahead: go build -race", argv: strings.Fields("go list -race -export -test"),
		env: []string{"CGO_ENABLED=1"}, final: true, background: true}
	for _, p := range packages {
		j.argv = append(j.argv, p.ImportPath)
	}
	return j
}
