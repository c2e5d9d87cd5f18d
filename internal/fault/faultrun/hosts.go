package faultrun

import (
	"context"

	"raftrig/internal/fault"
	"raftrig/internal/system/parallel"
)

// hosts acts on the nodes' processes. It is safe for concurrent use, and its methods block.
type hosts struct {
	maker       fault.Maker
	limits      *limits
	beforeFault func()                      // Options.Before
	formCluster func(context.Context) error // Options.Form
}

// prepareFault lets the caller of the run save what the end of a process would lose.
func (h *hosts) prepareFault() {
	if h.beforeFault != nil {
		h.beforeFault()
	}
}

// form makes the nodes one cluster again, if the product needs that after a restart. A failure needs
// no report, because steady state then does not return, and the polls say why.
func (h *hosts) form(ctx context.Context) {
	if h.formCluster == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, h.limits.operation())
	defer cancel()
	_ = h.formCluster(ctx)
}

// guard has the nodes started again whenever they exit, until release is called. If the host cannot do
// that, release is nil, and the first fault reports what it lacks.
func (h *hosts) guard(ctx context.Context, nodes []int) (release undoFunc) {
	release, _ = h.maker.Begin(ctx, fault.Fault{Kind: fault.Guard, Nodes: nodes})
	return release
}

// restart restarts nodes together, and returns those for which that succeeded.
func (h *hosts) restart(nodes []int) (restarted []int) {
	for i, err := range parallel.Map(nodes, h.restartNode) {
		if err == nil {
			restarted = append(restarted, nodes[i])
		}
	}
	if len(restarted) > 0 {
		h.form(context.Background())
	}
	return restarted
}

func (h *hosts) restartNode(node int) error {
	stopping, cancel := h.limits.operationContext()
	defer cancel()
	start, err := h.maker.Begin(stopping, fault.Fault{Kind: fault.Restart, Nodes: []int{node}})
	if err != nil {
		return err
	}
	starting, cancel := h.limits.operationContext()
	defer cancel()
	return start(starting)
}

// supervisor keeps the cluster running around the faults, as a service manager would: nodes that
// exit are started again, and rejoin. Its methods belong to the loop, and do not block.
type supervisor struct {
	loop    *eventLoop
	hosts   *hosts
	loss    *dataLoss
	running context.Context // ends when the script stops

	releases []undoFunc // of the guards
}

// guard starts to guard the nodes.
func (s *supervisor) guard(nodes []int) {
	s.loop.spawn(func() func() {
		ctx, cancel := s.hosts.limits.operationContext()
		defer cancel()
		release := s.hosts.guard(ctx, nodes)
		return func() { s.adopt(release) }
	})
}

// adopt takes over the result of hosts.guard.
func (s *supervisor) adopt(release undoFunc) {
	if release != nil {
		s.releases = append(s.releases, release)
	}
}

func (s *supervisor) isGuarding() bool { return s.releases != nil }

// release starts to end all guards.
func (s *supervisor) release() {
	releases := s.releases
	s.releases = nil
	s.loop.spawn(func() func() {
		for _, release := range releases {
			_ = release(context.Background())
		}
		return nil
	})
}

// form starts hosts.form.
func (s *supervisor) form() {
	if s.hosts.formCluster == nil {
		return
	}
	ctx := context.Background()
	if s.loss.damaged != nil { // it may wait for those nodes in vain, and must not delay the end
		ctx = s.running
	}
	s.loop.spawn(func() func() {
		s.hosts.form(ctx)
		return nil
	})
}
