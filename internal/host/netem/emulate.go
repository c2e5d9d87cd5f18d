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

// emulate starts the emulator.
func (n *Netns) emulate(ctx context.Context) error {
	sites := make([]emulator.Site, n.sites())
	for _, h := range Hosts(n.Nodes, n.Clients) {
		site := siteOf(n.conditions(), h)
		if len(sites) == 1 || site == 0 {
			continue // none of its frames pass the emulator
		}
		sites[site-1] = append(sites[site-1], emulator.Host{Port: portOf(h.ID), Address: macOf(h)})
		if err := n.onHost(h, func() error { return emulator.DisableOffload("eth0") }); err != nil {
			return err
		}
	}
	// The emulator listens in its working directory.
	config, err := json.Marshal(emulator.Config{Conditions: n.conditions(), Sites: sites, Dir: "."})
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
		if err := n.onHost(h, do); err != nil {
			return err
		}
	}
	return nil
}

func (n *Netns) onHost(h inventory.Node, do func() error) error { return inNetns(n.Of(h), do) }

func inNetns(name string, do func() error) error {
	_, err := proc.InNetns(name, func() (struct{}, error) { return struct{}{}, do() })
	return err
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
