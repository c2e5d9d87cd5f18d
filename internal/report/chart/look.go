package chart

import (
	_ "embed"
	"fmt"
	"hash/fnv"
	"io"
	"slices"
	"strings"

	"raftrig/internal/catalog"
)

type colour struct{ name, light, dark string }

// palette has distinct light values, because CSS finds an element's dark one by them.
var palette = []colour{
	{"paper", "#ffffff", "#15181c"},
	{"ink", "#1a1d21", "#e8eaed"},
	{"muted", "#5b6470", "#a5adb8"},
	{"grid", "#e3e6ea", "#2d333b"},
	{"bad", "#c8102e", "#ff6b6b"},
	{"p0", "#3778cf", "#5388c2"},
	{"p1", "#d5795f", "#ffc980"},
	{"p2", "#2c6e3e", "#78d7b7"},
	{"p3", "#a87b0f", "#dffe1a"},
	{"p4", "#113312", "#10a85f"},
	{"p5", "#0b0594", "#7b9aff"},
	{"p6", "#641cb8", "#ff9b2e"},
	{"p7", "#339eb8", "#07b4d0"},
	{"p8", "#ab4284", "#cb88a8"},
	{"p9", "#840a4b", "#eba4ff"},
	{"p10", "#480059", "#a366ef"},
}

// productColours is the number of p0, p1 and so on.
const productColours = 11

func light(name string) string {
	if i := slices.IndexFunc(palette, func(c colour) bool { return c.name == name }); i >= 0 {
		return palette[i].light
	}
	return light("ink")
}

//go:embed chart.css
var tipCSS string

// CSS is the style of a page with charts. It defines a variable for each color, such as --ink and --p0,
// in a light and a dark theme. A class such as in-p0 sets --c to one of them.
var CSS = css()

func css() string {
	var lights, darks, rules strings.Builder
	for _, c := range palette {
		fmt.Fprintf(&lights, "--%s:%s;", c.name, c.light)
		fmt.Fprintf(&darks, "--%s:%s;", c.name, c.dark)
		fmt.Fprintf(&rules, `.in-%[1]s{--c:var(--%[1]s)}svg.chart [fill="%[2]s"]{fill:var(--%[1]s)}svg.chart [stroke="%[2]s"]{stroke:var(--%[1]s)}`+"\n", c.name, c.light)
	}
	return ":root{" + lights.String() + "}\n@media screen and (prefers-color-scheme:dark){:root{" + darks.String() + "}}\n" + rules.String() + tipCSS
}

// markers by number from 1: corners around the middle. The first is a circle.
var markers = []string{
	1: "m-3.9,0a3.9,3.9 0 1 0 7.8,0a3.9,3.9 0 1 0 -7.8,0z",
	2: "m-3.6,-3.6h7.2v7.2h-7.2z",
	3: "m0,-5l4.6,8.6h-9.2z",
	4: "m0,-5.2l5.2,5.2l-5.2,5.2l-5.2,-5.2z",
	5: "m0,5l4.6,-8.6h-9.2z",
	6: "m-1.6,-4.8h3.2v3.2h3.2v3.2h-3.2v3.2h-3.2v-3.2h-3.2v-3.2h3.2z",
}

// Markers is the highest number of a marker.
const Markers = 6

// strokes are the attributes of each Curve.Look.
var strokes = map[string]string{
	"solid":      ` stroke-width="1.8"`,
	"dashed":     ` stroke-width="1.8" stroke-dasharray="6 4"`,
	"limit":      ` stroke-dasharray="2 3"`,
	"rule":       ` stroke-width="1.3" stroke-dasharray="10 3 2 3"`,
	"bar":        ` stroke-width="4"`,
	"fine":       ` stroke-width="1.3" stroke-linecap="round" stroke-linejoin="round"`,
	"fine light": ` stroke-width="1.3" stroke-linecap="round" stroke-linejoin="round" stroke-opacity=".65"`,
}

// Look returns a product's colour and marker. They do not depend on the runs, so they are
// the same in every chart. Built-in products take the colours in turn, and others one by their name.
func Look(product string) (colour string, marker int) {
	return lookAt(slotOf(product))
}

func slotOf(product string) int {
	if slot := slices.IndexFunc(catalog.Products, func(p catalog.Product) bool { return p.Name == product }); slot >= 0 {
		return slot
	}
	h := fnv.New32a()
	io.WriteString(h, product)
	return int(h.Sum32() >> 8)
}

func lookAt(slot int) (colour string, marker int) {
	return fmt.Sprintf("p%d", slot%productColours), 1 + slot%Markers
}

// Lines returns a solid curve without points for each product of one chart. It has the product's
// [Look], unless an earlier one has that colour and another is still free.
func Lines(products []string) (all []Curve) {
	for _, product := range products {
		c := Curve{Look: "solid"}
		for step := range productColours + 1 {
			c.Colour, c.Marker = lookAt(slotOf(product) + step)
			if !slices.ContainsFunc(all, func(earlier Curve) bool { return earlier.Colour == c.Colour }) {
				break
			}
		}
		all = append(all, c)
	}
	return all
}
