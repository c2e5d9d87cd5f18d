package report

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/analysis/tuning"
)

func TestSearchIsCharted(t *testing.T) {
	dir := t.TempDir()
	data, _ := json.Marshal(tuning.Result{
		Product: "hashiraft", Goal: tuning.Throughput, Outcome: tuning.Better, Options: []string{"NODE1=10.1.2.3", "THREADS=2000"},
		Changes: []tuning.Change{{Setting: "-max-append=512", From: "64", Library: "MaxAppendEntries=512"}},
		Gain:    &tuning.Figure{Start: 2000, Winner: 3000, Percent: 48, Interval: &[2]float64{41, 55}},
		Costs:   []tuning.Figure{{Name: "memory", Start: 40, Winner: 55}}, Command: "raftrig hashiraft client SERVER_FLAGS=-max-append=512",
		Crash: &tuning.Crash{Safety: "not checked", Recovery: "passed", Reason: "secret-host is down"}, Unproven: "no run is VALID",
		Race: []tuning.Candidate{
			{Figures: []float64{1900, 2100}},
			{Changes: []string{"-max-append=512"}, Figures: []float64{3000}},
			{Changes: []string{"-x=<script>"}, Failure: "no route to secret-host"},
			{Changes: []string{"SERVER_CONFIG=/home/ann/fast.yml"}, Overloaded: 1},
		},
	})
	for name, text := range map[string][]byte{"hashiraft/1-tune.tuning": data, "hashiraft/2-tune.tuning": data[:40], "hashiraft/tune.runs/1.json": []byte("{}")} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range []string{dir, filepath.Join(dir, "hashiraft")} {
		r, err := Open(t.Context(), []string{path}, Options{Features: features})
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Notes) != 1 || !strings.Contains(r.Notes[0], "2-tune.tuning: not a result of tune") {
			t.Errorf("only the truncated result is unreadable, and the search's records are not read: %q", r.Notes)
		}
		page := html(t, r)
		for _, want := range []string{"not proven: throughput", "safety check not checked", "THREADS=2000", "<td>64<td>MaxAppendEntries=512", "<td>2000<td>3000", "<td>40.0<td>55.0", "raftrig hashiraft client SERVER_FLAGS", ">+50%<", ">skipped<", ">overloaded<", "-x=&lt;script&gt;"} {
			if !strings.Contains(page, want) {
				t.Errorf("the page lacks %s", want)
			}
		}
		for _, unwanted := range []string{"10.1.2.3", "secret-host", "/home/ann", "no runs yet"} {
			if strings.Contains(page, unwanted) {
				t.Errorf("the page has %s", unwanted)
			}
		}
	}
}
