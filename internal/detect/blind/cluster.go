package blind

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"raftrig/fleet"
	"raftrig/internal/emulation/conditions"
	"raftrig/rig"
)

// cluster is a job's nodes, which end with its private fleet.
type cluster struct {
	job
	product   *rig.Product
	inventory fleet.Inventory
	nodes     *fleet.Fleet
}

// inside runs the job in the working directory's private fleet. It returns etcdctl's answer, if any.
func (j job) inside(ctx context.Context) (answer string, err error) {
	c := &cluster{job: j}
	if err := c.start(ctx); err != nil {
		return "", fmt.Errorf("starting the cluster: %w", err)
	}
	defer c.nodes.Logs(ctx, 20, false, os.Stderr)
	if d := j.Case.Disturbance; d.Kind != "" && d.For == 0 {
		var undo func() error
		if undo, err = c.inject(ctx, nil); err != nil {
			return "", err
		}
		defer func() { err = errors.Join(err, undo()) }()
	}
	switch {
	case j.Etcdctl != "":
		return c.checkPerf(ctx)
	case j.Case.Access == passive:
		return "", c.watch(ctx)
	}
	return "", c.measure(ctx)
}

func notCondition(name string) bool { return !slices.Contains(conditions.Names, name) }

func (c *cluster) start(ctx context.Context) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	options := append(c.Case.options(notCondition), fmt.Sprint("TO=", c.Case.Leader))
	if c.Case.Access != own {
		flags, err := disguise(c.Case.Product, root)
		if err != nil {
			return err
		}
		options = append(options, "SERVER_FLAGS="+flags)
	}
	if c.product, err = (rig.Workspace{Root: root, Home: c.Checkout}).Product(c.Case.Product, options...); err != nil {
		return err
	}
	for _, command := range []string{"up", "transfer-leader"} {
		if err := c.product.Do(ctx, rig.Streams{Stdout: os.Stderr, Stderr: os.Stderr}, command); err != nil {
			return fmt.Errorf("%s: %w", command, err)
		}
	}
	if c.inventory, err = fleet.Load(fleet.AloneEnv); err != nil {
		return err
	}
	c.nodes, err = fleet.Open(c.inventory, root, filepath.Join("run", c.Case.Product))
	return err
}

// disguise returns server flags that remove the marks by which a client knows raftrig's own nodes.
func disguise(product, root string) (string, error) {
	if product == etcd {
		return "--initial-cluster-token existing", nil
	}
	path := filepath.Join(root, "existing.conf")
	return "-c " + path, os.WriteFile(path, []byte("jetstream { sync_interval: always }\n"), 0o644)
}

// endpoint is the leader's address for clients.
func (c *cluster) endpoint() string {
	ports := map[string]int{etcd: 2379, nats: 4222}
	return fleet.HostPort(c.inventory.PrivateHosts()[c.Case.Leader-1], ports[c.Case.Product])
}

// onClient returns a command in the network of the client's host, without raftrig's environment.
func (c *cluster) onClient(ctx context.Context, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "ip", append([]string{"netns", "exec", c.inventory.Namespaces() + "-client"}, argv...)...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + c.product.Root}
	return cmd
}

// remote is like onClient, and hides the nodes' processes, files and networks, and the emulator.
func (c *cluster) remote(ctx context.Context, argv ...string) *exec.Cmd {
	const hide = `for dir in run /run/netns /dev/shm; do mount -n -t tmpfs tmpfs "$dir"; done; exec "$@"`
	return c.onClient(ctx, append([]string{"unshare", "--pid", "--kill-child", "--mount-proc", "sh", "-ec", hide, "sh"}, argv...)...)
}
