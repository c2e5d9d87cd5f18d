package emulator

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/results"
	"raftrig/record"
)

// BenchmarkDelay reports how far one-way delays are from the requested one, by the kernel's
// clock at the receiver, and the emulator's CPU time per packet. Use -benchtime 3000x.
//
// The target is a median error under 50 us or 2% of the delay, and 200,000 packets per second on
// one core. The emulator is one thread, and shares the host with the sender and the receiver.
// figures/trials/rig-costs.jsonl has the medians of three runs with -benchtime 2000x. Its delay of 0.5 ms misses
// the target at 250,000 packets per second.
func BenchmarkDelay(b *testing.B) {
	for _, rtt := range []time.Duration{time.Millisecond, 20 * time.Millisecond, 60 * time.Millisecond} {
		for _, perMS := range []int{1, 20, 250} {
			b.Run(fmt.Sprintf("rtt=%v/rate=%dk", rtt, perMS), func(b *testing.B) {
				x := newBench(b, record.Conditions{RTTUS: []float64{float64(rtt.Microseconds())}})
				errorsUS := make([]float64, 0, b.N*perMS)
				got := func(_ int, delay time.Duration) { errorsUS = append(errorsUS, float64((delay-rtt/2).Abs())/1e3) }
				began := time.Now()
				for i := range b.N {
					for sent := 0; sent < perMS; sent += 10 {
						x.send(1, 2, 0, min(10, perMS-sent))
					}
					x.poll(2, got)
					time.Sleep(time.Until(began.Add(time.Duration(i+1) * time.Millisecond)))
				}
				took := time.Since(began)
				x.await("delivery", func() bool {
					x.poll(2, got)
					return len(errorsUS)+int(x.account().Overflowed) >= b.N*perMS
				})
				slices.Sort(errorsUS)
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(float64(len(errorsUS))/took.Seconds(), "packets/s")
				b.ReportMetric(errorsUS[len(errorsUS)/2], "p50-error-us")
				b.ReportMetric(errorsUS[len(errorsUS)*99/100], "p99-error-us")
				b.ReportMetric(x.account().PacketError.P50US, "p50-audit-us")
				b.ReportMetric(float64(b.N*perMS-len(errorsUS)), "dropped")
			})
		}
	}
}

// configEnv makes the test binary an emulator, whose CPU time is then that of a process.
const configEnv = "RAFTRIG_BENCH_EMULATOR"

func init() {
	var config Config
	if json.Unmarshal([]byte(os.Getenv(configEnv)), &config) == nil {
		fmt.Fprintln(os.Stderr, <-onThread(func() error { return Serve(config, os.Stdout) }))
		os.Exit(1)
	}
}

// BenchmarkFloor interleaves the emulator with testdata/forward.c, a bare loop that forwards the
// same Poisson arrivals between three sites with the same delay. An iteration is one pair. It reports
// the medians of CPU time per packet and of the timing error, and that of the pairs' ratios. Use -benchtime 5x.
func BenchmarkFloor(b *testing.B) {
	bare := filepath.Join(b.TempDir(), "forward")
	if out, err := exec.Command("cc", "-std=c23", "-O2", "-Wall", "-Wextra", "-Werror", "-o", bare, "testdata/forward.c").CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	for _, rtt := range []time.Duration{time.Millisecond, 20 * time.Millisecond} {
		for _, rate := range []float64{3000, 10_000} {
			b.Run(fmt.Sprintf("rtt=%v/rate=%.0f", rtt, rate), func(b *testing.B) {
				l, series := newLab(b), map[string][]float64{}
				config, _ := json.Marshal(Config{Conditions: record.Conditions{RTTUS: []float64{float64(rtt.Microseconds())}}, Sites: l.sites})
				for pair := uint64(0); b.Loop(); pair++ {
					programs := map[string]*exec.Cmd{
						"emulator": exec.Command("/proc/self/exe"),
						"bare":     exec.Command(bare, strconv.Itoa(int(rtt/2)), "e1", "e2", "e3"),
					}
					programs["emulator"].Env = []string{configEnv + "=" + string(config)}
					cpuUS, names := map[string]float64{}, []string{"emulator", "bare"}
					for _, name := range []string{names[pair%2], names[1-pair%2]} {
						var errorUS float64
						cpuUS[name], errorUS = l.forward(programs[name], rtt/2, rate, pair)
						series[name+"-cpu-us"] = append(series[name+"-cpu-us"], cpuUS[name])
						series[name+"-error-us"] = append(series[name+"-error-us"], errorUS)
					}
					series["cpu-ratio"] = append(series["cpu-ratio"], cpuUS["emulator"]/cpuUS["bare"])
				}
				for unit, values := range series {
					b.ReportMetric(results.Median(values), unit)
				}
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

// forward sends one second of arrivals through a program. It returns the program's CPU time per
// packet and the median timing error, in microseconds.
func (l *lab) forward(program *exec.Cmd, delay time.Duration, rate float64, seed uint64) (cpuUS, errorUS float64) {
	out, _ := program.StdoutPipe()
	l.inside(program.Start)
	defer func() { _ = program.Process.Kill(); _ = program.Wait() }()
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		l.Fatalf("%s did not start: %v", program.Path, err)
	}
	cpu := func() int64 {
		const processSchedClock = 2 // the low bits of Linux's MAKE_PROCESS_CPUCLOCK
		var used unix.Timespec
		_ = unix.ClockGettime(int32(^program.Process.Pid<<3|processSchedClock), &used)
		return used.Nano()
	}
	random, packets := rand.New(rand.NewPCG(seed, 0)), int(rate)
	before, due := cpu(), now()
	for range packets {
		// Sleeping would be too coarse for these gaps.
		for due += int64(random.ExpFloat64() / rate * 1e9); now() < due; {
		}
		from := random.IntN(3)
		l.send(1+from, 1+(from+1+random.IntN(2))%3, 0, 1)
	}
	time.Sleep(delay)
	cpuUS = float64(cpu()-before) / 1e3 / float64(packets)
	var errorsUS []float64
	for deadline := time.Now().Add(time.Second); len(errorsUS) < packets; time.Sleep(time.Millisecond) {
		for site := 1; site <= 3; site++ {
			l.poll(site, func(_ int, took time.Duration) { errorsUS = append(errorsUS, float64((took-delay).Abs())/1e3) })
		}
		if time.Now().After(deadline) {
			l.Fatalf("%s delivered %d of %d packets", program.Path, len(errorsUS), packets)
		}
	}
	return cpuUS, results.Median(errorsUS)
}
