package recheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/study/compare"
	"raftrig/internal/study/hostspeed"
)

// The figure is 20 ±0.25 ms, of which 1 ms is CPU time on a host with a calibration of 300 us.
func TestHostShare(t *testing.T) {
	for _, c := range []struct {
		name          string
		us            []float64
		ms            float64
		outcome, text string
	}{
		{"an equal host widens nothing", []float64{300, 300}, 20.3, disagrees, "19.75..20.25"},
		{"slower host", []float64{600, 600}, 21, agrees, "share of p50 ms, cross-region: a +1.00"},
		{"slower host and an added sync", []float64{600, 600}, 23, disagrees, "2.00 times the 300 us"},
		{"the range moves", []float64{600, 600}, 20, disagrees, "20.25..21.75"},
		{"faster host", []float64{150, 150}, 19.5, agrees, "a -0.50"},
		{"a disturbed calibration excuses nothing", []float64{900, 300}, 22, disagrees, "a +0.00"},
		{"one short calibration blames no product", []float64{300, 600, 600, 600}, 21, agrees, "range 300 to 600 us"},
		{"far slower host", []float64{1500, 1500}, 26, inconclusive, "could hide an added sync"},
		{"one calibration failed", []float64{600, 0}, 21, agrees, "a +1.00"},
		{"both failed", []float64{0, 0}, 21, disagrees, "a calibration is missing"},
	} {
		f := figure("a", latency)
		f.Rate, f.Low, f.High, f.Host = 200, 19.75, 20.25, &Host{Published: hostspeed.Calibration{WriteUS: 300}, CPUMS: 1}
		invalid, calls := "others", 0 // the repeat must not move the range a second time
		Run(t.Context(), []*Figure{f}, func(args []string) ([]byte, error) {
			if !slices.Contains(args, "ONLY=light") {
				t.Errorf("ran %q", args)
			}
			reply := strings.Replace(p50("a", c.ms, invalid), "moderate", "light", 1)
			invalid = ""
			return []byte("[" + reply + "]"), nil
		}, func(context.Context) (hostspeed.Calibration, error) {
			calls++
			return hostspeed.Calibration{WriteUS: c.us[calls%len(c.us)]}, nil
		})
		var out strings.Builder
		if err := render.Write(&out, "text", Report([]*Figure{f})); err != nil || f.Outcome != c.outcome || !strings.Contains(out.String(), c.text) {
			t.Errorf("%s: %v\n%s", c.name, err, &out)
		}
	}
}

// Whatever the tolerance and the share, no result that would agree still does with 2 ms more.
func TestAnAddedSyncNeverAgrees(t *testing.T) {
	for _, tolerance := range []float64{0.25, 1, 3} {
		for _, us := range []float64{100, 300, 660, 1500} {
			outcome := func(ms float64) string {
				f := figure("a", latency)
				f.Low, f.High, f.Host = 20-tolerance, 20+tolerance, &Host{Published: hostspeed.Calibration{WriteUS: 300}, CPUMS: 1}
				f.take(result{Result: compare.Result{Light: &compare.Measurement{Timing: results.Timing{P50US: 1e3 * ms}}}})
				f.judge(calibrations{{WriteUS: us}})
				return f.Outcome
			}
			for ms := 15.0; ms < 30; ms += 0.125 {
				if outcome(ms) == agrees && outcome(ms+2) == agrees {
					t.Errorf("±%v, %v us: %v ms agrees with an added sync too", tolerance, us, ms)
				}
			}
		}
	}
}

func TestTheHostAloneReversesNoOrder(t *testing.T) {
	heavy := &Figure{Kind: latency, Published: 4, Measured: 5, Host: &Host{ShareMS: 1}}
	lean := &Figure{Kind: latency, Published: 4.3, Measured: 4.6, Host: &Host{ShareMS: 0.3}}
	if pairs := ranked([]*Figure{heavy, lean}); pairs != nil {
		t.Errorf("%+v", pairs)
	}
}

func TestASingleCoreAddsTheSecondFollower(t *testing.T) {
	for cores, want := range map[int]float64{1: 2, 2: 1, 16: 1} {
		f := Figure{Host: &Host{Published: hostspeed.Calibration{WriteUS: 300, Cores: 2}, CPUMS: 1, FollowerMS: 0.5}}
		if f.moveTo(calibrations{{WriteUS: 600, Cores: cores}}); f.Host.ShareMS != want {
			t.Errorf("%d cores: %+v", cores, f.Host)
		}
	}
}

// Three of 33 figures are under a tenth, but chance rarely selects several of one product.
func TestOneSlowerProductFails(t *testing.T) {
	for wrong, want := range map[[3]int]error{{0, 1, 2}: ErrProduct, {0, 1, 3}: ErrProduct, {0, 3, 6}: nil} {
		var all []*Figure
		for i := range 33 {
			all = append(all, &Figure{Product: fmt.Sprint(i / 3), Kind: latency, Outcome: agrees})
		}
		for _, i := range wrong {
			all[i].Outcome = disagrees
		}
		if err := Conclude(all); !errors.Is(err, want) {
			t.Errorf("%v: %v", wrong, err)
		}
	}
}
