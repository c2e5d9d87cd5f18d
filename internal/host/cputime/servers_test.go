package cputime

import (
	"net"
	"os"
	"reflect"
	"slices"
	"testing"

	"raftrig/record"
)

// What a process sends is known by the address that it goes to, and what it receives
// does not count. To another node here it is known by that, from wherever the node came.
func TestSent(t *testing.T) {
	for _, addr := range []string{"127.0.7.7", "::1"} {
		l, err := net.Listen("tcp", net.JoinHostPort(addr, "0"))
		if err != nil {
			t.Log(err)
			continue
		}
		defer l.Close()
		a, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer a.Close()
		b, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer b.Close()
		if _, err := a.Write(make([]byte, 5000)); err != nil {
			t.Fatal(err)
		}
		if _, err := b.Write(make([]byte, 300)); err != nil {
			t.Fatal(err)
		}
		all := conns(os.Getpid())
		of := func(c net.Conn) []conn {
			i := slices.IndexFunc(all, func(x conn) bool { return x.from == c.LocalAddr().String() && x.to == c.RemoteAddr().String() })
			if i < 0 {
				t.Fatalf("%s is not among %v", c.LocalAddr(), all)
			}
			return all[i : i+1]
		}
		alone, two := Counters{Servers: map[int]Server{1: {conns: of(a)}}}, Counters{Servers: map[int]Server{1: {conns: of(a)}, 2: {conns: of(b)}}}
		alone.addSent()
		two.addSent()
		if alone.Servers[1].SentBytes[addr] != 5000 || two.Servers[1].SentBytes["node2"] != 5000 || two.Servers[2].SentBytes["node1"] != 300 {
			t.Errorf("%+v, %+v", alone, two)
		}
		if s := alone.Servers[1]; s.SentPackets[addr] == 0 || s.MinRTTUS[addr] == 0 {
			t.Errorf("no packets or round trip: %+v", s)
		}
	}
	if n := fields("/proc/self/status").number("VmRSS"); n < 1000 {
		t.Errorf("%d kB are resident", n)
	}
}

func TestCosts(t *testing.T) {
	server := func(leads int, cpu float64, memory, written, toOther, toClient int64) Server {
		return Server{Leads: leads, CPUS: cpu, MemoryBytes: memory, Device: 8, WrittenBytes: written, SentBytes: map[string]int64{"10.0.0.2": toOther, "10.0.0.9": toClient}}
	}
	before := map[int]Counters{
		1: {Boot: "a", Servers: map[int]Server{1: server(7, 1, 100, 1000, 10, 5)}},
		2: {Boot: "a", Servers: map[int]Server{2: server(7, 1, 100, 1000, 10, 5)}},
		3: {Boot: "b", Servers: map[int]Server{3: server(7, 5, 100, 0, 0, 0)}},
	}
	after := map[int]Counters{
		1: {Boot: "a", Servers: map[int]Server{1: server(7, 3, 150, 5000, 110, 90)}},
		2: {Boot: "a", Servers: map[int]Server{2: server(7, 2, 90, 5000, 3, 90)}}, // a connection has ended
		3: {Boot: "b", Servers: map[int]Server{3: server(8, 9, 100, 0, 0, 0)}},    // and a process
	}
	nodes := []record.Node{{ID: 1, Addr: "10.0.0.1:1"}, {ID: 2, Addr: "10.0.0.2:1"}, {ID: 3, Addr: "10.0.0.3:1"}, {ID: 4, Addr: "10.0.0.4:1"}}
	Costs(nodes, before, after)
	want := []*record.Cost{
		{CPUS: 2, MemoryBytes: 150, GrownBytes: 50, WrittenBytes: 2000, SentBytes: 100},
		{CPUS: 1, MemoryBytes: 90, GrownBytes: -10, WrittenBytes: 2000}, nil, nil,
	}
	for i, n := range nodes {
		if !reflect.DeepEqual(n.Cost, want[i]) {
			t.Errorf("node %d: %+v, want %+v", n.ID, n.Cost, want[i])
		}
	}
}

// The client's connection does not count, and the count of packets may wrap around.
func TestCostsOfTheNetwork(t *testing.T) {
	reading := func(packets uint32, flushes int64) map[int]Counters {
		return map[int]Counters{1: {Servers: map[int]Server{1: {
			Flushes: flushes, SentBytes: map[string]int64{"10.0.0.3": 1, "10.0.0.9": 1},
			SentPackets: map[string]uint32{"10.0.0.3": packets, "10.0.0.9": packets}, MinRTTUS: map[string]uint32{"10.0.0.3": 480, "10.0.0.9": 50},
		}}}}
	}
	nodes := []record.Node{{ID: 1, Addr: "10.0.0.1:1"}, {ID: 3, Addr: "10.0.0.3:1"}}
	Costs(nodes, reading(1<<32-10, 5), reading(20, 12))
	if n := nodes[0]; *n.Cost != (record.Cost{SentPackets: 30, Flushes: 7}) || !slices.Equal(n.MinRTTUS, []float64{0, 0, 480}) {
		t.Errorf("%+v, %v", n.Cost, n.MinRTTUS)
	}
}
