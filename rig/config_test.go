package rig

import "testing"

// An option that only a comment names has no effect, and must not be recorded.
func TestPlaceholderInCommentIsNotUsed(t *testing.T) {
	for text, want := range map[string]bool{
		"k: {X} # why": true, `k: "a #{X}"`: true, "k: http://{X}": true, "a: 1 # it's\nk: {X}": true,
		"# k: {X}": false, "k: 7\t# was {X}": false, `k: "a" // {X}`: false,
	} {
		if got := (template{text: text}).uses("X"); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}
