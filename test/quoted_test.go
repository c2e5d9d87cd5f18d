package test

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"raftrig/internal/system/capability"
	"raftrig/record"
)

// With these arguments, the test binary is the server of quoterMakefile.
func init() {
	if len(os.Args) > 4 && os.Args[1] == "quoter" {
		serveQuotes(os.Args[2], os.Args[3], os.Args[4])
	}
}

// serveQuotes is a store of one node that repeats every secret in its log and its refusals. It loses
// its data when it restarts. With the mood "exit" it does not start.
func serveQuotes(addr, configFile, mood string) {
	config, _ := os.ReadFile(configFile)
	own := strings.Join(regexp.MustCompile(marked+`\w*`).FindAllString(fmt.Sprint(string(config), os.Args, os.Getenv("STORE_PASSWORD")), -1), " ")
	if fmt.Printf("%s\x1b]0;title\a\x1b[2Jfatal: using %s\n", config, own); mood == "exit" {
		os.Exit(1)
	}
	var store sync.Map
	var requests atomic.Int64
	log.Fatal(http.ListenAndServe(addr, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		session := strings.TrimPrefix(r.Header.Get("Cookie"), "sid=")
		_, password, _ := r.BasicAuth()
		inJSON, _ := json.Marshal(session)
		quote := fmt.Sprintln("denied", r.Header.Get("X-App"), r.Header.Get("X-Debug"), r.Header.Get("Content-Type"), own, password, r.URL.Query().Get("token"),
			string(inJSON), url.QueryEscape(session), base64.StdEncoding.EncodeToString([]byte(session)), r.Header.Get("X-Long"), "\x1b[2J")
		value, found := store.Load(r.URL.Path)
		switch {
		case r.URL.Path == "/status" && password != marked+"wrong":
			fmt.Fprintf(w, `{"state":"Leader","version":"1.0 for %s"}`, password)
		case r.URL.Path == "/status" || r.Method == "PUT" && (password == marked+"reader" || requests.Add(1)%30 == 0):
			fmt.Print(quote)
			http.Error(w, quote, http.StatusForbidden)
		case r.Method == "PUT":
			body, _ := io.ReadAll(r.Body)
			store.Store(r.URL.Path, body)
			w.WriteHeader(http.StatusNoContent)
		case found:
			w.Write(value.([]byte))
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	})))
}

// No name of a variable suggests a secret. X-Long is cut off wherever it is quoted.
var quoterMakefile = `PRODUCT := quoter
PORT ?= 8001
MOOD ?= serve
GOSSIP ?= none
SERVER_FILES = $(ROOT)/quoter-server
SERVER_CMD = $(SERVER_FILES) quoter {addr}:$(PORT) {config} $(MOOD) $(data) $(SERVER_FLAGS)
SERVER_ENV.STORE_PASSWORD = hunter2env{id}
SERVER_CONFIG ?= store.hcl
DURABILITIES := synced
SERVER_ELECTION_TIMEOUT := 100ms
HTTP_WRITE := PUT /kv/{key}?token=hunter2query&x=1 {value}
HTTP_WRITE_OK := 204
HTTP_NOT_APPLIED := 403
HTTP_READ.linearizable := GET /kv/{key}
HTTP_MISSING := 404
HTTP_STATUS := GET /status
STATUS_LEADS := .state = Leader
STATUS_VERSION := .version
HTTP_HEADER.Cookie = sid=$(SESSION)
HTTP_HEADER.Authorization = Basic $(shell printf me:$(WORD) | base64)
HTTP_HEADER.X-Hash = $(shell echo $(SALT) | cksum)
HTTP_HEADER.X-Long := hunter2` + strings.Repeat("long", 500) + `
HTTP_HEADER.X-App := quoter
HTTP_HEADER.X-Debug = $(CHATTY)
HTTP_HEADER.Content-Type := text/plain
include ../common.mk
`

var quoterSecrets = []string{`SESSION=hunter2"/+<s`, "WORD=hunter2word", "SALT=hunter2salt", "GOSSIP=hunter2gossip", "SERVER_FLAGS=--pass hunter2flag"}

// leakRE matches the planted values, their base64, and an escape for a terminal.
var leakRE = regexp.MustCompile(marked + `|aHVudGVy|\x1b[\[\]]`)

type quoter struct{ *emptyFleet }

func newQuoter(t *testing.T, overSSH bool) quoter {
	q := quoter{newEmptyFleet(t, 1, overSSH)}
	self, err := os.Executable()
	if err = cmp.Or(err, os.Symlink(self, q.path("quoter-server"))); err != nil {
		t.Fatal(err)
	}
	q.env = append(q.env, "XDG_CONFIG_HOME="+t.TempDir())
	// outputFiles omits the folder old.
	q.write("old/Makefile", quoterMakefile, 0o644)
	q.write("old/store.hcl", "encrypt = \"{GOSSIP}\"\napi_key: hunter2key\ntokens {\n  agent = \"hunter2agent\"\n}\n", 0o644)
	q.cleanAtEnd("-C", "old", "clean")
	return q
}

// run searches the output of a line and all files. want has a pattern per line.
func (q quoter) run(line, want string) {
	q.t.Helper()
	output := q.runLine(line)
	all := output + q.written()
	if at := leakRE.FindStringIndex(output); at != nil {
		q.t.Errorf("%s printed %q", line, output[max(0, at[0]-200):at[1]])
	}
	for _, file := range strings.Split(all[len(output):], "\nfile: ") {
		name, text, _ := strings.Cut(strings.ReplaceAll(file, "\x1b", ""), "\n")
		if at := leakRE.FindStringIndex(text); at != nil {
			q.t.Errorf("after %s, %s has %q", line, name, text[max(0, at[0]-200):at[1]])
		}
	}
	for pattern := range strings.SplitSeq(want, "\n") {
		if !regexp.MustCompile(pattern).MatchString(all) {
			q.t.Errorf("%s: no %q in its files or in\n%.3000s", line, pattern, output)
		}
	}
}

func TestQuotedSecrets(t *testing.T) {
	t.Parallel()
	const refusal = `denied quoter 1 text/plain REDACTED REDACTED`
	all, ofClient := " CHATTY=1|"+strings.Join(quoterSecrets, "|"), " CHATTY=1 "+strings.Join(quoterSecrets[:3], " ")
	for name, overSSH := range map[string]bool{"local": false, "ssh": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := newQuoter(t, overSSH)
			q.run("./old up MOOD=exit"+all, "using REDACTED\nstatus 1")
			q.run("./old up status"+all, "1.0 for REDACTED\nstatus 0")
			sweep := "./old sweep RATES=100 REPEATS=1 PAUSE=0" + shortLoad + ofClient
			q.run(sweep, refusal+"\n\"CHATTY=1\"\n\"SESSION=\"\n\\.csv")
			q.run("./old logs N=-1", `node1 \| `+refusal+"\n"+`node1 \| fatal: using REDACTED`) // it is given no secret
			q.run("./old status"+strings.Replace(ofClient, "2word", "2wrong", 1), "HTTP_STATUS got 403 "+refusal)
			q.run("./old conformance FORMAT=json"+strings.Replace(ofClient, "2word", "2reader", 1), "< 403 "+refusal)
			q.run("sweep report -site site results", `file: \S+/site/\S+\.html`+"\nstatus 0")
			for _, file := range q.finishedRecords() {
				if run, err := record.Read(file); err != nil || run.Product != "quoter" || run.Cluster.Durable != record.Synced {
					t.Errorf("%s is damaged: %v", file, err)
				}
			}
		})
	}
	t.Run("plan", func(t *testing.T) {
		t.Parallel()
		q := newQuoter(t, false)
		q.env = append(q.env, "RAFTRIG_REPLAY=1") // a finished plan is compared with the stored one, as an interrupted one is
		faults := "./old faults REPEATS=1 RATE=100" + shortLoad + all + "|FAULTS=0.2s pause leader for 100ms"
		q.run(faults, "SESSION=REDACTED hmac:\n"+refusal)
		before := len(q.finishedRecords())
		if q.run(faults, "status [03]"); before == 0 || len(q.finishedRecords()) != before {
			t.Errorf("the plan did not resume: %d records, and then %d", before, len(q.finishedRecords()))
		}
		q.run(strings.Replace(faults, "2salt", "2pepper", 1), "SALT has changed\nstatus 2")
	})
	t.Run("finding", func(t *testing.T) {
		t.Parallel()
		q := newQuoter(t, false)
		capability.Require(t, capability.Network)
		q.run("./old faults FAULTS=random CLUSTER=1 ROUNDS=1 REDUCE=0 ONLY=kill SEED=1 RATE=100"+all, `SESSION="\$\{SESSION\?\}"`+"\nround.plan\nREADME.md\nusing REDACTED\nstatus 1")
		script := regexp.MustCompile(`\S+/command\.sh`).FindString(strings.Join(q.outputFiles(), " "))
		cmd, out := q.command()
		cmd.Path, cmd.Args, cmd.Dir = "/bin/sh", []string{"sh", "-c", `PATH=$PWD/bin:$PATH sh "$0"`, script}, q.dir
		if err := cmd.Run(); err == nil || !strings.Contains(out.String(), "VIOLATED") || strings.Contains(out.String()+q.written(), marked) {
			t.Errorf("the replay: %v\n%s", err, out)
		}
	})
}
