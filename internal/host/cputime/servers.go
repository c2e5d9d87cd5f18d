package cputime

import (
	"cmp"
	"math"
	"net"
	"os"
	"strconv"
	"strings"

	"raftrig/internal/system/tcpinfo"
	"raftrig/record"
)

// Server is what the processes of one node have used since they began, and hold now.
type Server struct {
	Leads       int     `json:"leads"` // the process that leads its session: another one is another start
	CPUS        float64 `json:"cpu_s"`
	MemoryBytes int64   `json:"memory_bytes"` // resident
	// TmpfsBytes is what the node's files in memory add to that; see unmappedBytes.
	TmpfsBytes int64 `json:"tmpfs_bytes,omitempty"`
	// AnonymousBytes is the part of MemoryBytes which maps no file.
	AnonymousBytes int64 `json:"anonymous_bytes,omitempty"`
	// PeakMemoryBytes is the sum of the processes' largest resident sizes.
	PeakMemoryBytes int64 `json:"peak_memory_bytes,omitempty"`
	Threads         int   `json:"threads,omitempty"`
	Files           int   `json:"files,omitempty"`
	// Device that its log is on, and what that has written; 0 for none.
	Device       uint64 `json:"device"`
	WrittenBytes int64  `json:"written_bytes"`
	Flushes      int64  `json:"flushes,omitempty"`
	// DeviceName and DeviceModel describe that device.
	DeviceName  string `json:"device_name,omitempty"`
	DeviceModel string `json:"device_model,omitempty"`
	// SentBytes over the TCP connections that there are now, by the other end's address, or
	// as to "node2" where that is one of this host's.
	SentBytes map[string]int64 `json:"sent_bytes,omitempty"`
	// SentPackets and MinRTTUS have the same keys. The kernel's count of packets wraps around.
	SentPackets map[string]uint32 `json:"sent_packets,omitempty"`
	MinRTTUS    map[string]uint32 `json:"min_rtt_us,omitempty"`

	conns   []conn
	pids    []int
	pidFile string
}

// conn is what a process has sent over a connection.
type conn struct {
	from, to          string // addresses with ports
	bytes             int64
	packets, minRTTUS uint32
}

// add a process of the node.
func (s *Server) add(pid int) {
	s.pids = append(s.pids, pid)
	status := fields("/proc/" + strconv.Itoa(pid) + "/status")
	s.MemoryBytes += status.number("VmRSS") << 10
	s.AnonymousBytes += status.number("RssAnon") << 10
	s.Threads += int(status.number("Threads"))
	s.PeakMemoryBytes += status.number("VmHWM") << 10
}

// heldBytes is all memory of the node, with each page counted once.
func (s Server) heldBytes() int64 { return s.MemoryBytes + s.TmpfsBytes }

// addSent sums up what the servers here have sent. A node may come to another from any
// address of this host, so that the port tells which one it is.
func (c *Counters) addSent() {
	nodes := map[string]string{}
	for id, s := range c.Servers {
		for _, x := range s.conns {
			nodes[x.from] = node + strconv.Itoa(id)
		}
	}
	for id, s := range c.Servers {
		s.SentBytes, s.SentPackets, s.MinRTTUS = map[string]int64{}, map[string]uint32{}, map[string]uint32{}
		for _, x := range s.conns {
			host, _, _ := net.SplitHostPort(x.to)
			to := cmp.Or(nodes[x.to], host)
			s.SentBytes[to] += x.bytes
			s.SentPackets[to] += x.packets
			if x.minRTTUS > 0 && x.minRTTUS < cmp.Or(s.MinRTTUS[to], math.MaxUint32) {
				s.MinRTTUS[to] = x.minRTTUS
			}
		}
		c.Servers[id] = s
	}
}

// fieldText is a file with a name, a colon and a number in each line.
type fieldText string

// fields is empty if the file cannot be read.
func fields(file string) fieldText {
	text, _ := os.ReadFile(file)
	return fieldText(text)
}

// number is 0 if the field is not there.
func (text fieldText) number(name string) int64 {
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, name+":"); ok {
			n, _ := strconv.ParseInt(strings.Fields(value + " 0")[0], 10, 64)
			return n
		}
	}
	return 0
}

// conns of a process, as the kernel of its network tells; none where that is not to be had.
func conns(pid int) (all []conn) {
	tcpinfo.OfProcess(pid, func(c tcpinfo.Conn) {
		all = append(all, conn{c.From.String(), c.To.String(), int64(c.SentBytes), c.Packets, c.MinRTTUS})
	})
	return all
}

// Costs of the nodes in the time between two readings of each one's host; nodes without
// a process that is known have none. Sent is what went to other nodes.
func Costs(nodes []record.Node, before, after map[int]Counters) {
	other := map[string]bool{}
	for _, n := range nodes {
		if host, _, err := net.SplitHostPort(n.Addr); err == nil {
			other[host] = true
		}
	}
	type disk struct {
		boot   string
		device uint64
	}
	share := map[disk]int64{} // nodes on it
	for id, a := range after {
		share[disk{a.Boot, a.Servers[id].Device}]++
	}
	for i, n := range nodes {
		b, known := before[n.ID].Servers[n.ID]
		a, still := after[n.ID].Servers[n.ID]
		nodes[i].Device, nodes[i].DeviceModel = cmp.Or(b.DeviceName, a.DeviceName), cmp.Or(b.DeviceModel, a.DeviceModel)
		if !known || !still || a.Leads != b.Leads {
			continue // it was started anew
		}
		c := record.Cost{
			CPUS: a.CPUS - b.CPUS, MemoryBytes: a.heldBytes(), GrownBytes: a.heldBytes() - b.heldBytes(),
			Threads: a.Threads, Files: a.Files,
			WrittenBytes: (a.WrittenBytes - b.WrittenBytes) / share[disk{after[n.ID].Boot, a.Device}],
			Flushes:      (a.Flushes - b.Flushes) / share[disk{after[n.ID].Boot, a.Device}],
		}
		for to, bytes := range a.SentBytes {
			if other[to] || strings.HasPrefix(to, node) && to != node+strconv.Itoa(n.ID) {
				c.SentBytes += max(0, bytes-b.SentBytes[to])
				c.SentPackets += int64(max(0, int32(a.SentPackets[to]-b.SentPackets[to])))
			}
		}
		nodes[i].Cost, nodes[i].MinRTTUS = &c, a.roundTrips(n.ID, nodes)
	}
}

// roundTrips returns record.Node.MinRTTUS of the node that s serves.
func (s Server) roundTrips(self int, nodes []record.Node) (all []float64) {
	for _, n := range nodes {
		host, _, _ := net.SplitHostPort(n.Addr)
		if us := cmp.Or(s.MinRTTUS[node+strconv.Itoa(n.ID)], s.MinRTTUS[host]); us > 0 && n.ID != self {
			all = append(all, make([]float64, max(0, n.ID-len(all)))...)
			all[n.ID-1] = float64(us)
		}
	}
	return all
}
