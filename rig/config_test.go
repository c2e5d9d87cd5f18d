package rig

import (
	"cmp"
	"testing"
)

// What cannot be read must not pass for absent, because the record would then have the default.
func TestConfigEntry(t *testing.T) {
	for text, want := range map[string]string{
		"a: 1\nk: 7 # x\n": "7", `k: "{data}"`: "{data}",
		"# k: 7\nx-k: 7": "absent", "k:\n\n# x\na: 1": "absent", "k: \na: 1": "absent", `k: ""`: "absent",
		"k: 1\nk: 2": "unknown", `{"k": 7}`: "unknown", "k:\n  7": "unknown", "k: \n  7": "unknown", "a:\n  k: 7": "unknown", "{first:k: 7}": "unknown",
	} {
		got, found := template{text: text}.entry("k")
		if !found {
			got = "absent"
		}
		if cmp.Or(got, "unknown") != want {
			t.Errorf("%q gave %q, want %s", text, got, want)
		}
	}
}
