package recordcmd

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"

	"raftrig/internal/system/owned"
	"raftrig/internal/text/typed/typedflag"
	"raftrig/record"
	"raftrig/record/history"
)

// errViolated says that a system broke its promise; the exit status tells it from a
// failure of this program.
var errViolated = errors.New("not linearizable")

// histories checks the histories of runs, and shows what was done to a key: the one
// that was asked for, or the first that is in disorder.
func histories(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("history", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	key := flags.Int64("key", -1, "")
	page := flags.String("draw", "", "")
	jepsen := flags.Bool("jepsen", false, "")
	if err := typedflag.Parse(flags, args); err != nil || flags.NArg() == 0 || *key > 1<<32-1 || (*page != "" || *jepsen) && flags.NArg() > 1 {
		return errUsage
	}
	var violated error
	for _, path := range flags.Args() {
		h, err := history.Open(path)
		if err != nil {
			return err
		}
		keys, v := h.Check()
		if !*jepsen {
			fmt.Fprintf(out, "%s: %s\n", path, h.Verdict(keys, v))
		}
		if v != nil || h.Disorder != "" {
			violated = errViolated
		}
		show := *key
		if show < 0 && v != nil {
			show = int64(v.Key)
		}
		switch {
		case show < 0 && (*page != "" || *jepsen):
			return fmt.Errorf("%s: name a key with -key: the history has no violation to show", path)
		case *jepsen:
			err = h.Jepsen(out, uint32(show))
		case *page != "":
			var b bytes.Buffer
			if err = cmp.Or(owned.Diagram.Check(*page), h.Draw(&b, uint32(show))); err == nil {
				err = record.WriteFile(*page, b.Bytes())
			}
		case *key >= 0:
			err = h.Print(out, h.Key(uint32(show)))
		case v != nil:
			err = h.Print(out, v.Ops)
		}
		if err != nil {
			return err
		}
	}
	return violated
}
