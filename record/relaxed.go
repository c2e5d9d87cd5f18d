package record

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// defaultLimits are those of loadgen.DefaultLimits by flag name, with a duration in seconds.
var defaultLimits = map[string]float64{
	"max-off": 0.01, "max-queue": 0.005, "max-dropped": 0.001, "max-errors": 0.001,
	"max-lag-p50": 0.1, "max-lag-p99": 0.33, "max-little": 0.1, "min-spin-share": 0.95, "max-gc-pause": 500e-6,
	"max-others": 0.08, "max-stolen": 0.05, "max-throttled": 0.01, "max-away": 0.01,
}

// Relaxed lists the limits that were more lenient than by default, as in "max-others=1".
func (v Verdict) Relaxed() (relaxed []string) {
	for _, name := range slices.Sorted(maps.Keys(defaultLimits)) {
		text := v.Limits[name]
		limit, err := strconv.ParseFloat(text, 64)
		if err != nil {
			var d time.Duration
			d, err = time.ParseDuration(text)
			limit = d.Seconds()
		}
		lenient := +1
		if strings.HasPrefix(name, "min-") {
			lenient = -1
		}
		if err == nil && cmp.Compare(limit, defaultLimits[name]) == lenient {
			relaxed = append(relaxed, name+"="+text)
		}
	}
	return relaxed
}

// Word is the verdict as every output names it: "VALID", "VALID (relaxed limits)" or "INVALID".
func (v Verdict) Word() string {
	switch {
	case !v.Valid:
		return "INVALID"
	case v.Relaxed() != nil:
		return "VALID (relaxed limits)"
	}
	return "VALID"
}
