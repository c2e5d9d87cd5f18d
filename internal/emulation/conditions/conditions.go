// Package conditions reads the options that describe an emulated network and disk.
package conditions

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// Names are the options that Parse reads.
var Names = []string{"CONDITIONS", "ZONES", "RTT", "JITTER", "LOSS", "BANDWIDTH", "SYNC_LATENCY", "DISK", "CLIENT_AT"}

// Preset is a named deployment. docs/conditions.md has the sources of the values.
type Preset struct {
	Name      string
	RTT, Sync time.Duration
}

// Presets differ only in distance.
var Presets = []Preset{
	{"cross-zone", time.Millisecond, 2 * time.Millisecond},
	{"cross-region", 20 * time.Millisecond, 2 * time.Millisecond},
	{"continental", 60 * time.Millisecond, 2 * time.Millisecond},
}

// PresetNames lists the values of CONDITIONS.
func PresetNames() (names []string) {
	for _, p := range Presets {
		names = append(names, p.Name)
	}
	return names
}

const (
	maxDelay = 10 * time.Second
	maxLoss  = 0.5
	// Below minBits a single packet takes longer than an election.
	minBits, maxBits = 100e3, 400e9
)

var (
	decimalComma    = lazyre.New(`(?:^|[\s,])(\d+),(\d+ ?\pL+)`)
	fractionalLimit = lazyre.New(`(?i)(\d+\.\d+)(?:iops|[kmg]i?b)`)
	bandwidthParts  = lazyre.New(`(?i)^(.+?)([kmg])(bits?|bps|i?b|bytes?|)(?:/s)?$`)
	prefixes        = map[string]float64{"k": 1e3, "M": 1e6, "G": 1e9}
)

// Parse returns the conditions for a cluster of so many nodes, or nil if no option is set.
// Explicit options override the preset.
func Parse(value func(name string) string, nodes int) (*record.Conditions, error) {
	if !slices.ContainsFunc(Names, func(name string) bool { return value(name) != "" }) {
		return nil, nil
	}
	c := new(record.Conditions)
	var preset record.Conditions
	parsers := map[string]func(string) error{
		"CONDITIONS": func(s string) error {
			i := slices.Index(PresetNames(), strings.ToLower(s))
			if i < 0 {
				return fmt.Errorf("expected one of %s", strings.Join(PresetNames(), ", "))
			}
			p := Presets[i]
			preset = record.Conditions{Preset: p.Name, RTTUS: []float64{us(p.RTT)}, SyncUS: []float64{us(p.Sync)}}
			*c = preset
			return nil
		},
		"ZONES": func(s string) (err error) {
			if c.NodeZones, err = nodeZones(s, nodes); c.RTTUS == nil {
				c.RTTUS = []float64{us(Presets[0].RTT)}
			}
			return err
		},
		"RTT": func(s string) (err error) {
			places, order := nodes, "one per pair of nodes in the order 1-2, 1-3, ..., 2-3, ..."
			if zones := c.ZoneNames(); zones != nil {
				places, order = len(zones), "one per pair of zones in the order "+pairsText(zones)
			}
			c.RTTUS, err = delays(s, places*(places-1)/2, order)
			return err
		},
		"SYNC_LATENCY": func(s string) (err error) {
			c.SyncUS, err = delays(s, nodes, "one per node")
			return err
		},
		"DISK": func(s string) error { return setDisk(c, s, strings.TrimSpace(value("SYNC_LATENCY")) != "") },
		"JITTER": func(s string) error {
			d, err := delay(s)
			if c.JitterUS = d; err == nil && d > 0 && (c.RTTUS == nil || d > slices.Min(c.RTTUS)) {
				return errors.New("expected at most the shortest RTT")
			}
			return err
		},
		"LOSS": func(s string) (err error) {
			c.Loss, err = loss(s)
			return err
		},
		"BANDWIDTH": func(s string) (err error) {
			c.BitsPerS, err = bandwidth(s)
			return err
		},
		"CLIENT_AT": func(s string) (err error) {
			if strings.EqualFold(s, "leader") {
				return nil
			}
			if c.ClientAt, err = strconv.Atoi(s); err != nil {
				c.ClientAt = slices.Index(c.NodeZones, strings.ToLower(s)) + 1
			}
			switch {
			case c.ClientAt >= 1 && c.ClientAt <= nodes:
				return nil
			case c.NodeZones != nil:
				return fmt.Errorf("expected leader, a node from 1 to %d, or one of the zones %s", nodes, strings.Join(c.ZoneNames(), ", "))
			}
			return fmt.Errorf("expected leader, or a node from 1 to %d", nodes)
		},
	}
	for _, name := range Names {
		if s := strings.TrimSpace(value(name)); s != "" {
			if err := parsers[name](s); err != nil {
				return nil, fmt.Errorf("%s=%s: %w", name, s, err)
			}
		}
	}
	if !slices.Equal(c.Options(), preset.Options()) {
		c.Preset = ""
	}
	return c, nil
}

func us(d time.Duration) float64 { return float64(d) / 1e3 }

func delay(s string) (float64, error) {
	// A bare number means seconds elsewhere, which nobody intends here.
	if n, err := strconv.ParseFloat(s, 64); err == nil && n != 0 {
		return 0, fmt.Errorf("%s has no unit: write %[1]sms or %[1]sus", s)
	}
	d, err := typed.Duration(s)
	if err == nil && (d < 0 || d > maxDelay) {
		err = fmt.Errorf("expected 0 to %v", maxDelay)
	}
	return us(d), err
}

// delays reads one delay or a list of count. Equal ones become one and zeros none, so that
// equal conditions have one identity.
func delays(s string, count int, order string) (all []float64, err error) {
	for _, word := range typed.Values(s) {
		d, wrong := delay(word)
		all, err = append(all, d), cmp.Or(err, wrong)
	}
	// 0,5ms is two values only in a complete list that has no other separator.
	complete := err == nil && len(all) == count && strings.Count(s, ",") == count-1
	switch m := decimalComma.FindStringSubmatch(s); {
	case m != nil && !complete:
		return nil, fmt.Errorf("a comma separates values: write %s.%s instead of a decimal comma, or list %d values with their units", m[1], m[2], count)
	case err != nil:
		return nil, err
	case len(all) != 1 && count <= 1:
		return nil, errors.New("expected one value")
	case len(all) != 1 && len(all) != count:
		return nil, fmt.Errorf("expected one value, or %d: %s", count, order)
	case slices.Max(all) == 0:
		return nil, nil
	case slices.Max(all) == slices.Min(all):
		return all[:1], nil
	}
	return all, nil
}

// loss reads a share of the packets.
func loss(s string) (float64, error) {
	share, err := typed.Share(s)
	if n, bare := strconv.ParseFloat(s, 64); bare == nil && n > maxLoss && n <= 100*maxLoss {
		return 0, fmt.Errorf("without %% it is a fraction, and means %.6g%% of the packets: write %s%% for a percentage", 100*n, s)
	}
	if share > maxLoss || err != nil && !strings.Contains(s, ",") {
		return 0, errors.New("expected at most 50%, such as 0.1%")
	} else if err != nil {
		return 0, errors.New("expected one value with a decimal point, such as 0.1%")
	}
	return share, nil
}

// bandwidth reads bits per second. The unit is required, because 100M could also be bytes.
func bandwidth(s string) (int64, error) {
	const expected = "expected 100kbit to 400Gbit, such as 100Mbit"
	n, prefix, unit := splitBandwidth(s)
	switch bits := n * prefixes[prefix]; {
	case len(typed.Values(typed.Ungroup(s))) > 1:
		return 0, errors.New("expected one value for all links, without a comma, such as 2.5Gbit")
	case !(bits > 0):
		return 0, errors.New(expected + " (bits per second)")
	case unit == "Bps" || !strings.EqualFold(unit, "bit") && !strings.EqualFold(unit, "bps"):
		return 0, fmt.Errorf("the unit must be bits per second: write %g%sbit if you mean bits, or %g%[2]sbit if you mean bytes", n, prefix, 8*n)
	case bits < minBits || bits > maxBits:
		return 0, errors.New(expected)
	default:
		return int64(bits), nil
	}
}

// splitBandwidth returns 0 unless s is a number with one of the prefixes.
func splitBandwidth(s string) (n float64, prefix, unit string) {
	m := bandwidthParts.FindStringSubmatch(strings.Join(strings.Fields(s), ""))
	if m == nil {
		return 0, "", ""
	}
	n, _ = strconv.ParseFloat(m[1], 64)
	return n, strings.Replace(strings.ToUpper(m[2]), "K", "k", 1), m[3]
}

// Warning returns a warning if Parse accepts an option's value, but it has another meaning in
// tc, or where a point separates thousands. Otherwise it returns "".
func Warning(name, value string) string {
	for _, m := range fractionalLimit.FindAllStringSubmatch(strings.Join(splitDisk(value), ","), -1) {
		if warning := typed.Ambiguous(m[1]); warning != "" {
			return name + ": " + warning
		}
	}
	switch value = strings.TrimSpace(value); name {
	case "LOSS":
		if share, err := strconv.ParseFloat(value, 64); err == nil && share > 0 {
			return fmt.Sprintf("LOSS=%s is a fraction, and drops %.6g%% of the packets: write %.6[2]g%% for that, or %[1]s%% for a percentage", value, 100*share)
		}
	case "BANDWIDTH":
		// With a capital prefix, as in Mbps, it is the usual symbol for bits.
		if n, prefix, unit := splitBandwidth(value); strings.EqualFold(unit, "bps") && !strings.Contains(value, strings.ToUpper(prefix)+"bps") {
			return fmt.Sprintf("BANDWIDTH=%s is read as bits per second, although tc reads it as bytes: write %g%sbit for bits, or %g%[3]sbit for bytes", value, n, prefix, 8*n)
		}
	}
	return ""
}
