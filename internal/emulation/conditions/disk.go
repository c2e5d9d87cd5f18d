package conditions

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// volumes are the presets of DISK. docs/conditions.md has the sources of the values.
var volumes = map[string]diskSpec{
	"gp3":  {record.DiskLimits{IOPS: 3000, BytesPerS: 125 << 20}, 700, 2},
	"gp2":  {record.DiskLimits{IOPS: 300, BytesPerS: 128 << 20}, 1400, 2},
	"nvme": {record.DiskLimits{IOPS: 90_000, BytesPerS: 350 << 20}, 50, 2},
}

const (
	defaultSyncUS    = 2000
	minIOPS, maxIOPS = 10, 10_000_000
	minKiB, maxKiB   = 64, 100 << 20
	maxStallPeriod   = 24 * time.Hour
	diskItems        = "gp3, gp2 or nvme, or items such as 500iops,20MiB/s,1ms,p99=5ms,stall=1s/30s"
)

var (
	throughputParts = lazyre.New(`^([\d.]+)([kKmMgG])(B|[iI][bB])[/pP][sS]$`)
	namedIOPS       = lazyre.New(`(?i)\biops\s*[=:]\s*([^\s,]+)`)
	itemName        = lazyre.New(`(?i)\b(throughput|latency)\s*[=:]`)
	detachedUnit    = lazyre.New(`(?i)([\d.][km]?)\s+(iops|[kmg]i?b\S*|[muµ]?s)\b`)
)

// diskSpec is a value of DISK.
type diskSpec struct {
	record.DiskLimits
	latencyUS float64
	tail      float64 // a preset's p99 as a multiple of the latency
}

// setDisk applies a value of DISK. With keepLatency, the conditions' sync latency overrides its own.
func setDisk(c *record.Conditions, value string, keepLatency bool) error {
	d, err := parseDisk(value)
	if err != nil {
		return typed.BlameComma(value, err)
	}
	if !keepLatency && (d.latencyUS > 0 || c.SyncUS == nil) {
		c.SyncUS = []float64{cmp.Or(d.latencyUS, defaultSyncUS)}
	}
	if c.SyncUS == nil {
		return errors.New("a disk requires a latency: remove SYNC_LATENCY=0")
	}
	latency := slices.Max(c.SyncUS)
	if d.P99US = cmp.Or(d.P99US, d.tail*latency); d.P99US > 0 && (d.P99US < 1.5*latency || d.P99US > us(maxDelay)) {
		return fmt.Errorf("expected a p99 from 1.5 times the latency of %v to %v", c.Sync(0), maxDelay)
	}
	d.Interleaved = d.IOPS > 0 || d.BytesPerS > 0
	if d.DiskLimits != (record.DiskLimits{}) { // a latency alone is SYNC_LATENCY
		c.Disk = &d.DiskLimits
	}
	return nil
}

// splitDisk returns the items of a value, with each unit behind its number.
func splitDisk(value string) []string {
	value = namedIOPS.ReplaceAllString(itemName.ReplaceAllString(value, ""), "${1}iops")
	return typed.List(detachedUnit.ReplaceAllString(value, "$1$2"))
}

func parseDisk(value string) (d diskSpec, err error) {
	items, seen := splitDisk(value), map[string]bool{}
	if len(items) == 0 {
		return d, errors.New("expected " + diskItems)
	}
	for _, item := range items { // the other items override it, wherever it stands
		d = cmp.Or(d, volumes[strings.ToLower(item)])
	}
	for _, item := range items {
		what, err := d.set(item)
		if err != nil {
			return d, fmt.Errorf("%s: %w", item, err)
		} else if seen[what] {
			return d, fmt.Errorf("the %s is given twice: all nodes have the same disk", what)
		}
		seen[what] = true
	}
	return d, nil
}

// set reads one item, and returns what it has set.
func (d *diskSpec) set(item string) (what string, err error) {
	lower := strings.ToLower(item)
	if _, ok := volumes[lower]; ok {
		return "volume type", nil
	}
	if s, ok := strings.CutPrefix(lower, "p99="); ok {
		d.P99US, err = positiveDelay(s)
		return "p99", err
	}
	if s, ok := strings.CutPrefix(lower, "stall="); ok {
		d.StallUS, d.StallEveryUS, err = stall(s)
		return "stall", err
	}
	if s, ok := strings.CutSuffix(lower, "iops"); ok {
		// Count would read a leading zero as octal.
		if d.IOPS, err = typed.Count(strings.TrimLeft(s, "0")); err != nil || d.IOPS < minIOPS || d.IOPS > maxIOPS {
			err = errors.New("expected 10 to 10M IOPS without a thousands separator, such as 3000iops")
		}
		return "IOPS limit", err
	}
	if strings.HasSuffix(lower, "/s") || strings.HasSuffix(lower, "bps") {
		d.BytesPerS, err = throughput(item)
		return "throughput", err
	}
	if _, err := typed.Duration(lower); err != nil || !strings.HasSuffix(lower, "s") {
		return "", errors.New("expected " + diskItems)
	}
	d.latencyUS, err = positiveDelay(lower)
	return "latency", err
}

func positiveDelay(s string) (float64, error) {
	d, err := delay(s)
	if err == nil && d == 0 {
		err = fmt.Errorf("expected more than 0, and at most %v", maxDelay)
	}
	return d, err
}

// stall reads LENGTH/PERIOD.
func stall(s string) (lengthUS, periodUS float64, err error) {
	length, every, _ := strings.Cut(s, "/")
	if lengthUS, err = positiveDelay(length); err != nil {
		return 0, 0, err
	}
	period, err := typed.Duration(every)
	if err != nil || us(period) < 2*lengthUS || period > maxStallPeriod {
		return 0, 0, errors.New("expected a length and a period from twice that to 24h, such as stall=1s/30s")
	}
	return lengthUS, us(period), nil
}

// throughput reads bytes per second, rounded to KiB. MB/s is decimal, as in data sheets and fio.
func throughput(s string) (int64, error) {
	if m := throughputParts.FindStringSubmatch(s); m != nil {
		n, _ := strconv.ParseFloat(m[1], 64)
		base := 1024.0
		if m[3] == "B" {
			base = 1000
		}
		if kib := math.Round(n * math.Pow(base, float64(1+strings.Index("kmg", strings.ToLower(m[2])))) / 1024); kib >= minKiB && kib <= maxKiB {
			return int64(kib) << 10, nil
		}
	}
	return 0, errors.New("expected bytes per second from 64KiB/s to 100GiB/s, such as 20MiB/s")
}
