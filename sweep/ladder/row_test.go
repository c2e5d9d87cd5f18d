package ladder

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRatesWithSpaces(t *testing.T) {
	if got, err := ParseRates("500 1000 2 k, 5k"); err != nil || !slices.Equal(got, []int64{500, 1000, 2000, 5000}) {
		t.Errorf("%v, %v", got, err)
	}
	if got, err := ParseRates("1 500"); err == nil || !strings.Contains(err.Error(), "thousands") {
		t.Errorf("1 500: %v, %v", got, err)
	}
}

// Otherwise a report counts the row and its record as two runs.
func TestRowFindsItsCompressedRecord(t *testing.T) {
	dir := t.TempDir()
	row := Row{File: filepath.Join(dir, "sweep.csv"), Record: "r.json"}
	for _, name := range []string{"r.json.gz", "r.json"} {
		want := filepath.Join(dir, name)
		if err := os.WriteFile(want, nil, 0o644); err != nil || row.RecordPath() != want {
			t.Errorf("got %s, %v; want %s", row.RecordPath(), err, want)
		}
	}
}
