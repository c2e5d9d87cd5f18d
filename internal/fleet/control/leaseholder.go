package control

import (
	"cmp"
	"context"
	"encoding/gob"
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

// HoldLease implements the subcommand "fleet lease", which [TakeLease] starts. The lease ties a temporary
// cluster to the raftrig process that uses it, so that the nodes stop even if that process is killed.
// It has nothing to do with Raft's leases.
//
// The input has a [leaseInput], and then the process ID of each client that raftrig starts. HoldLease
// writes one line to accepted when all hosts hold the lease. The lease ends with ctx, or once the input has
// ended and those clients have exited.
func HoldLease(ctx context.Context, input io.Reader, accepted io.Writer) error {
	values := gob.NewDecoder(input)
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
		awaitClients(values)
		release()
	}()
	leaseErr := c.lease(held, req.LeaseRequest, func() { fmt.Fprintln(accepted, "held") })

	// After an error a host may be unreachable, so it is not asked. It stops its nodes when it loses the connection.
	if leaseErr == nil && c.hasNewerCluster(ctx) {
		return nil
	}
	_ = os.Remove(req.Marker)       // the cluster no longer counts as started; the file need not exist
	endErr := c.inv.End(c.stateDir) // nor is its size remembered for later commands
	if err := cmp.Or(leaseErr, endErr); err != nil {
		return err
	}
	// An empty file tells the next start that no host has anything left to clean up. The file itself
	// stays, because it is that start's lock.
	_ = os.Truncate(req.Pending, 0)
	return nil
}

// hasNewerCluster reports whether nodes run although the lease has stopped its own. Another command has
// then started them, and the files on this host describe that command's cluster.
func (c *cluster) hasNewerCluster(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	return c.running(ctx) > 0
}

// lease holds the nodes and the sidecars until ctx ends or a host is lost, and returns when the hosts
// have cleaned up. It calls accepted once all of them hold their part.
func (c *cluster) lease(ctx context.Context, req LeaseRequest, accepted func()) error {
	type part struct {
		hosts *fleet.Fleet
		// cleanup is the arguments of the hosts' agent: paths to remove, "--", and a command to run.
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

// clientGrace is enough for an interrupted client to collect its replies and to check the nodes.
const clientGrace = 20 * time.Second

// awaitClients reads the clients' process IDs until the input ends. It then gives them clientGrace to exit.
func awaitClients(input *gob.Decoder) {
	var clients sync.WaitGroup
	for pid := 0; input.Decode(&pid) == nil; {
		if pidfd, err := unix.PidfdOpen(pid, 0); err == nil { // otherwise it has exited already
			clients.Go(func() { awaitExit(pidfd) })
		}
	}
	allExited := make(chan struct{})
	go func() {
		clients.Wait()
		close(allExited)
	}()
	select {
	case <-allExited:
	case <-time.After(clientGrace):
	}
}

func awaitExit(pidfd int) {
	defer unix.Close(pidfd)
	for {
		if _, err := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, -1); err != unix.EINTR {
			return
		}
	}
}
