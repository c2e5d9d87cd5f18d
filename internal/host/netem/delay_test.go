package netem

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/inventory"
)

// wires gives a router on socket pairs instead of TAP devices, and the far ends
// of its ports.
func wires(t *testing.T, oneWay time.Duration) (*Delayer, []int) {
	t.Helper()
	d := &Delayer{OneWay: oneWay}
	var far []int
	for range netZones {
		fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { unix.Close(fds[0]); unix.Close(fds[1]) })
		if err := unix.SetNonblock(fds[0], true); err != nil {
			t.Fatal(err)
		}
		d.Ports, far = append(d.Ports, fds[0]), append(far, fds[1])
	}
	return d, far
}

// serve runs the router until the returned function is called.
func serve(t *testing.T, d *Delayer, far []int) func() {
	t.Helper()
	done := make(chan error, 1)
	go func() { done <- d.Serve() }()
	return func() {
		unix.Shutdown(far[0], unix.SHUT_RDWR)
		if err := <-done; err == nil || err.Error() != "port 1 is closed" {
			t.Error(err)
		}
	}
}

func frameTo(last byte, payload uint64) []byte {
	m := macOf(inventory.Node{ID: int(last) - firstHost})
	f := append(m[:], make([]byte, 8)...)
	return binary.BigEndian.AppendUint64(f, payload)
}

func mustWrite(t *testing.T, fd int, frame []byte) {
	t.Helper()
	if _, err := unix.Write(fd, frame); err != nil {
		t.Fatal(err)
	}
}

func mustRead(t *testing.T, fd int) []byte {
	t.Helper()
	b := make([]byte, maxEthernetBytes)
	for {
		n, err := unix.Read(fd, b)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		return b[:n]
	}
}

// No frame arrives before its instant, however the router waits for it.
func TestDelayIsNeverShort(t *testing.T) {
	t.Parallel()
	const oneWay = 195 * time.Microsecond
	d, far := wires(t, oneWay)
	if d.Calibrate(); d.early < 0 || d.early > maxEarly {
		t.Fatal(d.early)
	}
	stop := serve(t, d, far)
	defer stop()
	for i := range uint64(300) {
		begun := time.Now()
		mustWrite(t, far[0], frameTo(12, i))
		if f := mustRead(t, far[0]); !bytes.Equal(f, frameTo(12, i)) {
			t.Fatalf("frame %d became %x", i, f)
		}
		if took := time.Since(begun); took < oneWay {
			t.Fatalf("frame %d took %v, less than %v", i, took, oneWay)
		}
	}
}

// Frames keep their order, also with jitter, and return to their own port.
func TestDelayOrderAndPorts(t *testing.T) {
	t.Parallel()
	d, far := wires(t, time.Millisecond)
	d.Jitter = time.Millisecond
	stop := serve(t, d, far)
	defer stop()
	const frames = 50
	for i := range uint64(frames) {
		for port, fd := range far {
			mustWrite(t, fd, frameTo(byte(port), i))
		}
	}
	for i := range uint64(frames) {
		for port, fd := range far {
			if f := mustRead(t, fd); !bytes.Equal(f, frameTo(byte(port), i)) {
				t.Fatalf("port %d got %x, want frame %d", port, f, i)
			}
		}
	}
}

// A full router stops reading; what waits is kept by the port.
func TestDelayFull(t *testing.T) {
	t.Parallel()
	d, far := wires(t, time.Hour)
	d.used = delaySlots
	mustWrite(t, far[0], frameTo(12, 1))
	if err := d.read(0, d.Ports[0]); err != nil || d.used != delaySlots {
		t.Fatal(err, d.used)
	}
	d.used--
	if err := d.read(0, d.Ports[0]); err != nil || d.used != delaySlots {
		t.Fatal(err, d.used)
	}
	// A port that takes nothing loses frames and holds up nobody.
	unix.Shutdown(far[1], unix.SHUT_RDWR) // a second close would hit a file of another test
	d.SendDue(time.Now())
	if d.queue[delaySlots-1].due.After(time.Now().Add(time.Hour)) || d.used > 1 {
		t.Fatal(d.used)
	}
}

func TestDelayPortGone(t *testing.T) {
	t.Parallel()
	d, far := wires(t, time.Millisecond)
	unix.Shutdown(far[2], unix.SHUT_RDWR)
	if err := d.Serve(); err == nil {
		t.Fatal("it serves on without a port")
	}
}

func TestEmulateRefuses(t *testing.T) {
	t.Parallel()
	if err := Emulate("x", "195us", os.Stdout); !errors.As(err, new(*json.SyntaxError)) {
		t.Errorf("a duration in place of the configuration: %v", err)
	}
}

func TestHostsHaveOwnAddresses(t *testing.T) {
	seen := map[string]bool{}
	for _, h := range Hosts(inventory.MaxNodes, inventory.MaxClients) {
		seen[h.Addr] = true
	}
	if len(seen) != inventory.MaxNodes+inventory.MaxClients {
		t.Errorf("%d addresses for %d hosts", len(seen), inventory.MaxNodes+inventory.MaxClients)
	}
}
