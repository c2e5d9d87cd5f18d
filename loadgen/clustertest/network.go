package clustertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"syscall"
	"testing"
)

// claimNetwork returns the first three bytes of loopback addresses that no other cluster has until
// tb ends. The claim is an abstract socket, which other test processes see too.
func claimNetwork(tb testing.TB) string {
	for {
		prefix := fmt.Sprintf("127.%d.%d", 1+rand.IntN(250), rand.IntN(256))
		claim, err := net.Listen("unix", "@raftrig-test-"+prefix)
		if err == nil {
			tb.Cleanup(func() { _ = claim.Close() })
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			return prefix
		}
	}
}
