package report

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"raftrig/internal/testkit/browser"
)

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

// open follows a link to a view.
func open(t *testing.T, ctx context.Context, id string) {
	t.Helper()
	browser.Evaluate[string](t, ctx, fmt.Sprintf("location.hash = %q", id))
	await(t, ctx, fmt.Sprintf("main.dataset.view === %q", id))
}

func expectNoFaults(t *testing.T, ctx context.Context) {
	t.Helper()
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
