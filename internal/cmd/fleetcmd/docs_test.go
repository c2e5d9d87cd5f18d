package fleetcmd

import (
	"errors"
	"flag"
	"testing"

	"raftrig/internal/fleet/control"
	"raftrig/internal/testkit/doctest"
)

func TestDocumentedCommands(t *testing.T) {
	doctest.Run(t, "../../..", "fleet", func(c doctest.Command) error {
		if len(c.Args) == 0 || helpers[c.Args[0]] != nil {
			return nil
		}
		_, err := parse(new(control.Target), c.Args)
		if errors.Is(err, flag.ErrHelp) || c.Inline && len(c.Args) == 1 && subcommands[c.Args[0]] != nil {
			return nil
		}
		return err
	}, map[string]string{
		"raftrig fleet aloen -- true":          "unknown command",
		"raftrig fleet alone -json -- true":    "-json",
		"raftrig fleet alone -rtt far -- true": "far",
	})
}
