package chart

import (
	"fmt"
	"math"
	"testing"
)

func TestTicks(t *testing.T) {
	for _, c := range []struct {
		s    Scale
		n    int
		want string
	}{
		{Scale{Min: 0, Max: 145000}, 10, "[0 20000 40000 60000 80000 100000 120000 140000]"},
		{Scale{Min: 295, Max: 405}, 5, "[300 350 400]"},
		{Scale{Min: 400, Max: 14000, Log: true}, 4, "[500 1000 2000 5000 10000]"},
		{Scale{Min: 300, Max: 31000, Log: true}, 4, "[300 1000 3000 10000 30000]"},
		{Scale{Min: 380, Max: 1660, Log: true}, 4, "[400 500 600 700 800 900 1000 1500]"},
		{Scale{Min: 1e-3, Max: 1e6, Log: true}, 4, "[0.001 0.01 0.1 1 10 100 1000 10000 100000 1e+06]"},
		// Too narrow for round digits.
		{Scale{Min: 501, Max: 549, Log: true}, 4, "[520 540]"},
	} {
		var got []float64
		for _, v := range c.s.Ticks(c.n) {
			got = append(got, math.Round(v*1e6)/1e6)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%+v: %v, want %s", c.s, got, c.want)
		}
	}
}
