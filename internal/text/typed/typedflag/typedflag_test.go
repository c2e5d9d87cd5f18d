package typedflag

import (
	"flag"
	"math"
	"strings"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	var out strings.Builder
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.SetOutput(&out)
	n, seed, on, off := f.Int("repeats", 0, ""), f.Uint64("seed", 0, ""), f.Bool("on", false, ""), f.Bool("off", true, "")
	share, ratio, wait, name := f.Float64("share", 0, ""), f.Float64("ratio", 0, ""), f.Duration("wait", 0, ""), f.String("name", "", "")
	err := Parse(f, strings.Fields("-repeats 10k -seed 18446744073709551615 -on -off=No -share 15% -ratio 2.5 -wait 1.5 -name 150.000 rest"))
	if err != nil || *n != 10_000 || *seed != math.MaxUint64 || !*on || *off || *share != 0.15 || *ratio != 2.5 ||
		*wait != 1500*time.Millisecond || *name != "150.000" || f.Arg(0) != "rest" || out.Len() > 0 {
		t.Fatal(err, *n, *seed, *on, *off, *share, *ratio, *wait, *name, f.Args(), out.String())
	}
	for args, want := range map[string]string{
		"-repeats 1,5": "comma", "-on=maybe": "yes or no", "-ratio x": "expected a number", "-wait x": "expected a duration", "-repaets 1": "did you mean -repeats?",
	} {
		if err := Parse(f, strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) || out.Len() > 0 {
			t.Errorf("%s: %v, printed %q", args, err, out.String())
		}
	}
	if err := Set(f, "repeats", "REPEATS", "150.000"); err != nil || *n != 150 || !strings.HasPrefix(out.String(), "warning: REPEATS: 150.000 is read as 150 ") {
		t.Errorf("%v, %d, %q", err, *n, out.String())
	}
	if f.PrintDefaults(); !strings.Contains(out.String(), "-repeats int") {
		t.Errorf("help lost the type:\n%s", out.String())
	}
}
