package study

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/study/engine"
	"raftrig/record"
)

// Strategy is a comparison's own logic. Its state must depend only on the results that it
// was given, because a resumed plan replays them.
type Strategy interface {
	// Next returns a subject's next run, or false if it has none. It may be called often.
	Next(*Subject) (Job, bool)
	// Add takes a result. It returns false for a stored one that no longer fits, because an
	// earlier run has to be repeated.
	Add(Result) bool
	// Ahead lists the likely runs of a subject that has a next one, beginning with that. The runner
	// estimates the time from them.
	Ahead(*Subject) []Work
	// Progress returns the text to print after a new run, or with nil before the first.
	Progress(last *Result) string
	// Report returns the result, also if subjects have failed, or ErrUnreported. The result is nil if
	// there is nothing to show. The error may be a Negative or an Unproven, which the result explains.
	Report() (render.Result, error)
}

// Saver is a Strategy that writes its partial results to files if the plan is interrupted.
type Saver interface{ Save() error }

// Recoverer is a Strategy that can do without some runs. For any other, a failed run ends
// its subject.
type Recoverer interface {
	// Recover reports whether the subject goes on. Next must then return another job.
	Recover(*Subject, Job, error) bool
}

// Job is a run to make.
type Job struct {
	// Kind identifies the run in the journal. Runs of one kind differ only in rate and window.
	Kind string
	// Order ranks the subjects' next jobs: the lowest runs first, then the first subject's.
	Order []int
	// Run is what the strategy decides about it. Its Servers apply only if the plan starts the cluster.
	spec.Run
	// Script returns the run's fault script for a cluster of that size, which replaces Load.Faults. It may be nil.
	Script func(nodes int) fault.Script
	// ExactWarmup keeps the runner from lengthening the warm-up for servers that start slowly.
	ExactWarmup bool
	// Check fails a run that the strategy cannot use. It may be nil.
	Check func(*record.Run) error
	// Optional means that a failure is a result with a Failure, and no problem of the plan.
	Optional bool
	// Repeat says that the subject's previous job had the same open loop and no faults. If that run was
	// warm and on the same cluster, this one needs no JIT warm-up.
	Repeat bool
	// Down are nodes that are stopped before the run. Only jobs with the same ones use that cluster afterwards.
	Down []int
	// Pause is how long the leader is stopped during the run.
	Pause time.Duration
	// Ready sees the nodes before the run, and Second each of its seconds. Both may be nil.
	Ready  func([]engine.Node)
	Second func(record.Second)
	// Name precedes the run's error, and Progress its live line.
	Name, Progress string
}

// leavesClusterFor reports whether the next job can use the cluster after this one.
func (j Job) leavesClusterFor(next Job) bool {
	return j.Servers.Equal(next.Servers) && (j.Down == nil || slices.Equal(j.Down, next.Down))
}

// Result is a finished run. Its Run is nil for a row of a [Sheet] whose record is gone.
type Result struct {
	engine.Result
	Subject *Subject
	Kind    string
	// Took includes starting and stopping the cluster, but not Waited, which is the time
	// spent waiting for the host's lock and for JIT compilation.
	Took, Waited time.Duration
	// Paused is the second in which the leader was stopped.
	Paused int
	// PausedS is for how long; 0 if unknown.
	PausedS float64
	// Stored is set for a run of an earlier command.
	Stored bool
	// Failure is the error of an Optional job. Such a result has no run, and only the strategy gets it.
	Failure string
}

// Cluster says which cluster a run uses.
type Cluster int

const (
	// Running is the cluster that is up.
	Running Cluster = iota
	// PerRun is a fresh cluster for each run.
	PerRun
	// Shared is a fresh cluster for a subject's consecutive runs, replaced after a failure.
	Shared
)

// Plan is one comparison with its subjects.
type Plan struct {
	Strategy Strategy
	Subjects []*Subject
	Cluster  Cluster
	// Quick marks the records of its runs.
	Quick bool
	// Journal stores the finished runs. Without one, the plan cannot resume.
	Journal *Journal
	// Sheet also gets each run as a row. It may be nil.
	Sheet *Sheet
	// Settings are the strategy's options, as NAME=value. The subjects' are added to them.
	Settings []string
	// Servers returns equal values for the kinds of runs that start equal servers. If it is
	// nil, all do.
	Servers func(kind string) string
	// Auxiliary kinds of runs only prepare others, so a VALID one is no result.
	Auxiliary []string
	// Tolerates reports whether a run's safety violation leaves the plan's result alone. If it is nil, none does.
	Tolerates func(Result) bool
	// Invalid returns the reasons of a run's verdict that keep it from supporting a result. If it is nil, all do.
	Invalid func(Result) []string
	// Progress receives the strategy's progress and the runner's notes.
	Progress io.Writer

	// open is set while the journal is, and reported once the strategy has returned its result.
	open, reported bool
	// failures are not in the journal yet.
	failures []Result
	// skipped has the text of every failure of an optional job.
	skipped []string
}

var (
	// ErrInvalid is wrapped by the error of a plan whose runs support no result.
	ErrInvalid = errors.New("no run is VALID")
	// ErrNoRun is the error of a plan whose subjects support none of its runs.
	ErrNoRun = errors.New("nothing could be measured: no product supports the selected runs")
	// ErrUnreported means that a subject's failure left nothing to print. The journal then stays.
	ErrUnreported = errors.New("no result was reported")
	// ErrUnmade is wrapped by the error of a plan that measured fewer faults than it has.
	ErrUnmade = errors.New("steps were not made")
)

// Negative is a result that fails a gate, such as a missed SLO. Report may return it.
type Negative string

func (n Negative) Error() string { return string(n) }

// Unproven is a check that its runs neither pass nor fail. Report may return it, and it exits
// like [ErrInvalid].
type Unproven string

func (u Unproven) Error() string { return string(u) }

// Is reports whether target is [ErrInvalid].
func (Unproven) Is(target error) bool { return target == ErrInvalid }

// otherName is the remedy for stored runs that a command cannot use.
const otherName = "choose another name (NAME=...)"

// FirstWord is [Plan.Servers] for kinds that begin with what selects their servers. The kind is empty
// when a resumed plan checks the build of a subject that has finished.
func FirstWord(kind string) string {
	word, _, _ := strings.Cut(kind, " ")
	return word
}

// Settings formats pairs of a name and a value for [Plan.Settings].
func Settings(pairs ...any) (settings []string) {
	for pair := range slices.Chunk(pairs, 2) {
		settings = append(settings, fmt.Sprint(pair[0], "=", pair[1]))
	}
	return settings
}
