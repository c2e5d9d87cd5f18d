package powerloss

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/outage"
	"raftrig/internal/fault/power"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/run/safety"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/nodelog"
	"raftrig/internal/system/private"
	"raftrig/record"
)

const (
	// failureSecond is the second of a run's measured window after which the power fails.
	failureSecond = 2
	// snapshotEvery is about half a second of entries while a majority has slow disks.
	snapshotEvery = 1000
)

// series is the strategy that makes the power failures of one new cluster. Each round is one run with one failure.
type series struct {
	*trial
	durable string
	size    int
	// extraOneNode marks the additional cluster of one node, which a product need not support.
	extraOneNode bool

	disks []*power.Disk // by node
	// restarted receives the result of this round's failure and restart. It is nil until they begin.
	restarted chan error
	// total counts the rounds that ended as expected.
	total outcome
	done  bool
	// ctx ends the power failures, which a run's callbacks start.
	ctx context.Context
}

// run starts the cluster, makes the rounds, and reports how many writes were lost.
func (s *series) run(ctx context.Context) error {
	if err := s.prepare(); err != nil {
		return err
	}
	if err := s.eng.Make(ctx, "up"); err != nil {
		if s.extraOneNode && ctx.Err() == nil {
			fmt.Fprintf(s.progress, "%s: not covered: a cluster of one node, which did not start: %v\n", s.eng.Name, err)
			return nil
		}
		return option.About(option.DURABLE, fmt.Errorf("DURABLE=%s: %w", s.durable, err))
	}
	subject := *s.subject // each cluster has its own runs
	s.ctx = ctx
	plan := &study.Plan{Strategy: s, Subjects: []*study.Subject{&subject}, Progress: s.progress}
	plan.Tolerates = func(study.Result) bool { return true } // a loss is what the control expects, so judge decides
	err := plan.Run(ctx)
	if s.extraOneNode && s.total.PowerFailures > 0 {
		s.OneNode = &s.total
	} else if s.total.PowerFailures > 0 {
		s.Trials = append(s.Trials, s.total)
	}
	switch {
	case err != nil:
		return err
	case subject.Ended():
		return s.withLogs(subject.Cause())
	case s.durable == record.Written && s.total.Lost == 0:
		return errors.New("nothing was lost with DURABLE=written: the test cannot detect a loss here, so the result for synced is inconclusive")
	case s.durable == record.Synced && !s.snapshots && !s.extraOneNode:
		fmt.Fprintf(s.progress, "%s: %s\n", s.eng.Name, safety.NoSnapshot)
	}
	return s.eng.Make(ctx, "clean")
}

// prepare mounts an empty disk for each node, and sets the options that the nodes start with.
func (s *series) prepare() error {
	dir := filepath.Join(s.runDir, s.durable)
	if s.extraOneNode {
		dir += "-1"
	}
	for id := 1; id <= s.size; id++ {
		mountPoint := filepath.Join(dir, fmt.Sprint("node", id))
		if err := os.MkdirAll(mountPoint, 0o755); err != nil {
			return err
		}
		d, err := power.Mount(mountPoint)
		if err != nil {
			return err
		}
		s.disks = append(s.disks, d)
	}
	servers := spec.Servers{Durable: spec.Is(spec.Durability(s.durable)), DataDir: spec.Is(dir)}
	if s.durable == record.Synced && !s.subject.Options().Has(option.SNAPSHOT_EVERY) {
		servers.SnapshotEvery.Set(snapshotEvery)
	}
	if s.extraOneNode {
		servers.Nodes.Set(1)
	}
	s.eng.Started, s.total.Durable = servers, s.durable
	return nil
}

// Next returns the run of the next round.
func (s *series) Next(*study.Subject) (study.Job, bool) {
	n, measured := s.total.PowerFailures, 0
	var setting outage.Round
	return study.Job{
		Kind:        fmt.Sprint("power failure ", n+1),
		Progress:    fmt.Sprintf("%s, %s, power failure %d of %d  ", s.eng.Name, s.durable, n+1, s.rounds),
		ExactWarmup: true,
		Ready: func(nodes []engine.Node) {
			leader, _ := cluster.Leader(nodes)
			s.restarted, setting = nil, s.setting(n, leader)
			for i, d := range s.disks {
				d.SetSyncTime(setting.SyncTimes[i])
			}
		},
		Second: func(second record.Second) {
			if second.Phase != "measure" {
				return
			}
			if measured++; measured == failureSecond {
				s.restarted = make(chan error, 1)
				go func() { s.restarted <- s.failAndRestart(s.ctx, setting) }()
			} else if measured < failureSecond && s.durable == record.Written {
				for _, d := range s.disks {
					d.WriteBack()
				}
			}
		},
	}, !s.done
}

// Add ends a round.
func (s *series) Add(r study.Result) bool {
	var err error
	if s.done, err = s.endRound(s.ctx, r.Result); err != nil {
		r.Subject.End(err)
	}
	return true
}

func (s *series) Ahead(*study.Subject) []study.Work {
	return []study.Work{{Runs: s.rounds - s.total.PowerFailures}}
}

func (s *series) Progress(last *study.Result) string {
	if last == nil || last.Subject.Ended() {
		return ""
	}
	return fmt.Sprintf("%s, %s, %s of %d: done\n", s.eng.Name, s.durable, last.Kind, s.rounds)
}

// Report is not called, because the trial's result covers all of its series.
func (s *series) Report() (render.Result, error) { return &s.result, nil }

// setting selects the slow disks of round n, and the share of unsynced pages that survive.
func (s *series) setting(n, leader int) outage.Round {
	switch {
	case s.extraOneNode:
		return outage.Round{SyncTimes: []time.Duration{time.Millisecond}, Stall: []int{1}}
	case s.durable == record.Written:
		return outage.ControlRound(n, s.size, leader, s.random)
	}
	return outage.NewRound(n, s.size, leader, s.random)
}

// endRound waits for the nodes to restart, checks the round's run, and adds it to the total.
// The first loss ends the series.
func (s *series) endRound(ctx context.Context, r engine.Result) (last bool, err error) {
	s.Version, s.variations = cmp.Or(s.Version, r.Cluster.Versions[r.Product]), r.Variations()
	if s.restarted == nil {
		return true, errors.New("the run ended before the power failure: raise MEASURE")
	}
	switch err := <-s.restarted; {
	case s.durable == record.Written && errors.Is(err, errStart):
		// A product may refuse what is left of its files, which loses every write.
		s.total.add(r.AckedTotal, r.AckedTotal)
		return true, nil
	case err != nil:
		return true, fmt.Errorf("the nodes did not restart: %w", err)
	}
	if err := s.judge(ctx, r); err != nil {
		return true, err
	}
	s.total.readBack = slices.Contains(r.Lacked, "Inspector")
	s.total.add(r.AckedTotal, int64(r.Proof.Lost))
	return s.total.PowerFailures == s.rounds || s.total.Lost > 0, nil
}

// judge returns an error unless a run has the result that the durability promises.
func (s *series) judge(ctx context.Context, r engine.Result) error {
	if s.durable == record.Written && r.Proof.Lost > 0 {
		return nil
	}
	if r.AckedTotal == 0 {
		return errors.New("no write was acknowledged")
	}
	checks := proof.Safety(r.Run)
	if checks.Corroborated() && checks.Get(proof.Writes).Result == check.Passed {
		return s.eng.Make(ctx, "verify", option.RECORD.To(r.Row.Record))
	}
	// The run's own check may have met a cluster of which only some nodes had restarted. It is
	// repeated on all of them, and must then identify the writes.
	if checks.Result() == check.NotChecked && s.durable == record.Synced {
		printed, err := s.eng.Output(ctx, "verify", option.RECORD.To(r.Row.Record), option.FORMAT.To("json"))
		var verified struct{ Proof record.Proof }
		if err != nil || json.Unmarshal([]byte(printed), &verified) == nil && verified.Proof.Writes.Result == record.Passed {
			return err
		}
	}
	return fmt.Errorf("%s: %s: %s", r.Proof.State, checks.Reason(), r.Row.Record)
}

// withLogs saves the nodes' logs, and adds their place and the failed round to err.
func (s *series) withLogs(err error) error {
	logs, unsaved := private.Make(filepath.Join(s.eng.Out, time.Now().Format("20060102-150405")+"-nodes"))
	if unsaved == nil {
		unsaved = nodelog.Save(filepath.Join(s.runDir, s.eng.Name), logs)
	}
	err = errors.Join(err, unsaved)
	return option.About(option.DURABLE, fmt.Errorf("DURABLE=%s, power failure %d (SEED=%d): %w; the nodes' logs: %s", s.durable, s.total.PowerFailures+1, s.Seed, err, logs))
}
