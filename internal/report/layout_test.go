package report

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"raftrig/internal/testkit/browser"
)

// flaws lists what a reader of the open view cannot see, once all of it is unfolded.
const flaws = `(() => {
	dispatchEvent(new Event("resize")); // the browser waits for the next frame
	all("details").forEach(d => { d.open = true; });
	const visible = selector => all(selector).filter(e => e.checkVisibility()), box = e => e.getBoundingClientRect(), found = [];
	const add = (flaw, elements) => found.push(...elements.slice(0, 3).map(e => flaw + ": " + e.textContent.slice(0, 60)));
	if (document.documentElement.scrollWidth > width) found.push("the page scrolls sideways");
	add("scrolls or overflows", visible("table, th, td, pre, h1, p").filter(e => e.scrollWidth > e.clientWidth + 1 || box(e).right > width));
	add("hidden", visible("tbody tr").flatMap(row => all("td, small", row)).filter(e => e.textContent && !e.checkVisibility()));
	add("has no column name", visible("table").filter(t => !t.tHead.checkVisibility()).flatMap(t => all("td", t)).filter(e => !e.dataset.head));
	add("has not one chart", visible("figure").filter(f => all("svg.chart", f).filter(e => e.checkVisibility()).length !== 1));
	for (const svg of visible("svg.chart")) {
		const b = box(svg), texts = all("text", svg).filter(e => box(e).width);
		if (12 * b.width / svg.viewBox.baseVal.width < 9) add("too small", [svg]);
		add("cut", texts.filter(e => e.textContent.includes("…") || box(e).left < b.left - 1 || box(e).right > b.right + 1 || box(e).bottom > b.bottom + 1));
	}
	return found;
})()`

func TestBrowserLayout(t *testing.T) {
	r := fullReport(t, workspace(t))
	ctx := browser.Open(t, html(t, r))
	views := []string{runsTab, sideBySideTab, publishedTab, predictTab, r.Entries[2].Runs[0].ID}
	for _, e := range r.Entries {
		views = append(views, e.ID)
	}
	for _, id := range views {
		open(t, ctx, id)
		for _, width := range []int64{320, 390, 768, 1280} {
			browser.Do(t, ctx, chromedp.EmulateViewport(width, 800, chromedp.EmulateMobile))
			if found := browser.Evaluate[[]string](t, ctx, fmt.Sprintf("window.width = %d, %s", width, flaws)); len(found) > 0 {
				t.Errorf("%s at %d pixels: %q", id, width, found)
			}
		}
	}

	browser.Do(t, ctx, chromedp.EmulateViewport(390, 800, chromedp.EmulateMobile))
	open(t, ctx, r.Entries[0].ID)
	await(t, ctx, `main.querySelector(".answer").getBoundingClientRect().bottom < 400`) // the list of results has folded

	open(t, ctx, r.Entries[4].ID)
	const paper = `getComputedStyle(document.body).backgroundColor + " " + getComputedStyle(main.querySelector("svg.chart rect")).fill`
	for _, c := range [][3]string{{"screen", "dark", "rgb(21, 24, 28)"}, {"screen", "light", "rgb(255, 255, 255)"}, {"print", "dark", "rgb(255, 255, 255)"}} {
		if browser.Do(t, ctx, browser.Media(c[0], c[1])); browser.Evaluate[string](t, ctx, paper) != c[2]+" "+c[2] {
			t.Errorf("%s, %s: the page and its chart are %s", c[0], c[1], browser.Evaluate[string](t, ctx, paper))
		}
	}
	if n := browser.Evaluate[int](t, ctx, `dispatchEvent(new Event("beforeprint")), all("details:not([open]), .tools, #list", document).filter(e => e.checkVisibility()).length`); n != 0 {
		t.Errorf("print: %d parts are folded, or are controls", n)
	}
	if n := browser.Evaluate[int](t, ctx, `dispatchEvent(new Event("afterprint")), all("details[open]").length`); n != 0 {
		t.Errorf("after print: %d parts are open", n)
	}
	expectNoFaults(t, ctx)
}
