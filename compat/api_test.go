package compat

import (
	"bytes"
	"compress/gzip"
	"errors"
	"flag"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"raftrig/compat/internal/api"
	"raftrig/internal/testutil/short"
)

var releases = []string{"5c05397", "3391215", "d9af7b7", "aefe450", "1ecc5123"}

var pin = flag.String("pin", "", "first store the API of this checkout, whose folder has the name of its release")

func snapshotPath(release string) string { return filepath.Join("testdata", release, "api.txt.gz") }

func storeSnapshot(dir string) error {
	m, err := api.Load(dir)
	if err != nil {
		return err
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = io.WriteString(w, m.Snapshot())
	return errors.Join(err, w.Close(), os.WriteFile(snapshotPath(filepath.Base(dir)), packed.Bytes(), 0o644))
}

var loadOnce = sync.OnceValues(func() (*api.Module, error) {
	if *pin != "" {
		if err := storeSnapshot(*pin); err != nil {
			return nil, err
		}
	}
	return api.Load(repository)
})

func compareAPIs(t *testing.T, compare func(t *testing.T, released, current *types.Package)) {
	short.Skip(t, "it compiles every public package")
	m, err := loadOnce()
	if err != nil {
		t.Fatal(err)
	}
	current, err := m.Parse(m.Snapshot())
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range releases {
		t.Run(release, func(t *testing.T) {
			released, err := m.Parse(string(contents(snapshotPath(release))))
			if err != nil {
				t.Fatal(err)
			}
			compare(t, released, current)
		})
	}
}

// acceptedBreaks are incompatible changes that were made on purpose. Each has its reason.
var acceptedBreaks = []string{
	// This unexported type feeds the page's script. Its one error per product was wrong at most points.
	"raftrig_sweep_report__calculatorFit.Errors: removed",
	"raftrig_sweep_report__calculatorFit: old is comparable, new is not",
}

func TestGoAPI(t *testing.T) {
	compareAPIs(t, func(t *testing.T, released, current *types.Package) {
		for _, message := range api.Breaks(released, current) {
			if !slices.Contains(acceptedBreaks, message) {
				t.Error(message)
			}
		}
	})
}

func TestJSONKeys(t *testing.T) {
	compareAPIs(t, func(t *testing.T, released, current *types.Package) {
		was, now := api.JSONKeys(released), api.JSONKeys(current)
		if len(was) == 0 {
			t.Error("the release has no JSON keys")
		}
		for field, key := range was {
			if now[field] != key {
				t.Errorf("%s has the JSON key %q, released as %q", field, now[field], key)
			}
		}
	})
}
