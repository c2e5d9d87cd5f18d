package option

import "testing"

func TestNodesWithSpaces(t *testing.T) {
	for value, want := range map[string]string{"1 3": "1,3", "1, 3": "1,3", "all": "all", ",": ",", " ": " "} {
		if got, err := Lookup("NODES").Parse(value); err != nil || got != want {
			t.Errorf("%q: got %q, %v; want %q", value, got, err, want)
		}
	}
}
