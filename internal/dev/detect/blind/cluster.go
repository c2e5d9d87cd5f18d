package blind

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/record"
	"raftrig/rig"
)

// cluster is a job's nodes, which end with its private fleet.
type cluster struct {
	job
	product   *rig.Product
	inventory inventory.Inventory
	nodes     *fleet.Fleet
}

// inside runs the job in the working directory's private fleet. It returns etcdctl's answer, if any.
func (j job) inside(ctx context.Context) (answer string, err error) {
	if j.Case.RealDisk {
		if err := prepareDisk(j.Data); err != nil {
			return "", err
		}
	}
	if j.Case, err = j.Case.loaded(j.Capacity); err != nil {
		return "", err
	}
	c := &cluster{job: j}
	if err := c.start(ctx); err != nil {
		return "", fmt.Errorf("starting the cluster: %w", err)
	}
	defer c.nodes.Logs(ctx, 20, os.Stderr)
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

// prepareDisk makes a directory on a real disk that has nothing left to write, such as a build.
func prepareDisk(dir string) error {
	var fs unix.Statfs_t
	if err := errors.Join(os.MkdirAll(dir, 0o755), unix.Statfs(dir, &fs)); err != nil {
		return err
	}
	if fs.Type == unix.TMPFS_MAGIC || fs.Type == unix.RAMFS_MAGIC {
		return lacksError("a real disk requires that -out is not in memory")
	}
	unix.Sync()
	return nil
}

func notCondition(name string) bool { return !slices.Contains(conditions.Names, name) }

func (c *cluster) start(ctx context.Context) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	if c.inventory, err = c.Case.hosts(); err != nil {
		return err
	}
	options, commands := c.options(), []string{"up"}
	if c.Case.Leader != 0 {
		options, commands = append(options, fmt.Sprint("TO=", c.Case.Leader)), append(commands, "transfer-leader")
	}
	if c.Case.Access != own {
		flags, err := c.Case.disguise(root)
		if err != nil {
			return err
		}
		options = append(options, "SERVER_FLAGS="+flags)
	}
	if c.product, err = (rig.Workspace{Root: root, Home: c.Checkout}).Product(c.Case.Product, options...); err != nil {
		return err
	}
	for _, command := range commands {
		if err := c.product.Do(ctx, rig.Streams{Stdout: os.Stderr, Stderr: os.Stderr}, command); err != nil {
			return fmt.Errorf("%s: %w", command, err)
		}
	}
	c.nodes, err = fleet.Open(c.inventory, root, filepath.Join("run", c.Case.Product))
	return err
}

// hosts returns the private fleet's. Without conditions, raftrig's own cluster is on the loopback
// addresses instead, as it is for a user.
func (c Case) hosts() (inventory.Inventory, error) {
	if c.Access == own && len(c.options(func(name string) bool { return !notCondition(name) })) == 0 {
		return inventory.Default(), errors.Join(os.Remove(netem.AloneEnv), exec.Command("ip", "link", "set", "lo", "up").Run())
	}
	return inventory.Load(netem.AloneEnv)
}

// options are those of the commands that start and load the cluster.
func (j job) options() []string {
	options := j.Case.options(notCondition)
	if j.Case.RealDisk {
		options = append(options, "DATA_DIR="+j.Data)
	}
	if j.Case.Product == braft { // the job does not know the checkout's BRAFT_PREFIX
		options = append(options, "BRAFT_SERVER=bin/"+j.Case.server())
	}
	return options
}

// disguise returns server flags that remove the marks by which a client knows raftrig's own nodes.
func (c Case) disguise(root string) (string, error) {
	if c.Product == etcd {
		return "--initial-cluster-token existing", nil
	}
	config := "jetstream: enabled\n"
	if c.Options["DURABLE"] == record.Synced {
		config = "jetstream { sync_interval: always }\n"
	}
	path := filepath.Join(root, "existing.conf")
	return "-c " + path, os.WriteFile(path, []byte(config), 0o644)
}

// endpoint is the leader's address for clients.
func (c *cluster) endpoint() string {
	ports := map[string]int{etcd: 2379, nats: 4222}
	return inventory.HostPort(c.inventory.PrivateHosts()[c.Case.Leader-1], ports[c.Case.Product])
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
