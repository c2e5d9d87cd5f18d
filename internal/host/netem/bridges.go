package netem

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"

	"raftrig/internal/host/inventory"
)

func bridge(zone int) string { return "z" + strconv.Itoa(zone) }

// connect joins the hosts that reach each other without delay. Each site has a bridge for that.
//
// Clients without a site are beside every node. Each node is then a site by itself, so one bridge
// serves all: the nodes' ports are isolated from each other, and not from those of the clients.
func (n *Netns) connect(ctx context.Context) error {
	conditions := n.conditions()
	shared := siteOf(conditions, inventory.Node{}) == 0
	bridges := n.sites()
	if shared {
		bridges = 1
	}
	var links, addresses string
	for i := 1; i <= bridges; i++ {
		links += fmt.Sprintf("ip -n %s link add %s up type bridge\n", n.Net(), bridge(i))
	}
	for _, h := range Hosts(n.Nodes, n.Clients) {
		site, isolated := siteOf(conditions, h), "off"
		if shared && site > 0 {
			isolated = "on"
		}
		if shared {
			site = 1
		}
		// The bridge sees the frames for other sites too, and knows all hosts to which it may send a frame.
		links += fmt.Sprintf(`
			ip -n %[1]s link set %[2]s master %[3]s
			ip -n %[1]s link set %[2]s type bridge_slave isolated %[4]s flood off learning off
			ip -n %[1]s link set %[2]s up`, n.Net(), portOf(h.ID), bridge(site), isolated)
		mac := macOf(h)
		addresses += fmt.Sprintf("\nbridge -n %s fdb add %s dev %s master static", n.Net(), net.HardwareAddr(mac[:]), portOf(h.ID))
	}
	if err := RunScript(ctx, links+addresses); err != nil {
		return err
	}
	return inNetns(n.Net(), bypassNetfilter)
}

// bypassNetfilter spares bridged frames the firewall hooks of br_netfilter, which Docker loads. Faults
// filter in the hosts' own namespaces. It ignores errors, because the hooks only cost time.
func bypassNetfilter() error {
	_ = os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-iptables", []byte("0"), 0)
	return nil
}
