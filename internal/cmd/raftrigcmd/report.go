package raftrigcmd

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/report"
	"raftrig/internal/study/pagedata"
	"raftrig/rig"
)

const reportFile = "results/report.html"

// writeReport writes the page for all that results/ holds, and lists the files on stdout.
func writeReport(ctx context.Context, w rig.Workspace, options option.Set, stdout, stderr io.Writer) error {
	if err := options.For("report").CheckBooleans(); err != nil {
		return rig.UsageError{Err: err}
	}
	if err := os.MkdirAll(filepath.Join(w.Root, "results"), 0o755); err != nil {
		return err
	}
	files := report.Files{Page: reportFile, Site: options.Text(option.SITE)}
	o := report.Options{Features: pagedata.Features{}, Private: options.On(option.PRIVATE), Published: shipped(w, "figures"), Limits: zone.DefaultLimits()}
	if folder := shipped(w, "sweep/published"); folder != "" {
		o.Reference = []string{folder}
	}
	return inRoot(w.Root, func() error {
		written, err := files.Write(ctx, []string{"results"}, o, stderr)
		return cmp.Or(err, render.Write(stdout, "text", written))
	})
}

// shipped returns the path of one of raftrig's folders, or "" if it is missing. It is relative if
// it lies in the root.
func shipped(w rig.Workspace, name string) string {
	folder := filepath.Join(w.Home, name)
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return ""
	}
	if below, err := filepath.Rel(w.Root, folder); err == nil && filepath.IsLocal(below) {
		return below
	}
	return folder
}
