package emulator

import (
	"cmp"
	"fmt"
	"net"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// maxFrame is the largest Ethernet frame at an MTU of 1500.
	maxFrame = 1514
	// A port's receive ring holds what arrives in 40 ms at 200,000 packets per second. Unlike
	// a socket buffer, its size is not limited for ordinary users.
	ringFrames, ringFrameBytes, ringBlockBytes = 8192, 2048, 1 << 16
	// sendBatch is the number of frames per system call.
	sendBatch = 32
)

// port is a packet socket on one device.
type port struct {
	name string
	site int
	fd   int
	ring []byte
	head int

	queued  int
	vectors [sendBatch]unix.Iovec
	headers [sendBatch]struct {
		unix.Msghdr
		sent uint32
	}
}

// openPort receives the frames that a socket filter accepts.
func openPort(name string, filter []unix.SockFilter) (*port, error) {
	device, err := net.InterfaceByName(name)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	p := &port{name: name}
	if p.fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0); err != nil {
		return nil, fmt.Errorf("packet socket: %w", err)
	}
	const size = ringFrames * ringFrameBytes
	const everyProtocol = unix.ETH_P_ALL << 8 // in network byte order
	err = cmp.Or(
		unix.SetsockoptInt(p.fd, unix.SOL_PACKET, unix.PACKET_VERSION, unix.TPACKET_V2),
		unix.SetsockoptInt(p.fd, unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, 1),
		unix.SetsockoptInt(p.fd, unix.SOL_PACKET, unix.PACKET_QDISC_BYPASS, 1),
		unix.SetsockoptSockFprog(p.fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}),
		unix.SetsockoptTpacketReq(p.fd, unix.SOL_PACKET, unix.PACKET_RX_RING,
			&unix.TpacketReq{Block_size: ringBlockBytes, Block_nr: size / ringBlockBytes, Frame_size: ringFrameBytes, Frame_nr: ringFrames}),
		unix.Bind(p.fd, &unix.SockaddrLinklayer{Protocol: everyProtocol, Ifindex: device.Index}))
	if err == nil {
		p.ring, err = unix.Mmap(p.fd, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_POPULATE)
	}
	if err != nil {
		unix.Close(p.fd)
		return nil, fmt.Errorf("packet socket on %s: %w", name, err)
	}
	for i := range p.headers {
		p.headers[i].Iov = &p.vectors[i]
		p.headers[i].SetIovlen(1)
	}
	return p, nil
}

func (p *port) header() *unix.Tpacket2Hdr {
	return (*unix.Tpacket2Hdr)(unsafe.Pointer(&p.ring[p.head*ringFrameBytes]))
}

// peek returns the oldest frame, or nil, and its arrival in Unix nanoseconds. The frame is
// valid until pop.
func (p *port) peek() (frame []byte, arrived int64) {
	h := p.header()
	if atomic.LoadUint32(&h.Status)&unix.TP_STATUS_USER == 0 {
		return nil, 0
	}
	return p.ring[p.head*ringFrameBytes+int(h.Mac):][:h.Snaplen], int64(h.Sec)*1e9 + int64(h.Nsec)
}

func (p *port) pop() {
	atomic.StoreUint32(&p.header().Status, unix.TP_STATUS_KERNEL)
	p.head = (p.head + 1) % ringFrames
}

// queue adds a frame, which must stay unchanged until flush, to a batch that has room.
func (p *port) queue(frame []byte) {
	p.vectors[p.queued].Base = &frame[0]
	p.vectors[p.queued].SetLen(len(frame))
	p.queued++
}

// flush sends the batch, and returns the number of frames that the device refused.
func (p *port) flush() (refused int) {
	for i := 0; i < p.queued; {
		n, _, errno := unix.RawSyscall6(unix.SYS_SENDMMSG, uintptr(p.fd), uintptr(unsafe.Pointer(&p.headers[i])), uintptr(p.queued-i), 0, 0, 0)
		switch errno {
		case 0:
			i += int(n)
		case unix.EINTR:
		case unix.ENETDOWN: // the frame is lost, as on a cable that is unplugged
			i++
		default:
			i++
			refused++
		}
	}
	p.queued = 0
	return refused
}

// isRunning is false from the moment at which the device begins to go down.
func (p *port) isRunning() bool {
	request, err := unix.NewIfreq(p.name)
	return err == nil && unix.IoctlIfreq(p.fd, unix.SIOCGIFFLAGS, request) == nil && request.Uint16()&unix.IFF_RUNNING != 0
}

// dropped returns the number of frames that found the ring full since the last call.
func (p *port) dropped() int64 {
	stats, err := unix.GetsockoptTpacketStats(p.fd, unix.SOL_PACKET, unix.PACKET_STATISTICS)
	if err != nil {
		return 0
	}
	return int64(stats.Drops)
}

// DisableOffload makes a device of the calling thread's namespace emit finished frames: with
// checksums, and no larger than its MTU. A packet socket would see them unfinished.
func DisableOffload(device string) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	// Segmentation offload depends on checksum offload, and goes with it.
	request := struct {
		name  [unix.IFNAMSIZ]byte
		value *[2]uint32
		_     [16]byte
	}{value: &[2]uint32{unix.ETHTOOL_STXCSUM, 0}}
	copy(request.name[:unix.IFNAMSIZ-1], device)
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.SIOCETHTOOL, uintptr(unsafe.Pointer(&request))); errno != 0 {
		return fmt.Errorf("disable checksum offload on %s: %w", device, errno)
	}
	return nil
}
