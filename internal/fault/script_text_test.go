package fault

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func scriptFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "a.faults")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestReadVariants(t *testing.T) {
	const clean = "10s kill 1,2 for 2m # both\n+5s delay 50ms+-10ms leader for 3s\ncalm lose 20% nodes for 1s\ncalm slow-disk 1ms 3\n"
	want, err := Parse(clean, 3)
	if err != nil {
		t.Fatal(err)
	}
	replace := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(clean) }
	for name, text := range map[string]string{
		"BOM and CRLF": "\ufeff" + replace("\n", "\r\n"),
		"CR":           replace("\n", "\r"), // the comment must not swallow the rest
		"UTF-16":       "\xff\xfe" + strings.Join(strings.Split(clean, ""), "\x00") + "\x00",
		"upper case":   strings.ToUpper(clean),
		"spaces":       replace("10s", "10 s", "1,2", "1 ,2", "+5s", "+ 5 sec", "2m ", "2 minutes ", "20%", "20 %", "+-", " +- "),
		"typography":   replace(" for", "\u00a0for", "+-", "±", "slow-disk", "slow–disk", "kill", "\u200bkill"),
		"words":        replace("1,2", "nodes 1,2", "ms 3", "ms node 3", "slow-disk", "slow disk"),
	} {
		if got, err := Read("@"+scriptFile(t, text), 3); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
	if got, err := Parse(replace("\n", "\r"), 3); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("CR without a file: %v, %v", got, err)
	}
}

func TestReadNamesThePlace(t *testing.T) {
	path := scriptFile(t, "# two steps\n1s kill 1 for 1s\n2s kill laeder\n")
	for text, want := range map[string]string{
		"@" + path:       `a.faults: line 3: "2s kill laeder": "laeder": expected node numbers separated by commas, leader, follower, nodes (all), zone NAME or zone leader; did you mean leader?`,
		path:             "is a file: write @",
		"1,5s kill 1":    "decimal point",
		"1s lose 2,5% 1": "decimal point",
		"@" + scriptFile(t, strings.Repeat("\n", maxScriptBytes+1)): "limit of 1 MiB",
	} {
		if _, err := Read(text, 3); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
