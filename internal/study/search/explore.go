package search

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/private"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// attempt is a run of a round, whose files are in dir.
type attempt struct {
	Round
	dir      string
	run      *record.Run // nil with err
	err      error
	symptoms []Symptom
	took     time.Duration
	// cut means that it was interrupted, so that only a safety violation counts.
	cut bool
}

// try makes a run. Rounds with different numbers can be tried at once.
func (s *Search) try(ctx context.Context, r Round) attempt {
	a, began := attempt{Round: r, dir: filepath.Join(s.scratch(), fmt.Sprint(r.Number))}, s.Now()
	if a.err = errors.Join(remove(a.dir), os.MkdirAll(a.dir, 0o755)); a.err == nil {
		a.run, a.err = s.Runner.Run(ctx, r, a.dir)
	}
	a.took, a.cut = s.Now().Sub(began), ctx.Err() != nil
	a.symptoms = withoutConsequences(recognize(a.run, private.Of(a.dir), s.Known), s.FailOn)
	a.symptoms = slices.DeleteFunc(a.symptoms, func(x Symptom) bool { return a.cut && !x.in(safety) })
	return a
}

// underWay counts the rounds that are running, and their steps.
type underWay struct{ rounds, steps int }

// atLimit reports whether no further round is needed, if those under way turn out as planned.
func (s *Search) atLimit(u underWay) bool {
	l, r := s.Limits, s.result
	return l.Time > 0 && s.elapsed() >= l.Time || l.Rounds > 0 && r.Rounds+u.rounds >= l.Rounds || l.Faults > 0 && r.Covered.faults()+u.steps >= l.Faults
}

// explore makes rounds until a limit, an error or a violation that ends the search. They begin in
// the generator's order, and are counted as they end.
func (s *Search) explore(ctx context.Context) error {
	log, err := os.Create(filepath.Join(s.Folder, "rounds.txt"))
	if err != nil {
		return err
	}
	defer log.Close()
	defer remove(s.scratch())
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	rounds, ended := newGenerator(s.Space, s.Seed), make(chan attempt)
	for u := (underWay{}); ; {
		if ctx.Err() == nil && !s.atLimit(u) && (u.rounds == 0 || s.Capacity.Admits(u.rounds)) {
			if round, ok := rounds.next(); ok {
				u = underWay{u.rounds + 1, u.steps + len(round.Script)}
				s.result.Parallel = max(s.result.Parallel, u.rounds)
				go func() { ended <- s.try(ctx, round) }()
			} else {
				err = option.About(option.ONLY, exit.Usagef("ONLY: no script of %s fits this cluster: select further kinds", join(s.Space.Kinds)))
				stop()
			}
		}
		if u.rounds == 0 {
			return err
		}
		s.showProgress(u)
		select {
		case <-ticker.C:
		case a := <-ended:
			u = underWay{u.rounds - 1, u.steps - len(a.Script)}
			s.Capacity.Ended(a.took)
			if !a.cut || len(a.symptoms) > 0 {
				err = errors.Join(err, s.conclude(a, log))
			}
			if err != nil || !s.KeepGoing && len(s.failing()) > 0 {
				stop()
			}
		}
	}
}

func (s *Search) showProgress(u underWay) {
	r := s.result
	text := fmt.Sprintf("%s done, %d running, %s, %s", plural.Count(r.Rounds, "round"), u.rounds, plural.Count(r.Covered.faults(), "fault"), plural.Count(len(r.Findings), "finding"))
	switch l := s.Limits; {
	case l.Time > 0:
		terminal.Forecast(text, max(time.Second, l.Usual()-s.elapsed()))
	case l.Rounds > 0:
		terminal.Plan(text, r.Rounds, l.Rounds)
	default:
		terminal.Plan(text, min(r.Covered.faults(), l.Faults), l.Faults)
	}
}

// maxBarren consecutive rounds that check no fault end a search. One stall of the host can spoil
// all that run at once, so those count as one.
const maxBarren = 5

// conclude counts, prints and logs a round, and keeps what is needed of its files.
func (s *Search) conclude(a attempt, log io.Writer) error {
	before := s.result.Covered.faults()
	outcome, err := s.count(a)
	line := fmt.Sprintf("round %d, %v: %s: %s\n", a.Number, s.elapsed(), a.describe(), outcome)
	s.printf("%s", line)
	_, logErr := fmt.Fprintf(log, "# %s%s\n", line, s.Runner.Command(a.Round, option.REPEATS.To(1), option.FAIL_ON.To("all")))
	err = errors.Join(err, logErr, s.saveFindings(a), remove(a.dir))
	if s.barren++; s.result.Covered.faults() > before {
		s.barren = 0
	} else if s.barren >= maxBarren+s.result.Parallel-1 && err == nil {
		return study.Unproven(fmt.Sprintf("%s: %d rounds in a row checked no fault; the last: %s", s.Product, s.barren, outcome))
	}
	return err
}
