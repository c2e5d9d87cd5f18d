package main

import (
	"maps"
	"slices"
	"strings"

	"raftrig/internal/catalog"
)

// The stages that run the tests which -short skips.
const (
	quick      = "cluster"   // in make test
	perProduct = "products"  // the default for a product's tests
	endToEnd   = "e2e"       // the default for all others
	compiles   = "toolchain" // tests that compile, and therefore run beside no other cluster
	slowOnly   = ""          // only in make test-slow
)

// essential are the scenarios that every product keeps in CI.
const essential = "TestProduct/Conformance TestProduct/RunAndVerify TestProduct/KilledWithData/written"

// placement puts tests into another stage than their default. Naming a subtest leaves the
// others of its test to make test-slow, except in the stage of make test.
type placement struct {
	stage, folders, tests string
	race                  bool
}

var placements = []placement{
	{stage: quick, folders: "etcdraft hashiraft dragonboat", tests: "TestProduct/RunAndVerify"},
	{stage: quick, folders: "compat", tests: "TestGoAPI TestJSONKeys"},
	{stage: quick, folders: "internal/testrun", tests: "TestPlacements"},
	{stage: quick, folders: "internal/cmd/raftrigcmd internal/cmd/fleetcmd internal/cmd/sweepcmd internal/cmd/recordcmd internal/cmd/modelcmd", tests: "TestDocumentedCommands"},

	// etcdraft runs every scenario, which tests the harness and the gateway.
	{stage: perProduct, folders: "etcdraft", tests: "TestProduct"},
	{stage: perProduct, folders: "hashiraft dragonboat", tests: essential + " TestProduct/CommonFrontEnd"},
	{stage: perProduct, folders: "aeron braft etcd openraft", tests: essential},
	{stage: perProduct, folders: "nats example/client", tests: "TestProduct/Conformance TestProduct/RunAndVerify"},
	{stage: perProduct, folders: "nats", tests: "TestOutcomes"}, // its crash recovery
	{stage: perProduct, folders: "etcd", tests: "TestProduct/Soak"},
	{stage: perProduct, folders: "etcdraft hashiraft dragonboat", tests: "TestProduct/LeaderKilledInMidRun", race: true},

	{stage: compiles, folders: "test", tests: "TestInstall"},
	{stage: compiles, folders: "braft", tests: "TestProgramWantsMoreThanGlibc"},
	{stage: compiles, folders: "hashiraft", tests: "TestServerTellsItsBuild"},
	{stage: compiles, folders: "internal/planted", tests: "TestMutantsApply"},
	{stage: compiles, folders: "internal/testrun", tests: "TestSuites TestWrongResultsAreNotRerun TestNothingCompilesBesideClusters TestUnitResultsAreCached"},

	{stage: slowOnly, folders: "aeron", tests: "TestDriverKilledInMidRun TestFaultsAreFound TestSessionLimit TestSnapshotHasTheWrites"},
	{stage: slowOnly, folders: "example/client", tests: "TestSearchFindsKnownCapacity TestSearchRejectsPeriodicStall"},
	{stage: slowOnly, folders: "internal/cmd/sweepcmd", tests: "TestPullRequest"},
	{stage: slowOnly, folders: "internal/detect", tests: "TestRound"},
	{stage: slowOnly, folders: "test", tests: "TestCalibrate TestProductPage"},
}

// libraries is the package that tests the products which have no Go package.
const libraries = "test/libraries"

// product returns the product in whose folder p is, or "".
func (p *pkg) product() string {
	top, _, _ := strings.Cut(p.folder(), "/")
	return catalog.Find(top).Name
}

// jobsOf returns the jobs of a stage. Every test that make test has not passed in full, and that
// has no placement, is in its default stage, so a new test cannot be forgotten.
func (r *runner) jobsOf(stage string, packages []*pkg, done map[string][]string) (jobs []*job) {
	for _, p := range packages {
		want, left := map[bool][]string{}, maps.Clone(p.tests)
		for _, name := range done[p.ImportPath] {
			delete(left, name)
		}
		for _, at := range placements {
			if !slices.Contains(strings.Fields(at.folders), p.folder()) {
				continue
			}
			for name := range strings.FieldsSeq(at.tests) {
				if top, _, _ := strings.Cut(name, "/"); at.stage != quick {
					delete(left, top)
				}
				if at.stage == stage {
					want[at.race] = append(want[at.race], name)
				}
			}
		}
		if isProduct := p.product() != "" || p.folder() == libraries; stage == perProduct && isProduct || stage == endToEnd && !isProduct {
			race := p.folder() == "fleet" // no unit test reaches its goroutines for ssh
			want[race] = append(want[race], slices.Sorted(maps.Keys(left))...)
		}
		for _, race := range []bool{false, true} {
			if len(want[race]) > 0 {
				jobs = append(jobs, &job{pkg: p, race: race, want: want[race], slots: r.slots(stage, p), flags: []string{"-test.timeout=20m"}})
			}
		}
	}
	return jobs
}

// slots returns the share of the host that a package's tests take in a stage.
func (r *runner) slots(stage string, p *pkg) int {
	switch name := p.folder(); {
	case name == "test" && stage == compiles, name == libraries && stage == slowOnly:
		return r.parallel
	case name == libraries, name == "aeron": // JVMs that share a core elect no leader in time
		return r.parallel/2 + 1
	}
	return 1
}
