package rigcpu

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/dev/crosscheck"
	"raftrig/internal/results"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

var (
	baseline = flag.String("baseline", "", "another checkout after make build, whose runs are interleaved with those of this one")
	seed     = flag.Uint64("seed", 1, "draws the last two loads")
)

// fixedLoads are those on which the rig is tuned.
var fixedLoads = []string{
	"etcdraft RATE=500 RTT=1ms DISK=gp3",
	"etcdraft RATE=2000 RTT=20ms",
	"etcdraft RATE=4000 RAFT_GROUPS=48 RTT=1ms DISK=gp3",
	"etcdraft RATE=2000",
}

func drawLoad(random *rand.Rand) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	return strings.Join([]string{
		pick("etcdraft", "hashiraft", "dragonboat"),
		"RATE=" + pick("300", "700", "1500", "3000"),
		"SIZE=" + pick("64", "300", "1k", "4k"),
		"RAFT_GROUPS=" + pick("1", "1", "12"),
		"RTT=" + pick("1ms", "3ms", "10ms", "60ms"),
		pick("SYNC_LATENCY=2ms", "DISK=gp3", "DISK=nvme"),
	}, " ")
}

// figures are those of one run, by their units.
type figures map[string]float64

// side is one of the two things that a benchmark interleaves.
type side struct {
	name string
	run  func(pair int) figures
}

// interleave reports the medians of each side's figures, and that of the pairs' ratios of cores.
func interleave(b *testing.B, sides ...side) {
	series := map[string][]float64{}
	for pair := 0; b.Loop(); pair++ {
		cores := make([]float64, len(sides))
		for turn := range sides {
			i := (pair + turn) % len(sides)
			taken := sides[i].run(pair)
			for unit, value := range taken {
				series[sides[i].name+unit] = append(series[sides[i].name+unit], value)
			}
			cores[i] = taken["cores"]
		}
		if len(sides) == 2 {
			series["ratio"] = append(series["ratio"], cores[0]/cores[1])
		}
	}
	for unit, values := range series {
		b.ReportMetric(results.Median(values), unit)
	}
	b.ReportMetric(0, "ns/op")
}

// raftrig runs a command in dir. An INVALID run counts too, because a busy host is the subject.
func raftrig(b *testing.B, program, dir, line string) string {
	cmd := exec.Command(program, strings.Fields(line)...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil && cmd.ProcessState.ExitCode() != 3 {
		b.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// measure makes one run. Both runs of a pair have the same arrivals.
func measure(b *testing.B, program, dir, load string, pair int) figures {
	product, options, _ := strings.Cut(load, " ")
	records := b.TempDir()
	out := raftrig(b, program, dir, fmt.Sprintf("%s client MODE=open ARRIVAL=poisson WARMUP=1s MEASURE=3s SEED=%d OUT=%s %s", product, pair+1, records, options))
	run := crosscheck.CompleteRun(b, records, out)
	lag := func(rank float64) float64 { figure, _ := run.Lag.At(rank); return figure.US }
	emulation := cmp.Or(run.Emulation, new(record.Emulation))
	return figures{
		"cores": run.Rig.CPUShare + emulation.Cores, "client-cores": run.Rig.CPUShare,
		"lag-p50-us": lag(50), "lag-p99-us": lag(99),
		"packets/s":           float64(emulation.Packets) / run.MeasuredS,
		"packet-error-p50-us": emulation.PacketError.P50US, "packet-error-p99-us": emulation.PacketError.P99US,
		"sync-error-p50-us": emulation.SyncError.P50US, "sync-error-p99-us": emulation.SyncError.P99US,
	}
}

// BenchmarkLoads reports the cores of the client and the emulator together, with their precision.
func BenchmarkLoads(b *testing.B) {
	random := rand.New(rand.NewPCG(*seed, 0))
	for _, load := range append(slices.Clone(fixedLoads), drawLoad(random), drawLoad(random)) {
		b.Run(load, func(b *testing.B) {
			of := func(name, program string) side {
				return side{name, func(pair int) figures { return measure(b, program, b.TempDir(), load, pair) }}
			}
			sides := []side{of("", clustertest.Bin(b, "raftrig"))}
			if *baseline != "" {
				sides = append(sides, of("baseline-", filepath.Join(*baseline, "bin", "raftrig")))
			}
			interleave(b, sides...)
		})
	}
}

// BenchmarkClientFloor interleaves the client with testdata/parked.c on one cluster.
func BenchmarkClientFloor(b *testing.B) {
	const cluster, leader, port, rate = " FRONTEND=common PORT=18420 RAFT_PORT=18421", "127.0.0.11", "18420", "2000"
	program, dir := clustertest.Bin(b, "raftrig"), b.TempDir()
	bare := filepath.Join(dir, "parked")
	if out, err := exec.Command("cc", "-std=c23", "-O2", "-Wall", "-Wextra", "-Werror", "-o", bare, "testdata/parked.c", "-lm").CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	b.Cleanup(func() { raftrig(b, program, dir, "etcdraft clean"+cluster) })
	raftrig(b, program, dir, "etcdraft up transfer-leader TO=1"+cluster)
	interleave(b,
		side{"", func(pair int) figures {
			return figures{"cores": measure(b, program, dir, "etcdraft RATE="+rate+cluster, pair)["cores"]}
		}},
		side{"bare-", func(int) figures {
			out, err := exec.Command(bare, leader, port, rate, "3").CombinedOutput()
			cores, parseErr := strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
			if err != nil || parseErr != nil {
				b.Fatalf("%v: %s", err, out)
			}
			return figures{"cores": cores}
		}})
}
