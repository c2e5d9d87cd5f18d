package logline

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"golang.org/x/text/encoding/unicode"
)

var now = time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)

func describe(l Line) string {
	return fmt.Sprintf("%s|%s|%v|%s", l.Source, l.Time.UTC().Format("2006-01-02 15:04:05.999"), l.Level, l.Text())
}

func scanned(t testing.TB, log string) (lines []string) {
	t.Helper()
	if err := Scan(strings.NewReader(log), now, func(l Line) { lines = append(lines, describe(l)) }); err != nil {
		t.Fatal(err)
	}
	return lines
}

// servers has one warning as each logging library writes it.
var servers = []string{
	`{"level":"warn","ts":"2027-01-02T10:00:00.25Z","caller":"a/b.go:1","msg":"disk is slow"}`,
	`{"level":"warn","ts":1798884000.25,"msg":"disk is slow"}`,
	`{"@level":"warn","@message":"disk is slow","@timestamp":"2027-01-02T12:00:00.250000+02:00"}`,
	"2027-01-02T05:00:00.250-0500\twarn\tdisk is slow",
	"2027-01-02T10:00:00.250Z\twarn\traft\twal/wal.go:886\tdisk is slow",
	`{ "level": "warn", "ts": "2027-01-02T10:00:00.25Z", "msg": "disk is slow" }`,
	"2027-01-02 10:00:00.250000 W | disk is slow",
	"[17] 2027/01/02 10:00:00.250000 [WRN] disk is slow",
	"[17] 2027/01/02 10:00:00.250000 [\x1b[0;93mWRN\x1b[0m] disk is slow",
	"raft2027/01/02 10:00:00.25 WARN: disk is slow",
	"WARNING: 2027/01/02 10:00:00.25 disk is slow",
	"2027-01-02T10:00:00.250Z [WARN]  disk is slow",
	"W0102 10:00:00.250000  4711 file.cc:12] disk is slow",
	`time="2027-01-02T10:00:00.25Z" level=warning msg="disk is slow"`,
	"2027-01-02 10:00:00,250 [main] WARN  disk is slow",
}

// collectors put their prefix before a line, or wrap it.
var collectors = map[string]func(string) string{
	"|indented":                func(s string) string { return "    " + s },
	"|plain":                   func(s string) string { return s },
	"|CRLF":                    func(s string) string { return s + "\r" },
	"db1|short":                func(s string) string { return "Jan 02 10:00:00 db1 etcd[17]: " + s },
	"db1|syslog":               func(s string) string { return "Jan  2 10:00:00 db1 etcd: " + s },
	"db1|short-iso":            func(s string) string { return "2027-01-02T11:00:00.25+0100 db1 etcd[17]: " + s },
	"db1|short-full":           func(s string) string { return "Sat 2027-01-02 10:00:00.25 UTC db1 etcd[17]: " + s },
	"db1|short-full in a zone": func(s string) string { return "Sat 2027-01-02 10:00:00.25 CET db1 etcd[17]: " + s },
	"db1|with-unit":            func(s string) string { return "Sa 2027-01-02 10:00:00.25 +03 db1 etcd.service[17]: " + s },
	"db1|short-monotonic":      func(s string) string { return "[   12.345678] db1 etcd[17]: " + s },
	"db1|German":               func(s string) string { return "Okt 02 10:00:00 db1 etcd[17]: " + s },
	"|no-hostname":             func(s string) string { return "Jan 02 10:00:00 etcd[17]: " + s },
	"|timestamps":              func(s string) string { return "2027-01-02T10:00:00.250000000Z " + s },
	"|runtime":                 func(s string) string { return "2027-01-02T10:00:00.25Z stderr F " + s },
	"db-0|kubectl":             func(s string) string { return "[pod/db-0/etcd] 2027-01-02T10:00:00.25Z " + s },
	"db-1|compose":             func(s string) string { return "\x1b[36mdb-1   |\x1b[0m " + s },
	"|docker's file": func(s string) string {
		return `{"log":` + inJSON(s+"\n") + `,"stream":"stderr","time":"2027-01-02T10:00:00.25Z"}`
	},
	"db1|journal JSON": func(s string) string {
		return `{"__REALTIME_TIMESTAMP":"1798884000250000","_HOSTNAME":"db1","MESSAGE":` + inJSON(s) + "}"
	},
}

func inJSON(s string) string { return strings.ReplaceAll(fmt.Sprintf("%q", s), `\x1b`, `\u001b`) }

func TestEveryServerUnderEveryCollector(t *testing.T) {
	for name, collect := range collectors {
		source, _, _ := strings.Cut(name, "|")
		for _, line := range servers {
			if got := scanned(t, collect(line)+"\n"); len(got) != 1 || got[0] != source+"|2027-01-02 10:00:00.25|warning|disk is slow" {
				t.Errorf("%s: %q gives %q", name, collect(line), got)
			}
		}
	}
}

func TestLines(t *testing.T) {
	for log, want := range map[string]string{
		`{"level":"error","ts":"2027-01-02T10:00:00Z","msg":"failed","took":"2s","n":3,"error":"EOF","stacktrace":"x"}`: "|2027-01-02 10:00:00|error|failed: EOF took=2s n=3",
		`{"level":"warn","ts":"2027-01-02T10:00:00Z","msg":"cut short","request":"ke`:                                   "|2027-01-02 10:00:00|warning|cut short",
		"Dec 31 23:59:59 db1 etcd[1]: error reading from the peer":                                                      "db1|2026-12-31 23:59:59|unknown|error reading from the peer",
		"2027-01-02 10:00:00 I | the certificate expires 2030-01-01 00:00:00":                                           "|2027-01-02 10:00:00|info|the certificate expires 2030-01-01 00:00:00",
		"panic: boom\n\n2027-01-02 10:00:00 I | up":                                                                     "|2027-01-02 10:00:00|unknown|panic: boom",
		"2027-13-02 10:00:00 no such month":                                                                             "|0001-01-01 00:00:00|unknown|2027-13-02 10:00:00 no such month",
		"a.log:" + servers[0]:                                                                                           "a.log|2027-01-02 10:00:00.25|warning|disk is slow",
		"db-0 etcd " + servers[0]:                                                                                       "db-0|2027-01-02 10:00:00.25|warning|disk is slow",
		"E1231 23:59:59.5 1 a.go:1] no year\n2024-01-01 00:00:00 I | a year":                                            "|2023-12-31 23:59:59.5|error|no year",
		"2027-01-02 10:00:00 WARN peer[3]: no tag":                                                                      "|2027-01-02 10:00:00|warning|peer[3]: no tag",
		"2027-01-02 10:00:00 W | raft: peer[3]: no tag":                                                                 "|2027-01-02 10:00:00|warning|raft: peer[3]: no tag",
		`{"level":"warn","ts":"2027-01-02T10:00:00Z","msg":"alarm","from":"a1","alarm":"NOSPACE"}`:                      "|2027-01-02 10:00:00|warning|alarm alarm=NOSPACE from=a1",
		"2027-01-02T10:00:00Z\twarn\talarm\t" + `{"from": "a1", "alarm": "NOSPACE", "error": "EOF"}`:                    "|2027-01-02 10:00:00|warning|alarm: EOF alarm=NOSPACE from=a1",
		// The line of systemd has only the journal's time, in another zone and without a year.
		"Jan 02 11:59:58 db1 systemd[1]: Started etcd\n" + `Jan 02 12:00:00 db1 etcd[1]: {"ts":"2025-01-02T10:00:00.5Z","msg":"up"}`: "db1|2025-01-02 09:59:58|unknown|Started etcd",
	} {
		if got := scanned(t, log); got[0] != want {
			t.Errorf("%q gives %q, want %q", log, got[0], want)
		}
	}
}

func TestEncodings(t *testing.T) {
	log := servers[4] + strings.Repeat("!", 3*maxLine) + "\r\n" + servers[5] + "\r\n"
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(log)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	fmt.Fprint(w, wide)
	w.Close()
	for name, text := range map[string]string{"plain": log, "BOM": "\ufeff" + log, "UTF-16": wide, "gzip": packed.String()} {
		if got := scanned(t, text); len(got) != 2 || !strings.HasPrefix(got[0], got[1]) || len(got[0]) > 2*maxLine {
			t.Errorf("%s: %.100q", name, got)
		}
	}
	if got := scanned(t, servers[0]+"\r"+strings.ReplaceAll(servers[8], " ", "\u00a0")+"\r"); len(got) != 2 || got[0] != got[1] {
		t.Errorf("CR and no-break spaces: %q", got)
	}
	if err := Scan(strings.NewReader(packed.String()[:packed.Len()-9]), now, func(Line) {}); err == nil {
		t.Error("a truncated file is read without an error")
	}
}

func TestDurations(t *testing.T) {
	for text, want := range map[string]string{
		"took 1.5s, expected 100ms.": "1.5s 1.5s", `"took":"1m37.4s"`: "1m37.4s 1m37.4s", "k8s has 20 peers and 3keys": "0s 0s",
		"took too long (2s) to execute, so the next is in 5m0s": "5m0s 2s", "the certificate expires in 720h0m0s": "720h0m0s 0s",
	} {
		if got := fmt.Sprint((Line{Message: text}).Durations()); got != want {
			t.Errorf("%s: %v", text, got)
		}
	}
}

// Go resolves the repeated hour to the first in one of these zones, and to the second in the other.
func TestRepeatedHour(t *testing.T) {
	for name, c := range map[string]struct{ day, clocks string }{
		"America/New_York": {"2026/11/01", "00:50 01:10 01:30 01:50 01:10 01:30 01:50 02:10"},
		"Europe/Berlin":    {"2026/10/25", "01:50 02:10 02:30 02:50 02:10 02:30 02:50 03:10"},
	} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		var log string
		for clock := range strings.FieldsSeq(c.clocks) {
			log += c.day + " " + clock + ":00 [INF] up\n"
		}
		var times []time.Time
		if err := Scan(strings.NewReader(log), now.In(zone), func(l Line) { times = append(times, l.Time) }); err != nil || len(times) != 8 {
			t.Fatal(times, err)
		}
		for i := range times[1:] {
			if times[i+1].Sub(times[i]) != 20*time.Minute {
				t.Errorf("%s: %v follows %v", name, times[i+1], times[i])
			}
		}
	}
}

func FuzzScan(f *testing.F) {
	for _, collect := range collectors {
		f.Add(collect(servers[0]) + "\n" + collect(servers[10]))
	}
	f.Fuzz(func(t *testing.T, log string) {
		lines := 0
		_ = Scan(strings.NewReader(log), now, func(l Line) {
			longest, elapsed := l.Durations()
			if lines++; longest < elapsed || elapsed < 0 || strings.TrimSpace(l.Text()) == "" {
				t.Errorf("%+v", l)
			}
		})
		if !strings.HasPrefix(log, "\x1f\x8b") && lines > 1+strings.Count(log, "\n")+strings.Count(log, "\r") {
			t.Errorf("%d lines", lines)
		}
	})
}
