package netem

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"time"

	"raftrig/internal/emulation/emulator"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/parallel"
	"raftrig/record"
)

// conditions are those that were asked for, by RTT or in full.
func (n *Netns) conditions() record.Conditions {
	if n.Conditions != nil {
		return *n.Conditions
	}
	return inventory.Zoned(n.RTT)
}

// sites is the number of groups of hosts between which packets are delayed.
func (n *Netns) sites() int {
	if c := n.conditions(); c.Networked() {
		return cmp.Or(c.Zones, n.Nodes)
	}
	return 1
}

// siteOf returns a host's site. It is 0 for a client that reaches every site without delay.
func siteOf(c record.Conditions, host inventory.Node) int {
	switch {
	case !c.Networked():
		return 1
	case !host.IsClient():
		return c.Site(host.ID)
	case c.ClientAt > 0:
		return c.Site(c.ClientAt)
	}
	return 0
}

// farEnd is the other end of a site's uplink.
func farEnd(site int) string { return fmt.Sprint("c", site) }

// bridges returns the script that creates a bridge for each site. Clients without a site get
// one that is joined to all others. Isolated ports do not forward to each other, so it is no
// shortcut between sites.
func (n *Netns) bridges() (script string) {
	first := min(1, siteOf(n.conditions(), inventory.Node{}))
	for site := first; site <= n.sites(); site++ {
		script += fmt.Sprintf("\nip -n %s link add %s up type bridge", n.Net(), bridge(site))
		if first == 0 && site > 0 {
			script += fmt.Sprintf(`
				ip -n %[1]s link add k%[2]d up master %[3]s type veth peer name l%[2]d
				ip -n %[1]s link set l%[2]d master %[4]s up
				ip -n %[1]s link set k%[2]d type bridge_slave isolated on
				ip -n %[1]s link set l%[2]d type bridge_slave isolated on`, n.Net(), site, bridge(0), bridge(site))
		}
	}
	return script
}

// emulate starts the emulator, with an uplink from each site.
func (n *Netns) emulate(ctx context.Context) error {
	if n.sites() > 1 {
		script := ""
		for site := 1; site <= n.sites(); site++ {
			script += fmt.Sprintf(`
				ip -n %[1]s link add %[2]s up master %[4]s type veth peer name %[3]s
				ip -n %[1]s link set %[2]s type bridge_slave isolated on
				ip -n %[1]s link set %[3]s up`, n.Net(), uplink(site), farEnd(site), bridge(site))
		}
		if err := RunScript(ctx, script); err != nil {
			return err
		}
		if err := n.onEachHost(func() error { return emulator.DisableOffload("eth0") }); err != nil {
			return err
		}
	}
	config, err := json.Marshal(emulatorConfig(n.conditions(), n.sites()))
	if err != nil {
		return err
	}
	l := n.RouterHost()
	argv := append(slices.Clone(n.Router), n.Net(), string(config))
	if _, err := l.Start(ctx, wire.Request{Node: RouterNode, Command: wire.Command{Argv: argv, Settle: time.Millisecond}}); err != nil {
		return fmt.Errorf("delay router: %w", err)
	}
	serves := false
	_ = proc.UntilTimeout(ctx, readyWait, func() bool {
		said, _ := os.ReadFile(l.File(RouterNode, ".log"))
		serves = bytes.Contains(said, []byte("ready"))
		st, _ := l.Status(RouterNode)
		return serves || !st.Alive()
	})
	if !serves {
		return l.ExitError(RouterNode, "delay router: not ready")
	}
	return nil
}

func (n *Netns) onEachHost(do func() error) error {
	for _, h := range Hosts(n.Nodes, n.Clients) {
		if _, err := proc.InNetns(n.Of(h), func() (struct{}, error) { return struct{}{}, do() }); err != nil {
			return err
		}
	}
	return nil
}

// emulatorConfig has the emulator listen in its working directory.
func emulatorConfig(c record.Conditions, sites int) emulator.Config {
	config := emulator.Config{Conditions: c, Dir: "."}
	for site := 1; sites > 1 && site <= sites; site++ {
		s := emulator.Site{Port: farEnd(site)}
		for _, h := range Hosts(inventory.MaxNodes, inventory.MaxClients) {
			if siteOf(c, h) == site {
				s.Hosts = append(s.Hosts, macOf(byte(firstHost+h.ID)))
			}
		}
		config.Sites = append(config.Sites, s)
	}
	return config
}

// Emulate is the delay router: it applies the emulator.Config in a JSON document to the network of
// a Netns. It serves until it is killed, and prints a line with "ready" when frames pass.
func Emulate(netns, document string, stdout io.Writer) error {
	var config emulator.Config
	if err := json.Unmarshal([]byte(document), &config); err != nil {
		return err
	}
	runtime.LockOSThread()
	if err := proc.EnterNetns(netns); err != nil {
		return err
	}
	return emulator.Serve(config, stdout)
}

// pinTCP gives all hosts the same TCP on every machine, and returns its congestion control. A
// route selects that, because a namespace may not make CUBIC its default where the host has another.
// Slow start after idle stays on, as it is in every new namespace and on the EC2 fleet.
func (n *Netns) pinTCP(ctx context.Context) (congestion string, err error) {
	for _, congestion = range []string{"cubic", "reno"} {
		script := ""
		for _, h := range Hosts(n.Nodes, n.Clients) {
			script += fmt.Sprintf("ip -n %s route replace %s0/24 dev eth0 src %s congctl %s\n", n.Of(h), subnet, h.Addr, congestion)
		}
		if err = RunScript(ctx, script); err == nil {
			break
		}
	}
	return congestion, err
}

// medianRTT measures the round trip between two nodes, in microseconds, for about budget.
func (n *Netns) medianRTT(from, to int, budget time.Duration) (float64, error) {
	us, err := n.RoundTrips(from, to, int(max(5, min(200, budget/max(1, n.conditions().RTT(from, to))))))
	if err != nil {
		return 0, fmt.Errorf("netns: node %d cannot reach node %d: %w", from, to, err)
	}
	slices.Sort(us)
	return us[len(us)/2], nil
}

// measurePairs returns medianRTT for all pairs of members, in the order of record.Conditions.
func (n *Netns) measurePairs() ([]float64, error) {
	members := max(2, n.Nodes-n.Spares+n.NonVoters)
	type pair struct{ from, to int }
	var pairs []pair
	for from := 1; from < members; from++ {
		for to := from + 1; to <= members; to++ {
			pairs = append(pairs, pair{from, to})
		}
	}
	all, errs := parallel.Try(pairs, func(p pair) (float64, error) { return n.medianRTT(p.from, p.to, 200*time.Millisecond) })
	return all, errors.Join(errs...)
}
