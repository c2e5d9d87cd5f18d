package metrics

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/fleet"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

var home = netip.MustParseAddr("127.0.0.1")

func listen(t *testing.T) (s *Server, port int) {
	t.Helper()
	ports, err := fleet.FreePorts(1, home.String())
	if err != nil {
		t.Fatal(err)
	}
	if s, err = Listen(home, ports[0], "hashiraft", "open"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.http.Close() })
	return s, ports[0]
}

// scrape as Prometheus does, or as a person.
func scrape(t *testing.T, port int, prometheus bool) string {
	t.Helper()
	r, err := http.NewRequest("GET", fmt.Sprintf("http://%v:%d/metrics", home, port), nil)
	if err != nil {
		t.Fatal(err)
	}
	if prometheus {
		r.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", "10")
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%v %s: %s", err, resp.Status, body)
	}
	return string(body)
}

// shared labels, which every line has.
var shared = regexp.MustCompile(`,?(mode="open"|product="hashiraft")`)

func with(t *testing.T, page string, lines ...string) {
	t.Helper()
	page = strings.NewReplacer("{}", "", "{,", "{").Replace(shared.ReplaceAllString(page, ""))
	for _, line := range lines {
		if !strings.Contains(page, "\n"+line+"\n") {
			t.Errorf("no %q in\n%s", line, page)
		}
	}
}

func histogramOf(t *testing.T, values ...time.Duration) *hdrhistogram.Histogram {
	t.Helper()
	h := hdrhistogram.New(1, int64(5*time.Minute), 3)
	for _, v := range values {
		if err := h.RecordValue(int64(v)); err != nil {
			t.Fatal(err)
		}
	}
	return h
}

// What was told is there, what had no reply is counted once, and the port stays until
// Prometheus has the verdict.
func TestFigures(t *testing.T) {
	s, port := listen(t)
	run := &record.Run{Product: "hashiraft", Knobs: record.Knobs{Mode: "open", Rate: 5000, Size: 64}, Cluster: record.Cluster{LeaderBefore: 1, TermBefore: 7}}
	s.Run(run)
	s.Second(record.Second{Phase: "warmup", Offered: 100, OK: 90, Failed: 1, InFlight: 9})
	s.Second(record.Second{Phase: "measure", Offered: 100, OK: 95, Lost: 2, Dropped: 3, InFlight: 9})
	s.Interval(histogramOf(t, time.Millisecond, 2*time.Millisecond, 2*time.Minute), histogramOf(t, 5*time.Microsecond))
	s.Leader(2, 8)
	page := scrape(t, port, true)
	with(t, page, `raftrig_offered_requests_total 200`, `raftrig_requests_total{outcome="ok"} 185`, `raftrig_requests_total{outcome="failed"} 1`,
		`raftrig_requests_total{outcome="unanswered"} 2`, `raftrig_requests_total{outcome="dropped"} 3`, `raftrig_in_flight_requests 9`,
		`raftrig_leader_node 2`, `raftrig_leader_term 8`,
		`raftrig_latency_seconds_bucket{le="0.0008"} 0`, `raftrig_latency_seconds_bucket{le="0.00125"} 1`, `raftrig_latency_seconds_bucket{le="10"} 2`,
		`raftrig_latency_seconds_bucket{le="+Inf"} 8`, `raftrig_lag_seconds_bucket{le="1e-05"} 1`)
	if !regexp.MustCompile(`(?m)^raftrig_run_info\{.*product="hashiraft",.*rate="5000",.*size="64",.*\} 1$`).MatchString(page) || strings.Contains(page, "raftrig_run_valid") {
		t.Errorf("no run, or a verdict before its end:\n%s", page)
	}

	run.Warmup = record.Counters{Offered: 100, OK: 99, Failed: 1}
	run.Measured = record.Counters{Offered: 100, OK: 90, Unanswered: 7, DroppedCap: 3}
	run.Verdict.Reasons = []record.Reason{{Code: "errors"}}
	s.Finish(run)
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		s.Close(t.Context())
	}()
	with(t, scrape(t, port, false), `raftrig_run_valid 0`) // a person, for whom nobody waits
	select {
	case <-closed:
		t.Fatal("the port is closed before Prometheus has the last figures")
	default:
	}
	with(t, scrape(t, port, true), `raftrig_offered_requests_total 200`, `raftrig_requests_total{outcome="ok"} 189`, `raftrig_requests_total{outcome="unanswered"} 7`,
		`raftrig_run_valid 0`, `raftrig_run_invalid_reason{reason="errors"} 1`, `raftrig_in_flight_requests 0`, `raftrig_latency_seconds_bucket{le="+Inf"} 13`)
	<-closed
}

// Nobody who scraped, or a user who leaves: nothing is waited for.
func TestCloseAtOnce(t *testing.T) {
	for _, scraped := range []bool{false, true} {
		s, port := listen(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		if scraped {
			scrape(t, port, true)
			cancel()
		}
		s.Finish(new(record.Run))
		if s.Waits() != scraped {
			t.Errorf("scraped %v: Waits is %v", scraped, s.Waits())
		}
		closed := make(chan struct{})
		go func() { s.Close(ctx); close(closed) }()
		select {
		case <-closed:
		case <-time.After(patience / 2): // a Close that waits takes all of patience
			t.Fatalf("scraped %v: Close waits for Prometheus", scraped)
		}
		if r, err := http.Get(fmt.Sprintf("http://%v:%d/metrics", home, port)); err == nil {
			r.Body.Close()
			t.Errorf("scraped %v: the port is still open", scraped)
		}
	}
}

// Whoever has asked gets an answer, and holds nobody up.
func TestCloseAnswers(t *testing.T) {
	s, port := listen(t)
	asked, handler := make(chan struct{}), s.http.Handler
	s.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		close(asked)
		handler.ServeHTTP(w, r)
	})
	answer := make(chan string, 1)
	go func() {
		defer close(answer)
		answer <- scrape(t, port, false)
	}()
	<-asked
	s.Close(t.Context())
	with(t, <-answer, "raftrig_offered_requests_total 0")
}

func TestPortInUse(t *testing.T) {
	_, port := listen(t)
	_, err := Listen(home, port, "hashiraft", "open")
	if want := fmt.Sprintf("METRICS=%d: 127.0.0.1:%d is in use: choose another port, or stop the process that listens on it", port, port); err == nil || err.Error() != want {
		t.Errorf("%v, want %s", err, want)
	}
}

// A real Prometheus takes what docs/load.md tells it to, and answers the question there.
func TestPrometheus(t *testing.T) {
	short.Skip(t, "a real Prometheus")
	program, err := exec.LookPath("prometheus")
	if err != nil {
		t.Skip("prometheus is not on the PATH (Debian: prometheus)")
	}
	text, err := os.ReadFile("../../../docs/load.md")
	if err != nil {
		t.Fatal(err)
	}
	config := regexp.MustCompile("(?s)```yaml\n(scrape_configs:.*?)```").FindSubmatch(text)
	query := regexp.MustCompile(`histogram_quantile\(.*\)\)\)`).Find(text)
	if config == nil || query == nil {
		t.Fatal("docs/load.md has no scrape_configs, or no histogram_quantile")
	}
	s, port := listen(t)
	ports, err := fleet.FreePorts(1, home.String())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	own := strings.Replace(string(config[1]), "127.0.0.1:9464", fmt.Sprintf("127.0.0.1:%d", port), 1)
	if own == string(config[1]) {
		t.Fatalf("docs/load.md scrapes no 127.0.0.1:9464: %s", own)
	}
	if err := os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte("global: {scrape_interval: 1s}\n"+own), 0o644); err != nil {
		t.Fatal(err)
	}
	at := fmt.Sprintf("127.0.0.1:%d", ports[0])
	cmd := exec.CommandContext(t.Context(), program, "--config.file="+dir+"/prometheus.yml", "--storage.tsdb.path="+dir+"/data", "--web.listen-address="+at)
	var log strings.Builder
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		cmd.Process.Kill()
		cmd.Wait()
		if t.Failed() {
			t.Log(log.String())
		}
	}()
	// ask until there is an answer.
	ask := func(query string) string {
		for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
			s.Second(record.Second{Phase: "measure", Offered: 100, OK: 100})
			s.Interval(histogramOf(t, time.Millisecond, time.Millisecond, 70*time.Millisecond), histogramOf(t))
			r, err := http.NewRequest("GET", "http://"+at+"/api/v1/query", nil)
			if err != nil {
				t.Fatal(err)
			}
			r.URL.RawQuery = "query=" + strings.NewReplacer(" ", "%20", "+", "%2B").Replace(query)
			resp, err := http.DefaultClient.Do(r)
			if err != nil {
				continue // it is starting
			}
			var answer struct {
				Data struct{ Result []struct{ Value [2]any } }
			}
			err = json.NewDecoder(resp.Body).Decode(&answer)
			resp.Body.Close()
			if err == nil && len(answer.Data.Result) == 1 && answer.Data.Result[0].Value[1] != "NaN" {
				return fmt.Sprint(answer.Data.Result[0].Value[1])
			}
		}
		t.Fatalf("no answer to %s", query)
		return ""
	}
	var p99 float64
	if fmt.Sscan(ask(string(query)), &p99); p99 < 0.063 || p99 > 0.08 {
		t.Errorf("p99 %g s", p99)
	}
	s.Finish(&record.Run{Verdict: record.Verdict{Valid: true}})
	s.Close(t.Context())
	if valid := ask("last_over_time(raftrig_run_valid[1m])"); valid != "1" {
		t.Errorf("the last figures did not come: %s", valid)
	}
}
