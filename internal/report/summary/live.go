package summary

import (
	"fmt"
	"strings"

	"raftrig/internal/text/plural"
	"raftrig/record"
)

// Target names what a run aims at: "100 threads" or "5000/s".
func Target(k record.Knobs) string {
	if k.Mode == record.OpenLoop {
		return k.RateText() + "/s"
	}
	return plural.Count(k.Threads, "thread")
}

// LiveLine is the report of one second: completions, and the mean latency of
// those answered, in microseconds, or a dash without any. What matters most comes first.
func LiveLine(product string, k record.Knobs, s record.Second) string {
	var b strings.Builder
	target := Target(k)
	if k.Mode != record.OpenLoop {
		target = fmt.Sprintf("threads=%d", k.Threads)
	}
	ofReplies := func(us float64) string {
		if s.OK == 0 {
			return "-"
		}
		return fmt.Sprintf("%.0f", us)
	}
	fmt.Fprintf(&b, "%s %s %s at qps=%d latency=%s", product, k.Mode, target, s.OK, ofReplies(s.MeanUS))
	if left := int(k.WarmupS+k.MeasureS) - s.Second - 1; k.MeasureS > 0 && left >= 0 {
		fmt.Fprintf(&b, " left=%ds", left)
	}
	for _, x := range []struct {
		name string
		n    int64
	}{{"failed", s.Failed}, {"lost", s.Lost}, {"dropped", s.Dropped}} {
		if x.n > 0 {
			fmt.Fprintf(&b, " %s=%d", x.name, x.n)
		}
	}
	fmt.Fprintf(&b, " max=%s lag_max=%.0f sent=%d in_flight=%d t=%ds %s", ofReplies(s.MaxUS), s.LagMaxUS, s.Sent, s.InFlight, s.Second+1, s.Phase)
	return b.String()
}
