package conditions

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"raftrig/record"
)

func TestDisk(t *testing.T) {
	for line, want := range map[string]string{
		"DISK=GP3":                                  "RTT=0s SYNC_LATENCY=700us DISK=3000iops,125MiB/s,p99=1.4ms",
		"DISK=gp2,100iops":                          "RTT=0s SYNC_LATENCY=1.4ms DISK=100iops,128MiB/s,p99=2.8ms",
		"DISK=nvme;CONDITIONS=cross-zone":           "RTT=1ms SYNC_LATENCY=50us DISK=90000iops,350MiB/s,p99=100us",
		"DISK=gp3;SYNC_LATENCY=1ms,1ms,5ms":         "RTT=0s SYNC_LATENCY=1ms,1ms,5ms DISK=3000iops,125MiB/s,p99=10ms",
		"DISK=500iops,20MiB/s":                      "RTT=0s SYNC_LATENCY=2ms DISK=500iops,20MiB/s",
		"DISK=20 MB/s, 3k IOPS 1 ms":                "RTT=0s SYNC_LATENCY=1ms DISK=3000iops,19531KiB/s",
		"DISK=stall=1.5s/1m;CONDITIONS=continental": "RTT=60ms SYNC_LATENCY=2ms DISK=stall=1.5s/1m0s",
		"DISK=500iops,gp3":                          "RTT=0s SYNC_LATENCY=700us DISK=500iops,125MiB/s,p99=1.4ms",
		"DISK=iops=3000 throughput=125MBps":         "RTT=0s SYNC_LATENCY=2ms DISK=3000iops,122070KiB/s",
		"DISK=4ms":                                  "RTT=0s SYNC_LATENCY=4ms",
	} {
		if c, err := parse(strings.Split(line, ";")...); err != nil || c.String() != want {
			t.Errorf("%s: %v, %v; want %s", line, c, err, want)
		}
	}
	for value, want := range map[string]string{
		"gp4": "expected gp3", "/dev/sda": "expected gp3", ",": "expected gp3", "gp2,gp3": "given twice", "20M": "expected gp3",
		"3,000 IOPS": "as 3000", "iops=16,000": "as 16000", "1,5MiB/s": "as 1.5", "3.000iops": "thousands", "125Mbps": "bytes per second",
		"0iops": "10 to 10M", "100Mbit/s": "bytes per second", "20Mb/s": "bytes per second",
		"500iops,600iops": "given twice", "0ms": "more than 0", "p99=5": "no unit", "4ms,p99=5ms": "1.5 times the latency of 4ms",
		"stall=1s": "stall=1s/30s", "stall=2s/3s": "twice that", "gp3;SYNC_LATENCY=0": "requires a latency",
	} {
		if c, err := parse(strings.Split("DISK="+value, ";")...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, %v; want an error with %q", value, c, err, want)
		}
	}
}

// Older records lack Interleaved, and are comparable only if their disk had no limits.
func TestDiskModelIsPartOfTheIdentity(t *testing.T) {
	for value, differs := range map[string]bool{"gp3": true, "500iops": true, "20MiB/s": true, "stall=1s/30s,p99=9ms": false} {
		c, err := parse("DISK=" + value)
		if err != nil {
			t.Fatal(err)
		}
		r := record.Run{Conditions: c, Cluster: record.Cluster{Emulated: true}}
		current := r.Identity().In(record.SplitsTables)
		c.Disk.Interleaved = false
		if d := current.Differences(r.Identity().In(record.SplitsTables)); (len(d) > 0) != differs {
			t.Errorf("%s: the differences are %v", value, d)
		}
	}
}

func TestEmulatorModelIsPartOfTheIdentity(t *testing.T) {
	r := record.Run{Conditions: &record.Conditions{RTTUS: []float64{1000}, Congestion: "cubic"}, Cluster: record.Cluster{Topology: "netns", Emulated: true}}
	older := r.Identity().In(record.SplitsTables)
	r.Conditions.Model = record.EmulatorModel
	if older["topology"] != "netns (emulated: RTT=1ms cubic)" || len(older.Differences(r.Identity().In(record.SplitsTables))) == 0 {
		t.Errorf("%v and %v", older, r.Identity())
	}
}

// repeatsDisk checks that accepted options survive the trip through a repeat command.
func repeatsDisk(t *testing.T, disk, sync string) (accepted bool) {
	c, _ := parse("DISK="+disk, "SYNC_LATENCY="+sync)
	if c == nil {
		return false
	}
	if again, err := parse(c.Options()...); err != nil || !reflect.DeepEqual(again, c) {
		t.Errorf("%q, %q: %v became %v: %v", disk, sync, c, again, err)
	}
	if d := c.Disk; d != nil && (c.Sync(0) <= 0 || d.IOPS < 0 || d.BytesPerS < 0 || 2*d.StallUS > d.StallEveryUS) {
		t.Errorf("%q, %q: no disk can be %v", disk, sync, c)
	}
	return true
}

func TestRandomDisksRepeat(t *testing.T) {
	random, accepted := rand.New(rand.NewPCG(1, 2)), 0
	pick := func(choices string) string {
		all := strings.Split(choices, "|")
		return all[random.IntN(len(all))]
	}
	for range 3000 {
		value := pick("||gp3|gp2|nvme")
		for range random.IntN(4) {
			value += pick(",| |, ") + pick("#iops|iops=#|#MBps|gp3|#k IOPS|#MiB/s|#kB/s|#GB/s|#ms|#us|p99=#ms|stall=#ms/#s|stall=#s/#m|#")
		}
		for strings.Contains(value, "#") {
			value = strings.Replace(value, "#", pick("1|7|20|125|500|3000|0.5|1.001|33.3333|0|-1|1e30|NaN"), 1)
		}
		if repeatsDisk(t, value, pick("|||0|1ns|333us|1ms,0,4ms")) {
			accepted++
		}
		items := splitDisk(value)
		random.Shuffle(len(items), reflect.Swapper(items))
		want, wantErr := parseDisk(value)
		if got, err := parseDisk(strings.Join(items, ",")); (err == nil) != (wantErr == nil) || err == nil && got != want {
			t.Errorf("%q is %v (%v), but %q is %v (%v)", value, want, wantErr, items, got, err)
		}
	}
	if accepted < 500 {
		t.Errorf("only %d values were accepted", accepted)
	}
}

func FuzzDisk(f *testing.F) {
	f.Add("gp3,stall=1s/30s", "")
	f.Add("500iops 20.5MB/s 1ms p99=9ms", "1ms,0,2ms")
	f.Fuzz(func(t *testing.T, disk, sync string) { repeatsDisk(t, disk, sync) })
}

func TestWarningOfThousands(t *testing.T) {
	for option, want := range map[string]string{
		"DISK=16.000iops": "write 16000", "DISK=gp3 iops=16.000": "write 16000", "DISK=1.000 MiB/s": "write 1000", "BANDWIDTH=1.000Mbit": "write 1000",
		"DISK=16000iops,1.500ms,12.5MB/s": "", "RTT=1.500ms": "",
	} {
		name, value, _ := strings.Cut(option, "=")
		if got := Warning(name, value); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", option, got, want)
		}
	}
}
