package nats

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"os"
	"runtime"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sys/unix"

	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
)

// The test binary is its own helper: a server that acknowledges at once, in a process of
// its own, so that the clients' CPU and allocations stand alone.
const childVariable = "NATS_CLIENT_TEST_CHILD"

func TestMain(m *testing.M) {
	if os.Getenv(childVariable) == "" {
		os.Exit(m.Run())
	}
	_, addrs := newDouble(&testing.B{}, 1)
	fmt.Println(addrs[0])
	io.Copy(io.Discard, os.Stdin) // ends with the parent
}

const benchSize = 64 // of the payload, in bytes

func instant(tb testing.TB) netip.AddrPort { return clienttest.Child(tb, childVariable+"=1") }

func newClosedLoop(tb testing.TB, addr netip.AddrPort) *clienttest.ClosedLoop {
	return clienttest.NewClosedLoop(tb, 100, benchSize, func(w loadgen.Wiring) (loadgen.Client, error) {
		return newSystem(new(access), []netip.AddrPort{addr}).Dial(w)
	})
}

// The path of a request allocates nothing, answers included.
func TestClientNoAllocations(t *testing.T) {
	l := newClosedLoop(t, instant(t))
	defer l.Client.Close()
	l.StopClock()
	l.Run(10_000, 10)
	if n := testing.AllocsPerRun(5, func() { l.Run(1000, 1); l.Run(1000, 10); l.Run(1000, 100) }); n != 0 {
		t.Errorf("%v allocations for 3000 requests", n)
	}
	if l.Bad() != 0 {
		t.Errorf("%d requests not OK", l.Bad())
	}
}

// BenchmarkClient is the CPU that a publish of 64 B and its acknowledgement cost the
// client's process, with 100 outstanding, beside those of nats.go.
func BenchmarkClient(b *testing.B) {
	measure := func(b *testing.B, run func(n int)) {
		run(10_000)
		b.ReportAllocs()
		b.ResetTimer()
		cpu := clienttest.CPU(unix.RUSAGE_SELF)
		run(b.N)
		b.ReportMetric(float64(clienttest.CPU(unix.RUSAGE_SELF)-cpu)/1e3/float64(b.N), "cpu_us/op")
	}
	b.Run("lane", func(b *testing.B) {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		l := newClosedLoop(b, instant(b))
		defer l.Client.Close()
		measure(b, func(n int) { l.Run(n, 0) })
		if l.Bad() != 0 {
			b.Fatalf("%d requests not OK", l.Bad())
		}
	})
	library := func(b *testing.B) jetstream.JetStream {
		conn, err := nats.Connect("nats://" + instant(b).String())
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(conn.Close)
		js, err := jetstream.New(conn)
		if err != nil {
			b.Fatal(err)
		}
		return js
	}
	value := make([]byte, benchSize)
	b.Run("nats.go-PublishAsync", func(b *testing.B) {
		js := library(b)
		measure(b, func(n int) {
			var sent [100]jetstream.PubAckFuture
			for i := range n + len(sent) {
				if f := sent[i%len(sent)]; f != nil {
					select {
					case <-f.Ok():
					case err := <-f.Err():
						b.Fatal(err)
					}
				}
				sent[i%len(sent)] = nil
				if i < n {
					var err error
					if sent[i%len(sent)], err = js.PublishAsync(subject, value); err != nil {
						b.Fatal(err)
					}
				}
			}
		})
	})
	b.Run("nats.go-Publish", func(b *testing.B) {
		js := library(b)
		measure(b, func(n int) {
			ends := make(chan error)
			for i := range 100 {
				go func() {
					for range n/100 + min(1, max(0, n%100-i)) {
						if _, err := js.Publish(context.Background(), subject, value); err != nil {
							ends <- err
							return
						}
					}
					ends <- nil
				}()
			}
			for range 100 {
				if err := <-ends; err != nil {
					b.Error(err)
				}
			}
		})
	})
}
