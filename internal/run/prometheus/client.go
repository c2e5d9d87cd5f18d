package prometheus

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"raftrig/internal/cluster/tlsfiles"
	"raftrig/internal/results/past"
	"raftrig/internal/text/about"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
)

const (
	maxWarnings = 3
	dialTimeout = 10 * time.Second
	// queryTimeout is Prometheus' default limit, and searchTimeout bounds all queries together.
	queryTimeout  = 2 * time.Minute
	searchTimeout = 5 * time.Minute

	narrow = "shorten SINCE, or select one cluster with MATCH"
)

// Access has the files with which the server is reached.
type Access struct {
	TLS tlsfiles.Files
	// Login holds name:password, or a bearer token.
	Login string
}

// client makes bounded queries. After its first failure, which err keeps, all results are empty.
type client struct {
	url       string
	api       v1.API
	transport *http.Transport
	headers   http.Header
	warnings  []string
	err       error
}

func connect(q past.Query, a Access) (c *client, err error) {
	c = &client{headers: http.Header{}}
	if c.url, err = past.ParseURL(q.URL); err != nil {
		return nil, loadgen.Usagef("PROMETHEUS: %v", err)
	}
	config, err := a.TLS.Config(false)
	if err != nil {
		return nil, err
	} else if config != nil && !strings.HasPrefix(c.url, "https:") {
		return nil, about.Option("CACERT", loadgen.Usagef("PROMETHEUS=%s: CACERT, CERT and KEY apply to Prometheus here: use https://, or leave them out", c.url))
	}
	if err := cmp.Or(c.readLogin(a.Login), c.readHeaders(q.Headers)); err != nil {
		return nil, err
	}
	c.transport = &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext,
		TLSClientConfig: config, TLSHandshakeTimeout: dialTimeout, MaxResponseHeaderBytes: 64 << 10,
	}
	base, err := api.NewClient(api.Config{Address: c.url, RoundTripper: c})
	c.api = v1.NewAPI(base)
	return c, err
}

func (c *client) readLogin(file string) error {
	if file == "" {
		return nil
	}
	text, err := secret.ReadLogin(file)
	if err != nil {
		return loadgen.Usagef("%v", err)
	}
	login := strings.TrimSpace(string(text))
	_, password, basic := strings.Cut(login, ":")
	switch encoded := base64.StdEncoding.EncodeToString([]byte(login)); {
	case login == "" || basic && password == "" || strings.ContainsFunc(login, func(r rune) bool { return r < ' ' }):
		return about.Option("LOGIN", loadgen.Usagef("LOGIN=%s: the file must hold one line: name:password, or a bearer token", file))
	case basic:
		c.headers.Set("Authorization", "Basic "+encoded)
		secret.Learn(encoded)
	default:
		c.headers.Set("Authorization", "Bearer "+login)
	}
	return nil
}

// refusal is an HTTP status that is no answer of Prometheus' API.
type refusal int

func (r refusal) Error() string {
	return strings.TrimSpace(fmt.Sprintf("%d %s", int(r), http.StatusText(int(r))))
}

// RoundTrip adds the headers and bounds the response. A redirect is an error, so none is followed.
func (c *client) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	maps.Copy(request.Header, c.headers)
	request.Host = cmp.Or(c.headers.Get("Host"), request.Host)
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	// The library reads the reason of the first two, and repeats a POST as a GET after the others.
	code := response.StatusCode
	if code == http.StatusOK || code == http.StatusBadRequest || code == http.StatusUnprocessableEntity || request.Method == http.MethodPost &&
		(code == http.StatusForbidden || code == http.StatusMethodNotAllowed || code == http.StatusNotImplemented) {
		response.Body = &countingBody{ReadCloser: http.MaxBytesReader(nil, response.Body, maxResponse)}
		return response, nil
	}
	response.Body.Close()
	return nil, refusal(code)
}

// instant evaluates an expression once. Each series has one sample.
func (c *client) instant(ctx context.Context, expr string, at time.Time) model.Matrix {
	return c.ask(ctx, func(ctx context.Context) (model.Value, v1.Warnings, v1.Infos, error) {
		return c.api.Query(ctx, expr, at)
	})
}

// raw returns the samples as they were scraped, of which the lookback repeats none.
func (c *client) raw(ctx context.Context, selector string, p past.Period) model.Matrix {
	return c.instant(ctx, selector+"["+span(p.Length())+"]", p.To)
}

// ranged evaluates an expression at times that must be multiples of their step; see grid.
func (c *client) ranged(ctx context.Context, expr string, r v1.Range) model.Matrix {
	return c.ask(ctx, func(ctx context.Context) (model.Value, v1.Warnings, v1.Infos, error) {
		return c.api.QueryRange(ctx, expr, r)
	})
}

func (c *client) ask(ctx context.Context, query func(context.Context) (model.Value, v1.Warnings, v1.Infos, error)) (all model.Matrix) {
	if c.err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	value, warnings, _, err := query(ctx)
	switch value := value.(type) {
	case model.Matrix:
		all = value
	case model.Vector:
		for _, s := range value {
			if s != nil {
				all = append(all, &model.SampleStream{Metric: s.Metric, Values: []model.SamplePair{{Timestamp: s.Timestamp, Value: s.Value}}})
			}
		}
	default:
		if err == nil {
			err = &v1.Error{Type: v1.ErrBadResponse}
		}
	}
	if err != nil {
		c.err = fmt.Errorf("PROMETHEUS=%s: %s", c.url, c.explain(err))
		return nil
	}
	for _, text := range warnings {
		if text = quote(text); len(c.warnings) < maxWarnings && !slices.Contains(c.warnings, text) {
			c.warnings = append(c.warnings, text)
		}
	}
	return slices.DeleteFunc(all, func(s *model.SampleStream) bool { return s == nil || len(s.Values) == 0 })
}

// explain says what to do about a failed query.
func (c *client) explain(err error) string {
	const notPrometheus = "it does not serve Prometheus' API: give the server's base URL with its scheme and any path prefix, such as http://prometheus:9090"
	const orTenant = "; Mimir and Cortex require a PROMETHEUS_HEADERS file with the line " + headerExample
	status, _ := errors.AsType[refusal](err)
	answer, _ := errors.AsType[*v1.Error](err)
	op, _ := errors.AsType[*net.OpError](err)
	excess, tooLarge := errors.AsType[oversized](err)
	switch denied := status == http.StatusUnauthorized || status == http.StatusForbidden; {
	case denied && len(c.headers) == 0:
		return status.Error() + ": set LOGIN on the command line to a file that holds name:password or a bearer token" + orTenant
	case denied:
		return status.Error() + ": it refuses the login: check the files of LOGIN and PROMETHEUS_HEADERS" + orTenant
	case status/100 == 3:
		return status.Error() + ": redirects are not followed: give the final URL, and LOGIN if it leads to a login page"
	case status/100 == 5 || status == http.StatusTooManyRequests:
		return status.Error() + ": the server is not ready or is overloaded: try again, or " + narrow
	case status != 0:
		return status.Error() + ": " + notPrometheus
	case answer != nil && (answer.Type == v1.ErrBadResponse || answer.Type == v1.ErrClient):
		return notPrometheus
	case answer != nil:
		return fmt.Sprintf("it refused a query (%s): %s", quote(answer.Msg), narrow)
	case tooLarge && excess.limit == maxDepth:
		return notPrometheus
	case tooLarge:
		return excess.Error() + ": " + narrow
	case errors.As(err, new(*http.MaxBytesError)):
		return fmt.Sprintf("a response exceeds %d MiB: %s", maxResponse>>20, narrow)
	case tlsfiles.Untrusted(err) != "":
		return tlsfiles.Untrusted(err)
	case errors.Is(err, http.ErrSchemeMismatch) || errors.As(err, new(tls.RecordHeaderError)):
		return "it does not use TLS: use http://"
	case op != nil && op.Op == "remote error":
		return fmt.Sprintf("%v: %s", op.Err, tlsfiles.NeedsCert)
	case op != nil:
		return fmt.Sprintf("%v: check the address, and that Prometheus runs", op.Err)
	case errors.Is(err, context.DeadlineExceeded):
		return "no answer in time: " + narrow
	case errors.Unwrap(err) != nil: // without the URL, which may have a whole query
		return quote(errors.Unwrap(err).Error()) + ": " + notPrometheus
	}
	return quote(err.Error())
}

// quote makes one short line of a server's text, which may repeat the login or a header.
func quote(text string) string {
	return fmt.Sprintf("%.200s", strings.Join(strings.Fields(secret.Quoted(text)), " "))
}

// span is a duration in PromQL.
func span(d time.Duration) string { return fmt.Sprintf("%dms", max(1, d.Milliseconds())) }
