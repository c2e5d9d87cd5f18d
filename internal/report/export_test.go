package report

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"image/png"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	cdbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/chromedp"

	escape "raftrig/internal/render/cell"
	"raftrig/internal/testkit/browser"
)

// download presses the view's first button for a format, and returns the file that the browser saves.
func download(t *testing.T, ctx context.Context, label, name string) []byte {
	t.Helper()
	dir := t.TempDir()
	browser.Do(t, ctx, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, cdbrowser.SetDownloadBehavior, cdbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir})
		return err
	}))
	browser.Evaluate[any](t, ctx, fmt.Sprintf(`all(".tools button").find(b => b.textContent === %q).focus()`, label))
	browser.Do(t, ctx, chromedp.KeyEvent("\r"))
	path := filepath.Join(dir, browser.Evaluate[string](t, ctx, "main.dataset.view")+"-"+name)
	for {
		if data, _ := os.ReadFile(path); len(data) > 0 { // the browser renames a finished file
			return data
		} else if ctx.Err() != nil {
			t.Fatalf("%s was not saved", path)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// A memo gets the wide, light chart, also from a phone with a dark theme.
func TestBrowserDownloads(t *testing.T) {
	ctx := browser.Open(t, html(t, build(t, workspace(t))))
	browser.Do(t, ctx, chromedp.EmulateViewport(390, 800), browser.Media("screen", "dark"))

	svg := download(t, ctx, "SVG", "chart-1.svg")
	wellFormed(t, "the chart", bytes.NewReader(svg))
	if text := string(svg); !strings.Contains(text, `width="860"`) || !strings.Contains(text, "p50 of B") || strings.Contains(text, "var(") || strings.Contains(text, "tabindex") {
		t.Errorf("the SVG file is %s", text)
	}
	picture, err := png.Decode(bytes.NewReader(download(t, ctx, "PNG", "chart-1.png")))
	if err != nil {
		t.Fatal(err)
	}
	size, white := picture.Bounds().Size(), 0
	for i := range size.X * size.Y {
		if r, g, b, _ := picture.At(i%size.X, i/size.X).RGBA(); r&g&b == 0xffff {
			white++
		}
	}
	if share := float64(white) / float64(size.X*size.Y); size.X != 2*860 || share < 0.8 || share > 0.995 {
		t.Errorf("the PNG file has %v pixels, of which %.3f are white", size, share)
	}

	want := []string{"p50", "1 ms", "2 ms", "+100%", escape.CSV(awkward)}
	rows, err := csv.NewReader(bytes.NewReader(download(t, ctx, "CSV", "table-1.csv"))).ReadAll()
	if err != nil || len(rows) != 3 || !slices.Equal(rows[1], want) || rows[2][1] != "-" || rows[2][3] != "-5%" {
		t.Errorf("the CSV file has %q: %v", rows, err)
	}
	const head = "| figure | A | B | change | what |\n|---|---|---|---|---|\n"
	if got := string(download(t, ctx, "Markdown", "table-1.md")); !strings.HasPrefix(got, head+`| p50 | 1 ms | 2 ms | +100% | =a\|b, "c" \<img src=x> \*d\* |`) {
		t.Errorf("the Markdown file is\n%s", got)
	}
	copied := browser.Evaluate[string](t, ctx, `getSelection().selectAllChildren(main.querySelector("table")),
		(clipboardData => (dispatchEvent(new ClipboardEvent("copy", {clipboardData})), clipboardData.getData("text/plain")))(new DataTransfer())`)
	if !strings.Contains(copied, "\n"+strings.Join(want, "\t")+"\n") {
		t.Errorf("a copied table is %q", copied)
	}

	// A download has what the reader has selected, and no more.
	act(t, ctx, `location.hash = "#runs?search=k8&overlay=2&overlay=3"`)
	if rows, _ := csv.NewReader(bytes.NewReader(download(t, ctx, "CSV", "table-1.csv"))).ReadAll(); len(rows) != 5 {
		t.Errorf("the sweep's runs are %q", rows)
	}
	if curves := bytes.Count(download(t, ctx, "SVG", "chart-1.svg"), []byte(`class="pick`)); curves != 2 {
		t.Errorf("the overlay has %d curves", curves)
	}
	expectNoFaults(t, ctx)
}
