package recordcmd

import (
	"bytes"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/fault"
	"raftrig/internal/results"
	"raftrig/internal/results/archive"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

const published = "../../../figures/"

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(published + pattern)
	if len(paths) == 0 {
		t.Fatalf("no %s: %v", pattern, err)
	}
	return paths
}

// replaced reports whether path is an INVALID run of crashes or throughput that its plan made up for with three VALID ones.
func replaced(t *testing.T, path string) bool {
	valid := func(path string) bool {
		r, err := record.Read(path)
		return err == nil && r.Verdict.Valid
	}
	kind, _, _ := strings.Cut(filepath.Base(path), "-")
	if kind != "crash" && kind != "memory" || valid(path) {
		return false
	}
	return len(results.Where(glob(t, filepath.Base(filepath.Dir(path))+"/"+kind+"-*"), valid)) >= 3
}

func submitAll(t *testing.T, pattern string) {
	for _, path := range glob(t, pattern) {
		if r, err := record.Read(path); err == nil && strings.Contains(path, "/curve-") &&
			slices.ContainsFunc(r.Verdict.Reasons, func(why record.Reason) bool { return record.ByLoad(why.Code) }) {
			continue // a curve ends with an overload
		}
		var out bytes.Buffer
		if err := Run([]string{"submit", path}, &out, io.Discard); (err != nil) != replaced(t, path) {
			t.Errorf("%s: %v: %s", path, err, &out)
		}
	}
}

func TestSubmitAcceptsPublishedFaultRuns(t *testing.T) { submitAll(t, "*/faults-*.json.gz") }

func TestSubmitAcceptsAllPublishedRecords(t *testing.T) {
	short.Skip(t, "it checks hundreds of records")
	submitAll(t, "*/*.json.gz")
	// The archives also keep the INVALID runs of their plans.
	for _, path := range glob(t, "*/*.tar.gz") {
		err := archive.Records(path, func(name string, r *record.Run, err error) error {
			if err == nil && r.Verdict.Valid {
				if reasons := refusals(r); reasons != nil {
					t.Errorf("%s in %s: %q", name, path, reasons)
				}
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	}
}

func TestSubmitExemptsDefaultStepsOfOlderRecords(t *testing.T) {
	const unsupported = "not made: openraft 0.9 has no leader transfer (unsupported operation): the node that initialises the cluster leads"
	for _, c := range []struct {
		script, step, err string
		accepted          bool
	}{
		{fault.EveryKind, "calm transfer", unsupported, true},
		{fault.EveryKind, "calm fill-disk leader for 15s", fault.ErrUnmet.Error(), true},
		{fault.EveryKind, "calm fill-disk leader for 15s", "nothing met the fault: no packet, or no write that needed room", true},
		{fault.EveryKind, "calm kill follower for 10s", "not made: there is no follower left", true},
		{fault.EveryKind, "calm transfer", "not made: context deadline exceeded", false},
		{fault.EveryKind, "calm cut leader for 8s", fault.ErrUnmet.Error(), false},
		{"calm kill leader for 10s; calm transfer", "calm transfer", unsupported, false},
	} {
		r, err := record.Read(glob(t, "hashiraft/faults-*.json.gz")[0])
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(r.Faults, func(f record.Fault) bool { return f.Line == c.step })
		r.Script, r.Faults[i].Err, r.Faults[i].Skipped = c.script, c.err, false
		if got := strings.Join(refusals(r), "; "); (got == "") != c.accepted || !c.accepted && !strings.Contains(got, "unmade") {
			t.Errorf("%s, %s: refused for %q", c.step, c.err, got)
		}
	}
}
