package figures

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"raftrig/internal/text/cell"
	"raftrig/record"
)

// Origins has the products of a table by the date and the commit of their figures.
type Origins map[string][]string

// OriginsOf returns those of runs.
func OriginsOf(runs []*record.Run) (o Origins) {
	for _, r := range runs {
		o.add(dated(r.Started.UTC(), r.Environment.Commit), r.Product)
	}
	return o
}

func (o *Origins) add(origin, product string) {
	if *o == nil {
		*o = Origins{}
	}
	if i, found := slices.BinarySearch((*o)[origin], product); !found {
		(*o)[origin] = slices.Insert((*o)[origin], i, product)
	}
}

// Write writes the paragraph below a table. It names the products only if their origins differ.
func (o Origins) Write(w io.Writer) error {
	var texts []string
	for _, origin := range slices.Sorted(maps.Keys(o)) {
		if len(o) > 1 {
			origin += " (" + strings.Join(o[origin], ", ") + ")"
		}
		texts = append(texts, origin)
	}
	if texts == nil {
		return nil
	}
	_, err := fmt.Fprintf(w, "\nDate and commit: %s.\n", cell.Markdown(strings.Join(texts, "; ")))
	return err
}

func dated(at time.Time, commit string) string {
	text := at.Format(time.DateOnly)
	if commit != "" {
		text += ", " + commit[:min(7, len(commit))]
	}
	if strings.HasSuffix(commit, "-dirty") {
		text += "-dirty"
	}
	return text
}
