package study

import (
	"cmp"
	"errors"
	"io"
	"slices"
)

// resume opens the plan's journal, if it has one, and replays the stored runs.
func (p *Plan) resume() error {
	if p.Journal == nil {
		return nil
	}
	stored, err := p.storedRuns()
	if err != nil {
		return errors.Join(err, p.Journal.abort())
	}
	p.open = true
	for _, r := range stored {
		if !r.Subject.Ended() && (r.Failure != "" || p.admit(r)) {
			p.add(r)
		}
	}
	return nil
}

// storedRuns opens the journal, and makes the sheet agree with it.
func (p *Plan) storedRuns() ([]Result, error) {
	settings := p.settings()
	if p.Sheet != nil {
		settings = p.Sheet.settings(settings)
	}
	resumes, err := p.Journal.open(settings, p.Progress)
	if err != nil {
		return nil, err
	}
	entries := p.Journal.log.stored.entries
	if p.Sheet == nil {
		return p.Journal.results(entries, p.Subjects, nil, p.Progress)
	}
	// Without an entry, any rows are an earlier plan's: the command has ended before it could rename them.
	if !resumes || entries == nil && (exists(p.Sheet.CSV()) || !exists(p.Sheet.planPath())) {
		return nil, p.Sheet.start(p.settings(), p.Progress)
	}
	stored, err := p.Sheet.resume(entries, p.Subjects, p.Progress)
	if err != nil {
		return nil, err
	}
	orphans, err := p.Sheet.orphans(p.Subjects[0], stored)
	for _, r := range orphans {
		err = cmp.Or(err, p.store(r))
	}
	return append(stored, orphans...), err
}

// store makes a new result last: first in the journal, from which the sheet can be repaired.
func (p *Plan) store(r Result) error {
	if p.Journal == nil {
		return nil
	}
	if err := p.Journal.add(r); err != nil || p.Sheet == nil {
		return err
	}
	return p.Sheet.add(r)
}

// Close ends the journal. It stays if no result was shown, if the same command could add to the results,
// or if a subject has changed, because restoring its build resumes the plan.
func (p *Plan) Close(shown bool) error {
	if !p.open {
		return nil
	}
	p.open = false
	reported := shown && p.reported && !slices.ContainsFunc(p.Subjects, (*Subject).Changed)
	return p.Journal.close(reported, slices.ContainsFunc(p.Subjects, (*Subject).retryable))
}

// Check refuses a sheet that holds another unfinished plan, as far as that is known before a cluster is
// started. It writes nothing.
func (p *Plan) Check() error {
	if p.Sheet == nil {
		return nil
	}
	stored, runs := p.Sheet.begun()
	if runs == 0 || p.Journal.lacksOutput() {
		return nil
	}
	// Only the client knows which knobs it takes, so a setting that one side lacks is compared later.
	asked := p.Sheet.settings(nil)
	if difference := differences(alsoIn(stored, asked), alsoIn(asked, stored), io.Discard); difference != "" {
		return otherPlan(p.Journal.Path, difference)
	}
	return nil
}

// alsoIn returns the settings whose names the others have too.
func alsoIn(settings, others []string) []string {
	return slices.DeleteFunc(slices.Clone(settings), func(setting string) bool { return !hasSetting(others, setting) })
}
