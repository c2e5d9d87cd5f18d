package model

import (
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Rates of calls a second that were measured, several times.
type Rates struct {
	SizeBytes int     `json:"size_bytes,omitempty"` // of the datagrams, where they were of one
	Runs      []int64 `json:"calls_per_s"`          // in the order they were made
	Median    int64   `json:"median_per_s"`
	Min       int64   `json:"min_per_s"`
	Max       int64   `json:"max_per_s"`
	// Refused is the share of calls that returned an error, as when the peer's
	// host answers that nobody listens; they count as calls, for they cost one.
	Refused float64 `json:"refused"`
	// Away is the share of the time for which the thread that sent had no core: the host
	// was busy, and the rate is too low.
	Away float64 `json:"away"`
}

func (r *Rates) sum() {
	sorted := slices.Sorted(slices.Values(r.Runs))
	r.Median, r.Min, r.Max = sorted[len(sorted)/2], sorted[0], sorted[len(sorted)-1]
}

// Spread of the runs, as a share of the median.
func (r Rates) Spread() float64 { return float64(r.Max-r.Min) / float64(max(r.Median, 1)) }

// clockEvery is how many calls are made between two readings of the clock.
const clockEvery = 64

// SendRate measures S: sendmsg calls a second of one thread, on one connected
// UDP socket, runs runs of the given time each. The address should be one that
// the route to the followers leads to; it receives runs x time x S datagrams. A
// zero address means a socket of this process on loopback that nobody reads.
func SendRate(to netip.AddrPort, size, runs int, each time.Duration) (Rates, error) {
	r := Rates{SizeBytes: size}
	if size < 1 || size > MaxMTU {
		return r, fmt.Errorf("size %d: expected 1 to %d bytes", size, MaxMTU)
	}
	if runs < 1 || each <= 0 {
		return r, fmt.Errorf("%d runs of %v: expected 1 or more, of more than 0", runs, each)
	}
	if !to.IsValid() {
		// It fills up and then drops.
		sink, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			return r, err
		}
		defer sink.Close()
		to = sink.LocalAddr().(*net.UDPAddr).AddrPort()
	}
	family, addr := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{Port: int(to.Port()), Addr: to.Addr().As16()})
	if ip := to.Addr().Unmap(); ip.Is4() {
		family, addr = unix.AF_INET, &unix.SockaddrInet4{Port: int(to.Port()), Addr: ip.As4()}
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err == nil {
		defer unix.Close(fd)
		err = unix.Connect(fd, addr)
	}
	if err != nil {
		return r, fmt.Errorf("UDP %v: %w", to, err)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	datagram := make([]byte, size)
	var calls, refused int64
	var first error
	started, had := time.Now(), threadTime()
	for range runs {
		n := int64(0)
		begin := time.Now()
		took := time.Duration(0)
		for took < each {
			for range clockEvery {
				if _, err := unix.SendmsgN(fd, datagram, nil, nil, 0); err != nil {
					refused++
					if first == nil {
						first = err
					}
				}
			}
			n += clockEvery
			took = time.Since(begin)
		}
		calls += n
		r.Runs = append(r.Runs, int64(float64(n)/took.Seconds()))
	}
	if refused == calls {
		return r, fmt.Errorf("UDP %v, %d bytes: no call succeeded: %w; try another address, or fewer bytes", to, size, first)
	}
	r.sum()
	r.Refused = float64(refused) / float64(calls)
	r.Away = max(0, 1-float64(threadTime()-had)/float64(time.Since(started)))
	return r, nil
}

// threadTime is the CPU time of this thread.
func threadTime() time.Duration {
	var u unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_THREAD, &u) // fails for a wrong argument alone
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
