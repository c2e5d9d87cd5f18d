package faultrun

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"raftrig/loadgen"
)

// clinging is a cluster whose transfers fail after a time.
type clinging struct {
	*simulated
	after time.Duration
	err   error
}

func (c clinging) RequestTransfer(context.Context, int, int) error {
	time.Sleep(c.after)
	return c.err
}

func TestAbandonedTransferIsMade(t *testing.T) {
	for c, made := range map[clinging]bool{
		{after: time.Second, err: errors.New("timeout")}:          true,
		{after: time.Millisecond, err: errors.New("in progress")}: false,
		{after: time.Second, err: loadgen.ErrNotSent}:             false,
		{after: time.Second, err: errors.ErrUnsupported}:          false,
	} {
		_, all, _ := carry(t, "1s kill follower for 5s; 2s transfer", func(o *Options, _ func()) {
			c.simulated = o.System.(*simulated)
			o.System = loadgen.Declare(c, loadgen.Capabilities{Leadership: loadgen.Leadership{RequestTransfer: c.RequestTransfer}})
			o.Phase = time.Second
		})
		if f := all[1]; f.Unmade() == made || (f.Abandoned != "") != made || !slices.Equal(f.Nodes, all[0].Nodes) {
			t.Errorf("%v: %+v", c.err, f)
		}
	}
}
