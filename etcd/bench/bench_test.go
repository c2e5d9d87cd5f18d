// Package bench sets the client beside grpc-go and etcd's own.
package bench

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"runtime"
	"sync"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"raftrig/etcd/etcdtest"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/clustertest"
)

const (
	outstanding = 100
	size        = 64
)

// BenchmarkClient is the CPU that a put costs the client's process, closed loop with 100
// outstanding, on a real cluster, each client in turn.
func BenchmarkClient(b *testing.B) {
	clustertest.Build(b, "etcd")
	c := clustertest.Start(b, etcdtest.Product(clustertest.Bin(b, "etcd-server")))
	leader := net.JoinHostPort(c.Hosts[c.Leader()-1], "2379")

	run := func(name string, load func(n int)) {
		b.Run(name, func(b *testing.B) {
			load(2000)
			b.ReportAllocs()
			b.ResetTimer()
			cpu := clienttest.CPU(unix.RUSAGE_SELF)
			load(b.N)
			b.ReportMetric(float64(clienttest.CPU(unix.RUSAGE_SELF)-cpu)/1e3/float64(b.N), "cpu_us/op")
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "puts/s")
		})
	}

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	l := clienttest.NewClosedLoop(b, outstanding, size, c.Sys.Dial)
	defer l.Client.Close()
	run("raftrig", func(n int) { l.Run(n, 0) })
	if l.Bad() > 0 {
		b.Fatalf("%v", l.Ends)
	}

	// blocking keeps as many goroutines at it.
	blocking := func(put func(key, value []byte) error) func(n int) {
		return func(n int) {
			var wg sync.WaitGroup
			for i := range outstanding {
				wg.Go(func() {
					value := make([]byte, size)
					loadgen.FillValue(value)
					for k := i; k < n; k += outstanding {
						op := clienttest.Op(uint64(k))
						binary.LittleEndian.PutUint64(value, op.Number)
						if err := put([]byte(op.Name()), value); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			wg.Wait()
		}
	}
	ctx := context.Background()

	conn, err := grpc.NewClient("passthrough:///"+leader, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		b.Fatal(err)
	}
	defer conn.Close()
	kv := etcdserverpb.NewKVClient(conn)
	run("grpc-go", blocking(func(key, value []byte) error {
		_, err := kv.Put(ctx, &etcdserverpb.PutRequest{Key: key, Value: value})
		return err
	}))

	client, err := clientv3.New(clientv3.Config{Endpoints: []string{fmt.Sprint("http://", leader)}})
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	run("clientv3", blocking(func(key, value []byte) error {
		_, err := client.Put(ctx, string(key), string(value))
		return err
	}))
}
