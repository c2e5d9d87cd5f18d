package knobs

import (
	"cmp"
	"flag"
	"strings"
	"testing"
)

func TestDefaultThreadsFitASocket(t *testing.T) {
	for args, want := range map[string]int{
		"": 100, "-size 16k": 100, "-size 512k": 8, "-size 1M -lanes 6": 6, "-size 1M -conns 50": 50, "-size 512k -threads 100": 100,
	} {
		k := Register(flag.NewFlagSet("", flag.ContinueOnError), AnyProduct)
		if err := cmp.Or(k.Parse(strings.Fields(args)), k.Resolve()); err != nil || k.Threads != want {
			t.Errorf("%q: %d threads (%v), want %d", args, k.Threads, err, want)
		}
	}
}
