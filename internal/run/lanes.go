package run

import (
	"raftrig/internal/host/cpuidle"
	"raftrig/internal/option/knobs"
	"raftrig/internal/run/join"
	"raftrig/internal/run/placement"
	"raftrig/internal/system/lanethread"
	"raftrig/record"
)

// lanes is how the threads of this client's lanes run on its host.
type lanes struct {
	placement  *placement.Placement
	idlePolicy string // of the host's CPUs, for the record
	anyThread  bool   // the client lets a lane move between threads
}

// placeLanes chooses the lanes' cores and sets the knobs' pacing. It also sets the CPUs' idle policy
// for the rest of the run. hostShare is this client's place among those on its host.
func placeLanes(k *knobs.Knobs, conn *connection, hostShare join.Beside, emulated, virtualHost bool, cleanups *cleanupStack) (*lanes, error) {
	urgent := placement.IsUrgent(k.Config, emulated, k.Faults != "")
	chosen := placement.Choose(k.WantPace, urgent, k.Lanes/max(1, k.Clients), conn.target.ServersHere(conn.hosts), hostShare)
	k.Pace = chosen.Pace
	idlePolicy, release, err := cpuidle.Set(k.WantIdle, virtualHost)
	if err != nil {
		return nil, err
	}
	cleanups.add(release)
	return &lanes{placement: chosen, idlePolicy: idlePolicy, anyThread: conn.can.AnyThread}, nil
}

// setUp prepares the calling thread for a lane.
func (l *lanes) setUp(lane int) error {
	if l.anyThread {
		lanethread.AllowMoves()
	}
	return l.placement.SetUpLane(lane)
}

// annotate records whether a lane has real-time priority, which is known only once they are set up.
func (l *lanes) annotate(run *record.Run) { run.Rig.RealTime = l.placement.RealTime() }
