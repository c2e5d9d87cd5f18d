package chart

import (
	"fmt"
	"html/template"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Widths of a chart in pixels: for a page and a file, and for a phone.
const (
	Wide   = 860
	Narrow = 380
)

const (
	margin    = 10
	rowHeight = 18
)

// figure is anything that draws itself from a y, and returns the y below it.
type figure struct {
	title, desc string
	draw        func(d *drawing, top float64) float64
}

func (f figure) html() template.HTML { return f.inline("wide", Wide) + f.inline("narrow", Narrow) }

// inline is a group, because the points of an image are hidden from screen readers.
func (f figure) inline(class string, width float64) template.HTML {
	return template.HTML(f.element("chart "+class, "group", width, (*drawing).focusableTips))
}

func (f figure) file(width float64) []byte {
	return []byte(f.element("chart", "img", width, (*drawing).hoverTips))
}

func (f figure) element(class, role string, width float64, tips func(*drawing)) string {
	d := &drawing{width: width - 2*margin}
	d.height = f.draw(d, 0)
	tips(d)
	size := fmt.Sprintf(`width="%s" height="%s"`, px(width), px(math.Ceil(d.height)+2*margin))
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" class="%s" viewBox="%d %[2]d %s %s" %s font-family="Liberation Sans, Arial, Helvetica, sans-serif" font-size="%s" role="%s">`+
		`<title>%s</title><desc>%s</desc><rect x="%[2]d" y="%[2]d" %[5]s fill="%[10]s"/>%s</svg>`+"\n",
		class, -margin, px(width), px(math.Ceil(d.height)+2*margin), size, px(plain.size), role, escape(f.title), escape(f.desc), light("paper"), d.String())
}

// drawing is the inside of an SVG element, in pixels from its top left corner.
type drawing struct {
	strings.Builder
	width, height float64
	tips          []tip
	// taken has the marks and labels that a further label should avoid.
	taken []box
}

// px writes a tenth of a pixel.
func px(v float64) string {
	if !(v >= 0 && v < 1e9) {
		return strconv.FormatFloat(math.Round(v*10)/10, 'f', -1, 64)
	}
	tenths := int64(math.Round(v * 10)) // integers are several times faster, and a page has millions
	text := strconv.AppendInt(make([]byte, 0, 12), tenths/10, 10)
	if tenths%10 > 0 {
		text = append(text, '.', '0'+byte(tenths%10))
	}
	return string(text)
}

func (d *drawing) path(look, colour, steps string) {
	if steps != "" {
		fmt.Fprintf(d, `<path d="%s" fill="none" stroke="%s"%s/>`, steps, light(colour), strokes[look])
	}
}

func (d *drawing) line(look, colour string, x1, y1, x2, y2 float64) {
	d.path(look, colour, "M"+px(x1)+","+px(y1)+" "+px(x2)+","+px(y2))
}

func (d *drawing) rect(b box, colour, attributes string) {
	fmt.Fprintf(d, `<rect x="%s" y="%s" width="%s" height="%s" fill="%s"%s/>`, px(b.left), px(b.top), px(b.right-b.left), px(b.bottom-b.top), light(colour), attributes)
}

func (d *drawing) area(b box, colour string) { d.rect(b, colour, ` fill-opacity=".14"`) }

func (d *drawing) free(b box) bool { return !slices.ContainsFunc(d.taken, b.overlaps) }

// tip has the values of a mark.
type tip struct {
	x, y float64
	text string
}

func (t tip) target() string {
	return fmt.Sprintf(`<circle cx="%s" cy="%s" r="10" fill-opacity="0">`, px(t.x), px(t.y))
}

func (d *drawing) hoverTips() {
	for _, t := range d.tips {
		fmt.Fprintf(d, `%s<title>%s</title></circle>`, t.target(), escape(t.text))
	}
}

// focusableTips are hidden until CSS shows one. They come last, so that nothing covers it.
func (d *drawing) focusableTips() {
	const widest, padding, distance = 340, 6, 14
	for _, t := range d.tips {
		fmt.Fprintf(d, `<g class="hit" tabindex="0" role="img" aria-label="%s">%s</circle><g class="tip" display="none">`, escape(t.text), t.target())
		inner := min(plain.width(t.text), widest, d.width-2*padding)
		width, height := inner+2*padding, float64(len(plain.wrap(t.text, inner)))*plain.lineHeight()+2*padding
		left, top := d.centered(t.x, width)-width/2, t.y-distance-height
		if top < 0 {
			top = max(0, min(t.y+distance, d.height-height))
		}
		d.rect(box{left, top, left + width, top + height}, "paper", fmt.Sprintf(` stroke="%s" rx="3"`, light("muted")))
		d.paragraph(plain, "ink", left+padding, top+padding, inner, t.text)
		d.WriteString("</g></g>")
	}
}
