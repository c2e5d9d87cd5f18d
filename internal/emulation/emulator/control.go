package emulator

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/disk"
	"raftrig/record"
)

// A request on the control socket is a node's number or 0, in one byte. With a listener attached
// it delays that node's syncs. With eight more bytes it adds that many nanoseconds to them, for as
// long as the connection lasts. Each request is answered with a Reading.
const controlTimeout = 30 * time.Second

// monitorRequest in place of a node's number also asks for Reading.LongestNS.
const monitorRequest = 0xff

// Environment variables that describe the emulation to a client.
const (
	// ConditionsEnv holds record.Conditions as JSON.
	ConditionsEnv = "RAFTRIG_CONDITIONS"
	// DirEnv holds Config.Dir, if an emulator serves the conditions.
	DirEnv = "RAFTRIG_EMULATOR"
)

// FromEnv returns the values of ConditionsEnv, nil if it is empty, and of DirEnv.
func FromEnv() (c *record.Conditions, dir string, err error) {
	if text := os.Getenv(ConditionsEnv); text != "" {
		if err = json.Unmarshal([]byte(text), &c); err != nil {
			err = fmt.Errorf("%s: %w: only fleet sets this variable", ConditionsEnv, err)
		}
	}
	return c, os.Getenv(DirEnv), err
}

// withSocket calls use with the address of the control socket in dir. It goes through a
// descriptor, because an address holds only 108 bytes.
func withSocket(dir string, use func(*net.UnixAddr) error) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return use(&net.UnixAddr{Net: "unix", Name: fmt.Sprintf("/proc/self/fd/%d/control", d.Fd())})
}

func (e *emulator) listen(dir string) error {
	return withSocket(dir, func(addr *net.UnixAddr) error {
		_ = os.Remove(addr.Name) // that of an emulator which was killed
		l, err := net.ListenUnix("unix", addr)
		if err != nil {
			return err
		}
		go func() {
			for {
				conn, err := l.AcceptUnix()
				if err != nil {
					return
				}
				go e.answer(conn)
			}
		}()
		return nil
	})
}

func (e *emulator) answer(conn *net.UnixConn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(controlTimeout))
	request, rights := make([]byte, 9), make([]byte, unix.CmsgSpace(4))
	size, n, _, _, err := conn.ReadMsgUnix(request, rights)
	if err != nil {
		return
	}
	if messages, _ := unix.ParseSocketControlMessage(rights[:n]); len(messages) == 1 {
		fds, _ := unix.ParseUnixRights(&messages[0])
		if node := int(request[0]); len(fds) == 1 && node >= 1 && node <= maxNodes {
			e.disks.attach(listener{fds[0], node})
		} else {
			for _, fd := range fds {
				unix.Close(fd)
			}
			return
		}
	}
	var extra *atomic.Int64
	if node := int(request[0]); size == len(request) && node >= 1 && node <= maxNodes {
		extra = &e.disks.extra[node-1]
		delay := int64(binary.BigEndian.Uint64(request[1:]))
		extra.Add(delay)
		defer extra.Add(-delay)
	}
	r := e.read()
	if request[0] == monitorRequest {
		r.LongestNS = e.disks.takeLongest()
	}
	if err := json.NewEncoder(conn).Encode(r); err == nil && extra != nil {
		_ = conn.SetDeadline(time.Time{})
		_, _ = conn.Read(request)
	}
}

// ask sends a request and returns the answer. The caller closes the connection.
func ask(ctx context.Context, dir string, request, rights []byte) (conn *net.UnixConn, r Reading, err error) {
	err = withSocket(dir, func(addr *net.UnixAddr) (err error) {
		if conn, err = net.DialUnix("unix", nil, addr); err != nil {
			return errors.Unwrap(err) // without the address, which means nothing to a user
		}
		_ = conn.SetDeadline(time.Now().Add(controlTimeout))
		waiting := conn
		defer context.AfterFunc(ctx, func() { _ = waiting.SetDeadline(time.Now()) })()
		if _, _, err = conn.WriteMsgUnix(request, rights, nil); err == nil {
			err = json.NewDecoder(io.LimitReader(conn, 1<<20)).Decode(&r)
		}
		if err != nil {
			conn.Close()
		}
		return err
	})
	if err != nil {
		return nil, r, fmt.Errorf("the emulator in %s does not answer: %w", dir, err)
	}
	return conn, r, nil
}

// Listens reports whether an emulator has been started in dir.
func Listens(dir string) bool {
	return withSocket(dir, func(addr *net.UnixAddr) error { _, err := os.Stat(addr.Name); return err }) == nil
}

// Read returns the counters of the emulator in dir.
func Read(dir string) (Reading, error) {
	conn, r, err := ask(context.Background(), dir, []byte{0}, nil)
	if err == nil {
		conn.Close()
	}
	return r, err
}

// HoldsSyncs reports whether the emulator in dir has delayed a sync of the node.
func HoldsSyncs(dir string, node int) bool {
	r, err := Read(dir)
	return err == nil && node >= 1 && node <= maxNodes && r.Syncs[node-1] > 0
}

// Slow adds a delay to each sync of a node until undo is called or this process ends. undo
// returns the number of syncs that got it.
func Slow(dir string, node int, delay time.Duration) (undo func() (syncs int64, err error), err error) {
	conn, before, err := ask(context.Background(), dir, binary.BigEndian.AppendUint64([]byte{byte(node)}, uint64(delay)), nil)
	if err != nil {
		return nil, err
	}
	return func() (int64, error) {
		defer conn.Close()
		// The emulator closes its side when it has taken the delay back.
		_ = conn.SetDeadline(time.Now().Add(controlTimeout))
		_ = conn.CloseWrite()
		_, _ = io.Copy(io.Discard, conn)
		after, err := Read(dir)
		return max(0, after.Slowed[node-1]-before.Slowed[node-1]), err
	}, nil
}

// Attach has the emulator in dir delay the syncs of the calling thread, and of the processes
// that it starts, as those of a node. The thread must be locked and never be used for
// anything else.
func Attach(dir string, node int) error {
	r, err := Read(dir)
	if err != nil {
		return err
	}
	var writes []uint32
	if r.DiskModeled {
		writes = disk.PositionalWrites
	}
	fd, err := trapSyncs(writes...)
	if err != nil {
		return fmt.Errorf("SYNC_LATENCY and DISK require seccomp notifications (Linux 5.5): %w", err)
	}
	defer unix.Close(fd)
	conn, _, err := ask(context.Background(), dir, []byte{byte(node)}, unix.UnixRights(fd))
	if err == nil {
		conn.Close()
	}
	return err
}
