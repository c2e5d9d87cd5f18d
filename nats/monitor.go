package nats

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"sync"
	"time"
)

const (
	// maxPage bounds a page that is read every second, and maxListing a page of streams.
	maxPage, maxListing = 1 << 20, 32 << 20
	// listEvery limits the searches for a Raft group, which cost the server more with every stream.
	listEvery = 30 * time.Second
	// pageTimeout bounds the wait for a page to begin. /jsz blocks while a stream's storage hangs,
	// and must leave a survey the time to ask the API.
	pageTimeout = 5 * time.Second
	// globalAccount is that of clients for whom none is configured.
	globalAccount = "$G"
)

// varz, route and raftGroup are the parts of the monitoring pages that have signals.
type varz struct {
	ID         string `json:"server_id"`
	Name       string `json:"server_name"`
	Cluster    struct{ Name string }
	Start, Now time.Time
	CPU        float64 // percent of one core, in the last second
	Mem        float64
	GOMAXPROCS float64
	JetStream  struct {
		Config struct {
			Always bool `json:"sync_always"`
		}
	}
}

type route struct {
	ID      uint64 `json:"rid"`
	Remote  string `json:"remote_name"`
	RTT     string
	Pending float64 `json:"pending_size"`
	Sent    float64 `json:"out_bytes"`
}

type raftGroup struct {
	State, Leader            string
	Term, Committed, Applied float64
	Appended                 float64 `json:"pindex"`
	Queued                   float64 `json:"ipq_proposal_len"`
	WAL                      struct {
		First uint64 `json:"first_seq"`
	}
}

// monitored is one reading of a server's pages.
type monitored struct {
	varz
	routes              []route
	group               raftGroup
	routesErr, groupErr error
}

// monitorPort reads one address at which a member may serve its pages.
type monitorPort struct {
	query[*monitored]
	url            string
	client         *http.Client
	account, group string // of the stream, once a listing has shown them
	listed         time.Time
	listErr        error
}

func newMonitorPort(address string, secure *tls.Config) *monitorPort {
	return &monitorPort{url: address, client: &http.Client{
		Transport:     &http.Transport{TLSClientConfig: secure, MaxResponseHeaderBytes: 16 << 10, DisableCompression: true, ResponseHeaderTimeout: pageTimeout},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (p *monitorPort) close() {
	p.stop()
	p.client.CloseIdleConnections()
}

var errOtherServer = errors.New("another server answers there")

// read asks nothing more of a server whose /varz shows that it is no member.
func (p *monitorPort) read(ctx context.Context, of replica, isMember func(*varz) bool) (*monitored, error) {
	m := new(monitored)
	if err := p.get(ctx, "/varz", maxPage, &m.varz); err != nil {
		return nil, err
	}
	if !isMember(&m.varz) {
		return nil, errOtherServer
	}
	var routez struct{ Routes []route }
	routed := make(chan error)
	go func() { routed <- p.get(ctx, "/routez", maxPage, &routez) }()
	m.group, m.groupErr = p.raftOf(ctx, of)
	m.routesErr = <-routed
	m.routes = routez.Routes
	return m, nil
}

var (
	errNoGroup      = errors.New("/raftz does not show the stream's Raft group")
	errUnreplicated = errors.New("the stream is not known to be replicated")
	errNoPage       = errors.New("the server has no such page")
)

// raftOf needs the stream's account, which a client is not told. Early 2.10 releases do not tell
// it the group either.
func (p *monitorPort) raftOf(ctx context.Context, of replica) (raftGroup, error) {
	if of.Config.Replicas < 2 {
		return raftGroup{}, errUnreplicated
	}
	g, err := p.raftz(ctx, cmp.Or(p.account, globalAccount), cmp.Or(of.Cluster.Group, p.group))
	if err == errNoGroup && time.Since(p.listed) >= listEvery {
		p.listed = time.Now()
		if p.listErr = p.findGroup(ctx, of); p.listErr == nil {
			return p.raftz(ctx, p.account, p.group)
		} else if errors.As(p.listErr, new(*os.SyscallError)) { // the server has stopped
			p.listed = time.Time{}
		}
	}
	if err == errNoGroup {
		err = cmp.Or(p.listErr, err)
	}
	return g, err
}

func (p *monitorPort) raftz(ctx context.Context, account, group string) (raftGroup, error) {
	if group == "" { // that would list all groups
		return raftGroup{}, errNoGroup
	}
	var accounts map[string]map[string]raftGroup
	if err := p.get(ctx, "/raftz?"+url.Values{"acc": {account}, "group": {group}}.Encode(), maxPage, &accounts); err == errNoPage {
		return raftGroup{}, errors.New("the server has no /raftz: upgrade it to a late 2.10 release or newer")
	} else if err != nil {
		return raftGroup{}, fmt.Errorf("/raftz: %w", err)
	}
	if g, ok := accounts[account][group]; ok {
		return g, nil
	}
	return raftGroup{}, errNoGroup
}

// findGroup does not go by the stream's name alone, which other accounts may use too.
func (p *monitorPort) findGroup(ctx context.Context, of replica) error {
	found := errNoGroup
	err := eachAccount(ctx, p, "streams=1&raft=1", func(account *accountPage[replica]) {
		for _, r := range account.Streams {
			if r.Name == of.Config.Name && r.Group != "" && (r.Group == of.Cluster.Group || of.Cluster.Group == "" && r.Created.Equal(of.Created)) {
				p.account, p.group, found = account.ID, r.Group, nil
			}
		}
	})
	if err != nil && found != nil {
		return fmt.Errorf("/jsz: %w", err)
	}
	return found
}

// tooLarge is the limit that a page has exceeded.
type tooLarge int64

func (limit tooLarge) Error() string { return fmt.Sprintf("the page exceeds %d MiB", int64(limit)>>20) }

// pageBuffers keep the readings from feeding the client's garbage collector.
var pageBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

func (p *monitorPort) get(ctx context.Context, path string, limit int64, v any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url+path, nil)
	if err != nil {
		return err
	}
	response, err := p.client.Do(request)
	if err != nil {
		return withoutAddress(errors.Unwrap(err))
	}
	defer response.Body.Close()
	page := pageBuffers.Get().(*bytes.Buffer)
	defer pageBuffers.Put(page)
	page.Reset()
	switch n, err := page.ReadFrom(io.LimitReader(response.Body, limit+1)); {
	case response.StatusCode == http.StatusNotFound:
		return errNoPage
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("HTTP status %d", response.StatusCode)
	case err != nil:
		return withoutAddress(err)
	case n > limit:
		return tooLarge(limit)
	case json.Unmarshal(page.Bytes(), v) != nil:
		return errors.New("it is no monitoring page of NATS")
	}
	return nil
}

// withoutAddress drops the ephemeral port, so that the same failure always reads the same.
func withoutAddress(err error) error {
	if op := (*net.OpError)(nil); errors.As(err, &op) {
		return op.Err
	}
	return err
}
