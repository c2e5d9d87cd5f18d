package etcd_test

import (
	"fmt"
	"regexp"
	"testing"

	"raftrig/etcd/etcdtest"
	"raftrig/internal/testutil/crosscheck"
	"raftrig/loadgen/clustertest"
)

// BenchmarkCrossCheck compares the client with etcd's benchmark put: 100 outstanding puts of
// 64 bytes to 10,000 keys, over one connection to the leader.
func BenchmarkCrossCheck(b *testing.B) {
	clustertest.Build(b, "etcd")
	crosscheck.Each(b, etcdtest.Product(clustertest.Bin(b, "etcd-server")), crossCheck)
}

func crossCheck(b *testing.B, c crosscheck.Setup) {
	crosscheck.Run(b, c, "etcd", crosscheck.Tool{
		Module: "go.etcd.io/etcd/v3", Version: "v3.7.3", Package: "tools/benchmark",
		Args: func(requests int64) []string {
			return []string{"put", "--endpoints", c.Hosts[c.Leader()-1] + ":2379", "--conns", "1", "--clients", "100", "--precise",
				"--key-size", "12", "--key-space-size", "10000", "--val-size", "64", "--total", fmt.Sprint(requests)}
		},
		Rate: regexp.MustCompile(`Requests/sec:\s+([\d.e+-]+)`), Median: regexp.MustCompile(` 50% in ([\d.e+-]+) secs`), MedianUS: 1e6,
	}, "-threads", "100", "-conns", "1", "-keys", "10000", "-size", "64")
}
