package bench

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"golang.org/x/sys/unix"

	"raftrig/etcd/etcdtest"
	"raftrig/internal/run/preload"
	"raftrig/internal/workload"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/clustertest"
)

const registry = "raftrig/k8s/registry/"

// BenchmarkKubernetes is the CPU and the garbage that a request of that workload costs the
// client's process, watch included, with 20 outstanding and objects of 10 KiB. Run it once.
func BenchmarkKubernetes(b *testing.B) {
	clustertest.Build(b, "etcd")
	c := clustertest.Start(b, etcdtest.Product(clustertest.Bin(b, "etcd-server")))
	config := loadgen.Config{
		Workload: workload.Kubernetes, Reads: workload.Reads, Size: 10 << 10, Keys: 500, History: loadgen.NoHistory,
		Threads: 20, Lanes: 1, Warmup: 3 * time.Second, Measure: 10 * time.Second, DrainTimeout: time.Minute,
	}
	if err := preload.Run(b.Context(), c.Sys.Dial, config, preload.Gentle, func(int64) {}); err != nil {
		b.Fatal(err)
	}
	var memory [2]runtime.MemStats
	report := func(b *testing.B, requests int64, cpuUS float64) {
		b.ReportMetric(cpuUS, "cpu_us/req")
		b.ReportMetric(float64(memory[1].TotalAlloc-memory[0].TotalAlloc)/1024/float64(requests), "garbage_KiB/req")
		b.ReportMetric(float64(requests)/config.Measure.Seconds(), "req/s")
		b.ReportMetric(0, "ns/op")
	}
	b.Run("raftrig", func(b *testing.B) {
		config.First += 1 << 32
		rig, err := loadgen.New(config, c.Sys.Dial, loadgen.Options{
			BeforeMeasure: func() { runtime.ReadMemStats(&memory[0]) }, AfterMeasure: func() { runtime.ReadMemStats(&memory[1]) },
		})
		if err != nil {
			b.Fatal(err)
		}
		res, err := rig.Run()
		if err != nil {
			b.Fatal(err)
		}
		report(b, res.Run.Measured.OK, res.Run.Rig.CPUUSPerRequest)
	})
	b.Run("clientv3", func(b *testing.B) {
		load := libraryLoad(b, c.Hosts[c.Leader()-1]+":2379", config)
		load(config.Warmup)
		runtime.ReadMemStats(&memory[0])
		cpu := clienttest.CPU(unix.RUSAGE_SELF)
		requests := load(config.Measure)
		runtime.ReadMemStats(&memory[1])
		report(b, requests, float64(clienttest.CPU(unix.RUSAGE_SELF)-cpu)/1e3/float64(requests))
	})
}

// libraryLoad returns a function that sends the mix through etcd's client for Kubernetes.
func libraryLoad(b *testing.B, endpoint string, config loadgen.Config) func(time.Duration) (requests int64) {
	client, err := kubernetes.New(clientv3.Config{Endpoints: []string{endpoint}})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { client.Close() })
	ctx, value, revisions := b.Context(), make([]byte, config.Size), make([]atomic.Int64, config.Keys)
	lease, err := client.Grant(ctx, 3600)
	if err != nil {
		b.Fatal(err)
	}
	go func() {
		for range client.Watch(ctx, registry, clientv3.WithPrefix(), clientv3.WithPrevKV()) {
		}
	}()
	pod := func(key int64) string { return fmt.Sprintf("%spods/%08d", registry, key) }
	request := func(key int64) (err error) {
		switch workload.Pick(rand.Uint64()) {
		case workload.Update:
			var r kubernetes.PutResponse
			if r, err = client.OptimisticPut(ctx, pod(key), value, revisions[key].Load(), kubernetes.PutOptions{GetOnFailure: true}); r.KV != nil {
				r.Revision = r.KV.ModRevision
			}
			revisions[key].Store(r.Revision)
		case workload.Create:
			_, err = client.OptimisticPut(ctx, fmt.Sprint(registry, "events/", rand.Uint64()), value, 0, kubernetes.PutOptions{LeaseID: lease.ID})
		case workload.Get:
			_, err = client.Get(ctx, pod(key), kubernetes.GetOptions{})
		default:
			var page kubernetes.ListResponse
			for i := int64(0); i < workload.ListLength && err == nil; i += workload.PageLength {
				page, err = client.List(ctx, registry+"pods/", kubernetes.ListOptions{Revision: page.Revision, Limit: workload.PageLength, Continue: pod(i)})
			}
		}
		return err
	}
	return func(d time.Duration) int64 {
		var requests atomic.Int64
		var wg sync.WaitGroup
		for range config.Threads {
			wg.Go(func() {
				for began := time.Now(); time.Since(began) < d; requests.Add(1) {
					if err := request(rand.Int64N(config.Keys)); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
		wg.Wait()
		return requests.Load()
	}
}
