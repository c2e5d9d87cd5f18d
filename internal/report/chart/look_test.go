package chart

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/catalog"
)

// Built-in products look different, also when there are more of them than colours.
func TestLook(t *testing.T) {
	own := map[string]bool{}
	for _, p := range catalog.Products {
		colour, _ := Look(p.Name)
		own[colour] = true
	}
	if len(own) != min(productColours, len(catalog.Products)) {
		t.Errorf("%d products share %d colours", len(catalog.Products), len(own))
	}
	before := catalog.Products
	t.Cleanup(func() { catalog.Products = before })
	catalog.Products = slices.Concat(before, []catalog.Product{{Name: "a"}, {Name: "b"}, {Name: "c"}})
	seen := map[string]string{}
	for _, p := range catalog.Products {
		key := fmt.Sprint(Look(p.Name))
		if seen[key] != "" {
			t.Errorf("%s looks like %s", p.Name, seen[key])
		}
		seen[key] = p.Name
	}
}

// Texts have a contrast of 4.5 to the paper, and what is drawn one of 3, as WCAG
// 2 asks. Thin lines fade on dark paper, so there they have the contrast of text.
func TestContrast(t *testing.T) {
	luminance := func(rgb uint32) float64 {
		sum := 0.0
		for i, weight := range []float64{0.2126, 0.7152, 0.0722} {
			v := float64(rgb>>(16-8*i)&0xff) / 255
			if v <= 0.04045 {
				v /= 12.92
			} else {
				v = math.Pow((v+0.055)/1.055, 2.4)
			}
			sum += weight * v
		}
		return sum
	}
	contrast := func(a, b uint32) float64 {
		x, y := luminance(a), luminance(b)
		return (max(x, y) + 0.05) / (min(x, y) + 0.05)
	}
	// The first scheme is the light one.
	schemes := strings.Split(CSS, ":root")[1:]
	if len(schemes) != 2 {
		t.Fatalf("%d schemes", len(schemes))
	}
	for i, scheme := range schemes {
		var paper uint32
		for _, c := range regexp.MustCompile(`--(\w+):#(\w{6})`).FindAllStringSubmatch(scheme, -1) {
			rgb, err := strconv.ParseUint(c[2], 16, 32)
			if err != nil {
				t.Fatal(err)
			}
			least := []float64{3, 4.5}[i]
			switch c[1] {
			case "paper":
				paper = uint32(rgb)
				continue
			case "ink", "muted", "bad":
				least = 4.5
			case "grid":
				continue
			}
			if got := contrast(uint32(rgb), paper); got < least {
				t.Errorf("scheme %d, %s: contrast %.2f, want %v", i, c[1], got, least)
			}
		}
	}
}

// Products can be told apart by those who do not see red, or not green: in OKLab, as Machado,
// Oliveira and Fernandes (2009) have what they see. What failed looks like no product.
func TestColourBlind(t *testing.T) {
	type colour [3]float64
	times := func(m [3]colour, c colour) (out colour) {
		for i, row := range m {
			for j, v := range row {
				out[i] += v * c[j]
			}
		}
		return out
	}
	seen := map[string][3]colour{
		"all":      {{1, 0, 0}, {0, 1, 0}, {0, 0, 1}},
		"no red":   {{0.152286, 1.052583, -0.204868}, {0.114503, 0.786281, 0.099216}, {-0.003882, -0.048116, 1.051998}},
		"no green": {{0.367322, 0.860646, -0.227968}, {0.280085, 0.672501, 0.047413}, {-0.011820, 0.042940, 0.968881}},
	}
	lab := func(rgb colour) colour {
		lms := times([3]colour{{0.4122214708, 0.5363325363, 0.0514459929}, {0.2119034982, 0.6806995451, 0.1073969566}, {0.0883024619, 0.2817188376, 0.6299787005}}, rgb)
		for i, v := range lms {
			lms[i] = math.Cbrt(v)
		}
		return times([3]colour{{0.2104542553, 0.7936177850, -0.0040720468}, {1.9779984951, -2.4285922050, 0.4505937099}, {0.0259040371, 0.7827717662, -0.8086757660}}, lms)
	}
	for i, scheme := range strings.Split(CSS, ":root")[1:] {
		palette := map[string]colour{}
		for _, c := range regexp.MustCompile(`--(p\d+|bad):#(\w\w)(\w\w)(\w\w)`).FindAllStringSubmatch(scheme, -1) {
			var rgb colour
			for j, hex := range c[2:] {
				v, _ := strconv.ParseUint(hex, 16, 8)
				rgb[j] = math.Pow((float64(v)/255+0.055)/1.055, 2.4)
			}
			palette[c[1]] = rgb
		}
		if len(palette) != productColours+1 {
			t.Fatalf("scheme %d has %d colours", i, len(palette))
		}
		for who, m := range seen {
			for a, x := range palette {
				for b, y := range palette {
					p, q := lab(times(m, x)), lab(times(m, y))
					if d := math.Hypot(math.Hypot(p[0]-q[0], p[1]-q[1]), p[2]-q[2]); a < b && d < 0.065 {
						t.Errorf("scheme %d, who sees %s: %s and %s are %.3f apart", i, who, a, b, d)
					}
				}
			}
		}
	}
}
