package report

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/testkit/browser"
)

// browseControls opens a page that has every kind of control.
func browseControls(t *testing.T) context.Context {
	figures, own := t.TempDir(), t.TempDir()
	writeFits(t, figures, testFits())
	writeRuns(t, figures, slices.Concat(comparisonOf("a", testPreset, 1, 9e3), comparisonOf("b", testPreset, 1, 1e3, setting("profile", "stock")))...)
	writeRuns(t, own, comparisonOf("mine", conditions.Presets[0], 1, 1e3)...)
	return browser.Open(t, html(t, withPublished(t, figures, own)))
}

// await waits for a condition, also across a navigation.
func await(t *testing.T, ctx context.Context, condition string) {
	t.Helper()
	for {
		if met, _ := chromedp.Run(ctx, chromedp.Evaluate[bool](condition)); met {
			return
		} else if ctx.Err() != nil {
			t.Fatalf("%s: %v", condition, ctx.Err())
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func TestBrowserBack(t *testing.T) {
	ctx := browseControls(t)
	other := filepath.Join(t.TempDir(), "other.html")
	if err := os.WriteFile(other, []byte("<title>other</title>"), 0o644); err != nil {
		t.Fatal(err)
	}
	const controls = `[...document.querySelectorAll("input,select")].map(e => e.value + e.checked).join()`
	const figures = `document.querySelector("main").innerText`
	opening := browser.Evaluate[string](t, ctx, figures)
	browser.Evaluate[any](t, ctx, `(() => {
		const set = (e, value) => { e.value = value; for (const name of ["input", "change"]) e.dispatchEvent(new Event(name, {bubbles: true})); };
		[...document.querySelectorAll("#conditions input")].at(-1).click();
		document.querySelectorAll("select").forEach(s => set(s, s.options[s.selectedIndex === s.length - 1 ? 0 : s.length - 1].value));
		document.querySelectorAll("#point input").forEach((e, i) => set(e, [35, 1, 5000][i]));
		document.querySelectorAll("#limit").forEach(e => set(e, 1));
		window.left = true;
		addEventListener("unload", () => {}); // keeps the page out of the back-forward cache
	})()`)
	wantControls, want := browser.Evaluate[string](t, ctx, controls), browser.Evaluate[string](t, ctx, figures)
	browser.Do(t, ctx, chromedp.Navigate("file://"+other))
	browser.Evaluate[any](t, ctx, "history.back()")
	await(t, ctx, `!window.left && document.title !== "other" && performance.getEntriesByType("navigation")[0].loadEventEnd > 0`)
	if got := browser.Evaluate[string](t, ctx, controls); got != wantControls || want == opening {
		t.Fatalf("the controls were not changed and restored: %s, want %s", got, wantControls)
	}
	if got := browser.Evaluate[string](t, ctx, figures); got != want {
		t.Errorf("after Back, the page has other figures than its controls select (those at its opening: %t)", got == opening)
	}
}

// The keys are pressed, because a browser may filter what is typed but not what a script sets.
func TestBrowserCalculatorUnits(t *testing.T) {
	ctx := browseControls(t)
	for _, c := range [][3]string{
		{"rate", "5k", "RATE=5000\n"}, {"rate", "1.001k", "RATE=1001\n"}, {"rate", "2M", "RATE=2000000\n"},
		{"rate", "5x", "Enter writes"}, {"rate", "5,000", "Enter writes"}, {"rate", "5.000", "Enter writes"}, {"rate", "5m", "Enter writes"},
		{"rtt_ms", "300us", "Enter a round trip"}, {"rtt_ms", "1,5", "Enter a round trip"},
	} {
		browser.Evaluate[any](t, ctx, fmt.Sprintf(`(form => { form.reset(); form.%[1]s.value = ""; form.%[1]s.focus(); })(document.getElementById("point"))`, c[0]))
		browser.Do(t, ctx, chromedp.KeyEvent(c[1]))
		if got := browser.Evaluate[string](t, ctx, `document.getElementById("predict").innerText + "\n"`); !strings.Contains(got, c[2]) || strings.Contains(got, "Enter") == strings.Contains(got, "RATE=") {
			t.Errorf("%s: no %q in:\n%s", c[1], c[2], got)
		}
	}
}
