// Testrun runs the repository's test suites from its root directory.
//
//	testrun [flags] short               make test: lint, unit tests and a real cluster
//	testrun [flags] ci [STAGE...]       the stages of .ci/run that follow make test
//	testrun prebuild                    the Rust and Java servers, at low priority beside make test
//	testrun [flags] slow [PRODUCT...]   make test-slow: every test, or those of the PRODUCTs
//	testrun [flags] soak PRODUCT...     make soak
//
// Unit tests run under go test and gotestsum. Cluster tests run as jobs of this program, from
// binaries that it has built before, because go test compiles while its tests run.
//
// See docs/testing.md.
//
// # What runs where
//
//	lint       gofmt, go mod tidy -diff, vet and staticcheck
//	unit       go test -short
//	cluster    a verified run of each Go library, and the manual's commands
//	build      all programs, servers and test binaries
//	toolchain  the README's quick start, both installations, and other tests that compile
//	products   real clusters of each product
//	e2e        commands, ssh, emulated EC2, the report page, and the releases' programs and files
//	servers    the other linters, and the servers' own tests in Rust, Java and C++
//	race       the unit tests of concurrent packages, with the race detector
//	verdict    one command that must be VALID
//
// CI runs all scenarios of TestProduct for etcdraft. For the other products it runs at least
// conformance, a verified run and crash recovery. test/libraries does the same, through their
// Makefiles, for the libraries that have no Go package. The stages unit and race repeat only the
// packages whose inputs have changed. Cluster tests are never cached, and at most one JVM cluster
// runs at a time. This runs all tests of some packages:
//
//	. scripts/go-env.sh && go run ./internal/dev/testrun -p 2 -packages './internal/fleet/... ./test' slow
//
// The stage verdict comes last, in CI and in make test-slow, so that its tests have the host to themselves.
//
// Only make test-slow runs these:
//
//   - each product's oldest supported release, which it downloads;
//   - TestFollowAdvice of etcd and nats, which builds their tools and runs the code blocks of
//     docs/procedures.md. A unit test fails if one of their advice rows or procedures has no case there;
//   - Consul's example, if consul is on the PATH.
//
// make test-slow overloads the host on purpose, because contention exposes bugs, but with the clusters
// of at most two products at a time. It omits the race detector only in the sequential packages
// internal/dev/sim, internal/analysis/ratesearch and internal/analysis/stats. Tests named
// Alloc run again without it, because it distorts allocation counts.
//
// The reproductions of our findings use only their libraries, and pass while the bug exists. The
// search's unit tests use a fake runner, and make detect tests it against planted bugs.
//
// # Background jobs
//
// While tests wait, CI uses the idle cores to compile for later stages. The cores are therefore over
// 90% busy, and only less CPU time can shorten CI. These jobs run under SCHED_IDLE, and a stage's time
// includes its own. With a stage's name as an argument, only the first one runs.
//
//	beside     the job builds
//	make test  the Rust and Java servers
//	toolchain  the cluster tests that use the race detector
//	products   the unit tests that use the race detector
//	e2e        each product's rig-prebuild target: clippy, vet and the servers' own tests
//
// # Skips and reruns
//
// The tests run as root and as an ordinary user. bin/test/skipped.txt lists every skip. Only tests
// need curl, sshd, chromium, rsvg-convert, prometheus, dqlite-demo, mdadm, zsh, fish and Python's venv; raftrig
// doctor reports what the features need. deploy's tests take the AWS provider from the folder
// TF_MIRROR, if that is set. With TF_REQUIRED=1 they fail without the provider instead of skipping.
//
// A test that has reported a failure through package noise is rerun once, alone, and listed as FLAKY
// if it passes. Nothing is rerun in a soak or a unit stage, when more than four tests met noise, or
// when the stage has any other failure, even in the same test.
package main
