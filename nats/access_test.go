package nats

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/nats-io/nkeys"

	"raftrig/internal/cluster/tlsfiles/tlstest"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/loadgen/nodehttp"
)

func tempFile(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func newKey(t *testing.T) (public, seed string) {
	t.Helper()
	key, err := nkeys.CreateUser(nkeys.AlgEd25519)
	if err != nil {
		t.Fatal(err)
	}
	public, _ = key.PublicKey()
	b, _ := key.Seed()
	return public, string(b)
}

func TestLoginFiles(t *testing.T) {
	public, seed := newKey(t)
	creds := "-----BEGIN NATS USER JWT-----\na.b.c\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n" + seed + "\n------END USER NKEY SEED------"
	for text, want := range map[string]login{
		"ann:p:\"w\n": {User: "ann", Password: `p:"w`}, "SUPERTOKEN\n": {Token: "SUPERTOKEN"}, seed: {NKey: public}, creds: {JWT: "a.b.c"},
		"\ufeffann:pw\r\n": {User: "ann", Password: "pw"}, "\xff\xfea\x00:\x00b\x00": {User: "a", Password: "b"},
		"\ufeff" + strings.ReplaceAll(creds, "\n", "\r\n"): {JWT: "a.b.c"},
		"": {}, "a:b\nc:d": {}, strings.Repeat("x", maxLogin): {},
	} {
		l, err := readLogin(tempFile(t, text))
		var got struct {
			login
			Sig string
		}
		line := l.connect("nonce")
		if e := json.Unmarshal(line[len("CONNECT "):], &got); e != nil || got.login != want || (err != nil) != (want == login{}) ||
			(got.Sig != "") != strings.Contains(text, seed) || strings.Contains(string(line), seed) {
			t.Errorf("%.40q: %s, %v", text, line, err)
		}
	}
}

// One server each, because TLS and logins are the same in a cluster, which takes seconds to form.
func TestTLSAndLogin(t *testing.T) {
	public, seed := newKey(t)
	ca := tlstest.New(t)
	secure := func(more string) string {
		return fmt.Sprintf("tls { cert_file: %q, key_file: %q, ca_file: %q, %s }\n", ca.Cert, ca.Key, ca.CA, more)
	}
	restricted := `permissions: { publish: [raftrig, "$JS.API.>"], subscribe: "_INBOX.>" }`
	type refusal struct {
		args []string
		want string
	}
	for name, c := range map[string]struct {
		conf     string
		args     []string
		refusals []refusal // args are added to the correct ones
	}{
		"password": {
			secure("verify: true") + `authorization { users: [{user: ann, password: pw, ` + restricted + `}, {user: bob, password: pw, permissions: { publish: "$JS.API.>" }}] }`,
			[]string{"-cacert", ca.CA, "-cert", ca.Cert, "-key", ca.Key, "-login", tempFile(t, "ann:pw")},
			[]refusal{
				{[]string{"-cacert=", "-cert=", "-key="}, "requires TLS: set CACERT"},
				{[]string{"-cacert", tlstest.New(t).CA}, "unknown authority.*set CACERT"},
				{[]string{"-cert=", "-key="}, "set CERT and KEY"},
				{[]string{"-login="}, "set LOGIN"},
				{[]string{"-login", tempFile(t, "ann:wrong")}, "check the LOGIN file"},
				{[]string{"-login", tempFile(t, "bob:pw")}, "must be allowed to publish to raftrig"},
			},
		},
		"key":       {secure("") + "authorization { users: [{nkey: " + public + "}] }", []string{"-cacert", ca.CA, "-login", tempFile(t, seed)}, nil},
		"TLS first": {secure("handshake_first: true") + "authorization { token: abc }", []string{"-cacert", ca.CA, "-login", tempFile(t, "abc")}, nil},
		"system account only": {
			"accounts { $SYS { users: [{user: admin, password: pw}] } }", nil,
			[]refusal{{[]string{"-cacert", ca.CA}, "does not use TLS"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := product(t)
			p.Argv, p.Form = append(p.Argv[:slices.Index(p.Argv, "--cluster_name")], "-c", tempFile(t, "jetstream { max_file: 40MB }\n"+c.conf+"\n")), nil
			cluster := clustertest.New(t, p)
			ca.Issue(cluster.Hosts[0])
			cluster.StartNode(1)
			connections := func() (int, error) {
				var page struct {
					Total int `json:"total_connections"`
				}
				err := nodehttp.Get(t.Context(), netip.MustParseAddrPort(cluster.Hosts[0]+":8222"), "/varz", &page)
				return page.Total, err
			}
			args := append([]string{"-endpoints", `["NATS://` + cluster.Hosts[0] + `"]`, "-foreign"}, c.args...)
			cluster.Until("the server", func() string {
				_, stdout, stderr := cluster.Client("cleanup", args...)
				return map[bool]string{false: "not in: " + stderr}[strings.Contains(stdout, "there is no stream")]
			})
			run := func(statuses, want string, more ...string) {
				t.Helper()
				status, stdout, stderr := cluster.Client("", slices.Concat(args, more,
					[]string{"-out", t.TempDir(), "-pace", "park", "-warmup", "0", "-mode", "open", "-rate", "100", "-conns", "2", "-lanes", "1", "-measure", "300ms"})...)
				if !strings.Contains(statuses, strconv.Itoa(status)) || !regexp.MustCompile("(?s)"+want).MatchString(stderr+stdout) {
					t.Errorf("%q: exit status %d, want %s and %q:\n%s%s", more, status, statuses, want, stderr, stdout)
				}
			}
			run("03", ` answered +[1-9].* failed +0\b.*acknowledged writes present: passed`, "-inspect")
			for _, r := range c.refusals {
				run("1", r.want, r.args...)
			}
			if c.args != nil {
				return
			}
			if err := loadgen.Underlying(cluster.Sys).(*system).ChangeMembers(t.Context(), loadgen.Remove, 1); !errors.Is(err, errors.ErrUnsupported) {
				t.Errorf("removing a server of an existing cluster: %v", err)
			}
			// Status queries share one connection, and so one login.
			s := newSystem(new(access), loadgen.Underlying(cluster.Sys).(*system).addrs[:1])
			defer s.Close()
			before, _ := connections()
			for range 5 {
				if n := s.Status(t.Context())[0]; !n.Leads {
					t.Errorf("%+v", n)
				}
			}
			if after, err := connections(); err != nil || after != before+1 {
				t.Errorf("%d connections for 5 queries, %v", after-before, err)
			}
		})
	}
}
