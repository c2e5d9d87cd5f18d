package control

import (
	"context"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/supervisor"
	"raftrig/internal/host/wire"
)

// Controller carries out requests for one Target, whose methods document them. The failure of a
// host is a *fleet.NodeError, and a mistake in a request or an option is an exit.UsageError.
type Controller interface {
	// The life of the nodes.
	Start(context.Context, StartRequest) error
	Stop(context.Context, StopRequest) error
	Restart(context.Context) error
	Signal(context.Context, unix.Signal) error
	Pause(context.Context, time.Duration) ([]time.Duration, error)

	// Their state.
	Hosts(private bool) ([]string, error)
	Status(context.Context) ([]wire.Status, error)
	PrintStatus(context.Context) error
	CheckCurrent(context.Context) error
	Logs(ctx context.Context, lines int) error

	// Programs and files on the hosts.
	Exec(context.Context, ExecRequest) error
	Client(context.Context, ClientRequest) (supervisor.Program, error)
	Push(ctx context.Context, files ...string) error
	Pull(ctx context.Context, paths ...string) error
	PullStranded(context.Context) error
	RemoveData(ctx context.Context, folders ...string) error

	// The network.
	MeasureRTT(ctx context.Context, asJSON bool) error
	NetnsUp(context.Context, NetnsRequest) error
	NetnsDown(context.Context, NetnsRequest) error
	Partition(context.Context) error
	Heal(context.Context) error
}

// Open returns the controller of a target. Tests of whole commands replace it, to see the requests
// without starting nodes.
var Open = func(t Target) Controller { return t }

// requestTimeout bounds a request that has no limit of its own.
const requestTimeout = time.Minute
