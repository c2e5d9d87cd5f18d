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

	"raftrig/internal/text/typed"
	"raftrig/record"
)

// Names are the options that Parse reads.
var Names = []string{"CONDITIONS", "RTT", "JITTER", "LOSS", "BANDWIDTH", "SYNC_LATENCY", "CLIENT_AT"}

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
	// Below minBits a single packet takes longer than an election.
	minBits, maxBits = 100e3, 400e9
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
		"RTT": func(s string) (err error) {
			c.RTTUS, err = delays(s, nodes*(nodes-1)/2, "one per pair of nodes in the order 1-2, 1-3, ..., 2-3, ...")
			return err
		},
		"SYNC_LATENCY": func(s string) (err error) {
			c.SyncUS, err = delays(s, nodes, "one per node")
			return err
		},
		"JITTER": func(s string) error {
			d, err := delay(s)
			if c.JitterUS = d; err == nil && d > 0 && (c.RTTUS == nil || d > slices.Min(c.RTTUS)) {
				return errors.New("expected at most the shortest RTT")
			}
			return err
		},
		"LOSS": func(s string) (err error) {
			if c.Loss, err = typed.Share(s); err == nil && c.Loss > 0.5 {
				return errors.New("expected at most 50%, such as 0.1%")
			}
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
			if c.ClientAt, err = strconv.Atoi(s); err != nil || c.ClientAt < 1 || c.ClientAt > nodes {
				return fmt.Errorf("expected leader, or a node from 1 to %d", nodes)
			}
			return nil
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
	for word := range strings.SplitSeq(s, ",") {
		d, wrong := delay(strings.TrimSpace(word))
		all, err = append(all, d), cmp.Or(err, wrong)
	}
	switch {
	case err != nil:
		return nil, err
	case len(all) != 1 && len(all) != count:
		return nil, fmt.Errorf("expected one value, or %d: %s", count, order)
	case slices.Max(all) == 0:
		return nil, nil
	case slices.Max(all) == slices.Min(all):
		return all[:1], nil
	}
	return all, nil
}

// bandwidth reads bits per second. The unit is required, because 100M could also be bytes.
func bandwidth(s string) (int64, error) {
	text := strings.TrimSuffix(strings.ToLower(strings.ReplaceAll(s, " ", "")), "/s")
	for prefix, scale := range map[string]float64{"k": 1e3, "m": 1e6, "g": 1e9} {
		for _, unit := range []string{"bit", "bps"} {
			if number, ok := strings.CutSuffix(text, prefix+unit); ok && !strings.Contains(s, "Bps") {
				if n, err := strconv.ParseFloat(number, 64); err == nil && n*scale >= minBits && n*scale <= maxBits {
					return int64(n * scale), nil
				}
			}
		}
	}
	return 0, errors.New("expected 100kbit to 400Gbit, such as 100Mbit")
}
