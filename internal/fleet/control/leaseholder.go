package control

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet"
)

// HoldLease is fleet lease, the other side of TakeLease. The lease lasts until the input or ctx ends.
func HoldLease(ctx context.Context, input io.Reader, accepted io.Writer) error {
	values := json.NewDecoder(input)
	var req leaseInput
	if err := values.Decode(&req); err != nil {
		return Usagef("lease: only raftrig runs this command")
	}
	c, err := req.Target.connect(currentCluster)
	if err != nil {
		return err
	}
	held, release := context.WithCancel(ctx)
	defer release()
	go func() {
		awaitUsers(values)
		release()
	}()
	err = c.lease(held, req.LeaseRequest, func() { fmt.Fprintln(accepted, "held") })
	// After an error the hosts cannot be asked, and stop their nodes by themselves.
	if err == nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
		defer cancel()
		if c.running(ctx) > 0 {
			return nil // they belong to a newer lease
		}
	}
	_ = os.Remove(req.Marker) // there may be none
	if err := cmp.Or(err, c.inv.End(c.stateDir)); err != nil {
		return err
	}
	_ = os.Truncate(req.Pending, 0) // likewise
	return nil
}

// lease holds the nodes and the sidecars until ctx ends or a host is lost, and returns when the hosts
// have cleaned up. It calls accepted once all of them hold their part.
func (c *cluster) lease(ctx context.Context, req LeaseRequest, accepted func()) error {
	type part struct {
		hosts   *fleet.Fleet
		cleanup []string
	}
	parts := []part{{c.members.WithSpares(), slices.Concat(req.Remove, []string{"--"}, req.AfterStop)}}
	if req.Sidecar != "" {
		sidecars, err := c.sidecar(req.Sidecar)
		if err != nil {
			return err
		}
		parts = append(parts, part{hosts: sidecars})
	}
	var waiting atomic.Int32
	for _, p := range parts {
		waiting.Add(int32(len(p.hosts.Nodes)))
	}
	hostAccepted := func() {
		if waiting.Add(-1) == 0 {
			accepted()
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan error)
	for _, p := range parts {
		go func() { ended <- p.hosts.Lease(ctx, p.cleanup, hostAccepted) }()
	}
	var first error
	for range parts {
		first = cmp.Or(first, <-ended)
		cancel()
	}
	return first
}

// userGrace is enough for an interrupted client to collect its replies and to check the nodes.
const userGrace = 20 * time.Second

// awaitUsers reads process IDs until the input ends. It then gives those processes userGrace to end.
func awaitUsers(input *json.Decoder) {
	var users sync.WaitGroup
	for pid := 0; input.Decode(&pid) == nil; {
		if pidfd, err := unix.PidfdOpen(pid, 0); err == nil {
			users.Go(func() { awaitExit(pidfd) })
		}
	}
	grace, allEnded := context.WithTimeout(context.Background(), userGrace)
	go func() {
		users.Wait()
		allEnded()
	}()
	<-grace.Done()
}

func awaitExit(pidfd int) {
	defer unix.Close(pidfd)
	for {
		if _, err := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, -1); err != unix.EINTR {
			return
		}
	}
}
