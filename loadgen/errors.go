package loadgen

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/text/secret"
	"raftrig/record"
)

const (
	// maxErrors bounds the distinct error texts of a run. Further ones count as otherErrors.
	maxErrors   = 30
	otherErrors = "other errors"
	// maxErrorBytes exceeds what a record keeps, so that no secret is cut before it is masked.
	maxErrorBytes = 1024
)

// Explain gives the error text of the request that the client completes next, which is not
// acknowledged. The record counts the requests by text. It is called where Complete may be.
func (w *Wiring) Explain(text string) {
	if w.reason != nil {
		*w.reason = text[:min(len(text), maxErrorBytes)]
	}
}

// errorTally has room for otherErrors of both outcomes. It is an array, so that counting
// allocates nothing and a copy shares nothing.
type errorTally [maxErrors + 2]record.RequestError

func (t *errorTally) add(e record.RequestError) {
	for i := range t {
		if i == maxErrors {
			e.Text = otherErrors
		}
		switch x := &t[i]; {
		case x.Count == 0:
			*x = e
			return
		case x.Text == e.Text && x.Outcome == e.Outcome:
			x.Count, x.FirstS, x.LastS = x.Count+e.Count, min(x.FirstS, e.FirstS), max(x.LastS, e.LastS)
			return
		}
	}
}

func (t *errorTally) used() []record.RequestError {
	if i := slices.IndexFunc(t[:], func(e record.RequestError) bool { return e.Count == 0 }); i >= 0 {
		return t[:i]
	}
	return t[:]
}

// describe returns record.Run.Errors.
func (t *errorTally) describe() []record.RequestError {
	var masked errorTally
	for _, e := range t.used() {
		e.Text = fmt.Sprintf("%.300s", strings.Join(strings.Fields(secret.Message(secret.Quoted(e.Text))), " "))
		masked.add(e)
	}
	return slices.SortedStableFunc(slices.Values(masked.used()), func(a, b record.RequestError) int { return cmp.Compare(b.Count, a.Count) })
}
