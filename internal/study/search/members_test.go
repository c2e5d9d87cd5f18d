package search

import (
	"regexp"
	"testing"
)

func TestEachDeckHasChangesAndFailingTransfers(t *testing.T) {
	for seed := range uint64(20) {
		var text string
		for _, r := range generate(t, wholeSpace(), seed, 20) {
			text += r.Script.String() + "\n"
		}
		for _, want := range []string{
			"s add", "s remove", "s replace", "s return",
			`(s (add|remove|replace).*){3}s wait;.* kill nodes for 100ms\n`,
			`(kill|cut) follower[^;]*; \S+ (remove|replace) follower`,
			`follower[^;]* for .*(transfer.*){2}(transfer;.* wait.*){3}\n`,
		} {
			if !regexp.MustCompile(want).MatchString(text) {
				t.Errorf("seed %d: no round matches %s", seed, want)
			}
		}
	}
}
