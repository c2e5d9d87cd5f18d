package option

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestSharedNameRemainsTheUsers(t *testing.T) {
	t.Setenv("THRESHOLD", "0.5")
	path := filepath.Join(t.TempDir(), ".env")
	for text, foreign := range map[string]bool{"PORT=3000\nTHRESHOLD=500\n": true, "# raftrig\nTHRESHOLD=500\n": false} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		s, warnings, err := Read(Product{Name: "hashiraft"}, path)
		if s = s.For("ab"); err != nil || ForeignEnv(path) != foreign || !foreign && warnings != nil || s.Has(THRESHOLD) {
			t.Errorf("%q: %v, %q, %v", text, s.Get(THRESHOLD), warnings, err)
		}
		if !slices.Contains(s.With("THRESHOLD=10%").Flags(), "-threshold") {
			t.Errorf("%q: the command line has no effect", text)
		}
		s, _, err = Read(Product{Name: "mine", Uses: []string{"THRESHOLD"}}, path)
		if s = s.For("ab"); err != nil || s.Text(THRESHOLD) != "500" || slices.Contains(s.With("THRESHOLD=0.1").Flags(), "-threshold") {
			t.Errorf("%q: the Makefile's own variable is %v, with the flags %q: %v", text, s.Get(THRESHOLD), s.Flags(), err)
		}
	}
}
