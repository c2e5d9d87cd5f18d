package study

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/testkit/allocation"
)

func writeLog(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a.journal")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestLogResumesAfterItsLastWholeEntry(t *testing.T) {
	for tail, want := range map[string]ending{"": "", "3": "", "\x00\x00": "", "\"released\"\n": incomplete, "\"finished\"\n": complete} {
		path := writeLog(t, "\"plan\"\n1\n2\n"+tail)
		log, err := openLog[int](path)
		if err != nil {
			t.Fatal(err)
		}
		if s := log.stored; s.header != "plan" || !slices.Equal(s.entries, []int{1, 2}) || s.ending != want {
			t.Errorf("with %q: got %+v, want the entries 1 and 2 and the ending %q", tail, s, want)
		}
		if log.add(4) != nil || log.close() != nil {
			t.Fatal("the log was not continued")
		}
		if got, _ := os.ReadFile(path); string(got) != "\"plan\"\n1\n2\n4\n" {
			t.Errorf("with %q: got %q, want only the entry 4 added", tail, got)
		}
	}
}

func TestLogHasOneWriter(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new/a.journal")
	log, err := openLog[int](path)
	if err != nil {
		t.Fatal(err)
	}
	defer log.close()
	if _, err := openLog[int](path); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("opened twice: got %v, want a refusal", err)
	}
}

// A crash may leave half of the header, but other text is the user's.
func TestLogRefusesOtherFiles(t *testing.T) {
	for text, accepted := range map[string]bool{`"half a pl`: true, "my notes": false, "no journal\n": false, "\"plan\"\nx\n": false} {
		path := writeLog(t, text)
		log, err := openLog[int](path)
		if err == nil {
			err = log.close()
		} else if !strings.Contains(err.Error(), "left unchanged") {
			t.Errorf("%q: got %v, want a refusal", text, err)
		}
		if got, _ := os.ReadFile(path); (err == nil) != accepted || string(got) != text {
			t.Errorf("%q became %q: got the error %v, want accepted %v", text, got, err, accepted)
		}
	}
}

func TestLogAllocation(t *testing.T) {
	const line = `{"product":"hashiraft","kind":"search","record":"/raftrig/results/hashiraft/20260131T120000-open-100000.json","took_s":12.5}` + "\n"
	type step struct{ Product, Kind, Record string }
	text := `"plan"` + "\n" + strings.Repeat(line, 10_000)
	path := writeLog(t, text)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	steps := peekLog[step](path).entries
	runtime.ReadMemStats(&after)
	n := after.TotalAlloc - before.TotalAlloc
	if len(steps) != 10_000 || n > 10*uint64(len(text)) && !allocation.RaceDetector() { // which empties the JSON decoder's pools
		t.Errorf("%d steps; allocated %d bytes for %d", len(steps), n, len(text))
	}
}
