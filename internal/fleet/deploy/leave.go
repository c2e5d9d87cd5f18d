package deploy

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
)

// finishTime is how long a run that has lost its connection may take to write its record.
const finishTime = 2 * time.Minute

// leave the fleet that .env names, for what follows makes it untrue: the records that only
// the client's host has come home before. Where that does not answer and will be lost, it
// asks.
func (r *Rig) leave(ctx context.Context, lost bool) error {
	st, err := r.state()
	if err != nil {
		return err
	}
	named := r.envIsDeployed() && !r.envNamesOthers(st.hosts().list)
	if r.envIsDeployed() {
		err = r.fetch(ctx, lost && named, func() (inventory.Inventory, error) { return inventory.Load(r.env()) })
	}
	if err == nil && lost && !named {
		err = r.fetchStranded(ctx)
	}
	if err != nil {
		return err
	}
	return r.removeEnv()
}

// fetchStranded is for a fleet that .env no longer names. It may have been left while it was unreachable.
func (r *Rig) fetchStranded(ctx context.Context) error {
	st, err := r.state()
	if err != nil || len(st.hosts().list) == 0 || !fleet.HasStranded(r.root()) {
		return err
	}
	return r.fetch(ctx, true, func() (inventory.Inventory, error) {
		h := st.hosts()
		key, _, err := r.keyPair(h.key)
		if err := errors.Join(h.complete(), err); err != nil {
			return inventory.Inventory{}, err
		}
		return r.parse(h, key)
	})
}

func (r *Rig) fetch(ctx context.Context, lost bool, inventory func() (inventory.Inventory, error)) error {
	var f *fleet.Fleet
	inv, err := inventory()
	if err == nil {
		f, err = r.reachClient(ctx, inv)
	}
	if err == nil {
		defer f.Disconnect(context.WithoutCancel(ctx))
		err = r.awaitStranded(ctx, f, lost)
		got, pullErr := f.Pull(ctx, []string{"results"})
		if r.tellFetched(got); pullErr != nil && ctx.Err() == nil {
			return wouldLose(pullErr)
		}
	}
	if ctx.Err() != nil { // with .env it can be done again
		return errors.New("interrupted")
	}
	terminated := errors.Is(err, errTerminated)
	if err == nil || terminated && !fleet.HasStranded(r.root()) { // its TTL terminates a host only without unfetched records
		return nil
	}
	if lost && !terminated && r.Yes && fleet.HasStranded(r.root()) { // YES=1 is no consent to a known loss
		return wouldLose(err)
	}
	fmt.Fprintf(r.Stderr, "deploy: records on the client's host could not be fetched: %v\n", err)
	if lost && !terminated {
		return r.agree(ctx, "continue without them?")
	}
	return nil
}

func wouldLose(cause error) error {
	return fmt.Errorf("nothing was changed, because records on the client's host would be lost: %w; try again, or remove .env and run/unfetched-* to discard them", cause)
}

// awaitStranded fetches the records of disconnected runs. If the host will be lost, it lets them finish.
func (r *Rig) awaitStranded(ctx context.Context, f *fleet.Fleet, lost bool) error {
	for end, first := time.Now().Add(finishTime), true; ; first = false {
		got, err := f.PullStranded(ctx)
		if r.tellFetched(got); err == nil || !lost || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
		if first {
			fmt.Fprintln(r.Stderr, "deploy: waiting up to two minutes for the record of a run that lost its connection")
		}
		time.Sleep(retryPause)
	}
}

func (r *Rig) tellFetched(files []string) {
	for _, file := range files {
		fmt.Fprintln(r.Stdout, "fetched:", file)
	}
}
