package fault

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/rpc"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	"raftrig/internal/host/wire"
	"raftrig/internal/text/hint"
)

// Fleet has faults made by the fleet that started this process.
type Fleet struct {
	asks *rpc.Client
	end  func() error
}

// ByFleet reaches the fleet that started this process (fleet client). Whatever ends
// this process, or Close, undoes all that it began.
func ByFleet() (*Fleet, error) {
	how := os.Getenv(wire.FaultsEnv)
	if how == "" {
		return nil, fmt.Errorf("only fleet can make faults and start further clients, and it did not start this client: use %s, or fleet client -- COMMAND", hint.Command("client"))
	}
	if fd, err := strconv.Atoi(how); err == nil {
		syscall.CloseOnExec(fd)
		f := os.NewFile(uintptr(fd), "fleet")
		return &Fleet{rpc.NewClient(f), func() error { return nil }}, nil
	}
	var argv []string
	if err := json.Unmarshal([]byte(how), &argv); err != nil || len(argv) == 0 {
		return nil, fmt.Errorf("%s=%q: not what fleet client sets", wire.FaultsEnv, how)
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stderr = os.Stderr
	// Ctrl-C is for this process, which has a record to write before all is undone.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	in, err := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err = errors.Join(err, outErr); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("faults: %w", err)
	}
	return &Fleet{rpc.NewClient(Stream{out, in}), cmd.Wait}, nil
}

// Stream is one of a reader and a writer.
type Stream struct {
	io.ReadCloser
	io.WriteCloser
}

// Close both.
func (s Stream) Close() error { return errors.Join(s.WriteCloser.Close(), s.ReadCloser.Close()) }

// call waits for the answer, or for the end of ctx; late then gets what comes after it.
func (f *Fleet) call(ctx context.Context, method string, arg, answer any, late func()) error {
	call := f.asks.Go("Faults."+method, arg, answer, make(chan *rpc.Call, 1))
	select {
	case <-call.Done:
		if errors.Is(call.Error, rpc.ErrShutdown) || errors.Is(call.Error, io.ErrUnexpectedEOF) {
			return errors.New("fleet, which makes faults and starts clients, has ended")
		}
		return call.Error
	case <-ctx.Done():
		go func() {
			if <-call.Done; call.Error == nil {
				late()
			}
		}()
		return ctx.Err()
	}
}

// Lacks is that of Maker.
func (f *Fleet) Lacks(ctx context.Context, kind Kind) string {
	lacks, err := request[string](ctx, f, "Lacks", kind)
	if err != nil {
		return err.Error()
	}
	return lacks
}

// Begin is that of Maker.
func (f *Fleet) Begin(ctx context.Context, fault Fault) (func(context.Context) error, error) {
	var id int
	undo := func(ctx context.Context) error {
		var unmet bool
		err := f.call(ctx, "Undo", id, &unmet, func() {})
		if err == nil && unmet {
			return ErrUnmet
		}
		return err
	}
	if err := f.call(ctx, "Begin", fault, &id, func() { _ = undo(context.Background()) }); err != nil {
		return nil, err
	}
	return undo, nil
}

// Clients is that of Hosts. It returns at once, and its error comes later.
func (f *Fleet) Clients(env string) <-chan error {
	ended := make(chan error, 1)
	go func() { ended <- f.call(context.Background(), "Clients", env, new(bool), nil) }()
	return ended
}

// Hosts is everything that a fleet does for the client of a run. Serve offers it, and Fleet asks for it.
type Hosts interface {
	Maker
	// Dead returns those of the nodes that have exited and were not restarted.
	Dead(ctx context.Context, nodes []int) []Exit
	// MarkLogs returns, by node, where its logs end now.
	MarkLogs(ctx context.Context) map[int]string
	// RecentLogs returns, by node and in order, the ends of what each log file has received since those
	// marks. Known secrets are masked. A node without a mark, or whose logs cannot be read, is missing.
	RecentLogs(ctx context.Context, marks map[int]string) map[int][]string
	// Converse runs fleet with these arguments until it or ctx ends. The stream that wire.FaultsEnv names there
	// gets the requests, and what is written to it goes to answers.
	Converse(ctx context.Context, node int, args []string, requests <-chan []byte, answers io.Writer)
	// Ask runs fleet with these arguments on each node's host, and gives what it says there,
	// JSON, by the node. One that does not answer is missing.
	Ask(ctx context.Context, args ...string) map[int]string
	// Clients runs the command of the first client on the hosts of the others, until ctx
	// ends. env is KEY=VALUE, behind which each finds a blank and its number. It returns when
	// one has failed, and says why, or when all have ended.
	Clients(ctx context.Context, env string) error
}

// askTimeout bounds an answer of Ask. One host that hangs takes no other's with it.
const askTimeout = 10 * time.Second

// Ask is that of Hosts.
func (f *Fleet) Ask(ctx context.Context, args ...string) map[int]string {
	return ask[map[int]string](ctx, f, "Ask", args)
}

// Close undoes what is left, and returns when all is as before.
func (f *Fleet) Close() error { return errors.Join(f.asks.Close(), f.end()) }

// Serve makes the faults that the other end of the stream asks for, until that is
// gone, and then undoes what is left.
func Serve(hosts Hosts, stream io.ReadWriteCloser) error {
	s := &service{hosts: hosts, held: make(map[int]func(context.Context) error)}
	s.ctx, s.stop = context.WithCancel(context.Background())
	there, gone := context.WithCancel(s.ctx)
	defer gone()
	s.there = there
	r := rpc.NewServer()
	if err := r.RegisterName("Faults", s); err != nil {
		panic(err) // its methods are here
	}
	r.ServeConn(watched{stream, gone}) // returns when all calls have
	s.stop()
	var err error
	for id := range s.held {
		err = errors.Join(err, s.Undo(id, nil))
	}
	return err
}

// watched tells when there is nothing more to read.
type watched struct {
	io.ReadWriteCloser
	gone func()
}

func (w watched) Read(b []byte) (int, error) {
	n, err := w.ReadWriteCloser.Read(b)
	if err != nil {
		w.gone()
	}
	return n, err
}

// service has the methods that net/rpc calls.
type service struct {
	hosts Hosts
	there context.Context // ends with the other end of the stream
	ctx   context.Context
	stop  context.CancelFunc

	meters   sync.Map // of the spares that were started, by node
	samplers sync.Map // by node

	mu   sync.Mutex
	last int
	held map[int]func(context.Context) error
}

// Lacks serves Fleet.Lacks.
func (s *service) Lacks(kind Kind, lacks *string) error {
	*lacks = s.hosts.Lacks(s.ctx, kind)
	return nil
}

// Clients serves Fleet.Clients.
func (s *service) Clients(env string, _ *bool) error {
	return s.hosts.Clients(s.there, env)
}

// Ask serves Fleet.Ask.
func (s *service) Ask(args []string, said *map[int]string) error {
	return s.answer(func(ctx context.Context) { *said = s.hosts.Ask(ctx, args...) })
}

// Begin serves Fleet.Begin.
func (s *service) Begin(f Fault, id *int) error {
	undo, err := s.hosts.Begin(s.ctx, f)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last++
	*id = s.last
	s.held[s.last] = undo
	return nil
}

// Undo serves what Fleet.Begin returns. A second one has nothing to do. ErrUnmet is its answer
// and not its error, because net/rpc reduces an error to its text.
func (s *service) Undo(id int, unmet *bool) error {
	s.mu.Lock()
	undo := s.held[id]
	delete(s.held, id)
	s.mu.Unlock()
	if undo == nil {
		return nil
	}
	err := undo(context.Background())
	if errors.Is(err, ErrUnmet) {
		*unmet = true
		return nil
	}
	return err
}
