package record

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestParseSizeMix(t *testing.T) {
	for text, want := range map[string]string{
		"64:90,4k:10":              "64:90,4096:10",
		" 4 KiB : 1 , 64B : 9 ":    "64:90,4096:10",
		"64:0.9,4k:0.1":            "64:90,4096:10",
		"64:99.9%,1M:0.1%":         "64:999,1048576:1",
		"64:2,128:2,256:2":         "64:1,128:1,256:1",
		"64:5":                     "64:100",
		"64:90,4k":                 "SIZE:WEIGHT pairs",
		"64:90,":                   "SIZE:WEIGHT pairs",
		"64:0,5,4k:0,5":            "expected a weight",
		"64:90 4k:10":              "64:90,4096:10",
		"64:NaN,4k:1":              "expected a weight",
		"64:-1,4k:1":               "expected a weight",
		"x:1,4k:1":                 "a size in bytes",
		"2G:1,4k:1":                "too large",
		"1k:1,1024:1":              "appears twice",
		"64:80%,4k:10%":            "add up to 90",
		"64:90%,4k:10":             "or none",
		"64:1000000,4k:0.5":        "one in a million",
		strings.Repeat("1:1,", 16): "at most 16",
	} {
		if m, err := ParseSizeMix(text); err == nil && m.String() != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, %v; want %s", text, m, err, want)
		}
	}
}

// Order and scale do not change a mix, and evenly spaced draws pick each size by its weight.
func TestSizeMixProperties(t *testing.T) {
	r := rand.New(rand.NewPCG(48, 2))
	for range 300 {
		weights, total, bytes, scale := map[int]int{}, 0, 0, 1+r.IntN(1000)
		var plain, scaled []string
		for i := range 1 + r.IntN(maxMixParts) {
			size, weight := 1000*i+r.IntN(1000), 1+r.IntN(50)
			weights[size], total, bytes = weight, total+weight, bytes+size*weight
			plain, scaled = append(plain, fmt.Sprint(size, ":", weight)), append(scaled, fmt.Sprint(size, ":", float64(weight*scale)/100))
		}
		r.Shuffle(len(scaled), func(i, j int) { scaled[i], scaled[j] = scaled[j], scaled[i] })
		m, err := ParseSizeMix(strings.Join(plain, ","))
		same, err2 := ParseSizeMix(strings.Join(scaled, ","))
		if err != nil || err2 != nil || m.String() != same.String() || m.Mean() != (bytes+total-1)/total {
			t.Fatalf("%v is %v, %v; %v is %v, %v", plain, m, err, scaled, same, err2)
		}
		step := math.MaxUint64 / uint64(total)
		for i := range uint64(total) {
			weights[m.Pick(i*step+step/2)]--
		}
		for size, left := range weights {
			if left != 0 {
				t.Fatalf("%v: %d bytes were picked %d times too seldom", m, size, left)
			}
		}
	}
}

func FuzzParseSizeMix(f *testing.F) {
	for _, seed := range []string{"64:90,4k:10", "1M:0.1%,8:99.9%", "0:1e6", "1:0.000001,2:0.0000015", ":", "1G:999999,0:1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		m, err := ParseSizeMix(text)
		if err != nil {
			if strings.ContainsAny(err.Error(), "\n\r\x1b") {
				t.Errorf("%q: the error is not one plain line: %q", text, err)
			}
			return
		}
		if again, err := ParseSizeMix(m.String()); err != nil || again.String() != m.String() {
			t.Errorf("%q is %v, which is read as %v, %v", text, m, again, err)
		}
		if smallest, largest := m.Range(); m.Pick(0) != smallest || m.Pick(math.MaxUint64) != largest || m.Mean() < smallest || m.Mean() > largest {
			t.Errorf("%v: picks %d to %d, mean %d", m, m.Pick(0), m.Pick(math.MaxUint64), m.Mean())
		}
	})
}

// A mix differs from each of its sizes, from its mean, and from another mix of the same sizes.
func TestSizeMixIsPartOfTheIdentity(t *testing.T) {
	mixed := &Run{Product: "x", Knobs: Knobs{Size: 4096, SizeMix: "64:90,4096:10"}}
	for _, k := range []Knobs{{Size: 64}, {Size: 4096}, {Size: mixed.Knobs.MeanSize()}, {Size: 4096, SizeMix: "64:50,4096:50"}} {
		other := &Run{Product: "x", Knobs: k}
		if d := mixed.Identity().Differences(other.Identity()); len(d) != 1 || d[0].Name != "size" || BenchLine(mixed) == BenchLine(other) {
			t.Errorf("%+v: differences %v, %s", k, d, BenchLine(other))
		}
	}
}
