package report

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"errors"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"sync"

	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/text/plural"
)

// The IDs of the views that are in the page's header.
const (
	resultsTab    = "results"
	runsTab       = "runs"
	sideBySideTab = "side-by-side"
	publishedTab  = "published"
	predictTab    = "predict"
)

// plainViews is the number of views that are not compressed. A usual page can therefore be searched
// as text, and one of a thousand runs can still be mailed.
const plainViews = 50

// view is one screen of the page, which its address selects.
type view struct {
	// Name is set for a view in the header, and Tab is the ID of the one that is marked there.
	ID, Name, Tab string
	HTML          template.HTML
	// Packed is set if HTML is compressed with gzip and encoded as base64.
	Packed bool

	template string
	data     func() any
}

// page is the report in one file. Home is the view at which it opens.
type page struct {
	*Report
	Home        *view
	Tabs, Views []*view
}

// runList is the view of all runs.
type runList struct {
	Runs     []*run
	Overlay  template.HTML
	Overlaid map[int]bool
}

// views lists those of the page: the one at which it opens, the others in the header, the results, and
// the runs that they link to. listed are the runs in the list of all.
func (r *Report) views(listed []*run) (tabs, all []*view) {
	tab := func(id, name, template string, data func() any) {
		tabs = append(tabs, &view{ID: id, Name: name, Tab: id, template: template, data: data})
	}
	if len(listed) > 0 {
		tab(runsTab, "All runs", "runs view", func() any {
			list := runList{Runs: listed}
			list.Overlay, list.Overlaid = overlay(where(listed, func(x *run) bool { return !x.Published }))
			return list
		})
	}
	if r.Comparison != nil {
		tab(sideBySideTab, "Side by side", "comparison view", func() any { return r.Comparison })
	}
	if r.Published != nil {
		tab(publishedTab, "Published", "comparison view", func() any { return r.Published })
	}
	if r.Calculator != nil {
		tab(predictTab, "Predict", "calculator view", func() any { return r.Calculator })
	}
	byID := map[string]*view{}
	var runs []*view
	for _, x := range where(r.Runs, func(x *run) bool { return x.Link == "#"+x.ID }) {
		byID[x.ID] = &view{ID: x.ID, Tab: resultsTab, template: "run view", data: func() any { return viewOf(x) }}
		runs = append(runs, byID[x.ID])
	}
	for _, e := range r.Entries {
		all = append(all, cmp.Or(byID[e.ID], &view{ID: e.ID, Tab: resultsTab, template: "result view", data: func() any {
			e.once.Do(func() {
				e.complete()
				e.typesetTables()
			})
			return e
		}}))
		delete(byID, e.ID)
	}
	runs = slices.DeleteFunc(runs, func(v *view) bool { return byID[v.ID] == nil })
	switch {
	case slices.ContainsFunc(listed, func(x *run) bool { return x.Chosen }), all == nil && tabs != nil && r.Published == nil:
		all = slices.Concat(tabs, all)
	case all != nil:
		all = slices.Concat(all[:1], tabs, all[1:])
	case r.Published != nil:
		first := slices.IndexFunc(tabs, func(v *view) bool { return v.ID == publishedTab })
		all = slices.Concat(tabs[first:], tabs[:first])
	default:
		all = []*view{{ID: "empty", template: "empty view", data: func() any { return nil }}}
	}
	if r.Entries != nil {
		tabs = slices.Insert(tabs, 0, &view{ID: resultsTab, Name: "Your results"})
	}
	return tabs, append(all, runs...)
}

// render returns the page. It has a view of each run whose Link is within it.
func (r *Report) render(listed []*run) ([]byte, error) {
	tabs, views := r.views(listed)
	for i, v := range views {
		v.Packed = i >= plainViews
	}
	// The first views take longest once the runs have their curves, so they come last.
	pending := slices.Clone(views)
	slices.Reverse(pending)
	if err := cmp.Or(errors.Join(inParallel(r.interrupted, pending, (*view).render)...), r.interrupted()); err != nil {
		return nil, err
	}
	return execute("page", page{r, views[0], tabs, views[1:]})
}

var compressors = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, 3) // a valid level
	return w
}}

func (v *view) render() error {
	html, err := execute(v.template, v.data())
	if v.HTML = template.HTML(html); err != nil || !v.Packed {
		return err
	}
	var packed bytes.Buffer
	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)
	w.Reset(&packed)
	_, err = w.Write(html)
	err = errors.Join(err, w.Close())
	v.HTML = template.HTML(base64.StdEncoding.EncodeToString(packed.Bytes()))
	return err
}

//go:embed web
var web embed.FS

// asset joins files of the folder web.
func asset(names ...string) string {
	return strings.Join(results.Map(names, func(name string) string {
		text, _ := web.ReadFile("web/" + name) // it is embedded
		return string(text)
	}), "")
}

// templates are parsed on first use, because an installed fleet also contains this package.
var templates = sync.OnceValue(func() *template.Template {
	style, script := chart.CSS+asset("page.css"), asset("views.js", "export.js", "controls.js", "predict.js")+"route();\n"
	sum := sha256.Sum256([]byte(script))
	return template.Must(template.New("").Funcs(template.FuncMap{
		"css": func() template.CSS { return template.CSS(style) },
		"js":  func() template.JS { return template.JS(script) },
		// A page may run its own script and use its own styles, and nothing else.
		"policy": func() string {
			return "default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
		},
		"plural":   plural.Count,
		"capital":  capital,
		"join":     strings.Join,
		"indented": func(line string) bool { return strings.HasPrefix(line, " ") },
		"ranks":    func() []float64 { return []float64{50, 99, 99.9} },
	}).ParseFS(web, "web/*.html"))
})

func execute(name string, data any) ([]byte, error) {
	var b bytes.Buffer
	if err := templates().ExecuteTemplate(&b, name, data); err != nil {
		return nil, fmt.Errorf("page: %w", err)
	}
	return b.Bytes(), nil
}
