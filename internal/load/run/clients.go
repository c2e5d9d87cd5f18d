package cli

import (
	"context"
	"strings"

	"raftrig/fault"
	"raftrig/loadgen"
	"raftrig/loadgen/host"
	"raftrig/loadgen/join"
	"raftrig/record"
)

// clients are those that share the run with this one, which is the first.
type clients struct {
	addrs  []string // of all, this one's first
	clock  loadgen.Clock
	run    *join.Run    // nil where this one is alone
	fleet  *fault.Fleet // which has started them
	beside join.Beside
}

// splitClients reads -clients, and has all lanes of the run in the Config.
func (k *knobs) splitClients(addrs string) (*clients, error) {
	c := &clients{addrs: strings.Split(addrs, ","), clock: loadgen.NewSystemClock()}
	if n := len(c.addrs); n > 1 {
		if k.Lanes > loadgen.MaxLanes/n {
			return nil, loadgen.Usagef("-lanes %d: %d clients have %d at most each", k.Lanes, n, loadgen.MaxLanes/n)
		}
		k.Clients, k.Lanes = n, k.Lanes*n
	}
	return c, nil
}

// gather has fleet start the others, and waits for them.
func (c *clients) gather(ctx context.Context, byFleet func() (*fault.Fleet, error)) (err error) {
	if len(c.addrs) < 2 {
		return nil
	}
	if c.fleet, err = byFleet(); err != nil {
		return err
	}
	if c.run, err = join.Listen(c.addrs[0], len(c.addrs), join.Program(), c.clock); err != nil {
		return err
	}
	return c.run.Gather(ctx, c.fleet.Clients(join.Env+"="+c.run.Invitation()))
}

// assign the others their parts, with what the run has drawn and found until now.
func (c *clients) assign(k *knobs) (err error) {
	if c.run != nil {
		c.beside, err = c.run.Assign(join.Task{Config: k.Config, Pace: k.pace, Idle: k.idle, Boot: host.Boot()})
	}
	return err
}

// close returns when all others have ended.
func (c *clients) close() {
	if c.run != nil {
		c.run.Close()
		_ = c.fleet.Close()
	}
}

// share has the rig share the run with them.
func (c *clients) share(o *loadgen.Options) {
	o.Clock = c.clock
	if c.run != nil {
		o.Origin, o.Others = c.run.Origin, c.run.Others()
	}
}

// describe them in the record, and give the counters of their hosts to watch.
func (c *clients) describe(run *record.Run, w *watch) {
	if c.run == nil {
		return
	}
	run.Clients[0].Addr, run.Clients[0].Rig.RealTime = c.addrs[0], run.Rig.RealTime
	c.run.Describe(run, func(member int, e join.Ending) { w.others[member] = e.Counters })
}

// join the run of another client, which has started this one.
func (c *command) join(ctx context.Context, args []string, invitation string) error {
	var k knobs
	c.register(&k)
	c.loadFlags()
	clock := loadgen.NewSystemClock()
	j, err := join.Join(ctx, invitation, join.Program(), host.Boot(), clock, c.parse(args))
	if err != nil {
		return err
	}
	err = c.takePart(ctx, j, clock)
	if err != nil {
		j.Refuse(err) // where the run is over, nobody hears it
	}
	return err
}

func (c *command) takePart(ctx context.Context, j *join.Joined, clock loadgen.Clock) error {
	t := j.Task
	if t.Boot != host.Boot() { // else the first client has it
		unlock, err := c.shareHost()
		if err != nil {
			return err
		}
		defer unlock()
	}
	if c.product.Check != nil {
		if err := c.product.Check(t.Config); err != nil {
			return err
		}
	}
	hosts, err := c.hostList()
	if err != nil {
		return err
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer c.closeAfter(t.Config, sys)
	if err := reserve(ctx, sys, t.Config, func(string) {}); err != nil {
		return err
	}
	emulated, err := openEmulation()
	if err != nil {
		return err
	}
	end := join.Ending{Host: record.HostEnvironment()}
	spot := place(t.Pace, isUrgent(t.Config, emulated.conditions != nil), t.Config.Lanes/t.Config.Clients, c.serversHere(hosts), t.Beside)
	t.Config.Pace, end.Pace = spot.pace, spot.pace.String()
	_, release, err := awake(t.Idle, end.Host.Virtual())
	if err != nil {
		return err
	}
	defer release()
	var window hostWindow
	look := func(which int) func() {
		return func() { end.Counters[which] = window.read(c.product.Name, which) }
	}
	rig, err := loadgen.New(t.Config, sys.Dial, loadgen.Options{
		Setup: spot.setup, Clock: clock, Origin: j.Origin, Hand: j.Hand,
		BeforeMeasure: look(0), AfterMeasure: look(1),
	})
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, rig.Abort)()
	go func() {
		for abort := range j.Stops() {
			if abort {
				rig.Abort()
			} else {
				rig.Stop()
			}
		}
	}()
	spot.apply()
	limitMemory()
	res, err := rig.Run()
	if err != nil {
		return err
	}
	res.Run.Rig.RealTime = spot.realTime.Load()
	return j.End(end, res)
}

// serversHere is how many of the nodes run on this host.
func (c *command) serversHere(hosts []string) int {
	if members := c.roster.Members(); members != nil {
		all := hosts
		hosts = nil
		for _, id := range members {
			hosts = append(hosts, all[id-1])
		}
	}
	if c.topology == "netns" {
		return len(hosts) // their addresses are in other namespaces of this host
	}
	return localServers(hosts)
}
