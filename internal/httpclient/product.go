// Package httpclient loads a server whose HTTP API a Makefile describes; see package httpapi.
//
// A lane sends its requests to the leader through package follow, one at a time per connection.
// A status may be large or come from a command, so it is fetched off the lane's thread.
package httpclient

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/httpclient/textvalue"
	"raftrig/internal/text/about"
	"raftrig/internal/text/endpoint"
	"raftrig/loadgen"
)

// maxInflight is the default cap, because each outstanding request takes a connection.
const maxInflight = 2000

// Product returns the product whose API is d. It registers -requests.
func Product(d *httpapi.Description) loadgen.Product {
	existing := false
	return loadgen.Product{
		Name:        d.Product,
		MaxInflight: maxInflight,
		MaxConns:    d.Connections,
		OneRequest:  true,
		MixedSizes:  true,
		NumberLen:   textvalue.NumberLen,
		Reads:       d.Levels(),
		Writes:      "keys that begin with " + keyPrefix + ", and to 2 more for the self-test",
		Flags: func(f *flag.FlagSet) {
			f.Var(requestsFlag(d.Hash()), "requests", "`hash` that the described requests must have, as in a record")
		},
		Check: checkSize,
		Open: func(ctx context.Context, hosts []string) (loadgen.System, error) {
			s, err := Open(ctx, d, hosts)
			if err != nil {
				return nil, err
			}
			return s.declare(), nil
		},
		Form: func(ctx context.Context, s loadgen.System, did func(string)) (string, error) {
			return loadgen.Underlying(s).(*System).form(ctx, existing, did)
		},
		Discover: func(_ context.Context, endpoints []string, _ func(string)) ([]string, error) {
			existing = true
			hosts, err := endpoint.Parse(strings.Join(endpoints, ","), "http")
			if err != nil {
				return nil, about.Option("ENDPOINTS", loadgen.Usagef("ENDPOINTS: %v", err))
			}
			for i := range hosts {
				hosts[i] = strings.TrimPrefix(hosts[i], "http://")
			}
			return hosts, nil
		},
	}
}

func checkSize(c loadgen.Config) error {
	smallest := c.Size
	if c.Sizes != nil {
		smallest, _ = c.Sizes.Range()
	}
	if smallest < textvalue.NumberLen {
		return about.Option("SIZE", loadgen.Usagef("SIZE=%d: a value is text, and requires at least %d bytes, which identify the write", smallest, textvalue.NumberLen))
	}
	return nil
}

// requestsFlag keeps the results of different descriptions apart.
type requestsFlag string

func (f requestsFlag) String() string { return string(f) }

func (f requestsFlag) Set(hash string) error {
	if hash != string(f) {
		return fmt.Errorf("HTTP_WRITE or HTTP_READ has changed, and the hash is now %s: restore the Makefile, or omit the flag", f)
	}
	return nil
}
