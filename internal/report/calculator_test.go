package report

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/predict"
	"raftrig/internal/emulation/conditions"
	"raftrig/internal/testkit/browser"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

// testFits have every term and every kind of ceiling, whether or not a published fit does.
func testFits() (fits []*predict.Fit) {
	fitted := predict.Range{Min: predict.Point{RTTMS: 1, SyncMS: 0.5, Rate: 200}, Max: predict.Point{RTTMS: 60, SyncMS: 6, Rate: 8000}}
	narrow := predict.Range{Min: predict.Point{RTTMS: 20, SyncMS: 2, Rate: 2000}, Max: predict.Point{RTTMS: 20, SyncMS: 2, Rate: 2000}}
	all := &predict.Latency{Formula: predict.Formula{RTTs: 1.1, Syncs: 1.5, BusyRTTs: 0.5, Window: 16, BusySyncs: 2, FixedMS: 0.4, LoadMS: 0.07}, Range: fitted}
	halves := &predict.Latency{Formula: predict.Formula{RTTs: 1, Syncs: 1, FixedMS: 0.25}, Range: narrow}
	ceiling := func(product, bound *predict.Formula, by string) *predict.Ceiling {
		return &predict.Ceiling{
			Product: product, Bound: bound, BoundBy: by, Reached: []predict.Point{{RTTMS: 1, SyncMS: 0.5, Rate: 172_500}, {RTTMS: 60, SyncMS: 6, Rate: 9000}},
			Range: predict.Range{Min: predict.Point{RTTMS: 1, SyncMS: 0.5}, Max: predict.Point{RTTMS: 60, SyncMS: 6}},
		}
	}
	bound := &predict.Formula{RTTs: 1e-4, FixedMS: 0.007}
	for i, f := range []predict.Fit{
		{P50: all, P99: all, Ceiling: ceiling(&predict.Formula{RTTs: 0.008, Syncs: 0.008}, nil, "unknown")},
		{P50: halves, P99: all, Ceiling: ceiling(&predict.Formula{Syncs: 0.003}, bound, "host CPU")},
		{P50: all, Ceiling: ceiling(&predict.Formula{RTTs: 0.001, Syncs: 0.01, FixedMS: 0.05}, bound, "host CPU")},
		{Ceiling: ceiling(nil, bound, "unknown")},
		{P50: halves},
	} {
		f.Product, f.Used, f.Setup.Frontend = fmt.Sprint("fit", i), 1, []string{record.Common, record.Native}[i%2]
		f.Accuracy = predict.Accuracy{}
		for _, corner := range []predict.Point{fitted.Min, fitted.Max, narrow.Min} {
			for _, figure := range []string{"p50", "p99"} {
				f.Accuracy[figure] = append(f.Accuracy[figure], predict.PointError{Point: corner, Error: corner.SyncMS * float64(i) / 20})
			}
			corner.Rate = 0
			f.Accuracy["ceiling"] = append(f.Accuracy["ceiling"], predict.PointError{Point: corner, Error: corner.SyncMS * float64(i) / 20})
		}
		fits = append(fits, &f)
	}
	return fits
}

func writeFits(t *testing.T, figures string, fits []*predict.Fit) {
	t.Helper()
	path := filepath.Join(figures, predict.File)
	data, err := predict.Encode(fits)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err == nil {
		err = os.WriteFile(path, data, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// ask types each point into the calculator, and returns its rows and warnings as lines.
const ask = `points => points.map(point => {
	const form = document.getElementById("point"), all = selector => [...document.querySelectorAll(selector)];
	for (const input of form.elements) input.value = point[input.name] ?? "";
	form.dispatchEvent(new Event("input"));
	const rows = all("#predictions:not([hidden]) tbody tr:not(.class)").map(row => [row.cells[0].dataset.sort,
		...[...row.querySelectorAll("[data-figure],.aside")].map(e => e.textContent)].join("|"));
	return [...rows, ...all("#warnings li").map(e => e.textContent)];
})`

// The calculator prints what raftrig predict prints, and the selectors above it work.
func TestBrowserCalculator(t *testing.T) {
	short.Skip(t, "a browser takes seconds to start")
	fits, err := predict.Load(filepath.Join("../../figures", predict.File))
	if err != nil {
		t.Fatal(err)
	}
	fits = append(fits, testFits()...)
	figures, own := t.TempDir(), t.TempDir()
	writeFits(t, figures, fits)
	writeRuns(t, figures, slices.Concat(comparisonOf("a", testPreset, 1, 9e3), comparisonOf("b", testPreset, 1, 1e3),
		comparisonOf("c", testPreset, 1, 1e3, setting("profile", "stock")), comparisonOf("d", conditions.Presets[0], 1, 1e3))...)
	writeRuns(t, own, comparisonOf("mine", testPreset, 1, 1e3)...)
	ctx := browser.Open(t, html(t, withPublished(t, figures, own)))

	var points []predict.Point
	for _, rtt := range []float64{0, 0.39, 1, 10, 20, 35, 60, 150} {
		for _, sync := range []float64{0, 0.5, 2, 6, 10} {
			for _, rate := range []float64{100, 2000, 3000, 5000, 60_000, 200_000} {
				points = append(points, predict.Point{RTTMS: rtt, SyncMS: sync, Rate: rate})
			}
		}
	}
	list, err := json.Marshal(points)
	if err != nil {
		t.Fatal(err)
	}
	answers, columns, seen := browser.Evaluate[[][]string](t, ctx, fmt.Sprintf("(%s)(%s)", ask, list)), regexp.MustCompile(`  +`), ""
	for i, p := range points {
		answer, err := predict.Answer(fits, predict.Question{Point: p})
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		for line := range strings.Lines(answer.Document().Text(0)) {
			line = strings.TrimSpace(line)
			if cells := columns.Split(line, -1); len(cells) == 8 && cells[0] != "product" {
				want = append(want, strings.Join(slices.Delete(cells, 1, 2), "|"))
			} else if strings.HasPrefix(line, "Outside the") || strings.HasPrefix(line, "A figure is withheld") {
				want = append(want, line)
			}
		}
		got := strings.Join(answers[i], "\n")
		if seen += got; !slices.Equal(answers[i], want) {
			t.Fatalf("%+v: the page has\n%s\npredict has\n%s", p, got, strings.Join(want, "\n"))
		}
	}
	for _, word := range []string{"|window|", "|syncs|", "|product|", "|host CPU|", "|saturates|", "|may saturate|", "|near the ceiling|", "% / 10%", "|unknown|", "|floor ", "|- / - / -", "% / -", "RTT only 20 ms"} {
		if !strings.Contains(seen, word) {
			t.Errorf("no point gave %q", word)
		}
	}
	for _, answer := range browser.Evaluate[[][]string](t, ctx, "("+ask+")([{rtt_ms: -1, sync_ms: 2, rate: 5}, {rtt_ms: 1, rate: 5}, {rtt_ms: 1, sync_ms: 2, rate: 0.5}])") {
		if len(answer) != 1 || !strings.HasPrefix(answer[0], "Enter ") {
			t.Errorf("bad input gives %q", answer)
		}
	}

	const state = `[...document.querySelectorAll("#compare h2, #compare .product")].filter(e => e.checkVisibility()).map(e => e.textContent).join(" ")`
	for _, step := range [][2]string{
		{`0`, "Your runs: " + testPreset.Name + " mine"},
		{`document.querySelectorAll("#conditions input")[1].click()`, "Published: " + conditions.Presets[0].Name + " d"},
		{`document.querySelectorAll("#conditions input")[2].click()`, "Published: " + testPreset.Name + " b a"},
		{`document.querySelector(".panel:not([hidden]) button").click()`, "Published: " + testPreset.Name + " a b"},
		{`document.querySelectorAll(".panel:not([hidden]) button")[1].click()`, "Published: " + testPreset.Name + " b a"},
		{`(s => { s.selectedIndex = 1; s.dispatchEvent(new Event("change", {bubbles: true})); })(document.querySelector(".settings select"))`, "Published: " + testPreset.Name + " c"},
	} {
		if got := browser.Evaluate[string](t, ctx, step[0]+", "+state); got != step[1] {
			t.Errorf("%s: %s, want %s", step[0], got, step[1])
		}
	}
	if faults := browser.Evaluate[[]string](t, ctx, "faults"); len(faults) > 0 {
		t.Errorf("the page has faults: %q", faults)
	}
}
