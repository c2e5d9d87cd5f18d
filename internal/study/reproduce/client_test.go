package reproduce

import (
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/internal/study"
	"raftrig/record"
)

type configured struct {
	study.Executor
	settings string
}

func (c configured) Settings(bool) []string { return strings.Fields(c.settings) }

func (c configured) Options() option.Set {
	return option.Set{}.Add(option.EnvFile, option.ParseVars(c.Settings(true))...)
}

func TestClientIsTheReferences(t *testing.T) {
	const ec2 = "TRANSPORT=ssh TOPOLOGY=multi_az "
	for settings, want := range map[string]string{
		ec2: "LANES=1 PACE=spin", "": "LANES=1", "TRANSPORT=ssh TOPOLOGY=local": "LANES=1",
		ec2 + "PACE=park": "LANES=1", ec2 + "LANES=2": "PACE=spin", ec2 + "FLAGS=-lanes=2": "PACE=spin", ec2 + "resumed": "LANES=2",
	} {
		s := &Study{Settings: Full(), Published: published}
		subject := &study.Subject{Executor: configured{settings: settings}, Product: "aeron"}
		if err := s.Enter(subject); err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(settings, "resumed") {
			subject.Results = make([]study.Result, 1)
			subject.Results[0].Run = &record.Run{Knobs: record.Knobs{Lanes: 4, Clients: 2}}
		}
		job, _ := s.Next(subject)
		got := slices.DeleteFunc(job.Options(), func(k string) bool { return !strings.HasPrefix(k, "LANES=") && !strings.HasPrefix(k, "PACE=") })
		if strings.Join(got, " ") != want {
			t.Errorf("%q: %v, want %s", settings, got, want)
		}
	}
}

// The second command has the pauses only from the journal, which the skipped product keeps open.
func TestSkippedProductAndRealPause(t *testing.T) {
	journal := t.TempDir() + "/journal"
	for _, runs := range []int{2, 0} {
		b := &simulated{name: "aeron"}
		got := carryOut(t.Context(), t, journal, small(partStall), &simulated{name: "braft", missing: "no brpc"}, b)
		if got.err != nil || len(b.loads) != runs {
			t.Fatalf("%d runs: %v", len(b.loads), got.err)
		}
		expect(t, got.report, "^aeron: the pause lasted 507 ms in the open loop and 507 ms in the closed loop$")
		expect(t, got.Incomplete(), "^INCOMPLETE: the study lacks braft: no brpc; ")
	}
}
