package run

import (
	"context"
	"time"

	"raftrig/internal/host/cputime"
	"raftrig/internal/host/hostlock"
	"raftrig/internal/run/join"
	"raftrig/loadgen"
	"raftrig/record"
)

// Join sends this client's part of the load of another client's run. That client has started this
// one with an invitation, supplies the knobs, and checks and writes the run. usage is the error
// in this client's own command line, if any, which the first client reports.
func Join(ctx context.Context, o Options, invitation string, usage error) error {
	clock := loadgen.NewSystemClock()
	joined, err := join.Join(ctx, invitation, join.Program(), cputime.Boot(), clock, usage)
	if err != nil {
		return err
	}
	r := New(o)
	if err = r.prepareJoined(ctx, joined.Task); err == nil {
		err = r.measureJoined(ctx, joined, clock)
	}
	r.Close()
	if err != nil {
		joined.Refuse(err) // it has no effect if the run is over
	}
	return err
}

// prepareJoined is the part of the preparation that every client needs.
func (r *Run) prepareJoined(ctx context.Context, task join.Task) (err error) {
	r.knobs.Config, r.knobs.WantPace, r.knobs.WantIdle, r.clients.beside = task.Config, task.Pace, task.Idle, task.Beside
	r.settling.spare, r.knobs.Warmup = task.Config.SpareWarmup, task.Config.Warmup-task.Config.SpareWarmup
	if task.Boot != cputime.Boot() { // otherwise the first client holds this host's lock
		unlock, err := hostlock.Share(r.options.LockDir)
		if err != nil {
			return err
		}
		r.onClose(unlock)
	}
	if check := r.target.Product.Check; check != nil {
		if err := check(task.Config); err != nil {
			return err
		}
	}
	if r.hosts, err = r.target.Hosts(ctx); err != nil {
		return err
	}
	if err := r.connect(ctx); err != nil {
		return err
	}
	if err := r.reserve(ctx, func(string) {}); err != nil {
		return err
	}
	if err := r.findEmulation(ctx); err != nil {
		return err
	}
	r.base.Environment = record.HostEnvironment()
	return r.placeLanes(ctx)
}

func (r *Run) measureJoined(ctx context.Context, joined *join.Joined, clock loadgen.Clock) error {
	ending := join.Ending{Host: r.base.Environment, Pace: r.placement.Pace.String()}
	var here localHost
	read := func(end int) func() { return func() { ending.Counters[end] = here.read(r.product, end) } }
	rig, err := loadgen.New(r.load(), r.cluster.System.Dial, loadgen.Options{
		Setup: r.setUpLane, Clock: clock, Origin: joined.Origin, Hand: joined.Hand,
		BeforeMeasure: read(opening), AfterMeasure: read(closing),
	})
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, rig.Abort)()
	go joined.AwaitWarmup(func(at time.Duration) { rig.EndWarmup(at) })
	go func() {
		for abort := range joined.Stops() {
			if abort {
				rig.Abort()
			} else {
				rig.Stop()
			}
		}
	}()
	r.placement.ConfineProcess()
	limitMemory()
	res, err := rig.Run()
	if err != nil {
		return err
	}
	res.Run.Rig.RealTime, ending.Counters = r.placement.RealTime(), placeLocal(ending.Counters, &res.Run)
	return joined.End(ending, res)
}
