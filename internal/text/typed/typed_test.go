package typed

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"
)

func check[T comparable](t *testing.T, parse func(string) (T, error), good map[string]T, bad ...string) {
	t.Helper()
	for s, want := range good {
		if got, err := parse(s); err != nil || got != want {
			t.Errorf("%q: got %v, %v; want %v", s, got, err, want)
		}
	}
	for _, s := range append(bad, "", "x", "NaN", "Inf", "1,5") {
		if got, err := parse(s); err == nil || !strings.Contains(err.Error(), "expected ") {
			t.Errorf("%q: got %v, %v; want an error that states what is allowed", s, got, err)
		}
	}
}

func TestBool(t *testing.T) {
	check(t, Bool, map[string]bool{"1": true, "Yes": true, "TRUE": true, "t": true, " on ": true, "0": false, "no": false, "False": false, "OFF": false}, "2")
}

func TestCount(t *testing.T) {
	check(t, Count, map[string]int64{"0": 0, "-1": -1, "10k": 10_000, "2M": 2e6, "1.5 K": 1500, "150_000": 150_000, "1e5": 1e5,
		"0x10": 16, "010": 8, "08": 8, "9007199254740993.0": 9007199254740993}, "1.5", "1e30", "1e999", "k", "1__0k", "10kk", "1 0")
}

func TestRate(t *testing.T) {
	check(t, Rate, map[string]int64{"5000": 5000, "150k": 150_000, "1.005k": 1005, "5m": 5e6, "150_000": 150_000, "1e5": 1e5, "010": 10,
		"150.000": 150, "2k/s": 2000, "2k req/s": 2000, ".5k": 500, "5.": 5, "5.0001": 5, "100M": MaxRate}, "0", "-5", "1.5", "101M", "0x10", "5/min")
	if _, err := Rate("150,000"); err == nil || !strings.Contains(err.Error(), "comma") {
		t.Errorf("150,000: %v", err)
	}
}

func TestSize(t *testing.T) {
	check(t, Size, map[string]int64{"0": 0, "64": 64, "064": 64, "64B": 64, "16k": 16 << 10, "1KiB": 1024, "1 MiB": 1 << 20, "1m": 1 << 20, "1.5k": 1536}, "-1", "0.5", "1q", "1e20")
}

func TestShare(t *testing.T) {
	check(t, Share, map[string]float64{"0": 0, "1": 1, "0.9": 0.9, "90%": 0.9, "0.7 %": 0.007, "1e-3": 0.001, "100%": 1}, "90", "101%", "-1%", "%", "NaN%")
}

func TestDuration(t *testing.T) {
	check(t, Duration, map[string]time.Duration{"0": 0, "1.5s": 1500 * time.Millisecond, "1.5": 1500 * time.Millisecond, "1e1": 10 * time.Second,
		"500 MS": 500 * time.Millisecond, "2 min": 2 * time.Minute, "1m 30s": 90 * time.Second, "390µs": 390 * time.Microsecond,
		"2hrs": 2 * time.Hour, "1d": 24 * time.Hour, "1.5 Days": 36 * time.Hour, "1d12h": 36 * time.Hour, "1 day 2 hrs": 26 * time.Hour}, "-1s", "-1", "1e30", "1 0s", "s",
		"d", "-1d", "1d 2d", "1d12", "2h 1d", "1,5d", "200000d",
		"2ms 60ms 60ms", "2 ms 60 ms", "1s\t2 sec", "500ms 1s")
}

func TestValues(t *testing.T) {
	for s, want := range map[string]string{"2ms 60ms\u00a0 60ms": "2ms|60ms|60ms", " 2 ms, 60 µs .5 s ": "2 ms|60 µs|.5 s", "0 0 0 5ms": "0|0|0|5ms",
		"64 : 90 % 4 KiB: 10%": "64 : 90 %|4 KiB: 10%", "1k req/s 2k": "1k req/s|2k", "1,,2,": "1||2|", "": ""} {
		if got := strings.Join(Values(s), "|"); got != want {
			t.Errorf("%q: got %q, want %q", s, got, want)
		}
	}
}

func TestChoice(t *testing.T) {
	choose := func(s string) (string, error) { return Choice(s, "closed", "open") }
	check(t, choose, map[string]string{"OPEN": "open", " Closed": "closed"}, "o")
	if _, err := choose("opne"); err == nil || err.Error() != "expected closed or open; did you mean open?" {
		t.Errorf("opne: %v", err)
	}
}

func TestAmbiguous(t *testing.T) {
	for s, want := range map[string]string{"150.000": "read as 150 ", "1.500": "write 1500 ", "010": "octal", "16kB": "1024"} {
		if got := Ambiguous(s); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q in it", s, got, want)
		}
	}
	for _, s := range []string{"", "150", "0.001", "1.005k", "1.500s", "1500.000", "1.5", "0", "07", "1KiB", "10.0.0.100"} {
		if got := Ambiguous(s); got != "" {
			t.Errorf("%q: %s", s, got)
		}
	}
}

func TestNearest(t *testing.T) {
	among := []string{"CLUSTER", "NODE1", "RATE", "RATES", "MAX_INFLIGHT", "A"}
	for word, want := range map[string]string{"CLUSTR": "CLUSTER", "NODE_1": "NODE1", "RAET": "RATE", "rates": "RATES", "max-inflight": "MAX_INFLIGHT", "B": "", "": "", "HOME": ""} {
		if got := Nearest(word, among); got != want {
			t.Errorf("%q: got %q, want %q", word, got, want)
		}
	}
}

// Whatever package flag accepts keeps its value, and no parser leaves its range.
func FuzzValues(f *testing.F) {
	for _, s := range []string{"10k", "0x1p-2", "1e5", "1m30s", "90%", "0b11", "T", "1_0", "106751d24h", "1d 2h"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		n, err := Count(s)
		if want, old := strconv.ParseInt(s, 0, 64); old == nil && (err != nil || n != want) {
			t.Errorf("Count = %d, %v; want %d", n, err, want)
		}
		d, err := Duration(s)
		if want, old := time.ParseDuration(s); d < 0 || old == nil && want >= 0 && (err != nil || d != want) {
			t.Errorf("Duration = %v, %v; want %v", d, err, want)
		}
		if r, err := Rate(s); err == nil && (r < 1 || r > MaxRate) {
			t.Errorf("Rate = %d", r)
		}
		if v, err := Share(s); err == nil && !(v >= 0 && v <= 1) {
			t.Errorf("Share = %v", v)
		}
		if n, _ := Size(s); n < 0 {
			t.Errorf("Size = %d", n)
		}
	})
}

func TestUngroup(t *testing.T) {
	for s, want := range map[string]string{"1 000 000 us": "1000000 us", "1 500us": "1500us", "500 1000 200": "500 1000 200", "1k 200": "1k 200", "5 10ms": "5 10ms"} {
		if got := Ungroup(s); got != want {
			t.Errorf("%q: got %q, want %q", s, got, want)
		}
	}
}

func TestBlameComma(t *testing.T) {
	other := errors.New("other")
	for s, want := range map[string]string{"3,000 IOPS": "as 3000", "rate>1,000,000": "as 1000000", "p99<1,5ms": "as 1.5", "0,125ms": "as 0.125",
		"gp3,500iops": "other", "1,2,3": "other", "1ms,2ms": "other"} {
		if err := BlameComma(s, other); !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", s, err, want)
		}
	}
}
