package model

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Datagrams to the ports are counted once each, and none that has another port or comes
// from elsewhere.
func TestControlRate(t *testing.T) {
	from := netip.MustParseAddr("127.0.0.77")
	send := func(from string, port, n int) {
		c, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.ParseIP(from)})
		if err != nil {
			t.Error(err)
			return
		}
		defer c.Close()
		for range n {
			if _, err := c.WriteTo(make([]byte, 100), &net.UDPAddr{IP: net.IPv4(127, 0, 0, 78), Port: port}); err != nil {
				t.Error(err)
			}
		}
	}
	// Sent all the while, so that it does not matter when the count begins.
	var sent atomic.Int64
	over := make(chan struct{})
	var sender sync.WaitGroup
	sender.Go(func() {
		for tick := time.Tick(5 * time.Millisecond); ; {
			select {
			case <-over:
				return
			case <-tick:
			}
			sent.Add(2)
			send("127.0.0.77", 9103, 1)
			send("127.0.0.77", 9203, 1)
			send("127.0.0.77", 9204, 5)
			send("127.0.0.79", 9103, 5)
		}
	})
	began := time.Now()
	r, err := ControlRate(from, []int{9103, 9203}, 1, 2*time.Second)
	took, all := time.Since(began).Seconds(), float64(sent.Load())
	close(over)
	sender.Wait()
	if errors.Is(err, unix.EPERM) {
		t.Skip("counting packets takes root")
	}
	if rate := float64(r.Median); err != nil || rate > all/2 || rate < 0.8*all/took {
		t.Errorf("%+v, %v; %v were sent in %v s", r, err, all, took)
	}
	if _, err := ControlRate(netip.MustParseAddr("::1"), []int{9103}, 1, time.Second); err == nil {
		t.Error("IPv6 is counted")
	}
}
