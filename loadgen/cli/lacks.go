package cli

import (
	"context"
	"fmt"

	"raftrig/fault"
	"raftrig/internal/text/typed/typedflag"
	"raftrig/loadgen"
)

// lacks names the kinds of faults, of its arguments, that cannot be made here.
func (c *command) lacks(ctx context.Context, args []string) error {
	if err := typedflag.Parse(c.flags, args); err != nil {
		return loadgen.Usagef("%v", err)
	}
	maker, err := fault.ByFleet()
	if err != nil {
		return err
	}
	defer maker.Close()
	for _, kind := range c.flags.Args() {
		if lacks := maker.Lacks(ctx, fault.Kind(kind)); lacks != "" {
			fmt.Fprintf(c.stdout, "%s: %s\n", kind, lacks)
		}
	}
	return nil
}
