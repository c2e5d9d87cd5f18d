package prometheus

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftrig/internal/load/tlsfiles"
	"raftrig/internal/results/past"
)

const noSeries = `{"status":"success","data":{"resultType":"matrix","result":[]}}`

func file(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func wantError(t *testing.T, url string, a Access, want string) {
	t.Helper()
	_, _, err := Diagnose(t.Context(), Product{Name: "store", HasLeader: "has_leader"}, a, past.Query{URL: url, Since: time.Hour})
	if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "hunter2") || strings.Contains(text, "\n") {
		t.Errorf("%s, want one line with %q and no password", text, want)
	}
}

func TestServersThatDoNotAnswer(t *testing.T) {
	reply := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "/followed")
			w.WriteHeader(status)
			io.WriteString(w, body)
		}
	}
	for _, c := range []struct {
		handler http.HandlerFunc
		want    string
	}{
		{reply(200, noSeries), "has no sample of has_leader{}"},
		{reply(200, "<html>\nhunter2"), "does not serve Prometheus' API"},
		{reply(200, "{}"), "does not serve Prometheus' API"},
		{reply(404, ""), "404 Not Found: it does not serve"},
		{reply(401, "hunter2"), "401 Unauthorized: it refuses the login"},
		{reply(403, "hunter2"), "403 Forbidden: it refuses the login"},
		{reply(307, ""), "redirects are not followed"},
		{reply(503, ""), "not ready"},
		{reply(422, `{"status":"error","errorType":"execution","error":"too many\nsamples for hunter2"}`), "(too many samples for REDACTED): shorten SINCE"},
		{reply(200, strings.Replace(noSeries, "[]", "["+strings.Repeat("{},", maxSeries)+"{}]", 1)), "over 10000 series"},
		{reply(200, strings.Repeat(" ", maxResponse+1)), "exceeds 48 MiB"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if name, password, _ := r.BasicAuth(); name != "me" || password != "hunter2" || !strings.HasPrefix(r.URL.Path, "/prefix/api/v1/") {
				t.Errorf("%s as %s:%s", r.URL.Path, name, password)
			}
			c.handler(w, r)
		}))
		wantError(t, server.URL+"/prefix/", Access{Login: file(t, "me:hunter2\n")}, c.want)
		server.Close()
	}
}

func TestAccess(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer hunter2" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		io.WriteString(w, noSeries)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	trusted := tlsfiles.Files{CA: file(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))}
	wantError(t, server.URL, Access{}, "set CACERT")
	wantError(t, server.URL, Access{TLS: trusted}, "401 Unauthorized: set LOGIN")
	wantError(t, server.URL, Access{TLS: trusted, Login: file(t, "hunter2\n")}, "has no sample")
	wantError(t, server.URL, Access{TLS: trusted, Login: "me:hunter2"}, "LOGIN: no such file")
	wantError(t, strings.Replace(server.URL, "https", "http", 1), Access{TLS: trusted}, "use https://")
	wantError(t, strings.Replace(server.URL, "//", "//me:hunter2@", 1), Access{}, "contains a login")
}
