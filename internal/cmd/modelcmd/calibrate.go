package modelcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/aeron/model"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/owned"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/rig"
)

// calibration is where calibrate keeps what it found, from raftrig's folder.
const calibration = "results/aeron/calibration.json"

// busy is the share of the time without a core from which S says less of the host than
// of what else runs there.
const busy = 0.05

// calibrated is S and C of a fleet.
type calibrated struct {
	At time.Time `json:"at"`
	// S by node, in the order of their numbers. The lowest counts, for each may lead.
	S []model.Rates `json:"s"`
	// C of the leader, under a load of so many requests a second.
	C      model.Rates `json:"c"`
	Leader int         `json:"leader"`
	Load   float64     `json:"load_per_s"`
	// Busy is what else ran meanwhile, a line for each; then the rates are no more than
	// what was left.
	Busy []string `json:"busy,omitempty"`
}

// slowest is the node with the lowest S, from 1.
func (m *calibrated) slowest() int {
	node := 1
	for i, r := range m.S {
		if r.Median < m.S[node-1].Median {
			node = i + 1
		}
	}
	return node
}

// take S and C that nobody has given from what calibrate has found.
func (c *command) take() error {
	if c.flags.Lookup("measured") == nil {
		return nil
	}
	given := map[string]bool{}
	c.flags.Visit(func(f *flag.Flag) { given[f.Name] = true })
	var m calibrated
	text, err := os.ReadFile(c.measured)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !given["measured"]:
	case err != nil:
		return loadgen.Usagef("-measured: %v", err)
	default:
		if err := json.Unmarshal(text, &m); err != nil || len(m.S) == 0 || m.C.Median < 0 || m.S[m.slowest()-1].Median <= m.C.Median {
			return loadgen.Usagef("-measured %s: malformed: run make -C aeron calibrate again", c.measured)
		}
	}
	s, control := "published, for an Intel m7i", "published, with spinning threads"
	if len(m.S) > 0 {
		node := m.slowest()
		s = fmt.Sprintf("measured on node %d, the slowest", node)
		control = fmt.Sprintf("measured on node %d at %.0f requests/s", m.Leader, m.Load)
		if !given["S"] {
			c.path.S = float64(m.S[node-1].Median)
		}
		if !given["C"] {
			c.path.C = float64(m.C.Median)
		}
	}
	if given["S"] {
		s = "as given"
	}
	if given["C"] {
		control = "as given"
	}
	c.source = "S " + s + "; C " + control
	switch {
	case given["S"] && given["C"]:
	case len(m.S) == 0:
		c.source += "; make -C aeron calibrate measures yours"
	default:
		c.source += m.At.Format("; 2006-01-02 15:04")
		if len(m.Busy) > 0 {
			c.source += ", on a busy host: " + strings.Join(m.Busy, "; ")
		}
	}
	return nil
}

// members of a cluster, for the ports that they have.
type members struct {
	peers    string
	basePort int
	id       int
}

func (m *members) register(f *flag.FlagSet) {
	f.IntVar(&m.basePort, "base-port", 9000, "base `port`; each node uses 100 ports")
	f.StringVar(&m.peers, "peers", "", "the nodes' private `addresses`, with commas")
	f.IntVar(&m.id, "id", 0, "`number` of the node on this host")
}

// Offsets of a node's ports.
const (
	consensusPort = 3
	logPort       = 4
)

// port of node id.
func (m *members) port(id, offset int) int { return m.basePort + 100*(id-1) + offset }

func (c *command) controlrate() (any, error) {
	addrs := strings.Split(c.peers, ",")
	if c.id < 1 || c.id > len(addrs) {
		return nil, loadgen.Usagef("-id %d -peers %q: expected the number of one of those nodes", c.id, c.peers)
	}
	own, err := netip.ParseAddr(addrs[c.id-1])
	if err != nil {
		return nil, loadgen.Usagef("-peers: %v", err)
	}
	var ports []int
	for id := range len(addrs) {
		if id+1 != c.id {
			ports = append(ports, c.port(id+1, consensusPort))
		}
	}
	r, err := model.ControlRate(own, ports, c.runs, c.each)
	if errors.Is(err, unix.EPERM) && os.Geteuid() != 0 {
		if sudo, e := exec.LookPath("sudo"); e == nil {
			if self, e := os.Executable(); e == nil {
				err = unix.Exec(sudo, append([]string{"sudo", "-n", self, "controlrate"}, c.args...), os.Environ())
			}
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%w: measuring C requires root on the leader's host, or sudo without a password", err)
	}
	c.row("C median/s", "min", "max", "spread")
	c.row(r.Median, r.Min, r.Max, fmt.Sprintf("%.0f %%", 100*r.Spread()))
	return r, nil
}

var prefixRE = regexp.MustCompile(`(?m)^node\d+ \| `)

// on a node's host, measure with this program's verb.
func (c *command) on(ctx context.Context, node int, to any, verb string, args ...string) error {
	here, err := filepath.Abs(filepath.Join(c.engine.Root, "bin/aeron-model"))
	if err != nil {
		return err
	}
	var stdout, stderr bytes.Buffer
	host, err := c.engine.Fleet(ctx, rig.Streams{Stdout: &stdout, Stderr: &stderr}, control.Node(node))
	if err != nil {
		return err
	}
	err = host.Exec(ctx, control.ExecRequest{
		Command: append([]string{here, verb, "-json", "-runs", strconv.Itoa(c.runs), "-each", c.each.String()}, args...),
		Timeout: time.Duration(c.runs)*c.each + time.Minute,
	})
	if err != nil {
		if complaint, _, _ := strings.Cut(stderr.String(), "\n"); complaint != "" {
			return errors.New(complaint)
		}
		return err
	}
	return json.Unmarshal([]byte(prefixRE.ReplaceAllString(stdout.String(), "")), to)
}

// openAeron opens the product in the working directory, which its Makefile has made the root.
func openAeron(knobs []string) (*engine.Engine, error) {
	w, err := rig.At(".")
	if err != nil {
		return nil, err
	}
	p, err := w.Product("aeron")
	if err != nil {
		return nil, err
	}
	e, err := engine.New(p, knobs)
	e.Out, e.Notes = cmp.Or(e.Options().Text(option.OUT), e.Out), os.Stderr
	e.Settle = e.Options().Duration(option.SETTLE, e.Settle)
	return e, err
}

// calibrate measures S on each host while nothing runs there, and C of the leader of a
// cluster under load.
func (c *command) calibrate() (any, error) {
	if c.runs < 1 || c.each <= 0 {
		return nil, loadgen.Usagef("-runs %d -each %v: expected 1 or more, of more than 0", c.runs, c.each)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	e, err := openAeron(c.flags.Args())
	if err != nil {
		return nil, loadgen.Usagef("%v", err)
	}
	c.engine = e
	if err := e.Free(ctx); err != nil {
		return nil, err
	}
	nodes, err := e.Fleet(ctx, rig.Streams{}, "")
	if err != nil {
		return nil, err
	}
	addrs, err := nodes.Hosts(true)
	if err != nil {
		return nil, err
	}
	c.peers = strings.Join(addrs, ",")
	m := calibrated{At: time.Now()}
	c.row("", "median/s", "min", "max", "spread")
	line := func(name string, r model.Rates) {
		c.row(name, r.Median, r.Min, r.Max, fmt.Sprintf("%.0f %%", 100*r.Spread()))
	}
	for i := range addrs {
		args := []string{"-sizes", strconv.Itoa(c.path.MTU)}
		// The way to a follower, unless that is this host: there a port without a listener
		// answers each datagram.
		next := (i + 1) % len(addrs)
		if to, err := netip.ParseAddr(addrs[next]); err == nil && !to.IsLoopback() && next != i {
			args = append(args, "-to", net.JoinHostPort(addrs[next], strconv.Itoa(c.port(next+1, logPort))))
		}
		var r []model.Rates
		if err := c.on(ctx, i+1, &r, "sendrate", args...); err != nil {
			return nil, fmt.Errorf("measuring S: %w", err)
		}
		m.S = append(m.S, r...)
		line(fmt.Sprintf("S of node %d", i+1), r[0])
		if r[0].Away > busy {
			m.Busy = append(m.Busy, fmt.Sprintf("node %d's sender was off CPU for %.0f %% of the time", i+1, 100*r[0].Away))
		}
	}

	e.Knobs = append(spec.Run{Load: spec.ClosedLoop(100)}.Options(), e.Knobs...)
	var counting sync.WaitGroup
	var counted error
	begin := sync.OnceFunc(func() {
		counting.Go(func() {
			counted = c.on(ctx, m.Leader, &m.C, "controlrate", "-base-port", strconv.Itoa(c.basePort), "-id", "{id}", "-peers", "{peers}")
		})
	})
	point := &engine.Point{
		Load: spec.Load{Warmup: spec.Is(2 * time.Second), Measure: spec.Is(time.Duration(c.runs)*c.each + 3*time.Second)},
		Ready: func(nodes []engine.Node) error {
			m.Leader = nodes[0].Leader
			return nil
		},
		Second: func(s record.Second) {
			if s.Phase == "measure" {
				begin()
			}
		},
	}
	var run engine.Result
	err = e.Fresh(ctx, spec.Servers{}, func() (err error) {
		run, err = e.One(ctx, point)
		return err
	})
	counting.Wait()
	if err := cmp.Or(err, counted); err != nil {
		return nil, fmt.Errorf("measuring C: %w", err)
	}
	if m.C.Median == 0 || run.Cluster.LeaderBefore != m.Leader || run.Cluster.LeaderAfter != m.Leader {
		return nil, fmt.Errorf("measuring C: node %d sent %d datagrams per second to the other nodes' consensus ports, and node %d was the leader afterwards: try again", m.Leader, m.C.Median, run.Cluster.LeaderAfter)
	}
	m.Load = run.Row.Achieved
	line(fmt.Sprintf("C of node %d", m.Leader), m.C)
	for _, r := range run.Verdict.Reasons {
		if results.Contended(r) {
			m.Busy = append(m.Busy, r.Text)
		}
	}
	for _, text := range m.Busy {
		c.say("busy: %s: measure again when the host is quiet", text)
	}
	path := filepath.Join(e.Root, calibration)
	text, err := json.MarshalIndent(m, "", "  ")
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err == nil {
		err = owned.SetAside(path, owned.Calibration)
	}
	if err == nil {
		err = os.WriteFile(path, append(text, '\n'), 0o644)
	}
	if err != nil {
		return nil, err
	}
	c.say("C was measured at %.0f requests/s; bin/aeron-model reads S and C from %s", m.Load, calibration)
	return m, nil
}
