// Package tcpinfo reads the kernel's statistics of a process's TCP connections, with sock_diag(7).
package tcpinfo

import (
	"encoding/binary"
	"math"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"unsafe"

	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// Conn is one end of a connection. Its counters start when it opens.
type Conn struct {
	From, To netip.AddrPort
	Inode    uint32

	SentBytes, ResentBytes, ReceivedBytes     uint64 // SentBytes includes ResentBytes
	UnsentBytes, InFlightBytes, CwndBytes     uint64
	BusyUS, ReceiveLimitedUS, BufferLimitedUS uint64
	Packets, RTTUS, MinRTTUS                  uint32 // a round trip is 0 until it has been measured

	family byte
	id     [idBytes]byte
}

// From linux/inet_diag.h.
const (
	getAllFamilies = 18 // TCPDIAG_GETSOCK
	infoAttribute  = 2  // INET_DIAG_INFO
	wantInfo       = 1 << (infoAttribute - 1)
	idBytes        = 48 // struct inet_diag_sockid
	messageBytes   = 72 // struct inet_diag_msg

	openStates = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_FIN_WAIT2 | 1<<unix.BPF_TCP_CLOSE_WAIT
)

var native = binary.NativeEndian

// Table is the connections of one network namespace. It is not safe for concurrent use.
type Table struct {
	fd  int
	buf [16 << 10]byte
}

// Open returns the table of a process's namespace. Another namespace than the caller's
// requires CAP_SYS_ADMIN.
func Open(pid int) (*Table, error) {
	at := netns.None()
	if pid != os.Getpid() && Namespace(pid) != Namespace(os.Getpid()) {
		var err error
		if at, err = netns.GetFromPid(pid); err != nil {
			return nil, err
		}
		defer at.Close()
	}
	s, err := nl.GetNetlinkSocketAt(at, netns.None(), unix.NETLINK_INET_DIAG)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	// The kernel replies within the call. A duplicate keeps that from waking the runtime's poller.
	fd, err := unix.FcntlInt(uintptr(s.GetFd()), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	return &Table{fd: fd}, nil
}

// Namespace names the network namespace of a process; it is empty if unknown.
func Namespace(pid int) string {
	process := strconv.Itoa(pid)
	if pid == os.Getpid() {
		process = "thread-self" // the main thread may be in another namespace, within Open
	}
	name, _ := os.Readlink("/proc/" + process + "/ns/net")
	return name
}

// Sockets returns the inodes of a process's sockets.
func Sockets(pid int) map[uint32]bool {
	dir, err := os.Open("/proc/" + strconv.Itoa(pid) + "/fd")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(0)
	inodes, fd, buf := map[uint32]bool{}, int(dir.Fd()), make([]byte, 32)
	for _, name := range names {
		n, _ := unix.Readlinkat(fd, name, buf)
		if number, ok := strings.CutPrefix(string(buf[:max(0, n-1)]), "socket:["); ok {
			inode, _ := strconv.ParseUint(number, 10, 32)
			inodes[uint32(inode)] = true
		}
	}
	return inodes
}

// Close frees the table.
func (t *Table) Close() { _ = unix.Close(t.fd) }

// List visits every open connection. The kernel scans a hash table of the whole host for it,
// which takes about a millisecond however few there are.
func (t *Table) List(visit func(Conn)) error { return t.list(openStates, visit) }

// Listens reports whether a process of the table's namespace itself listens on a port. The kernel keeps
// such sockets apart, so it takes microseconds.
func (t *Table) Listens(pid, port int) (listens bool) {
	_ = t.list(1<<unix.BPF_TCP_LISTEN, func(c Conn) { // or none is known
		listens = listens || int(c.From.Port()) == port && Sockets(pid)[c.Inode]
	})
	return listens
}

func (t *Table) list(states uint32, visit func(Conn)) error {
	request := [4 + idBytes + 8]byte{3: wantInfo} // struct inet_diag_req
	native.PutUint32(request[4+idBytes:], states)
	return t.query(getAllFamilies, unix.NLM_F_DUMP, request[:], visit)
}

// Update reads a connection from List again, in microseconds and without allocating. It reports
// whether the connection still has an owner.
func (t *Table) Update(c *Conn) (open bool) {
	request := [8 + idBytes]byte{c.family, unix.IPPROTO_TCP, wantInfo} // struct inet_diag_req_v2
	copy(request[8:], c.id[:])
	_ = t.query(unix.SOCK_DIAG_BY_FAMILY, 0, request[:], func(now Conn) {
		if open = now.Inode == c.Inode; open {
			*c = now
		}
	})
	return open
}

func (t *Table) query(kind, flags uint16, request []byte, visit func(Conn)) error {
	out := native.AppendUint32(t.buf[:0], uint32(unix.NLMSG_HDRLEN+len(request)))
	out = native.AppendUint16(native.AppendUint16(out, kind), flags|unix.NLM_F_REQUEST)
	if _, err := unix.Write(t.fd, append(native.AppendUint64(out, 0), request...)); err != nil {
		return err
	}
	for {
		n, err := unix.Read(t.fd, t.buf[:])
		if err != nil {
			return err
		}
		for rest := t.buf[:n]; len(rest) >= unix.NLMSG_HDRLEN; {
			size := int(native.Uint32(rest))
			if size < unix.NLMSG_HDRLEN+4 || size > len(rest) {
				return unix.EBADMSG
			}
			body := rest[unix.NLMSG_HDRLEN:size]
			if reply := native.Uint16(rest[4:]); reply == unix.NLMSG_DONE || reply == unix.NLMSG_ERROR {
				if code := int32(native.Uint32(body)); code < 0 {
					return unix.Errno(-code)
				}
				return nil
			}
			if c, ok := parse(body); ok {
				visit(c)
			}
			rest = skip(rest, size)
		}
		if flags&unix.NLM_F_DUMP == 0 {
			return nil
		}
	}
}

// skip drops a message or an attribute, with its padding.
func skip(b []byte, size int) []byte { return b[min(len(b), (size+3)&^3):] }

func parse(message []byte) (c Conn, ok bool) {
	var i unix.TCPInfo // an older kernel leaves its end zero
	for rest := skip(message, messageBytes); !ok; {
		if len(rest) < 4 {
			return c, false
		}
		size := min(len(rest), max(4, int(native.Uint16(rest))))
		if ok = native.Uint16(rest[2:]) == infoAttribute; ok {
			copy((*[unsafe.Sizeof(i)]byte)(unsafe.Pointer(&i))[:], rest[4:size])
		}
		rest = skip(rest, size)
	}
	family, id := message[0], message[4:]
	end := func(ip, port []byte) netip.AddrPort {
		addr := netip.AddrFrom4([4]byte(ip))
		if family == unix.AF_INET6 {
			addr = netip.AddrFrom16([16]byte(ip)).Unmap()
		}
		return netip.AddrPortFrom(addr, binary.BigEndian.Uint16(port))
	}
	if i.Min_rtt == math.MaxUint32 {
		i.Min_rtt = 0
	}
	unacknowledged := native.Uint32(message[60:])
	return Conn{
		From: end(id[4:], id), To: end(id[20:], id[2:]), Inode: native.Uint32(message[68:]),
		SentBytes: i.Bytes_sent, ResentBytes: i.Bytes_retrans, ReceivedBytes: i.Bytes_received,
		UnsentBytes: uint64(i.Notsent_bytes), InFlightBytes: uint64(unacknowledged - min(unacknowledged, i.Notsent_bytes)),
		CwndBytes: uint64(i.Snd_cwnd) * uint64(i.Snd_mss),
		BusyUS:    i.Busy_time, ReceiveLimitedUS: i.Rwnd_limited, BufferLimitedUS: i.Sndbuf_limited,
		Packets: i.Segs_out, RTTUS: i.Rtt, MinRTTUS: i.Min_rtt,
		family: family, id: [idBytes]byte(id),
	}, true
}
