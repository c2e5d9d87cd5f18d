package model

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// Worked by hand from S 400,000, C 160,000 (75,000 asleep), D 2 and the framing.
func TestOptions(t *testing.T) {
	type option struct {
		changes, bound string
		peak           int
		regime         Regime
	}
	for _, c := range []struct {
		what  string
		p     Path
		rate  float64
		jumbo Jumbo
		want  []option
	}{
		{"128 B at 1408, published framing: 8 a datagram, 10 under one header", Leader(128, 0, Reference), 800e3, JumboNo, []option{
			{"kernel-bypass driver", "append thread", 2e6, Safe},
			{"sleep when idle", "sender thread", 325_000 / 2 * 8, Safe},
			{"10 requests per message", "sender thread", 240_000 / 2 * 10, Safe},
		}},
		// A message is 1408 B and a fifth of 66 to two followers and back to the
		// client: 34,109 bits; 6 under one header are 8128 B and 66: 196,656 bits.
		{"1344 B at 8192: 5 a datagram", Leader(1344, 0, Driver), 500e3, JumboYes, []option{
			{"sleep when idle + network of 25 Gbit/s", "network", 732_948, Safe},
			{"network of 25 Gbit/s + kernel-bypass driver", "network", 732_948, Safe},
			{"6 requests per message + network of 25 Gbit/s", "sender thread", 240_000 / 2 * 6, Safe},
			{"network of 25 Gbit/s", "sender thread", 240_000 / 2 * 5, Knee},
			{"6 requests per message", "network", 305_101, Saturated},
			{"sleep when idle", "network", 293_179, Saturated},
			{"kernel-bypass driver", "network", 293_179, Saturated},
		}},
		// 1368 B are left for messages, 1344 for whole frames. 8 x 3 x (704 + 66) =
		// 18,480 bits.
		{"668 B at 1408, published framing: two under one header are too long", Leader(668, 0, Reference), 150e3, JumboNo, []option{
			{"kernel-bypass driver", "network", 541_125, Safe},
			{"sleep when idle", "sender thread", 325_000 / 2, Knee},
		}},
		// 8 x 3 x (4064 + 3 x 66) = 102,288 bits a message.
		{"4000 B at 1408: 3 fragments, nothing to pack", Leader(4000, 0, Driver), 30e3, JumboNo, []option{
			{"kernel-bypass driver", "network", 97_763, Safe},
			{"sleep when idle", "sender thread", 325_000 / 2 / 3, Safe},
		}},
	} {
		a, err := Advise(c.p, load(c.rate), DefaultLimits, c.jumbo)
		if err != nil {
			t.Fatal(err)
		}
		var got []option
		for _, o := range a.Options {
			got = append(got, option{o.Changes, o.Bound, int(o.Peak), o.Regime})
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n%+v, want\n%+v", c.what, got, c.want)
		}
	}
}

// Whatever the hosts: no option makes it worse, the most comes first, a
// combination brings more than its parts, and the limit that is named is the one
// whose rise raises the peak.
func TestOptionsHold(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	logarithmic := func(from, decades float64) float64 { return from * math.Pow(10, decades*random.Float64()) }
	raise := map[string]func(*rig){
		"sender thread": func(r *rig) { r.S += (r.S - r.C) / 100 },
		"append thread": func(r *rig) { r.Append *= 1.01 },
		"network":       func(r *rig) { r.Network *= 1.01 },
	}
	for range 5000 {
		p := Leader(random.IntN(10_000), 0, []Frame{Reference, Driver}[random.IntN(2)])
		p.S, p.D = logarithmic(1e5, 2), 1+random.IntN(6)
		p.C = p.S * random.Float64()
		limits := Limits{logarithmic(1e5, 3), logarithmic(1, 2)}
		rate := logarithmic(1e4, 5)
		a, err := Advise(p, load(rate), limits, []Jumbo{JumboYes, JumboUncertain, JumboNo}[random.IntN(3)])
		if err != nil {
			t.Fatal(err)
		}
		if _, err := json.Marshal(a); err != nil {
			t.Fatal(err)
		}
		if (a.Alone.Regime == Safe) != (len(a.Options) == 0) {
			t.Fatalf("%+v: %d options", a.Alone, len(a.Options))
		}
		alone := map[string]float64{}
		for _, o := range a.Options {
			alone[o.Changes] = o.Peak
		}
		for i, o := range a.Options {
			if o.Peak < a.Alone.Peak*(1-1e-9) || i > 0 && o.Peak > a.Options[i-1].Peak {
				t.Fatalf("%+v: %+v of %+v", p, o, a)
			}
			for part := range strings.SplitSeq(o.Changes, " + ") {
				if part != o.Changes && (alone[part] == 0 || alone[part] >= o.Peak) {
					t.Fatalf("%+v brings no more than %s: %+v", o, part, a)
				}
			}
		}
		p.MTU = a.MTU
		r := rig{p, limits, 1}
		for _, c := range append(a.Changes, Change{apply: func(*rig) {}}) {
			changed := r
			c.apply(&changed)
			o := changed.at(rate)
			for name, raise := range raise {
				raised := changed
				raise(&raised)
				if more := raised.at(rate).Peak > o.Peak; more != (name == o.Bound) {
					t.Fatalf("%+v, %s: the %s is named, a higher %s raises the peak: %v", changed, c.Name, o.Bound, name, more)
				}
			}
		}
	}
}
