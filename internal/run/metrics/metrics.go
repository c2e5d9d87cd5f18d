// Package metrics serves the live figures of a run to Prometheus. It is told of them once
// a second by whoever reports, and knows nothing of the path of a request.
package metrics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/net/netutil"
	"golang.org/x/sys/unix"

	"raftrig/internal/hdr"
	"raftrig/internal/text/about"
	"raftrig/record"
)

const (
	// maxConns at a time; further ones wait.
	maxConns = 8
	// slow is how long one scrape may take, and patience how long the last one is waited
	// for: a little more than Prometheus's default interval.
	slow     = 10 * time.Second
	patience = 65 * time.Second
	// every is how often figures change. Each scrape leaves garbage, so nobody is
	// answered more often.
	every = time.Second
)

// Server of one run's figures. A nil Server takes them and does nothing.
type Server struct {
	http     *http.Server
	served   chan struct{} // closed when http has ended
	registry *prometheus.Registry
	make     promauto.Factory

	offered                prometheus.Counter
	ended                  *prometheus.CounterVec // by outcome
	inFlight, leader, term prometheus.Gauge
	latency, lag           *histogram

	told record.Counters // of the seconds so far

	mu      sync.Mutex
	scraped time.Time     // when Prometheus was last here
	longest time.Duration // between two times
	final   bool          // all has been told
	taken   chan struct{} // closed when it has been taken
}

// Listen on the port of an address of this host. An error says what is wrong with it.
func Listen(addr netip.Addr, port int, product, mode string) (*Server, error) {
	at := netip.AddrPortFrom(addr, uint16(port))
	l, err := net.Listen("tcp", at.String())
	if errors.Is(err, unix.EADDRINUSE) {
		return nil, about.Option("METRICS", fmt.Errorf("METRICS=%d: %v is in use: choose another port, or stop the process that listens on it", port, at))
	}
	if err != nil {
		return nil, about.Option("METRICS", fmt.Errorf("METRICS=%d: %w", port, err))
	}
	labels := prometheus.Labels{"product": product, "mode": mode}
	s := &Server{registry: prometheus.NewRegistry(), served: make(chan struct{}), taken: make(chan struct{})}
	registerer := prometheus.WrapRegistererWith(labels, s.registry)
	s.make = promauto.With(registerer)
	s.offered = s.make.NewCounter(prometheus.CounterOpts{Name: "raftrig_offered_requests_total", Help: "Requests scheduled, including the warm-up."})
	s.ended = s.make.NewCounterVec(prometheus.CounterOpts{Name: "raftrig_requests_total",
		Help: "Completed requests, by outcome: ok, failed (certainly not applied), unanswered (perhaps applied), dropped (never sent)."}, []string{"outcome"})
	for _, outcome := range []string{"ok", "failed", "unanswered", "dropped"} {
		s.ended.WithLabelValues(outcome)
	}
	s.inFlight = s.gauge("raftrig_in_flight_requests", "Requests outstanding at the end of the last second.")
	s.leader = s.gauge("raftrig_leader_node", "The leader's node number, from 1; 0 while none is known.")
	s.term = s.gauge("raftrig_leader_term", "The leader's term.")
	s.latency = newHistogram("raftrig_latency_seconds", "Latency in the measured window: from the scheduled time in open loop, from the send in closed loop. Unacknowledged requests rank as slowest.")
	s.lag = newHistogram("raftrig_lag_seconds", "Schedule lag in the measured window: from the scheduled time (closed loop: the previous reply) to the send.")
	registerer.MustRegister(s.latency, s.lag)

	turn := time.NewTicker(every) // never stopped: Close has those answered who wait for it
	figures := promhttp.HandlerFor(s.registry, promhttp.HandlerOpts{DisableCompression: true})
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-turn.C:
		case <-r.Context().Done():
			return
		}
		final := s.scrape(r)
		figures.ServeHTTP(w, r)
		if final {
			s.take()
		}
	})
	s.http = &http.Server{
		Handler: mux, ReadTimeout: slow, WriteTimeout: slow, IdleTimeout: 2 * patience,
		MaxHeaderBytes: 16 << 10, ErrorLog: log.New(io.Discard, "", 0),
	}
	go func() {
		defer close(s.served)
		_ = s.http.Serve(netutil.LimitListener(l, maxConns))
	}()
	return s, nil
}

func (s *Server) gauge(name, help string) prometheus.Gauge {
	return s.make.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
}

// scrape notes that Prometheus, or who says the same as it, is here, and whether all has
// been told.
func (s *Server) scrape(r *http.Request) (final bool) {
	if r.Header.Get("X-Prometheus-Scrape-Timeout-Seconds") == "" {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if !s.scraped.IsZero() {
		s.longest = max(s.longest, now.Sub(s.scraped))
	}
	s.scraped = now
	return s.final
}

func (s *Server) take() {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-s.taken:
	default:
		close(s.taken)
	}
}

// Run tells what is run, before it begins: the target and the identity, as labels.
func (s *Server) Run(run *record.Run) {
	if s == nil {
		return
	}
	labels := prometheus.Labels{"rate": run.Knobs.RateText(), "threads": strconv.Itoa(run.Knobs.Threads)}
	id := run.Identity()
	for _, column := range record.Columns {
		labels[column] = id.Column(column)
	}
	s.make.NewGauge(prometheus.GaugeOpts{Name: "raftrig_run_info", Help: "The run's target load and identity.", ConstLabels: labels}).Set(1)
	s.Leader(run.Cluster.LeaderBefore, run.Cluster.TermBefore)
}

// Leader is who leads now; node 0 when nobody is known to.
func (s *Server) Leader(node int, term uint64) {
	if s == nil {
		return
	}
	s.leader.Set(float64(node))
	if term > 0 {
		s.term.Set(float64(term))
	}
}

// Second that is over.
func (s *Server) Second(x record.Second) {
	if s == nil {
		return
	}
	s.inFlight.Set(float64(x.InFlight))
	c := record.Counters{Offered: x.Offered, OK: x.OK, Failed: x.Failed, Unanswered: x.Lost, DroppedCap: x.Dropped}
	s.count(s.told.Plus(c))
	if x.Phase == "measure" {
		s.latency.add(nil, x.Failed+x.Lost+x.Dropped)
	}
}

// count up to these.
func (s *Server) count(to record.Counters) {
	add := func(c prometheus.Counter, from, to int64) { c.Add(float64(max(0, to-from))) }
	add(s.offered, s.told.Offered, to.Offered)
	add(s.ended.WithLabelValues("ok"), s.told.OK, to.OK)
	add(s.ended.WithLabelValues("failed"), s.told.Failed, to.Failed)
	add(s.ended.WithLabelValues("unanswered"), s.told.Unanswered, to.Unanswered)
	add(s.ended.WithLabelValues("dropped"), s.told.Dropped(), to.Dropped())
	s.told = to
}

// Interval adds latencies and lags of the measured window, in nanoseconds.
func (s *Server) Interval(latency, lag *hdrhistogram.Histogram) {
	if s == nil {
		return
	}
	s.latency.add(latency, 0)
	s.lag.add(lag, 0)
}

// Finish tells what came of the run: what never had a reply, and the verdict.
func (s *Server) Finish(run *record.Run) {
	if s == nil {
		return
	}
	s.count(run.Warmup.Plus(run.Measured))
	s.inFlight.Set(0)
	s.latency.beyondAll(run.Measured.Offered - run.Measured.OK)
	s.Leader(run.Cluster.LeaderAfter, run.Cluster.TermAfter)
	valid := s.gauge("raftrig_run_valid", "1 when the run's verdict is VALID, 0 when it is INVALID; present once the run has ended.")
	if run.Verdict.Valid {
		valid.Set(1)
	}
	reasons := s.make.NewGaugeVec(prometheus.GaugeOpts{Name: "raftrig_run_invalid_reason", Help: "Why the verdict is INVALID, by the reason's code in the record."}, []string{"reason"})
	for _, r := range run.Verdict.Reasons {
		reasons.WithLabelValues(r.Code).Set(1)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.final = true
}

// Waits says whether Close will wait: Prometheus has been here, and is to come for what
// came of the run.
func (s *Server) Waits() bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.final && !s.scraped.IsZero()
}

// Close the port: at once, or, where it waits, when Prometheus has taken the last figures,
// when it has not come for them in twice its time, or when ctx ends.
func (s *Server) Close(ctx context.Context) {
	if s == nil {
		return
	}
	if s.Waits() {
		limit := patience
		s.mu.Lock()
		if s.longest > 0 {
			limit = min(limit, 2*s.longest+every)
		}
		s.mu.Unlock()
		select {
		case <-s.taken:
		case <-ctx.Done():
		case <-time.After(limit):
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), slow)
	defer cancel()
	if s.http.Shutdown(ctx) != nil { // whoever is being answered has it to the end
		s.http.Close()
	}
	<-s.served
}

// bounds of buckets in seconds, ten a decade from 10 us to 10 s.
var bounds = func() (all []float64) {
	for decade := -5; decade < 1; decade++ {
		for _, digits := range []float64{10, 12.5, 16, 20, 25, 32, 40, 50, 63, 80} {
			all = append(all, digits*math.Pow10(decade)/10)
		}
	}
	return append(all, 10)
}()

// histogram of seconds that is added to by whole histograms of nanoseconds.
type histogram struct {
	desc *prometheus.Desc

	mu     sync.Mutex
	all    *hdrhistogram.Histogram
	beyond int64 // have no value, and are above all that have
}

func newHistogram(name, help string) *histogram {
	return &histogram{desc: prometheus.NewDesc(name, help, nil, nil), all: hdrhistogram.New(1, int64(100*time.Second), 2)}
}

func (h *histogram) add(values *hdrhistogram.Histogram, beyond int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if values != nil {
		h.beyond += h.all.Merge(values) // what it dropped was longer than it takes
	}
	h.beyond += beyond
}

// beyondAll are so many in the end. A counter does not fall.
func (h *histogram) beyondAll(n int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.beyond = max(h.beyond, n)
}

// Describe implements prometheus.Collector.
func (h *histogram) Describe(c chan<- *prometheus.Desc) { c <- h.desc }

// Collect implements prometheus.Collector.
func (h *histogram) Collect(c chan<- prometheus.Metric) {
	h.mu.Lock()
	defer h.mu.Unlock()
	buckets, below, i := make(map[float64]uint64, len(bounds)), uint64(0), 0
	for bar := range hdr.Buckets(h.all) {
		for ; i < len(bounds) && float64(bar.To) > bounds[i]*1e9; i++ {
			buckets[bounds[i]] = below
		}
		below += uint64(bar.Count)
	}
	for ; i < len(bounds); i++ {
		buckets[bounds[i]] = below
	}
	n := h.all.TotalCount()
	c <- prometheus.MustNewConstHistogram(h.desc, uint64(n+h.beyond), h.all.Mean()*float64(n)/1e9, buckets)
}
