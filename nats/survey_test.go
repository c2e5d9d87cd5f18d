package nats

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/results/signals"
)

// The troubled parts are never the stream that is followed.
func TestSurvey(t *testing.T) {
	o := startUnadvertised(t)
	o.create("ORDERS", map[string]any{"num_replicas": 3})
	o.create("JOBS", map[string]any{"num_replicas": 3})
	for _, name := range []string{"WORKER", "ARCHIVE"} {
		o.until("CONSUMER.CREATE.JOBS."+name, map[string]any{"stream_name": "JOBS", "config": map[string]any{"durable_name": name, "ack_policy": "explicit", "max_ack_pending": 1}})
	}
	o.publish("jobs", 1)
	o.cluster.Until("a message that is never acknowledged", func() string {
		_ = o.ask("$JS.API.CONSUMER.MSG.NEXT.JOBS.WORKER", map[string]any{"no_wait": true}, new(string))
		var x consumerState
		if err := o.ask("$JS.API.CONSUMER.INFO.JOBS.WORKER", nil, &x); x.Unacknowledged != 1 {
			return fmt.Sprint(x, err)
		}
		return ""
	})
	shows := func(want string, args ...string) {
		t.Helper()
		o.cluster.Until(want, func() string {
			_, _, text := o.cluster.Client("diagnose", append(args, "-endpoints", strings.Join(o.cluster.Hosts, ","), "-stream", "ORDERS", "-measure", "1s", "-json-result")...)
			if strings.Contains(text, "cause: none") {
				t.Fatal(text)
			} else if regexp.MustCompile("(?s)" + want).MatchString(text) {
				return ""
			}
			return text
		})
	}
	const stuck = `cause: limit-reached: consumer "WORKER" of stream "JOBS" is at its max_ack_pending \(1 of 1\)`
	shows(stuck + `.*nobody reads consumer "ARCHIVE"`)
	shows(stuck, "-monitor", "1")
}

// No monitoring page shows a stream whose only server is down.
func TestSurveyOfALostStream(t *testing.T) {
	o := startUnadvertised(t)
	o.create("ORDERS", map[string]any{"num_replicas": 3})
	o.create(stream, map[string]any{"num_replicas": 1})
	name := o.info().Cluster.Leader
	o.cluster.Kill(int(name[1] - '0'))
	o.watchShows(strings.Join(o.cluster.Hosts, ","), "ORDERS", `cause: no-quorum: stream "RAFTRIG".*offline: server "`+name, "cause: none")
}

func TestSurveyFitsARecord(t *testing.T) {
	take := func(backlog float64) *census {
		c := newCensus()
		for i := range 5000 {
			s, x, name := new(streamState), &consumerState{Backlog: backlog, Unacknowledged: 1}, strconv.Itoa(i)
			s.Config.Discard, s.Config.MaxMessages, s.State.Messages, x.Config.MaxAckPending = "new", 100, 50, 1
			s.Cluster = group{"n1", []follower{{Name: name, Offline: true}, {Name: "n2", Active: 1, Lag: 5}}, ofLeader}
			x.Cluster.from = []authority{ofLeaderless, ofLeader}[i%2]
			if i == 4321 {
				s.State.Messages = 100
			} else if i == 4322 {
				s.Cluster = s.Cluster.silent()
			}
			c.addStream(partID{"", name, ""}, s)
			c.addConsumer(partID{"", name, strings.Repeat("x", 300) + name}, x)
			c.servers["s"+name] = &serverState{monitored: true}
		}
		return c
	}
	first, last := compare(take(1), take(2), "", nil)
	series := map[signals.Sample]bool{}
	for _, s := range append(first, last...) {
		if s.Value = 0; len(s.Of) > 120 {
			t.Fatal(s.Of)
		}
		series[s] = true
	}
	text := fmt.Sprint(last)
	for _, want := range []string{`limit_reached 0 0 max_msgs of stream "4321" 1`, `group_has_leader 0 0 stream "4322" 0`, `groups_leaderless 0 0 consumer 2500`, `parts_read 0 0 stream 5000`} {
		if !strings.Contains(text, want) || len(series) > 1500 {
			t.Errorf("%d series; want %s", len(series), want)
		}
	}
}

func TestAccountsArePaged(t *testing.T) {
	const accounts = 1100 // a page has 1,024 by default
	for _, sortsFirstPage := range []bool{true, false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			offset, _ := strconv.Atoi(r.FormValue("offset"))
			limit, _ := strconv.Atoi(r.FormValue("limit"))
			var page []map[string]any
			for i := offset; i < min(accounts, offset+limit); i++ {
				n := i
				if offset == 0 && !sortsFirstPage {
					n = 7 * i % accounts
				}
				streams, _ := strconv.Atoi(r.FormValue("streams"))
				page = append(page, map[string]any{"id": cmp.Or(r.FormValue("acc"), fmt.Sprint("R&D ", n)), "stream_detail": make([]struct{}, streams)})
			}
			json.NewEncoder(w).Encode(map[string]any{"account_details": page})
		}))
		c, streams := newCensus(), 0
		err := eachAccount(t.Context(), newMonitorPort(server.URL, nil), "streams=1", func(a *accountPage[*streamState]) {
			streams += len(a.Streams)
			c.addAccount("n1", a)
		})
		if server.Close(); len(c.accounts) != accounts || streams != accounts || err != nil {
			t.Errorf("first page sorted: %v: %d accounts with %d streams, %v", sortsFirstPage, len(c.accounts), streams, err)
		}
	}
}

func FuzzAccountPage(f *testing.F) {
	f.Add(`{"id":"A","stream_detail":[null,{"name":"S","sources":[null],"cluster":{"replicas":[{}]},"consumer_detail":[null,{}]}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		var page accountPage[*streamState]
		if json.Unmarshal([]byte(text), &page) != nil {
			return
		}
		c := newCensus()
		c.addAccount("n1", &page)
		_, last := compare(newCensus(), c, "", nil)
		for _, s := range last {
			if s.Of == "" || strings.ContainsAny(s.Of, "\n\x1b") {
				t.Errorf("%+v", s)
			}
		}
	})
}
