package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"raftrig/internal/load/tlsfiles"
	"raftrig/loadgen/nodehttp"
)

const (
	maxPage       = 8 << 20 // after decompression; a real page has 100 to 400 kB
	scrapeTimeout = 5 * time.Second
)

// site is an HTTP server of the cluster.
type site struct {
	url       string
	transport *http.Transport
}

// newSite uses TLS if the URL does. name replaces the URL's host in the check of its certificate.
func (s *system) newSite(url, name string) site {
	tcp := &net.Dialer{Timeout: scrapeTimeout}
	dial := tcp.DialContext
	if strings.HasPrefix(url, "https:") {
		config := cmp.Or(s.secure.Clone(), new(tls.Config))
		config.ServerName = name
		dial = (&tls.Dialer{NetDialer: tcp, Config: config}).DialContext
	}
	connect := func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		asked := make(chan struct{})
		return &requestFirst{conn, asked, sync.OnceFunc(func() { close(asked) })}, nil
	}
	return site{url, &http.Transport{
		DialContext: connect, DialTLSContext: connect, IdleConnTimeout: 3 * time.Second, MaxResponseHeaderBytes: 16 << 10,
		DisableCompression: !s.discovered, // it costs CPU, but an existing cluster may be far away
	}}
}

// clientSite is a node's client port.
func (s *system) clientSite(node int) site {
	if s.secure == nil {
		return s.newSite("http://"+s.addrs[node-1].String(), "")
	}
	return s.newSite("https://"+s.addrs[node-1].String(), s.hosts[node-1])
}

// requestFirst reads nothing before its first write. A port that serves only gRPC speaks first,
// which net/http would log to the standard error.
type requestFirst struct {
	net.Conn
	asked   chan struct{}
	release func()
}

func (c *requestFirst) Read(b []byte) (int, error) {
	<-c.asked
	return c.Conn.Read(b)
}

func (c *requestFirst) Write(b []byte) (int, error) {
	c.release()
	return c.Conn.Write(b)
}

func (c *requestFirst) Close() error {
	c.release()
	return c.Conn.Close()
}

// get passes at most maxPage bytes to read. It follows no redirect, and sends no login.
func (x site) get(ctx context.Context, path string, read func(io.Reader) error) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, x.url+path, nil)
	if err != nil {
		return err
	}
	response, err := x.transport.RoundTrip(request)
	if err == nil {
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return &nodehttp.StatusError{Code: response.StatusCode}
		}
		err = read(http.MaxBytesReader(nil, response.Body, maxPage))
	}
	var op *net.OpError
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("no answer in time: %w", context.DeadlineExceeded)
	case errors.As(err, new(*http.MaxBytesError)):
		return fmt.Errorf("the response exceeds %d MiB", maxPage>>20)
	case tlsfiles.Untrusted(err) != "":
		return errors.New(tlsfiles.Untrusted(err))
	case err != nil && strings.Contains(err.Error(), "malformed HTTP"):
		return errors.New("it does not serve HTTP/1")
	case errors.As(err, &op):
		return op.Err // without the local port, which differs every time
	}
	return err
}

// scraper reads one metrics page for all who need it. A request continues when its caller stops
// waiting, so that a slow page arrives late instead of never.
type scraper struct {
	site
	buffer []byte

	mu     sync.Mutex
	done   chan struct{} // of the request under way, or nil
	cancel context.CancelFunc
	page   *page // nil if err is set, and before the first request has ended
	err    error
	ended  time.Time
	took   time.Duration
}

// reuse says for how long a result is used again: for age, or that many times as long as it took.
type reuse struct {
	age   time.Duration
	times int
}

// refresh returns a channel that is closed when the result is current, or nil if it is already.
func (x *scraper) refresh(r reuse) <-chan struct{} {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.done == nil && time.Since(x.ended) >= max(r.age, time.Duration(r.times)*x.took) {
		var ctx context.Context
		ctx, x.cancel = context.WithTimeout(context.Background(), scrapeTimeout)
		x.done = make(chan struct{})
		go x.scrape(ctx)
	}
	return x.done
}

func (x *scraper) scrape(ctx context.Context) {
	began := time.Now()
	var p *page
	err := x.get(ctx, "/metrics", func(r io.Reader) (err error) {
		p, err = parsePage(r, x.buffer)
		return err
	})
	x.mu.Lock()
	defer x.mu.Unlock()
	x.cancel()
	close(x.done)
	x.done, x.page, x.err, x.ended, x.took = nil, p, err, time.Now(), time.Since(began)
}

var (
	errPending     = errors.New("no answer in time")
	errOtherMember = errors.New("it serves another member's metrics")
)

// result returns the latest page, if it is that member's and ended after since.
func (x *scraper) result(member uint64, since time.Time) (*page, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case x.err != nil:
		return nil, x.err
	case !x.ended.After(since):
		return nil, errPending
	case x.page.member != member:
		return nil, errOtherMember
	}
	return x.page, nil
}

func (x *scraper) close() {
	x.mu.Lock()
	done, cancel := x.done, x.cancel
	x.mu.Unlock()
	if done != nil {
		cancel()
		<-done
	}
	x.transport.CloseIdleConnections()
}

// scrapeAt prepares to read the metrics at urls, or on the client ports if there are none.
func (s *system) scrapeAt(urls []string) {
	add := func(x site) { s.scrapers = append(s.scrapers, &scraper{site: x, buffer: make([]byte, maxLine)}) }
	for _, url := range urls {
		add(s.newSite(url, ""))
	}
	if s.elsewhere = urls != nil; !s.elsewhere {
		for i := range s.addrs {
			add(s.clientSite(i + 1))
		}
	}
}

// scrapersOf returns those that may have a member's page.
func (s *system) scrapersOf(node int, member uint64) []*scraper {
	if !s.elsewhere {
		return s.scrapers[node-1 : node]
	}
	if i := slices.IndexFunc(s.scrapers, func(x *scraper) bool {
		_, err := x.result(member, time.Time{})
		return err == nil
	}); i >= 0 {
		return s.scrapers[i : i+1]
	}
	return s.scrapers
}

// metrics returns the page of a node, which is that member. If ctx ends first, a page that
// arrived during the second before the call will do.
func (s *system) metrics(ctx context.Context, node int, member uint64, r reuse) (_ *page, failure error) {
	scrapers, since := s.scrapersOf(node, member), time.Now().Add(-time.Second)
	var pending []<-chan struct{}
	for _, x := range scrapers {
		pending = append(pending, x.refresh(r))
	}
	for i, x := range scrapers {
		if pending[i] != nil {
			select {
			case <-pending[i]:
			case <-ctx.Done():
			}
		}
		p, err := x.result(member, since)
		if err == nil {
			return p, nil
		}
		if failure == nil || errors.Is(failure, errOtherMember) || err == errPending {
			failure = fmt.Errorf("%s/metrics: %w", x.url, err)
		}
	}
	return nil, failure
}

// halfOf leaves half of the time until ctx's deadline for what follows.
func halfOf(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(deadline)/2)
	}
	return context.WithCancel(ctx)
}
