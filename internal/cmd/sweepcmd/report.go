package sweepcmd

import (
	"flag"
	"path/filepath"

	"raftrig/internal/render"
	"raftrig/internal/report"
	"raftrig/internal/study/pagedata"
	"raftrig/internal/system/exit"
)

func reportVerb(e env, f *flag.FlagSet, args []string) error {
	out := f.String("o", "report.html", "output `file`; the name must end in .html")
	site := f.String("site", "", "write a site with one page per run to this `directory` instead")
	charts := f.String("charts", "", "also write the latency-versus-rate charts as SVG files to this `directory`")
	o := report.Options{Features: pagedata.Features{}}
	f.BoolVar(&o.Private, "private", false, "keep host names, addresses and paths")
	f.StringVar(&o.Published, "published", "", "also show the runs and fits in this `directory` of figures, labelled as published")
	f.Func("distribution", "show the latency distribution of this `record` at first; may be repeated", func(path string) error {
		o.Distributions = append(o.Distributions, path)
		return nil
	})
	limits := throughputFlags(f)
	files, err := parse(f, args)
	if err != nil {
		return err
	}
	// Any other name may be that of an input.
	if filepath.Ext(*out) != ".html" {
		return exit.Usagef("-o %q: expected a name that ends in .html", *out)
	}
	if len(files) == 0 && o.Published == "" {
		return exit.Usagef("no input: expected records, CSV files or directories")
	}
	if err := limits.Validate(); err != nil {
		return exit.Usagef("%w", err)
	}
	o.Limits = *limits
	written, err := report.Files{Page: *out, Site: *site, Charts: *charts}.Write(e.ctx, files, o, e.stderr)
	if err != nil {
		return err
	}
	return render.Write(e.stdout, "text", written)
}
