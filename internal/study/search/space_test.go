package search

import "testing"

func TestParseKinds(t *testing.T) {
	for text, want := range map[string]string{
		"Partition": "cut", "crash pause": "kill, power-off, pause", "all": join(allKinds), "": join(defaultKinds),
	} {
		if got, err := ParseKinds(text); err != nil || join(got) != want {
			t.Errorf("%q: %v, %v; want %s", text, got, err, want)
		}
	}
}
