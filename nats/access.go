package nats

import (
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nkeys"

	"raftrig/internal/cluster/tlsfiles"
	"raftrig/internal/text/about"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
)

// access says how to connect to the servers. Its zero value uses neither TLS nor a login.
type access struct {
	secure *tls.Config
	names  map[netip.AddrPort]string // as certificates name the servers
	// tlsFirst is set if servers expect the TLS handshake before their greeting (handshake_first).
	tlsFirst atomic.Bool
	login    login
	passive  bool        // it is for a watch
	existing atomic.Bool // the servers are not raftrig's
}

// config returns the TLS settings for a server, or nil.
func (a *access) config(addr netip.AddrPort) *tls.Config {
	if a.secure == nil {
		return nil
	}
	c := a.secure.Clone()
	c.ServerName = a.names[addr]
	return c
}

// inbox returns a unique reply subject. Users with restricted permissions may usually
// subscribe only below _INBOX, and an existing cluster can map a client to one without a
// login: by its certificate, or by no_auth_user.
func (a *access) inbox() string {
	if a.login != (login{}) || a.existing.Load() {
		return "_INBOX." + unique()
	}
	return unique()
}

// login holds the credential fields of CONNECT.
type login struct {
	User     string `json:"user,omitempty"`
	Password string `json:"pass,omitempty"`
	Token    string `json:"auth_token,omitempty"`
	JWT      string `json:"jwt,omitempty"`
	NKey     string `json:"nkey,omitempty"`
	key      nkeys.KeyPair
}

// maxLogin keeps CONNECT within the servers' default limit for a line.
const maxLogin = 3 << 10

// readLogin accepts name:password, a token, a user's NKey seed, or a credentials file.
func readLogin(file string) (l login, err error) {
	if file == "" {
		return l, nil
	}
	text, err := secret.ReadLogin(file)
	if err != nil {
		return l, loadgen.Usagef("%v", err)
	}
	text = append(bytes.TrimSpace(text), '\n')
	line := strings.TrimSpace(string(text))
	key, err := nkeys.ParseDecoratedUserNKey(text)
	switch {
	case len(text) > maxLogin:
	case err == nil && strings.Contains(line, "BEGIN NATS USER JWT"):
		l.key = key
		l.JWT, _ = nkeys.ParseDecoratedJWT(text)
		return l, nil
	case err == nil:
		l.key = key
		l.NKey, err = key.PublicKey()
		return l, err
	case line == "" || strings.Contains(line, "\n"):
	case strings.Contains(line, ":"):
		l.User, l.Password, _ = strings.Cut(line, ":")
		return l, nil
	default:
		return login{Token: line}, nil
	}
	return l, about.Option("LOGIN", loadgen.Usagef("LOGIN=%s: the file must hold name:password, a token, an NKey seed or NATS user credentials, in at most %d bytes", file, maxLogin))
}

// connect returns the CONNECT line. A login with a key signs the nonce of the greeting.
func (l login) connect(nonce string) []byte {
	var signature []byte
	if l.key != nil {
		signature, _ = l.key.Sign([]byte(nonce)) // fails only without a seed
	}
	b, _ := json.Marshal(struct {
		Verbose      bool   `json:"verbose"`
		Pedantic     bool   `json:"pedantic"`
		Headers      bool   `json:"headers"`
		NoResponders bool   `json:"no_responders"`
		Name         string `json:"name"`
		Signature    string `json:"sig,omitempty"`
		login
	}{Headers: true, NoResponders: true, Name: "raftrig", Signature: base64.RawURLEncoding.EncodeToString(signature), login: l})
	return fmt.Appendf(nil, "CONNECT %s\r\n", b)
}

// greeting is the INFO line with which a server opens a connection.
type greeting struct {
	ID         string   `json:"server_id"`
	Name       string   `json:"server_name"`
	Version    string   `json:"version"`
	Cluster    string   `json:"cluster"`
	URLs       []string `json:"connect_urls"`
	JetStream  bool     `json:"jetstream"`
	Level      int      `json:"api_lvl"`
	MaxPayload int64    `json:"max_payload"`
	Nonce      string   `json:"nonce"`
	Leaves     bool     `json:"ldm"`
	NeedsTLS   bool     `json:"tls_required"`
	OffersTLS  bool     `json:"tls_available"`
	NeedsCert  bool     `json:"tls_verify"`
	// Only the listeners for other servers send these.
	ForRoutes    bool   `json:"lnoc"`
	ForLeafNodes bool   `json:"info_on_connect"`
	Gateway      string `json:"gateway"`
}

// greetingWait is how long a server may be silent before it is taken to expect TLS first.
const greetingWait = time.Second

// logIn reads the greeting, starts TLS where it is configured, and waits until the server
// has accepted the login. The greeting's auth_required is not conclusive: servers that
// have only a system account set it and still accept anonymous clients.
func (a *access) logIn(t *talk, addr netip.AddrPort, as login) error {
	config := a.config(addr)
	first := config != nil && (a.tlsFirst.Load() || t.silentFor(greetingWait))
	if first {
		if err := t.startTLS(config); err != nil {
			return a.explain(t.greeting, err)
		}
		a.tlsFirst.Store(true)
	}
	if err := t.decode(); err != nil || string(t.frame.verb) != "INFO" || json.Unmarshal(t.frame.args, &t.greeting) != nil {
		if err = a.explain(t.greeting, err); errors.As(err, new(*loadgen.AccessError)) {
			return err
		}
		return errors.New("it sends no NATS greeting: name the client port, usually 4222, and set CACERT if it expects TLS first")
	}
	switch g := t.greeting; {
	case g.ForRoutes || g.ForLeafNodes || g.Gateway != "": // it would take a CONNECT for a server's
		return errors.New("that port is for other servers: name the client port, usually 4222")
	case config == nil && g.NeedsTLS:
		return &loadgen.AccessError{Text: tlsfiles.NeedsTLS}
	case config == nil || first:
	case !g.NeedsTLS && !g.OffersTLS:
		return &loadgen.AccessError{Text: "it does not use TLS: leave out CACERT, CERT, KEY and tls://"}
	default:
		if err := t.startTLS(config); err != nil {
			return a.explain(g, err)
		}
	}
	err := t.say("%sSUB %s.* 1\r\nPING\r\n", as.connect(t.greeting.Nonce), t.inbox)
	for err == nil && string(t.frame.verb) != "PONG" {
		err = t.step()
	}
	return a.explain(t.greeting, err)
}

// explain turns an error that the TLS or login settings cause into advice.
func (a *access) explain(g greeting, err error) error {
	if err == nil {
		return nil
	}
	advice := tlsfiles.Untrusted(err)
	switch text := err.Error(); {
	case advice != "":
	case strings.Contains(text, "Authorization Violation") && a.login == (login{}):
		advice = "it requires a login: set LOGIN to a file that holds name:password, a token or user credentials"
	case strings.Contains(text, "Authorization Violation"):
		advice = "it rejects the login: check the LOGIN file"
	case strings.Contains(text, "remote error: tls:"), g.NeedsCert && a.secure != nil && len(a.secure.Certificates) == 0:
		advice = tlsfiles.NeedsCert
	default:
		return err
	}
	return &loadgen.AccessError{Text: advice}
}

// The subjects to which a run and a watch publish. Those of a watch can change nothing.
const (
	runSubjects   = subject + " and $JS.API.>"
	watchSubjects = "$JS.API.INFO, $JS.API.STREAM.LIST, $JS.API.STREAM.INFO.* and $JS.API.CONSUMER.LIST.*"
)

var errServerFull = errors.New("it refuses clients, because it has reached max_connections: /connz on its monitoring port lists the clients that hold them")

// serverError is an -ERR line.
func serverError(args []byte, passive bool) error {
	switch {
	case bytes.Contains(args, []byte("Permissions Violation")):
		subjects := runSubjects
		if passive {
			subjects = watchSubjects
		}
		return &loadgen.AccessError{Text: fmt.Sprintf("%.200s: the user must be allowed to publish to %s, and to subscribe to _INBOX.>", secret.Head(string(args), 200), subjects)}
	case bytes.Contains(args, []byte("maximum connections exceeded")):
		return errServerFull
	case bytes.Contains(args, []byte("maximum account active connections exceeded")):
		return errors.New("the account has reached its max_connections, so its other clients are refused too: look for one that leaks connections, or raise that limit")
	}
	return fmt.Errorf("server error %s", secret.Head(string(args), 200))
}
