package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftrig/internal/cluster/tlsfiles"
	"raftrig/internal/text/about"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/loadgen/nodehttp"
	"raftrig/loadgen/sock"
)

// access says where the nodes are and how to connect to them.
type access struct {
	addrs  []netip.AddrPort
	hosts  []string // as certificates name them
	secure *tls.Config
	login
	unresolved map[int]error // by node
}

// resolve looks up the hosts. In an existing cluster, a member whose name is unknown counts as
// down: Kubernetes, for one, removes the name of a pod that is not ready.
func (a *access) resolve(ctx context.Context, hosts []string, port int, existing bool) (err error) {
	a.addrs, err = sock.Resolve(ctx, hosts, port)
	if existing && errors.As(err, new(*net.DNSError)) {
		a.unresolved, err = map[int]error{}, nil
		for i := range hosts {
			one, err := sock.Resolve(ctx, hosts[i:i+1], port)
			if err != nil {
				// The placeholder is distinct, and cannot be dialed.
				one, a.unresolved[i+1] = []netip.AddrPort{netip.AddrPortFrom(netip.Addr{}, uint16(i))}, errors.Unwrap(err)
			}
			a.addrs = append(a.addrs, one...)
		}
	}
	for _, host := range hosts {
		name, _, _ := sock.SplitPort(host, port) // Resolve has done it
		a.hosts = append(a.hosts, name)
	}
	return err
}

// askNodes is loadgen.AskNodes by node number.
func (a *access) askNodes(ask func(node int) (loadgen.NodeStatus, error)) []loadgen.NodeStatus {
	nodes := loadgen.AskNodes(a.addrs, func(addr netip.AddrPort) (loadgen.NodeStatus, error) { return ask(slices.Index(a.addrs, addr) + 1) })
	for node, err := range a.unresolved {
		nodes[node-1].Addr, nodes[node-1].Err = a.hosts[node-1], fmt.Errorf("node %d: %w", node, err)
	}
	return nodes
}

// config for a connection to a node; nil without TLS.
func (a *access) config(node int) *tls.Config {
	if a.secure == nil {
		return nil
	}
	c := a.secure.Clone()
	c.ServerName, c.NextProtos = a.hosts[node-1], []string{"h2"}
	return c
}

func (l *login) read(file string) error {
	text, err := secret.ReadLogin(file)
	if err != nil {
		return loadgen.Usagef("%v", err)
	}
	l.user, l.password, _ = strings.Cut(strings.TrimSpace(string(text)), ":")
	if min(len(l.user), len(l.password)) == 0 || max(len(l.user), len(l.password)) > 127 || strings.Contains(l.user+l.password, "\n") {
		return about.Option("LOGIN", loadgen.Usagef("LOGIN=%s: the file must hold one line, name:password, 1 to 127 bytes each", file))
	}
	return nil
}

// notGRPC matches what a gRPC client says of an ordinary HTTP server.
var notGRPC = regexp.MustCompile(`frame too large|missing selected ALPN|no application protocol|404 \(Not Found\)`)

// explain turns an error that the port, TLS or login settings cause into advice.
func (a *access) explain(ctx context.Context, node int, err error) error {
	if err == nil {
		return nil
	}
	advice := ""
	switch text := err.Error(); {
	case strings.Contains(text, "user name is empty"):
		advice = "it requires a login: set LOGIN to a file that holds name:password"
	case strings.Contains(text, "invalid user ID or password"):
		advice = fmt.Sprintf("invalid user ID or password for %q: check the LOGIN file", a.user)
	case strings.Contains(text, "authentication is not enabled"):
		advice = "authentication is not enabled there: leave LOGIN out"
	case strings.HasPrefix(text, "Unavailable: ") && !strings.Contains(text, "etcdserver"):
		advice = a.diagnoseTLS(ctx, node)
	}
	if advice == "" && notGRPC.MatchString(err.Error()) {
		advice = "it does not serve etcd's client API: name the client port, usually 2379 (2380 is for peers, and 2381 for metrics)"
	}
	if advice == "" {
		return err
	}
	return &loadgen.AccessError{Text: advice}
}

// needsRoot turns the refusal of a maintenance call into advice.
func needsRoot(err error, why string) error {
	if err == nil || !strings.Contains(err.Error(), "permission denied") || !strings.Contains(err.Error(), "etcdserver") {
		return err
	}
	return &loadgen.AccessError{Text: "permission denied: " + why + ": log in as a user with the root role (LOGIN)"}
}

// diagnoseTLS makes a handshake of its own, because gRPC reports most TLS problems as a
// closed connection.
func (a *access) diagnoseTLS(ctx context.Context, node int) (advice string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	config := a.config(node)
	if config == nil {
		config = &tls.Config{ServerName: a.hosts[node-1]}
	}
	wantsCert := false
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		wantsCert = true
		return new(tls.Certificate), nil
	}
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", a.addrs[node-1].String())
	if err == nil {
		conn.Close()
	}
	switch untrusted := tlsfiles.Untrusted(err); {
	case a.secure == nil && (err == nil || untrusted != "" || wantsCert):
		return tlsfiles.NeedsTLS
	case a.secure == nil:
	case untrusted != "":
		return untrusted
	case wantsCert:
		return tlsfiles.NeedsCert
	case errors.As(err, new(tls.RecordHeaderError)), err != nil && answersPlainly(ctx, a.addrs[node-1]):
		return "it does not use TLS: leave out CACERT, CERT, KEY and https://"
	}
	return ""
}

// answersPlainly reports whether a member serves HTTP without TLS. Such a member closes the
// connection on a handshake, but so does a proxy whose member is down.
func answersPlainly(ctx context.Context, addr netip.AddrPort) bool {
	return nodehttp.Get(ctx, addr, "/version", new(struct{})) == nil
}
