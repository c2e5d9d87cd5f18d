package archive

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"raftrig/record"
)

func TestArchiveOfCompressedRecords(t *testing.T) {
	compress := func(text string) []byte {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		if _, err := z.Write([]byte(text)); errors.Join(err, z.Close()) != nil {
			t.Fatal("gzip failed")
		}
		return b.Bytes()
	}
	var packed bytes.Buffer
	w, path := tar.NewWriter(&packed), filepath.Join(t.TempDir(), "runs.tar.gz")
	err := w.AddFS(fstest.MapFS{
		"a.json":            {Data: []byte(`{"schema": 2, "product": "plain"}`)},
		"b.json.gz":         {Data: compress(`{"schema": 2, "product": "compressed"}`)},
		"c.json.gz":         {Data: []byte("{}")},
		"d.partial.json.gz": {},
		"e.history.gz":      {},
	})
	if err = errors.Join(err, w.Close(), os.WriteFile(path, compress(packed.String()), 0o644)); err != nil {
		t.Fatal(err)
	}
	var got []string
	err = Records(path, func(_ string, run *record.Run, err error) error {
		if err != nil {
			got = append(got, err.Error())
		} else {
			got = append(got, run.Product)
		}
		return nil
	})
	if want := "plain; compressed; read record c.json.gz: not compressed with gzip, despite its name"; err != nil || strings.Join(got, "; ") != want {
		t.Errorf("got %q, %v; want %s", got, err, want)
	}
}
