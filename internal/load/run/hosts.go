package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"raftrig/fault"
	"raftrig/internal/load/observe"
	"raftrig/loadgen"
	"raftrig/loadgen/cpuidle"
	"raftrig/loadgen/host"
	"raftrig/record"
)

// awake keeps the CPUs of this host from sleeping until release is called, if that is
// wanted: a virtual one that sleeps has to wait until the hypervisor gives it back.
func awake(want string, virtual bool) (idle string, release func(), err error) {
	if want == idlePoll || want == "auto" && virtual {
		if release, err = cpuidle.Poll(); err == nil {
			return idlePoll, release, nil
		}
		if want == idlePoll {
			return "", nil, fmt.Errorf("-idle poll: %w", err)
		}
	}
	return idleKernel, func() {}, nil
}

// watch reads the counters of the run's hosts, before the measured window and
// after it.
type watch struct {
	product string
	members []int        // the client, 0, and the nodes that answer
	here    map[int]bool // those on the client's host
	own     [2]host.Counters
	others  map[int][2]host.Counters // of further clients, by the members' numbers
	mu      sync.Mutex
	gone    host.Counters                  // what servers had used that have ended since
	fleet   *fault.Fleet                   // reads the others' hosts
	told    [2]func() map[int]observe.Edge // each waits for its answer
	asked   time.Time                      // for the first of them
	window  hostWindow
	peaks   map[int]int64 // by node
}

// hostWindow reads this host's counters as the measured window opens (0) and closes (1), and
// watches for bursts of other work in between.
type hostWindow struct{ bursts func() *record.Bursts }

func (w *hostWindow) read(product string, which int) host.Counters {
	bursts := w.stop()
	c := host.Read(product, os.Getpid())
	if c.Bursts = bursts; which == 0 {
		w.bursts = c.WatchBursts()
	}
	return c
}

func (w *hostWindow) stop() *record.Bursts {
	if w.bursts == nil {
		return nil
	}
	return w.bursts()
}

// newWatch of the client's host and of those nodes; emulated says that they are all
// here, whatever their addresses are. fleet is nil where there are no other hosts.
func newWatch(product string, nodes []loadgen.NodeStatus, hosts []string, emulated bool, fleet *fault.Fleet) *watch {
	w := &watch{product: product, members: []int{0}, here: map[int]bool{0: true}, others: map[int][2]host.Counters{}, fleet: fleet, peaks: map[int]int64{}}
	for _, n := range nodes {
		if n.Err == nil {
			w.add(n.Node, emulated || isLocal(hosts[n.Node-1]))
		}
	}
	return w
}

// add a node; local means that its address is one of this host's.
func (w *watch) add(node int, local bool) {
	w.members = append(w.members, node)
	w.here[node] = w.fleet == nil && local
}

// notePeaks keeps the servers' peak memory, which a restart resets.
func (w *watch) notePeaks(c host.Counters) {
	for id, s := range c.Servers {
		w.peaks[id] = max(w.peaks[id], s.PeakMemoryBytes)
	}
}

// look takes the first reading or the second.
func (w *watch) look(which int) {
	if w.fleet != nil {
		answer := question[observe.Edge](w, 0)
		if w.told[which] = sync.OnceValue(func() map[int]observe.Edge { return <-answer }); which == 0 {
			w.asked = time.Now()
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.own[which] = w.window.read(w.product, which).With(w.gone)
}

// note what the servers here have used, before one of them is ended.
func (w *watch) note() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.gone = host.ReadWithoutTraffic(w.product, os.Getpid()).With(w.gone)
	w.notePeaks(w.gone)
	w.gone.ThrottledS, w.gone.Restrictions = 0, nil // that was the script's
}

// measureDisks under the logs of nodes: see host.Disks. It refuses to call synced what
// is on no disk.
func (w *watch) measureDisks(nodes []record.Node, size int, least time.Duration) error {
	disks := map[int]record.Disk{}
	if w.fleet == nil {
		disks = host.Disks(w.product, size)
	} else {
		for _, there := range <-question[map[int]record.Disk](w, size) {
			maps.Copy(disks, there)
		}
	}
	for i, n := range nodes {
		d, known := disks[n.ID]
		if !known {
			continue
		}
		nodes[i].Disk = &d
		if d.P50US < float64(least.Nanoseconds())/1e3 {
			return fmt.Errorf("node %d is not synced: %s takes %.1f us for it (limit %v), which is too fast for a disk: start with DATA_DIR=DIR on a disk, or with DURABLE=written (FLAGS='-min-sync 0' if it is one)",
				n.ID, d.Dir, d.P50US, least)
		}
	}
	return nil
}

// question asks fleet for the disks of the nodes' hosts by the size of a request, or
// for their counters.
func question[T any](w *watch, size int) chan map[int]T {
	answer := make(chan map[int]T, 1)
	go func() {
		answer <- answers[T](w.fleet.Ask(context.Background(), "counters", w.product, strconv.Itoa(size)))
	}()
	return answer
}

// answers of nodes, as far as they are any.
func answers[T any](said map[int]string) map[int]T {
	all := map[int]T{}
	for node, text := range said {
		var answer T
		if json.Unmarshal([]byte(text), &answer) == nil {
			all[node] = answer
		}
	}
	return all
}

// edges returns both readings of a fleet's hosts, by node.
func (w *watch) edges() (both [2]map[int]observe.Edge) {
	for which, answer := range w.told {
		if answer != nil {
			both[which] = answer()
		}
	}
	return both
}

// shares of all hosts in the time between, and what each node cost.
func (w *watch) shares(cluster *record.Cluster) []record.HostShare {
	var read [2][]host.Counters
	var of [2]map[int]host.Counters
	for which, told := range w.edges() {
		for _, m := range w.members {
			c := told[m].Counters
			if w.here[m] {
				c = w.own[which]
			}
			read[which] = append(read[which], c)
			if of[which] == nil {
				of[which] = map[int]host.Counters{}
			}
			of[which][m] = c
			w.notePeaks(c)
		}
	}
	nodes := cluster.All()
	host.Costs(nodes, of[0], of[1])
	for _, n := range nodes {
		n.PeakMemoryBytes = w.peaks[n.ID]
		*cluster.Node(n.ID) = n
	}
	members := slices.Clone(w.members)
	for _, m := range slices.Backward(slices.Sorted(maps.Keys(w.others))) {
		members = append(members, m)
		for which := range read {
			read[which] = append(read[which], w.others[m][which])
		}
	}
	return host.Shares(members, read[0], read[1])
}

// quiet waits until nothing but the cluster has used this host for a while.
func (c *command) quiet(ctx context.Context, args []string) error {
	var span, wait time.Duration
	c.flags.Var(seconds(&span, 10*time.Second), "for", "`duration` for which the host must be quiet")
	c.flags.Var(seconds(&wait, 10*time.Minute), "wait", "longest `duration` to wait")
	if err := c.parse(args); err != nil {
		return err
	}
	limits, end := loadgen.DefaultLimits(), time.Now().Add(wait)
	last := []host.Counters{host.Read(c.product.Name, os.Getpid())}
	for {
		select {
		case <-ctx.Done():
			return errors.New("interrupted")
		case <-time.After(time.Second):
		}
		now := host.Read(c.product.Name, os.Getpid())
		last = append(last, now)
		for now.AtS-last[1].AtS >= span.Seconds() {
			last = last[1:]
		}
		s := host.Shares([]int{0}, last[:1], []host.Counters{now})[0]
		// Half of what spoils a run: there is to be room for chance.
		if s.SpanS >= span.Seconds() && s.Others <= limits.Others/2 && s.Stolen <= limits.Stolen/2 {
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("this host was not quiet for %v within %v: other processes were using %.0f %% of the CPU, and CPU steal was %.0f %%", span, wait, 100*s.Others, 100*s.Stolen)
		}
	}
}
