package requests

import "errors"

// Page is what a server tells at once of the requests that it has applied.
type Page struct {
	// Writes are numbers as Set.Append has them.
	Writes []byte
	// Next is where to go on, 0 when these were all.
	Next uint64
	// Floor is where the server begins to know.
	Floor uint64
	// Twice is how many requests it has applied a second time.
	Twice uint64
}

// Gather all pages from first on.
func Gather(first uint64, ask func(from uint64) (Page, error)) (all *Set, twice uint64, err error) {
	all = new(Set)
	for from := first; ; {
		p, err := ask(from)
		if err == nil && p.Floor > first {
			err = errors.New("it no longer lists all writes of this run, because too many other runs left gaps")
		}
		if err == nil {
			err = all.Take(p.Writes)
		}
		twice = max(twice, p.Twice) // the first page tells of all
		if err != nil || p.Next <= from {
			return all, twice, err
		}
		from = p.Next
	}
}
