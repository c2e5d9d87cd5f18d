package gateway

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"raftrig/gateway/gatewaypb"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/h2"
)

// The test binary is its own helper: a gateway that answers at once, in a process of its
// own so that the client's CPU and allocations stand alone.
const childVariable = "GATEWAY_CLIENT_TEST_CHILD"

func init() {
	switch os.Getenv(childVariable) {
	case "":
		return
	case "instant":
		srv := grpc.NewServer(grpc.InitialWindowSize(4<<20), grpc.InitialConnWindowSize(4<<20))
		gatewaypb.RegisterGatewayServer(srv, instantServer{})
		clienttest.Serve(srv.Serve)
	case "common":
		node := &serverScript{leadership: Leadership{Leader: 1, Term: 1}, propose: serverEndAll(Applied, nil)}
		clienttest.Serve(NewServer(node, ServerOptions{Self: 1}).ServeCommon)
	case "echo":
		clienttest.Serve(func(l net.Listener) error {
			c, err := l.Accept()
			if err != nil {
				return err
			}
			_, err = io.CopyBuffer(struct{ io.Writer }{c}, struct{ io.Reader }{c}, make([]byte, 64<<10))
			return err
		})
	}
}

// instantServer leads and applies all it gets.
type instantServer struct {
	gatewaypb.UnimplementedGatewayServer
}

func (instantServer) Propose(rpc grpc.BidiStreamingServer[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse]) error {
	err := rpc.Send(&gatewaypb.ProposeResponse{Leadership: &gatewaypb.Leadership{Leader: 1, Term: 1, Self: 1}})
	for err == nil {
		var req *gatewaypb.ProposeRequest
		if req, err = rpc.Recv(); err != nil {
			break
		}
		r := &gatewaypb.ProposeResponse{Applied: make([]uint32, 0, len(req.Proposals))}
		for _, p := range req.Proposals {
			if p.Timed {
				r.Timed = append(r.Timed, &gatewaypb.Timed{Id: p.Id, Disk: 1000})
			} else {
				r.Applied = append(r.Applied, p.Id)
			}
		}
		err = rpc.Send(r)
	}
	return err
}

// instant starts an instantServer in a child process.
func instant(tb testing.TB) netip.AddrPort { return clienttest.Child(tb, childVariable+"=instant") }

func newClosedLoop(tb testing.TB, addr netip.AddrPort, outstanding int) *clienttest.ClosedLoop {
	tb.Helper()
	return clienttest.NewClosedLoop(tb, outstanding, 64, func(w loadgen.Wiring) (loadgen.Client, error) {
		return system([]netip.AddrPort{addr}).Dial(w)
	})
}

// timing has some writes timed.
type timing struct{ clienttest.Client }

func (c timing) Submit(id uint32, op loadgen.Operation) bool {
	op.Timed = op.Number%7 == 0
	return c.Client.Submit(id, op)
}

// The path of a request allocates nothing, replies included. The server is in
// another process, so all allocations counted are the client's.
func TestClientNoAllocations(t *testing.T) {
	l := newClosedLoop(t, instant(t), 100)
	l.Client = timing{loadgen.Underlying(l.Client).(clienttest.Client)}
	defer l.Client.Close()
	l.Run(10_000, 10)
	if n := testing.AllocsPerRun(20, func() { l.Run(1000, 1); l.Run(1000, 10); l.Run(1000, 100) }); n != 0 {
		t.Errorf("%v allocations for 3000 requests", n)
	}
	if l.Bad() != 0 {
		t.Errorf("%d requests not OK", l.Bad())
	}
}

// BenchmarkClient is the CPU that a request costs the lane's thread, closed
// loop with 100 outstanding, against a grpc-go server in another process that
// answers at once; beside it the same with grpc-go's own stream, two
// goroutines a stream, where all threads of the process count. The floor is a
// bare socket that sends as many bytes as often to an echo.
func BenchmarkClient(b *testing.B) {
	for _, burst := range []int{1, 10} {
		b.Run(fmt.Sprintf("lane/burst=%d", burst), func(b *testing.B) {
			addr := instant(b)
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			l := newClosedLoop(b, addr, 100)
			defer l.Client.Close()
			l.Run(10_000, burst)
			b.ReportAllocs()
			b.ResetTimer()
			thread, process := clienttest.CPU(unix.RUSAGE_THREAD), clienttest.CPU(unix.RUSAGE_SELF)
			l.Run(b.N, burst)
			b.ReportMetric(float64(clienttest.CPU(unix.RUSAGE_THREAD)-thread)/1e3/float64(b.N), "thread_cpu_us/op")
			b.ReportMetric(float64(clienttest.CPU(unix.RUSAGE_SELF)-process)/1e3/float64(b.N), "process_cpu_us/op")
			if l.Bad() != 0 {
				b.Fatalf("%d requests not OK", l.Bad())
			}
		})
		b.Run(fmt.Sprintf("floor/burst=%d", burst), func(b *testing.B) {
			size := h2.FrameHeaderLen + h2.PrefixLen + burst*(proposalMax(72)-5)
			clienttest.Floor(b, clienttest.Child(b, childVariable+"=echo"), size, burst)
		})
		b.Run(fmt.Sprintf("grpc-go/burst=%d", burst), func(b *testing.B) {
			addr := instant(b)
			conn, err := grpc.NewClient("passthrough:///"+addr.String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
			if err != nil {
				b.Fatal(err)
			}
			defer conn.Close()
			ctx, cancel := context.WithCancel(b.Context())
			defer cancel()
			stream, err := gatewaypb.NewGatewayClient(conn).Propose(ctx)
			if err != nil {
				b.Fatal(err)
			}
			if _, err := stream.Recv(); err != nil {
				b.Fatal(err)
			}
			run := func(n int) {
				free := make(chan uint32, 100)
				for id := range uint32(100) {
					free <- id
				}
				failed := make(chan error, 1)
				go func() {
					for got := 0; got < n; {
						r, err := stream.Recv()
						if err != nil {
							failed <- err
							return
						}
						got += len(r.Applied)
						for _, id := range r.Applied {
							free <- id
						}
					}
					failed <- nil
				}()
				req := &gatewaypb.ProposeRequest{}
				for sent := 0; sent < n; {
					req.Proposals = req.Proposals[:0]
					for range min(burst, n-sent) {
						req.Proposals = append(req.Proposals, &gatewaypb.Proposal{Id: <-free, Command: make([]byte, 72)})
					}
					if err := stream.Send(req); err != nil {
						b.Fatal(err)
					}
					sent += len(req.Proposals)
				}
				if err := <-failed; err != nil {
					b.Fatal(err)
				}
			}
			run(10_000)
			b.ReportAllocs()
			b.ResetTimer()
			process := clienttest.CPU(unix.RUSAGE_SELF)
			run(b.N)
			b.ReportMetric(float64(clienttest.CPU(unix.RUSAGE_SELF)-process)/1e3/float64(b.N), "process_cpu_us/op")
		})
	}
}
