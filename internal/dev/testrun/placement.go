package main

import (
	_ "embed"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/catalog"
)

// The stages that placements.txt can name.
const (
	quick      = "cluster"   // in make test
	perProduct = "products"  // the default for a product's tests
	endToEnd   = "e2e"       // the default for all others
	compiles   = "toolchain" // tests that compile, and therefore run beside no other cluster
	racing     = "race"      // in place of all the unit tests of a package
	alone      = "verdict"   // tests that need an idle host, in CI and in make test-slow
	slowOnly   = "slow"      // only in make test-slow
)

// essential are the scenarios that every product keeps in CI.
const essential = "TestProduct/Conformance TestProduct/RunAndVerify TestProduct/KilledWithData/written"

// placement is a line of placements.txt, for one of its folders.
type placement struct {
	stage string
	race  bool
	tests []string
}

//go:embed placements.txt
var placementsText string

// placements are by folder. TestPlacements checks their stages and names.
var placements = func() map[string][]placement {
	all := map[string][]placement{}
	for line := range strings.Lines(placementsText) {
		if words := strings.Fields(line); len(words) > 1 && words[0] != "#" {
			stage, race := strings.CutSuffix(words[0], "+race")
			for folder := range strings.SplitSeq(words[1], ",") {
				all[folder] = append(all[folder], placement{stage, race || stage == racing, words[2:]})
			}
		}
	}
	return all
}()

// libraries is the package that tests the products which have no Go package.
const libraries = "test/libraries"

// product returns the product in whose folder p is, or "".
func (p *pkg) product() string {
	top, _, _ := strings.Cut(p.folder(), "/")
	return catalog.Find(top).Name
}

// jobsOf returns the jobs of a stage. Every top-level test that make test has not passed in full,
// and that has no placement, is in its default stage.
func (r *runner) jobsOf(stage string, packages []*pkg, done map[string][]string) (jobs []*job) {
	for _, p := range packages {
		want, left := map[bool][]string{}, maps.Clone(p.tests)
		for _, name := range done[p.ImportPath] {
			delete(left, name)
		}
		for _, at := range placements[p.folder()] {
			if at.stage == stage {
				want[at.race] = append(want[at.race], at.tests...)
			}
			for _, name := range at.tests {
				if top, _, _ := strings.Cut(name, "/"); at.stage != quick && !at.race && !strings.HasPrefix(name, "TestProduct/") {
					delete(left, top)
				}
			}
		}
		if _, ok := left["TestProduct"]; ok && p.product() != "" {
			delete(left, "TestProduct")
			for name := range strings.FieldsSeq(essential) {
				left[name] = false
			}
		}
		if isProduct := p.product() != "" || p.folder() == libraries; stage == perProduct && isProduct || stage == endToEnd && !isProduct {
			race := p.folder() == "internal/fleet" || p.folder() == "internal/fleet/deploy" // no unit test reaches their goroutines for ssh
			want[race] = append(want[race], slices.Sorted(maps.Keys(left))...)
		}
		for _, race := range []bool{false, true} {
			if len(want[race]) > 0 {
				jobs = append(jobs, &job{pkg: p, race: race, want: want[race], slots: r.slots(stage, p), flags: []string{"-test.timeout=30m"}})
			}
		}
	}
	return jobs
}

// slots returns the share of the host that a package's tests take in a stage.
func (r *runner) slots(stage string, p *pkg) int {
	_, noJVM := os.Stat(filepath.Join(p.Dir, "server/pom.xml"))
	switch name := p.folder(); {
	case stage == alone, name == "test" && stage == compiles, name == libraries && stage == slowOnly:
		return r.parallel
	case name == libraries, noJVM == nil: // JVMs that share a core elect no leader in time
		return r.parallel/2 + 1
	case stage == slowOnly && p.testsAProduct(): // with the race detector, three of them starve each other's leaders
		return r.parallel / 2
	}
	return 1
}
