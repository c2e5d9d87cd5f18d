package figures

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFailoverIsUnsupportedOnlyIfDeclared(t *testing.T) {
	if got := (CrashResult{Crash: "n/a: an error's text"}).FailoverCell().String(); got != "-" {
		t.Errorf("an error is shown as %q", got)
	}
	path := filepath.Join(t.TempDir(), "older.json")
	if err := os.WriteFile(path, []byte(`{"stock_crashes": {"crash": "n/a: it needs cgo"}}`), 0o644); err != nil {
		t.Fatal(err)
	}
	if k, err := Read(path); err != nil || k.StockCrashes.FailoverCell().String() != "n/a" {
		t.Errorf("an older file: %+v, %v", k, err)
	}
}
