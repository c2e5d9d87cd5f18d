package report

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/testkit/browser"
	"raftrig/record"
)

// shown is what the page shows of one series at one position of the slider.
type shown struct {
	Rank, Limit int
	Series      int
	Text, More  string
	Dots        string  // m for met, o for missed, u for unknown
	End         float64 // of the bar, in pixels
	Last        float64 // middle of the last dot that was met
	First       bool    // in its list
}

// moveSlider through all positions, with each of the ranks.
const moveSlider = `(() => {
  const slider = document.getElementById("limit"), all = [];
  const middle = e => { const b = e.getBoundingClientRect(); return b.x + b.width / 2; };
  document.querySelectorAll("#slo input[type=radio]").forEach(radio => {
    radio.click();
    for (let i = 0; i <= Number(slider.max); i++) {
      slider.value = i;
      slider.dispatchEvent(new Event("input", {bubbles: true}));
      document.querySelectorAll(".strips li").forEach(row => {
        const met = [...row.querySelectorAll("circle.met")];
        all.push({Rank: Number(radio.value), Limit: i, Series: Number(row.dataset.s),
          Text: row.querySelector("b").textContent, More: row.querySelector(".more").textContent,
          Dots: [...row.querySelectorAll("circle")].map(c => ({met: "m", missed: "o", unknown: "u"})[c.getAttribute("class")]).join(""),
          End: row.querySelector("rect").getBoundingClientRect().right, Last: met.length ? middle(met.at(-1)) : 0,
          First: row === row.parentNode.firstElementChild});
      });
    }
  });
  return all;
})()`

// The reader moves the SLO, and the page says at each position what Go says.
func TestBrowserSlider(t *testing.T) {
	dir := t.TempDir()
	writeRuns(t, dir, syntheticRun("hashiraft", 2000, 11000, 1), syntheticRun("hashiraft", 8000, 11000, 2), syntheticRun("hashiraft", 12000, 11000, 3))
	r := build(t, append(published, dir)...)
	ctx := browser.Open(t, html(t, r))
	byIndex := map[int]*series{}
	for _, g := range slices.Concat(r.Groups, r.Elsewhere) {
		for _, s := range g.series {
			byIndex[s.Index] = s
		}
	}
	browser.Evaluate[any](t, ctx, `document.querySelectorAll("details").forEach(d => { d.open = true; })`)
	all, before := browser.Evaluate[[]shown](t, ctx, moveSlider), int64(0)
	if len(all) != len(ranks)*len(limits)*len(byIndex) {
		t.Fatalf("%d positions of %d series seen", len(all), len(byIndex))
	}
	for _, x := range all {
		s := byIndex[x.Series]
		name := fmt.Sprintf("%s, p%v below %v us", s.Label, ranks[x.Rank], limits[x.Limit])
		rate, a := s.carries(ranks[x.Rank], limits[x.Limit])
		if x.Text != a.Text || x.More != a.More {
			t.Errorf("%s: the page says %s, %s; want %s, %s", name, x.Text, x.More, a.Text, a.More)
		}
		dots, last := "", int64(0)
		for _, one := range s.runs {
			switch met, known := met(one.figure(ranks[x.Rank]), limits[x.Limit]); {
			case !known:
				dots += "u"
			case met:
				dots, last = dots+"m", one.Offered
			default:
				dots += "o"
			}
		}
		if x.Dots != dots {
			t.Errorf("%s: dots %s, want %s", name, x.Dots, dots)
		}
		if rate > 0 && last == rate && math.Abs(x.End-x.Last) > 1 {
			t.Errorf("%s: the bar ends at %.1f, the run is at %.1f", name, x.End, x.Last)
		}
		if !x.First && rate > before {
			t.Errorf("%s: it carries more than the one above it", name)
		}
		before = rate
	}

	// A run is laid over the others by its box, and taken away.
	visible := `[...document.querySelectorAll("svg.wide .pick")].filter(e => getComputedStyle(e).display !== "none").length`
	if n := browser.Evaluate[int](t, ctx, `document.querySelectorAll(".picks input").forEach(e => { e.checked = true; }), `+visible); n != 3 {
		t.Errorf("%d curves of 3 chosen runs", n)
	}
	if n := browser.Evaluate[int](t, ctx, `document.querySelector(".picks input").click(), `+visible); n != 2 {
		t.Errorf("%d curves of 2 chosen runs", n)
	}
	if faults := browser.Evaluate[[]string](t, ctx, "faults"); len(faults) > 0 {
		t.Errorf("the page has faults: %q", faults)
	}
	if loaded := browser.Evaluate[[]string](t, ctx, `performance.getEntriesByType("resource").map(e => e.name)`); len(loaded) > 0 {
		t.Errorf("the page loads %q", loaded)
	}
}

// The watch of faults and loads itself works.
func TestBrowserSeesFaults(t *testing.T) {
	broken := strings.Replace(html(t, build(t, published...)), "</main>", `</main><img src="http://127.0.0.1:9/x.png"><script>alert(1)</script>`, 1)
	ctx := browser.Open(t, broken)
	faults := strings.Join(browser.Evaluate[[]string](t, ctx, "faults"), "\n")
	for _, want := range []string{"policy: img-src", "policy: script-src"} {
		if !strings.Contains(faults, want) {
			t.Errorf("faults %q have no %s", faults, want)
		}
	}
}

func TestBrowserMedia(t *testing.T) {
	dir := t.TempDir()
	for i, rate := range []int64{2000, 5000, 8000, 12000} {
		writeRuns(t, dir, syntheticRun("hashiraft-with-a-name-that-is-rather-long", rate, 11000, uint64(i)), with(outage(), func(r *record.Run) {
			r.Schema, r.Started = record.Schema, time.Unix(int64(i), 0)
		}), with(syntheticRun("hashiraft-with-a-name-that-is-rather-long", rate, 11000, uint64(10+i)), func(r *record.Run) {
			r.Cluster.Durable, r.Knobs.Conns = record.Synced, 100+i
			r.Hosts = []record.HostShare{{Cores: 2}} // "at most" widens its cells
			for i := range r.Cluster.Nodes {
				r.Cluster.Nodes[i].Cost = &record.Cost{CPUS: 1, MemoryBytes: 50e6, SentBytes: 1e9}
			}
		}))
	}
	figures := t.TempDir()
	for _, preset := range conditions.Presets[1:] {
		for i := range 11 {
			runs := comparisonOf(fmt.Sprint("a-long-library-", i), preset, 1, 3e3*float64(1+i))
			for _, r := range runs {
				if i == 5 {
					r.Hosts = []record.HostShare{{Cores: 2}}
				}
			}
			writeRuns(t, figures, runs...)
		}
	}
	writeFits(t, figures, testFits())
	ctx := browser.Open(t, html(t, withPublished(t, figures, append(published, dir)...)))
	browser.Evaluate[any](t, ctx, `[...document.querySelectorAll("#conditions input")].at(-1).click()`)
	display := func(selector string) string {
		return browser.Evaluate[string](t, ctx, fmt.Sprintf("getComputedStyle(document.querySelector(%q)).display", selector))
	}
	background := func() string {
		return browser.Evaluate[string](t, ctx, "getComputedStyle(document.body).backgroundColor")
	}

	for _, width := range []int64{320, 400, 768, 1400} {
		browser.Do(t, ctx, chromedp.EmulateViewport(width, 800, chromedp.EmulateMobile))
		if got := browser.Evaluate[int64](t, ctx, "document.documentElement.scrollWidth"); got > width {
			t.Errorf("%d pixels: the page is %d wide: %q", width, got, browser.Evaluate[[]string](t, ctx,
				`[...document.querySelectorAll("main *")].filter(e => e.getBoundingClientRect().right > innerWidth).map(e => e.tagName + " " + e.textContent.slice(0, 40))`))
		}
		if n := browser.Evaluate[int](t, ctx, `document.querySelectorAll("details").forEach(d => { d.open = true; }), [...document.querySelectorAll(".table,.picks")].filter(e => e.scrollWidth > e.clientWidth).length`); n > 0 {
			t.Errorf("%d pixels: %d tables have to be scrolled sideways", width, n)
		}
		if over := browser.Evaluate[[]string](t, ctx, `[...document.querySelectorAll(".scores td")].filter(e => e.scrollWidth > e.clientWidth + 1).map(e => e.textContent)`); len(over) > 0 {
			t.Errorf("%d pixels: cells overflow: %q", width, over)
		}
		if phone := width <= 640; (display("svg.narrow") == "block") != phone || (display("svg.wide") == "none") != phone {
			t.Errorf("%d pixels: the charts are wide %s, narrow %s", width, display("svg.wide"), display("svg.narrow"))
		}
		// Letters of a chart as they come out, in pixels.
		size := browser.Evaluate[float64](t, ctx, `(() => { const s = [...document.querySelectorAll("svg.chart")].find(s => s.checkVisibility());
			return 12 * s.getBoundingClientRect().width / s.viewBox.baseVal.width; })()`)
		if size < 9 {
			t.Errorf("%d pixels: the charts' letters are %.1f pixels", width, size)
		}
		outside := browser.Evaluate[[]string](t, ctx, `[...document.querySelectorAll("svg.chart,svg.ticks")].filter(s => getComputedStyle(s).display !== "none").flatMap(s => {
			const b = s.getBoundingClientRect();
			return [...s.querySelectorAll("text")].filter(e => e.getClientRects().length).filter(e => { const r = e.getBoundingClientRect(); return r.left < b.left - 1 || r.right > b.right + 1 || r.top < b.top - 1 || r.bottom > b.bottom + 1; }).map(e => e.textContent);
		})`)
		if len(outside) > 0 {
			t.Errorf("%d pixels: cut off: %q", width, outside)
		}
	}

	browser.Evaluate[any](t, ctx, `document.querySelectorAll("details").forEach(d => { d.open = false; })`)
	browser.Do(t, ctx, browser.Media("screen", "dark"))
	if got := background(); got != "rgb(21, 24, 28)" {
		t.Errorf("dark: background %s", got)
	}
	if got := browser.Evaluate[string](t, ctx, `getComputedStyle(document.querySelector("#estimate path[stroke='#ab4284']")).stroke`); got != "rgb(203, 136, 168)" {
		t.Errorf("dark: aeron is %s", got)
	}
	browser.Do(t, ctx, browser.Media("screen", "light"))
	if got := background(); got != "rgb(255, 255, 255)" {
		t.Errorf("light: background %s", got)
	}

	// On paper: light, without the slider, wide, nothing folded.
	browser.Do(t, ctx, chromedp.EmulateViewport(600, 800), browser.Media("print", "dark"))
	if got := background(); got != "rgb(255, 255, 255)" {
		t.Errorf("print: background %s", got)
	}
	if display("#slo") != "none" || display("svg.wide") == "none" || display("svg.narrow") != "none" {
		t.Errorf("print: slider %s, charts wide %s, narrow %s", display("#slo"), display("svg.wide"), display("svg.narrow"))
	}
	if n := browser.Evaluate[int](t, ctx, `dispatchEvent(new Event("beforeprint")), document.querySelectorAll("details:not([open])").length`); n != 0 {
		t.Errorf("print: %d tables are folded", n)
	}
	// A4 with the browser's margins.
	browser.Do(t, ctx, chromedp.EmulateViewport(718, 1000))
	if got := browser.Evaluate[int64](t, ctx, "document.documentElement.scrollWidth"); got > 718 {
		t.Errorf("print: the page is %d wide, a sheet 718", got)
	}
	if n := browser.Evaluate[int](t, ctx, `dispatchEvent(new Event("afterprint")), document.querySelectorAll("details[open]").length`); n != 0 {
		t.Errorf("after print: %d tables are open", n)
	}
	if faults := browser.Evaluate[[]string](t, ctx, "faults"); len(faults) > 0 {
		t.Errorf("the page has faults: %q", faults)
	}
}
