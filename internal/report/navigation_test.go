package report

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/testkit/browser"
)

// screen is all that a reader sees of a view, with the state of its controls.
const screen = `main.innerText + all("input,select").map(e => e.value + e.checked) + all(".pick[display=inline]").length`

// act runs a script, and waits until it has changed the address and the screen.
func act(t *testing.T, ctx context.Context, script string) {
	t.Helper()
	browser.Evaluate[any](t, ctx, fmt.Sprintf("window.before = [location.hash, %s], %s, 0", screen, script))
	await(t, ctx, fmt.Sprintf("location.hash !== before[0] && %s !== before[1]", screen))
}

func TestBrowserAddressHoldsTheView(t *testing.T) {
	dir := workspace(t)
	for seed := range uint64(plainViews) { // the sweep's runs are then compressed
		writeRuns(t, dir, syntheticRun("zk", 100, 1000, 100+seed))
	}
	ctx := browser.Open(t, html(t, fullReport(t, dir)))
	browser.Do(t, ctx, chromedp.EmulateViewport(1280, 800))
	await(t, ctx, `document.getElementById("list").open`)
	browser.Evaluate[any](t, ctx, `window.click = (selector, text) => all(selector, document).find(e => e.checkVisibility() && e.textContent.includes(text)).click();
		window.set = (selector, value) => Object.assign(all(selector).find(e => e.checkVisibility()), {value}).dispatchEvent(new Event("input", {bubbles: true})); 0`)
	const products = `all(".product").filter(e => e.checkVisibility()).map(e => e.textContent.at(-1)).join("")`
	const rows = `all("#runs tbody tr:not([hidden]) a").map(a => a.textContent.split(":")[0]).join()`
	type visit struct{ address, screen string }
	var visits []visit
	for _, step := range []struct{ action, probe, want string }{
		{`click("#list a", "k8")`, `document.title`, "Sweep “k8”"},
		{`click("main a", "at 5k/s")`, `main.innerText`, "Latency distribution"},
		{`click("nav a", "Published")`, products, "210"},
		{`click("thead button", "product")`, products, "012"},
		{`set("select", "stock, synced")`, products, "b"},
		{fmt.Sprintf(`click("label", %q)`, conditions.Presets[2].Name), `location.hash`, "conditions=" + conditions.Presets[2].Name},
		{`click("nav a", "Predict"), 0`, `main.innerText`, "RTT=20ms"},
		{`set("[name=rate]", "5k")`, `main.innerText`, "RATE=5000"},
		{`click("nav a", "All runs")`, `main.querySelector("#overlay").hidden + ""`, "true"},
		{`set("[name=search]", "K8 sweep")`, rows, "Run 5,Run 4,Run 3,Run 2"},
		{`click("thead button", "achieved"), click("thead button", "achieved")`, rows, "Run 2,Run 3,Run 4,Run 5"},
		{`main.querySelector("[name=overlay][value='3']").click()`, `all("svg.wide .pick[display=inline]").map(e => e.textContent) + "."`, "3."},
	} {
		depth := browser.Evaluate[int](t, ctx, "history.length")
		act(t, ctx, step.action)
		if got := browser.Evaluate[string](t, ctx, step.probe); !strings.Contains(got, step.want) {
			t.Fatalf("%s: no %q in %s", step.action, step.want, got)
		}
		if browser.Evaluate[int](t, ctx, "history.length") == depth { // typing replaces the step before it
			visits = visits[:len(visits)-1]
		}
		visits = append(visits, visit{browser.Evaluate[string](t, ctx, "location.hash"), browser.Evaluate[string](t, ctx, screen)})
	}
	expectNoFaults(t, ctx)
	for _, v := range slices.Backward(visits) {
		for browser.Evaluate[string](t, ctx, "location.hash") != v.address {
			act(t, ctx, "history.back()")
		}
		afterBack := browser.Evaluate[string](t, ctx, screen)
		browser.Do(t, ctx, chromedp.Reload())
		await(t, ctx, `document.readyState === "complete" && location.hash.startsWith("#" + main.dataset.view) && !!shows`)
		if afterReload := browser.Evaluate[string](t, ctx, screen); afterBack != v.screen || afterReload != v.screen {
			t.Errorf("%s: Back restores it: %t; a reload does: %t", v.address, afterBack == v.screen, afterReload == v.screen)
		}
	}
	act(t, ctx, `location.hash = "#gone?sort=9.9.x"`)
	if got := browser.Evaluate[string](t, ctx, "main.innerText"); !strings.Contains(got, "no such view") || !strings.Contains(got, "zk served") {
		t.Errorf("an outdated link shows %s", got)
	}
	expectNoFaults(t, ctx)
}

func TestBrowserKeyboardReachesValues(t *testing.T) {
	ctx := browser.Open(t, html(t, build(t, workspace(t))))
	browser.Do(t, ctx, chromedp.EmulateViewport(1280, 800))
	await(t, ctx, `document.getElementById("list").open`)
	tabTo := func(condition string) {
		t.Helper()
		for presses := 0; !browser.Evaluate[bool](t, ctx, "(e => "+condition+")(document.activeElement)"); presses++ {
			if presses > 40 {
				t.Fatalf("Tab does not reach %s", condition)
			}
			browser.Do(t, ctx, chromedp.KeyEvent(kb.Tab))
		}
	}
	tabTo(`e.matches("#list a") && e.textContent.includes("k8")`)
	browser.Do(t, ctx, chromedp.KeyEvent(kb.Enter))
	await(t, ctx, `document.activeElement.matches("h1") && document.title.includes("k8")`)
	tabTo(`e.matches(".hit")`)
	if tip := browser.Evaluate[string](t, ctx, `(tip => tip.getBoundingClientRect().width ? tip.textContent : "hidden")(document.activeElement.querySelector(".tip"))`); !strings.Contains(tip, "2k/s") {
		t.Errorf("the first point's tip is %s", tip)
	}
	tabTo(`e.textContent === "CSV"`)
}
