package metrics

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// contentType is that of Prometheus's text format. Its client library would add 3% to a first build.
const contentType = "text/plain; version=0.0.4; charset=utf-8"

type labels map[string]string

// page has the latest value of every series. It is safe for concurrent use.
type page struct {
	shared labels // of all series

	mu       sync.Mutex
	families []*family
}

type kind string

const (
	counterKind   kind = "counter"
	gaugeKind     kind = "gauge"
	histogramKind kind = "histogram"
)

// family is the series of one name. It is on the page from its first value.
type family struct {
	page       *page
	kind       kind
	name, help string
	series     []string // in the order of their first values
	values     map[string]float64
}

func (p *page) family(k kind, name, help string) *family {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := &family{page: p, kind: k, name: name, help: help, values: map[string]float64{}}
	p.families = append(p.families, f)
	return f
}

func (f *family) set(value float64, own labels) {
	f.update("", own, func(float64) float64 { return value })
}

func (f *family) add(value float64, own labels) {
	f.update("", own, func(old float64) float64 { return old + value })
}

// setPart sets a histogram's series, whose name ends in _bucket, _sum or _count.
func (f *family) setPart(suffix string, value float64, own labels) {
	f.update(suffix, own, func(float64) float64 { return value })
}

var escapeLabel = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace

func (f *family) update(suffix string, own labels, change func(float64) float64) {
	all := maps.Clone(f.page.shared)
	maps.Copy(all, own)
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		pairs = append(pairs, name+`="`+escapeLabel(strings.ToValidUTF8(all[name], "?"))+`"`)
	}
	series := f.name + suffix + "{" + strings.Join(pairs, ",") + "}"
	f.page.mu.Lock()
	defer f.page.mu.Unlock()
	old, known := f.values[series]
	if !known {
		f.series = append(f.series, series)
	}
	f.values[series] = change(old)
}

func (p *page) text() (text []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.families {
		if len(f.series) > 0 {
			text = fmt.Appendf(text, "# HELP %s %s\n# TYPE %[1]s %[3]s\n", f.name, f.help, f.kind)
		}
		for _, series := range f.series {
			text = fmt.Appendf(text, "%s %s\n", series, formatValue(f.values[series]))
		}
	}
	return text
}

func formatValue(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }
