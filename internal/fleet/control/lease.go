package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"raftrig/internal/host/output"
)

// LeaseRequest says what happens at the end of a lease, beside the stop of the nodes.
type LeaseRequest struct {
	// Sidecar names the product's process on the clients' hosts, which is stopped too.
	Sidecar string
	// AfterStop is a command that each node's host then runs, and Remove are the paths that it removes.
	AfterStop, Remove []string
	// Marker is a file on this host that is removed when the nodes have stopped.
	Marker string
	// Pending is one that is emptied when all hosts have cleaned up.
	Pending string
}

// leaseInput is the first value on the standard input of fleet lease. Each further one is the ID
// of a process that uses the nodes.
type leaseInput struct {
	Target Target
	LeaseRequest
}

// Lease ties a cluster to this process. A process of fleet holds it, and stops the nodes when
// this one calls End or is killed. Each host does the same when it loses its ssh connection.
type Lease struct {
	input  io.Closer
	values *gob.Encoder // of the input
	ended  chan struct{}
	cause  error // valid once ended is closed
}

// TakeLease returns when all hosts have accepted a lease on the target's cluster. The lock, which may be
// nil, stays open until they have cleaned up, even if the caller is killed.
func TakeLease(ctx context.Context, t Target, req LeaseRequest, lock *os.File) (*Lease, error) {
	cmd := t.watcher("lease")
	cmd.ExtraFiles = []*os.File{lock}
	cmd.WaitDelay = time.Second // a shared ssh connection may keep its output open
	// The holder prints a line when the hosts have accepted, and its failure on the standard error.
	accepted, failure := make(chan struct{}), ""
	accept := sync.OnceFunc(func() { close(accepted) })
	cmd.Stdout = output.WriterFunc(func(b []byte) (int, error) {
		accept()
		return len(b), nil
	})
	cmd.Stderr = &output.LineWriter{MaxBytes: 64 << 10, Use: func(line []byte) error {
		failure = cmp.Or(failure, string(bytes.TrimSpace(line)))
		return nil
	}}
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	l := &Lease{input: input, values: gob.NewEncoder(input), ended: make(chan struct{})}
	_ = l.values.Encode(leaseInput{t.forWatcher(), req}) // it fails only if the holder has ended
	go func() {
		_ = cmd.Wait()
		l.cause = errors.New(cmp.Or(failure, "fleet lease exited unexpectedly"))
		close(l.ended)
	}()
	select {
	case <-accepted:
		return l, nil
	case <-l.ended:
		return nil, l.cause
	case <-ctx.Done():
		l.End()
		return nil, ctx.Err()
	}
}

// Outlast keeps the nodes for a process that uses them, in case this one is killed. That process
// can then end as after Ctrl-C, instead of waiting for the nodes and blaming them.
func (l *Lease) Outlast(pid int) {
	_ = l.values.Encode(pid) // Err reports a lease that has ended
}

// Err returns nil while the lease is held, and then why it has ended.
func (l *Lease) Err() error {
	select {
	case <-l.ended:
		return l.cause
	default:
		return nil
	}
}

// End returns when the hosts have cleaned up.
func (l *Lease) End() {
	l.input.Close()
	<-l.ended
}
