package model

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// outgoing is the kernel's mark of a packet that leaves (PACKET_OUTGOING); on loopback
// each comes by again as it arrives.
const outgoing = 4

// ControlRate measures C: datagrams a second that leave an IPv4 address of this host for
// the given UDP ports, those of the other members for consensus, runs times for the given
// time each. A call of the sender's is a datagram. It takes root (unix.EPERM): the kernel
// counts what a filter lets by, and nothing is read.
func ControlRate(from netip.Addr, ports []int, runs int, each time.Duration) (Rates, error) {
	if !from.Is4() || len(ports) == 0 || len(ports) > 100 || runs < 1 || each <= 0 {
		return Rates{}, fmt.Errorf("%v, %d ports, %d runs of %v: expected an IPv4 address, 1 to 100 ports, 1 run or more, of more than 0", from, len(ports), runs, each)
	}
	skip := uint8(len(ports)) // from the last check to the refusal
	address := from.As4()
	program := []bpf.Instruction{
		bpf.LoadExtension{Num: bpf.ExtType},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: outgoing, SkipTrue: skip + 8},
		bpf.LoadExtension{Num: bpf.ExtProto},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.ETH_P_IP, SkipTrue: skip + 6},
		bpf.LoadAbsolute{Off: 9, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.IPPROTO_UDP, SkipTrue: skip + 4},
		bpf.LoadAbsolute{Off: 12, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: binary.BigEndian.Uint32(address[:]), SkipTrue: skip + 2},
		bpf.LoadMemShift{Off: 0},
		bpf.LoadIndirect{Off: 2, Size: 2},
	}
	for i, port := range ports {
		program = append(program, bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(port), SkipTrue: skip - uint8(i)})
	}
	raw, err := bpf.Assemble(append(program, bpf.RetConstant{Val: 0}, bpf.RetConstant{Val: 1}))
	if err != nil {
		return Rates{}, err
	}
	filter := make([]unix.SockFilter, len(raw))
	for i, r := range raw {
		filter[i] = unix.SockFilter{Code: r.Op, Jt: r.Jt, Jf: r.Jf, K: r.K}
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return Rates{}, fmt.Errorf("counting packets: %w", err)
	}
	defer unix.Close(fd)
	all := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ALL))
	if err := errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}),
		unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: all}),
	); err != nil {
		return Rates{}, fmt.Errorf("counting packets: %w", err)
	}
	var r Rates
	begin := time.Now()
	for i := range runs + 1 {
		s, err := unix.GetsockoptTpacketStats(fd, unix.SOL_PACKET, unix.PACKET_STATISTICS) // since the last time
		if err != nil {
			return Rates{}, fmt.Errorf("counting packets: %w", err)
		}
		now := time.Now()
		if i > 0 {
			r.Runs = append(r.Runs, int64(float64(s.Packets)/now.Sub(begin).Seconds()))
		}
		begin = now
		if i < runs {
			time.Sleep(each)
		}
	}
	r.sum()
	return r, nil
}
