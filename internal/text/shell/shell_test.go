package shell

import (
	"os/exec"
	"testing"
)

func TestShellReadsTheWordBack(t *testing.T) {
	for _, word := range []string{"", "a=1,2%", "two words", "a;b", "é", "it's", "$HOME", "`id`", "*", "~", "#", "line\n", `a\b"`} {
		got, err := exec.Command("sh", "-c", "printf '[%s]' "+Quote(word)+" "+Arg(word)).Output()
		if want := "[" + word + "][" + word + "]"; err != nil || string(got) != want {
			t.Errorf("%q: got %q, %v", word, got, err)
		}
	}
}
