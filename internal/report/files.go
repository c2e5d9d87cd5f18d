package report

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"raftrig/internal/render"
	"raftrig/internal/results"
)

// Files says where a report goes. A Site replaces the Page, and Charts is a further folder for SVG files.
type Files struct{ Page, Site, Charts string }

// Write reads the inputs, writes the report, and returns the list of its files. notes receives what it has left out.
func (f Files) Write(ctx context.Context, inputs []string, o Options, notes io.Writer) (render.Document, error) {
	r, err := Open(ctx, inputs, o)
	if err != nil {
		return nil, err
	}
	written := []string{f.Page}
	if f.Site != "" {
		written[0], err = filepath.Join(f.Site, "index.html"), r.WriteSite(f.Site)
	} else {
		err = r.Write(f.Page)
	}
	if err == nil && f.Charts != "" {
		var charts []string
		charts, err = r.Charts(f.Charts)
		written = append(written, charts...)
	}
	if err != nil {
		return nil, err
	}
	for _, note := range r.Notes {
		fmt.Fprintf(notes, "note: %s\n", note)
	}
	return render.Document{render.Lines(results.Map(written, func(path string) string { return "wrote " + path }))}, nil
}
