package fleetcmd

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"raftrig/internal/fleet"
	"raftrig/internal/fleet/control"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
)

// request lets the scripts make the requests that only raftrig makes: request NAME [flags] [SIGNAL].
func request() {
	ctx := context.Background()
	exitOnFailure(ctx, makeRequest(ctx, os.Args[1], os.Args[2:]))
}

func makeRequest(ctx context.Context, name string, args []string) error {
	target, err := defaultTarget()
	if err != nil {
		return err
	}
	if target.Program, err = exec.LookPath("fleet"); err != nil { // this program serves no helper
		return err
	}
	var netns control.NetnsRequest
	lines := 20
	rest, err := target.ParseFlags(name, args, func(flags *flag.FlagSet) {
		flags.IntVar(&lines, "n", lines, "")
		flags.StringVar(&netns.Name, "name", "", "")
		flags.Func("rtt", "", func(text string) error {
			rtt, err := time.ParseDuration(text)
			netns.RTT = &rtt
			return err
		})
	})
	if err != nil {
		return err
	}
	switch name {
	case "status":
		return target.PrintStatus(ctx)
	case "processes":
		statuses, err := target.Status(ctx)
		text, _ := json.MarshalIndent(statuses, "", "  ")
		fmt.Printf("%s\n", text)
		return err
	case "current":
		return target.CheckCurrent(ctx)
	case "logs":
		return target.Logs(ctx, lines)
	case "signal":
		sig, err := fleet.ParseSignal(rest[0])
		if err != nil {
			return err
		}
		return target.Signal(ctx, sig)
	case "pause":
		lengths, err := target.Pause(ctx, 10*time.Millisecond)
		fmt.Println("paused for", lengths)
		return err
	case "start-with-setup":
		start := control.StartRequest{Command: rest[1:]}
		text, _ := os.ReadFile(rest[0])
		if err := json.Unmarshal(text, &start.Setup); err != nil {
			return err
		}
		return target.Start(ctx, start)
	case "restart":
		return target.Restart(ctx)
	case "rtt":
		return target.MeasureRTT(ctx, false)
	case "netns-up":
		return target.NetnsUp(ctx, netns)
	case "netns-down":
		return target.NetnsDown(ctx, netns)
	case "namespaces":
		n := netem.Netns{Prefix: netns.Name, Nodes: 5, Dir: filepath.Join(target.Root, "run/netns", netns.Name)}
		hosts, err := n.Status(ctx)
		for _, h := range hosts {
			fmt.Println(inventory.Title(h.Node.ID), h.Namespace, h.Node.Addr, h.Node.Zone, h.State)
		}
		return err
	case "partition":
		return target.Partition(ctx)
	case "heal":
		return target.Heal(ctx)
	}
	return fmt.Errorf("no request %q", name)
}
