package textfile

import (
	"strings"
	"testing"
)

func TestDecode(t *testing.T) {
	for name, data := range map[string]string{
		"UTF-8":             "aµ\nb",
		"BOM and CRLF":      "\ufeffaµ\r\nb",
		"CR":                "aµ\rb",
		"Windows-1252":      "a\xb5\r\nb",
		"UTF-16LE":          "\xff\xfea\x00\xb5\x00\r\x00\n\x00b\x00",
		"UTF-16BE":          "\xfe\xff\x00a\x00\xb5\x00\n\x00b",
		"UTF-16LE, no mark": "a\x00\xb5\x00\n\x00b\x00",
	} {
		if got, err := Decode([]byte(data)); err != nil || string(got) != "aµ\nb" {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for data, want := range map[string]string{"\x1f\x8b\x08": "gzip", "PK\x03\x04": "spreadsheet", strings.Repeat("a", 1<<20+1): "limit of 1 MiB"} {
		if _, err := ReadFrom(strings.NewReader(data), 1<<20); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
