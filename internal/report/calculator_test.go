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

	"github.com/chromedp/chromedp"

	"raftrig/internal/analysis/predict"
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
	shows.forEach(show => show(new URLSearchParams())); // a browser limits how often the address may change
	const rows = all("#predictions:not([hidden]) tbody tr:not(.class)").map(row => [row.cells[0].dataset.sort,
		...[...row.querySelectorAll("[data-figure],.aside")].map(e => e.textContent)].join("|"));
	return [...rows, ...all("#warnings li, #refusal").map(e => e.textContent).filter(Boolean)];
})`

// The calculator prints what raftrig predict prints.
func TestBrowserCalculator(t *testing.T) {
	short.Skip(t, "a browser takes seconds to start")
	fits, err := predict.Load(filepath.Join("../../figures", predict.File))
	if err != nil {
		t.Fatal(err)
	}
	fits = append(predict.Current(fits, predict.Pinned), testFits()...)
	figures := t.TempDir()
	writeFits(t, figures, fits)
	ctx := browser.Open(t, html(t, withPublished(t, figures)))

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
	if faults := browser.Evaluate[[]string](t, ctx, "faults"); len(faults) > 0 {
		t.Errorf("the page has faults: %q", faults)
	}
}

// The keys are pressed, because a browser may filter what is typed but not what a script sets.
func TestBrowserCalculatorUnits(t *testing.T) {
	figures := t.TempDir()
	writeFits(t, figures, testFits())
	ctx := browser.Open(t, html(t, withPublished(t, figures)))
	for _, c := range [][3]string{
		{"rate", "5k", "RATE=5000\n"}, {"rate", "1.001k", "RATE=1001\n"}, {"rate", "2M", "RATE=2000000\n"},
		{"rate", "5x", "Enter writes"}, {"rate", "5,000", "Enter writes"}, {"rate", "5.000", "Enter writes"}, {"rate", "5m", "Enter writes"},
		{"rtt_ms", "300us", "Enter a round trip"}, {"rtt_ms", "1,5", "Enter a round trip"},
	} {
		browser.Evaluate[any](t, ctx, fmt.Sprintf(`history.replaceState(null, "", "#predict?%[1]s="), route(), document.getElementById("point").%[1]s.focus()`, c[0]))
		browser.Do(t, ctx, chromedp.KeyEvent(c[1]))
		if got := browser.Evaluate[string](t, ctx, `document.getElementById("predict").innerText + "\n"`); !strings.Contains(got, c[2]) || strings.Contains(got, "Enter") == strings.Contains(got, "RATE=") {
			t.Errorf("%s: no %q in:\n%s", c[1], c[2], got)
		}
	}
}
