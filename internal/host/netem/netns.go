// Package netem emulates a multi-zone network with network namespaces.
package netem

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/emulator"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/supervisor"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/about"
	"raftrig/record"
)

// Who delays.
const (
	DelayNone    = "none"   // nobody: no RTT was asked for
	DelayNetem   = "netem"  // the kernel
	DelayProcess = "router" // a process of this program
)

// Netns is a fleet of network namespaces on this host: one for each node and
// one for the client, and between them a network in a namespace of its own.
// It needs root and iproute2.
//
//	PREFIX-1, -2 and so on, PREFIX-client   eth0 with the host's address
//	PREFIX-client2 and so on                the same for further clients
//	PREFIX-net                              the bridges, and what delays between zones
//
// The nodes go round over three zones. The clients are in the zone of node 1, as in
// a fleet over several zones the client is placed beside the first node.
type Netns struct {
	Prefix string
	// Nodes is how many nodes there are, and Clients how many clients; 0 are 1.
	Nodes, Clients int
	// Spares is how many of Nodes are for spare nodes, and NonVoters how many of those join at once.
	Spares, NonVoters int
	// RTT is added to each round trip between zones; 0 adds nothing.
	RTT time.Duration
	// Conditions, if not nil, replace RTT and the zones. Up adds what it has pinned and measured.
	Conditions *record.Conditions `json:",omitempty"`
	// Dir holds the delay router's pid file and log.
	Dir string
	// Router is the command that serves as delay router, when it is given the
	// arguments of Emulate.
	Router []string
}

const (
	minRTT, maxRTT = time.Microsecond, 10 * time.Second
	// netemLimit is how many packets a delay may hold: 10 s at 100000/s.
	netemLimit = 1000000
	readyWait  = 30 * time.Second
	netZones   = inventory.NetZones
	subnet     = "10.77.0."
)

// Hosts are the client and the nodes, by their numbers, and then further clients.
func Hosts(nodes, clients int) []inventory.Node {
	var ids []int
	for id := 0; id <= nodes; id++ {
		ids = append(ids, id)
	}
	for id := 2; id <= clients; id++ {
		ids = append(ids, -id)
	}
	var hosts []inventory.Node
	for _, id := range ids {
		addr := subnet + strconv.Itoa(firstHost+id)
		hosts = append(hosts, inventory.Node{ID: id, Host: inventory.Host{Addr: addr, Private: addr, Zone: fmt.Sprintf("zone-%d", zoneOf(id))}})
	}
	return hosts
}

// firstHost is the last byte of the client's addresses, of IP and of Ethernet;
// those of the nodes follow, and those of further clients lie below.
const firstHost = 10

func macOf(host inventory.Node) [6]byte {
	return [6]byte{0x02, 'r', 'a', 'f', 't', byte(firstHost + host.ID)}
}

// zoneOf is the zone of a host, from 1.
func zoneOf(id int) int { return max(0, id-1)%netZones + 1 }

func (n *Netns) Net() string { return n.Prefix + "-net" }

func (n *Netns) Of(host inventory.Node) string { return inventory.Namespace(n.Prefix, host) }

func (n *Netns) RouterHost() *supervisor.Host { return &supervisor.Host{Dir: n.Dir} }

func portOf(id int) string { return "p" + strconv.Itoa(id) }

func uplink(zone int) string { return "u" + strconv.Itoa(zone) }

// RouterNode stands for the delay router where a node is meant.
var RouterNode = inventory.Node{ID: inventory.RouterID}

// there are the namespaces that exist, also of a fleet of more nodes.
func (n *Netns) there() (names []string) {
	names = append(names, n.Net())
	for _, h := range Hosts(inventory.MaxNodes, inventory.MaxClients) {
		names = append(names, n.Of(h))
	}
	return slices.DeleteFunc(names, func(name string) bool { return !osfile.Exists(filepath.Join(proc.NetnsDir, name)) })
}

func (n *Netns) check() error {
	switch {
	case inventory.CheckNetns(n.Prefix) != nil:
		return fmt.Errorf("netns: name %q: %w", n.Prefix, inventory.CheckNetns(n.Prefix))
	case n.Nodes < 2:
		return errors.New("netns: one node needs no network: use TOPOLOGY=local")
	case n.RTT != 0 && (n.RTT < minRTT || n.RTT > maxRTT):
		return fmt.Errorf("netns: RTT=%s: expected %s to %s", DurationText(n.RTT), DurationText(minRTT), DurationText(maxRTT))
	case os.Geteuid() != 0:
		return about.Option("TOPOLOGY", errors.New("TOPOLOGY=netns requires root: run it as root, or use TOPOLOGY=local"))
	}
	return nil
}

// NetnsUp is what Up made.
type NetnsUp struct {
	// Delay says who delays: "none", "netem" (the kernel) or "router" (a process
	// of this program).
	Delay string
	// RTTUS is the median of up to 200 round trips between node 1 and node 2.
	RTTUS float64
	// Removed says what a former one had left.
	Removed []string
}

// Up makes the namespaces, anew if any of them is there. It refuses while
// processes run in them.
func (n *Netns) Up(ctx context.Context) (up NetnsUp, err error) {
	if err := n.check(); err != nil {
		return up, err
	}
	pids, err := n.processes()
	if err != nil {
		return up, err
	}
	defer proc.CloseAll(pids)
	if len(pids) > 0 {
		return up, fmt.Errorf("processes are running in the namespaces %s-* (pid %d): stop the clusters first (raftrig PRODUCT stop)", n.Prefix, pids[0].PID)
	}
	if up.Removed, err = n.Down(ctx); err != nil {
		return up, err
	}
	defer func() {
		if err != nil {
			_, downErr := n.Down(context.WithoutCancel(ctx))
			err = errors.Join(err, downErr)
		}
	}()
	// The lines of each namespace are adjacent, so that one process runs them.
	create, inHosts := "ip netns add "+n.Net(), ""
	for _, h := range Hosts(n.Nodes, n.Clients) {
		mac := macOf(h)
		create += "\nip netns add " + n.Of(h)
		inHosts += fmt.Sprintf(`
			ip -n %[1]s link set lo up
			ip -n %[1]s link add eth0 address %[2]s type veth peer name %[3]s netns %[4]s
			ip -n %[1]s addr add %[5]s/24 dev eth0
			ip -n %[1]s link set eth0 up`,
			n.Of(h), net.HardwareAddr(mac[:]), portOf(h.ID), n.Net(), h.Addr)
	}
	if err := RunScript(ctx, create+inHosts); err != nil {
		return up, err
	}
	if err := n.connect(ctx); err != nil {
		return up, err
	}
	if n.Conditions != nil || n.RTT > 0 {
		if err := n.sizeBuffers(); err != nil {
			return up, err
		}
	}
	up.Delay = DelayNone
	if n.Conditions != nil {
		err = n.applyConditions(ctx, &up)
		return up, err
	}
	if n.RTT > 0 {
		if up.Delay, err = n.delay(ctx); err != nil {
			return up, err
		}
	}
	up.RTTUS, err = n.medianRTT(1, 2, time.Second)
	return up, err
}

func (n *Netns) applyConditions(ctx context.Context, up *NetnsUp) (err error) {
	n.Conditions.Model = record.EmulatorModel
	if n.Conditions.Congestion, err = n.pinTCP(ctx); err != nil {
		return err
	}
	if err := n.emulate(ctx); err != nil {
		return err
	}
	if n.Conditions.MeasuredRTTUS, err = n.measurePairs(); err != nil {
		return err
	}
	up.Delay, up.RTTUS = DelayProcess, n.Conditions.MeasuredRTTUS[0]
	return nil
}

// delay puts RTT between the zones: half of it in each direction.
func (n *Netns) delay(ctx context.Context) (string, error) {
	oneWay := n.RTT / 2
	core := fmt.Sprintf("ip -n %[1]s link add core type bridge\n ip -n %[1]s link set core up", n.Net())
	for z := 1; z <= netZones; z++ {
		core += fmt.Sprintf(`
			ip -n %[1]s link add %[2]s type veth peer name c%[3]d
			tc -n %[1]s qdisc add dev %[2]s root netem delay %[4]dns limit %[5]d
			ip -n %[1]s link set %[2]s master %[6]s up
			ip -n %[1]s link set c%[3]d master core up`,
			n.Net(), uplink(z), z, oneWay.Nanoseconds(), netemLimit, bridge(z))
	}
	// Whether the kernel has netem shows when it is asked to use it.
	if RunScript(ctx, core) == nil {
		return DelayNetem, nil
	}
	for _, link := range []string{"core", uplink(1), uplink(2), uplink(3)} { // as far as it came
		_ = RunScript(ctx, "ip -n "+n.Net()+" link del "+link)
	}
	return DelayProcess, n.emulate(ctx)
}

// Down ends what runs in the namespaces and removes them, as far as they are
// there, and says what it removed.
func (n *Netns) Down(ctx context.Context) (removed []string, err error) {
	if err := inventory.CheckNetns(n.Prefix); err != nil {
		return nil, fmt.Errorf("netns: name %q: %w", n.Prefix, err)
	}
	l := n.RouterHost()
	if r, err := l.Stop(ctx, RouterNode, 2*time.Second); err != nil {
		return nil, fmt.Errorf("delay router: %w", err)
	} else if r.WasRunning {
		removed = append(removed, "delay router")
	}
	left, err := n.processes()
	if err != nil {
		return removed, err
	}
	defer proc.CloseAll(left)
	for _, p := range left {
		removed = append(removed, fmt.Sprintf("process %d", p.PID))
	}
	if err := proc.KillAll(ctx, left); err != nil {
		return nil, err
	}
	for _, name := range n.there() {
		if err := RunScript(ctx, "ip netns del "+name); err != nil {
			return removed, err
		}
		removed = append(removed, name)
	}
	return removed, nil
}

// processes takes hold of those in the namespaces, without the delay router
// that was started there. The caller closes them.
func (n *Netns) processes() ([]*proc.Process, error) {
	inodes := make(map[uint64]bool)
	for _, name := range n.there() {
		var st unix.Stat_t
		if err := unix.Stat(filepath.Join(proc.NetnsDir, name), &st); err == nil {
			inodes[st.Ino] = true
		}
	}
	if len(inodes) == 0 {
		return nil, nil
	}
	l := n.RouterHost()
	router := 0
	if pf, err := proc.ReadPIDFile(l.File(RouterNode, ".pid")); err == nil {
		router = pf.PID
	}
	return proc.Find(func(pid int) bool {
		var st unix.Stat_t
		return pid != router && pid != os.Getpid() && unix.Stat(fmt.Sprintf("/proc/%d/ns/net", pid), &st) == nil && inodes[st.Ino]
	})
}

// Link takes hosts off the network, where what they send and what is sent to them
// is then lost without a word, or takes them back. Node 0 is the client.
func (n *Netns) Link(ctx context.Context, joined bool, nodes ...int) error {
	if err := n.check(); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(proc.NetnsDir, n.Net())); err != nil {
		return fmt.Errorf("there is no network namespace %s: raftrig env TOPOLOGY=netns", n.Net())
	}
	state := map[bool]string{true: "up", false: "down"}[joined]
	for _, node := range nodes {
		if !slices.ContainsFunc(Hosts(n.Nodes, n.Clients), func(h inventory.Node) bool { return h.ID == node }) {
			return fmt.Errorf("there is no %s: expected nodes 1 to %d", inventory.Title(node), n.Nodes)
		}
		if err := RunScript(ctx, fmt.Sprintf("ip -n %s link set %s %s", n.Net(), portOf(node), state)); err != nil {
			return err
		}
	}
	return nil
}

// DurationText is a duration in ASCII, as it is typed: 390us.
func DurationText(d time.Duration) string { return strings.ReplaceAll(d.String(), "µ", "u") }

// NetnsHost is the state of one namespace.
type NetnsHost struct {
	Node      inventory.Node
	Namespace string
	// State is "joined", "cut" or "absent".
	State string
}

// Status looks at each namespace. A delay router that has ended is an error.
func (n *Netns) Status(ctx context.Context) (hosts []NetnsHost, err error) {
	if err := n.check(); err != nil {
		return nil, err
	}
	state := make(map[string]string) // by port, which goes with its host's namespace
	if _, err := os.Stat(filepath.Join(proc.NetnsDir, n.Net())); err == nil {
		links, err := proc.InNetns(n.Net(), net.Interfaces)
		if err != nil {
			return nil, err
		}
		for _, l := range links {
			state[l.Name] = map[bool]string{true: "joined", false: "cut"}[l.Flags&net.FlagUp != 0]
		}
	}
	for _, h := range Hosts(n.Nodes, n.Clients) {
		hosts = append(hosts, NetnsHost{h, n.Of(h), cmp.Or(state[portOf(h.ID)], "absent")})
	}
	l := n.RouterHost()
	if st, err := l.Status(RouterNode); err != nil || st.State == wire.Dead {
		return hosts, errors.Join(errors.New("the delay router has exited: raftrig env TOPOLOGY=netns"), err, l.ExitError(RouterNode, "its output"))
	}
	return hosts, nil
}

// Env is the inventory of the namespaces, as the text of its file.
func (n *Netns) Env(delay string) string {
	var b strings.Builder
	fmt.Fprintln(&b, inventory.NetnsMark)
	fmt.Fprintf(&b, "TRANSPORT=local\nTOPOLOGY=%s\nNETNS=%s\nRTT=%s\nDELAY=%s\n", inventory.TopologyNetns, n.Prefix, DurationText(n.RTT), delay)
	if n.Conditions != nil {
		text, _ := json.Marshal(n.Conditions) // numbers and words
		fmt.Fprintf(&b, "EMULATION='%s'\n", text)
	}
	if n.Spares > 0 {
		fmt.Fprintf(&b, "CLUSTER=%d\n", n.Nodes-n.Spares)
	}
	for _, h := range Hosts(n.Nodes, n.Clients) {
		key := strings.ToUpper(h.Name())
		fmt.Fprintf(&b, "%s=%s\n", key, h.Addr)
		if n.Conditions == nil {
			fmt.Fprintf(&b, "%s_ZONE=%s\n", key, h.Zone)
		}
	}
	return b.String()
}

// RoundTrips measures count round trips of a byte over TCP between two hosts, in
// microseconds, after one that is not counted.
func (n *Netns) RoundTrips(from, to, count int) ([]float64, error) {
	hosts := Hosts(n.Nodes, n.Clients)
	l, err := proc.InNetns(n.Of(hosts[to]), func() (net.Listener, error) {
		return (&net.ListenConfig{Control: emulator.MarkProbe}).Listen(context.Background(), "tcp", hosts[to].Addr+":0")
	})
	if err != nil {
		return nil, err
	}
	defer l.Close()
	go func() {
		if c, err := l.Accept(); err == nil {
			_, _ = io.Copy(c, c)
			c.Close()
		}
	}()
	wait := 2*maxRTT + time.Duration(count+2)*n.conditions().RTT(from, to)
	c, err := proc.InNetns(n.Of(hosts[from]), func() (net.Conn, error) {
		return (&net.Dialer{Timeout: wait, Control: emulator.MarkProbe}).Dial("tcp", l.Addr().String())
	})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	err = c.SetDeadline(time.Now().Add(wait))
	var us []float64
	for buf := []byte{0}; err == nil && len(us) <= count; {
		begun := time.Now()
		if _, err = c.Write(buf); err == nil {
			_, err = c.Read(buf)
		}
		us = append(us, float64(time.Since(begun))/1e3)
	}
	return us[1:], err
}
