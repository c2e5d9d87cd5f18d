package chart_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/testkit/browser"
	"raftrig/internal/testkit/short"
)

// crowded has long texts, and labels that compete for the same place.
func crowded(gutter bool) chart.Chart {
	long := "A long name, WITH CAPITALS, 日本語, <&> and " + strings.Repeat("W", 70)
	p := chart.Panel{Title: "latency (log)", Height: 150, Format: chart.TickUS, Rules: []chart.Rule{{Y: 1000, Label: "SLO: p50 < 1 ms"}, {Y: 1100, Label: "SLO: p99 < 1.1 ms"}}}
	var zones chart.Panel
	for i, line := range chart.Lines([]string{"hashiraft", "braft", "mine", "yours"}) {
		line.Name = []string{"hashiraft", "braft", "mine", long}[i]
		line.Points = []chart.Point{
			{X: 1000, Y: 900, Tip: "first " + line.Name}, {X: 1001, Y: 950, Low: 500, High: 4000, Bound: results.AtMost, Ring: true},
			{X: 2000, Y: math.NaN()}, {X: 9e6, Y: 5e6, Bound: results.AtLeast, Invalid: true, Tip: "last " + line.Name},
		}
		p.Curves = append(p.Curves, line)
		zones.Ranges = append(zones.Ranges, chart.Range{From: 1000, To: []float64{9e6, 1000, 0, 1001}[i], Colour: line.Colour, Marker: line.Marker, Label: line.Name})
	}
	c := chart.Chart{
		Title: long, Subtitle: long, Caption: []string{long}, Panels: []chart.Panel{zones, p}, Gutter: gutter,
		X: chart.Axis{Scale: chart.Scale{Min: 1000, Max: 9e6, Log: true}, Title: long, Marks: []float64{1000, 1001, 2000, 9e6}, Format: chart.FormatRate},
	}
	for i, from := range []float64{1000, 1001, 1002, 9e6} {
		c.Spans = append(c.Spans, chart.Span{From: from, To: from, Colour: "bad", Label: fmt.Sprint(100 + i), Note: long})
	}
	return c
}

// pictures are the repository's SVG files, and a chart as a file and as it is copied out of a page.
func pictures(t *testing.T) (names []string, files [][]byte) {
	for _, pattern := range []string{"figures/*.svg", "figures/*/*.svg", "sweep/published/*.svg"} {
		paths, _ := filepath.Glob("../../../" + pattern)
		if paths == nil {
			t.Fatalf("no %s", pattern)
		}
		for _, path := range paths {
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			names, files = append(names, path), append(files, data)
		}
	}
	return append(names, "a file", "a download"), append(files, crowded(false).File(), []byte(crowded(true).Inline("wide", chart.Wide)))
}

func decode(t *testing.T, data []byte, err error) image.Image {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	picture, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return picture
}

// block is the side of the squares that are compared, because the two programs smooth and space letters differently.
const block = 32

// meanGray returns that of a block, from 0 to 255.
func meanGray(picture image.Image, corner image.Point) (mean float64) {
	for i := range block * block {
		mean += float64(color.GrayModel.Convert(picture.At(corner.X+i%block, corner.Y+i/block)).(color.Gray).Y) / (block * block)
	}
	return mean
}

func TestBrowserAndRsvgAgree(t *testing.T) {
	const columns, tolerance = 4, 16
	short.Skip(t, "a real browser")
	program, err := exec.LookPath("rsvg-convert")
	if err != nil {
		t.Skip("no rsvg-convert on this host")
	}
	names, files := pictures(t)
	var converted []image.Image
	pitch := 0
	for _, file := range files {
		cmd := exec.Command(program)
		cmd.Stdin = bytes.NewReader(file)
		data, err := cmd.Output()
		converted = append(converted, decode(t, data, err))
		pitch = max(pitch, converted[len(converted)-1].Bounds().Dy())
	}
	corner := func(i int) image.Point { return image.Pt(i%columns*chart.Wide, i/columns*pitch) }
	page := "<!doctype html>"
	for i, file := range files {
		page += fmt.Sprintf(`<img style="position:absolute;left:%dpx;top:%dpx" src="data:image/svg+xml;base64,%s">`, corner(i).X, corner(i).Y, base64.StdEncoding.EncodeToString(file))
	}
	ctx := browser.Open(t, page)
	browser.Do(t, ctx, browser.Media("screen", "dark"), chromedp.EmulateViewport(columns*chart.Wide, int64(corner(len(files)-1).Y+pitch)))
	data, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	shot := decode(t, data, err)
	for i, picture := range converted {
		worst, darkest := 0.0, 255.0
		for y := 0; y+block <= picture.Bounds().Dy(); y += block {
			for x := 0; x+block <= picture.Bounds().Dx(); x += block {
				gray := meanGray(picture, image.Pt(x, y))
				worst, darkest = max(worst, math.Abs(gray-meanGray(shot, corner(i).Add(image.Pt(x, y))))), min(darkest, gray)
			}
		}
		if worst > tolerance || darkest > 255-tolerance {
			t.Errorf("%s: a block differs by %.0f of 255, and the darkest has %.0f", names[i], worst, darkest)
		}
	}
}

// inspect lists what is wrong with the page's charts.
const inspect = `(() => {
const outside = (a, b) => a.left < b.left || a.right > b.right || a.top < b.top || a.bottom > b.bottom;
for (const svg of document.querySelectorAll("svg")) {
  const frame = svg.getBoundingClientRect();
  const texts = [...svg.querySelectorAll("text")].filter(e => !e.closest(".tip")).map(e => ({text: e.textContent, box: e.getBoundingClientRect()}));
  texts.forEach((a, i) => {
    if (outside(a.box, frame) || a.text.includes("…")) faults.push("cut: " + a.text);
    for (const b of texts.slice(0, i)) {
      const shared = (low, high) => Math.min(a.box[high], b.box[high]) - Math.max(a.box[low], b.box[low]);
      if (shared("left", "right") > 1 && shared("top", "bottom") > 3) faults.push("overprinted: " + a.text + " and " + b.text);
    }
  });
  for (const hit of svg.querySelectorAll(".hit")) {
    const tip = hit.querySelector(".tip"), shown = () => getComputedStyle(tip).display !== "none", before = shown();
    hit.focus({preventScroll: true});
    if (before || !shown() || hit.tabIndex !== 0 || outside(tip.getBoundingClientRect(), frame)) faults.push("no tip: " + hit.ariaLabel);
  }
  for (const e of svg.querySelectorAll("[fill='#1a1d21'],[stroke='#0b0594']")) {
    const style = getComputedStyle(e);
    if (style.fill === "rgb(26, 29, 33)" || style.stroke === "rgb(11, 5, 148)") faults.push("light: " + e.outerHTML);
  }
}
return faults;
})()`

// No label is cut or overprinted, the keyboard reaches each tip, and the dark theme reaches each color.
func TestLayoutInBrowser(t *testing.T) {
	_, files := pictures(t)
	page := `<!doctype html><meta charset="utf-8"><style>` + chart.CSS + "</style>" + string(bytes.Join(files, nil)) + string(crowded(false).HTML()+crowded(true).HTML()) +
		string(chart.Bars(strings.Repeat("title ", 30), "", []chart.Bar{{Label: strings.Repeat("label ", 9), Text: "+1.0 ms", Value: 1, High: 2}, {Label: "b", Value: -1}}))
	ctx := browser.Open(t, page)
	browser.Do(t, ctx, browser.Media("screen", "dark"), chromedp.KeyEvent("\t"))
	if first := browser.Evaluate[string](t, ctx, "document.activeElement.ariaLabel"); first != "first hashiraft" {
		t.Errorf("Tab has reached %q", first)
	}
	if faults := browser.Evaluate[[]string](t, ctx, "document.activeElement.blur();"+inspect); len(faults) > 0 {
		t.Error(strings.Join(faults, "\n"))
	}
}

func TestLinesDiffer(t *testing.T) {
	names := []string{"hashiraft", "hashiraft", "a", "b", "c", "d", "e", "f", "g", "h", "i"}
	lines := chart.Lines(names)
	if own, _ := chart.Look("hashiraft"); lines[0].Colour != own || len(results.Distinct(lines, func(c chart.Curve) string { return c.Colour })) != len(names) {
		t.Errorf("%+v", lines)
	}
}
