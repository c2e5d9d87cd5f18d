package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/liveness"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/study/search"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/internal/workload"
	"raftrig/record"
)

// probe starts a cluster to learn what the product and the hosts allow, and completes the Space.
func probe(ctx context.Context, s *search.Search, subject *study.Subject, kinds []fault.Kind) error {
	options := subject.Options()
	var servers spec.Servers
	offered := subject.Durabilities(ctx)
	if !options.Has(option.DURABLE) && !stock(options) && len(offered) != 1 { // as faults does
		servers.Durable.Set(record.Written)
	}
	var nodes []engine.Node
	var lacks map[fault.Kind]string
	var fixedLeader bool
	err := subject.Fresh(ctx, servers, func() (err error) {
		if nodes, err = subject.Nodes(ctx); err == nil {
			lacks, err = subject.Lacks(ctx, kinds)
		}
		if err == nil && slices.Contains(kinds, fault.Transfer) {
			fixedLeader = lacks[fault.Transfer] != "" || refusesTransfer(ctx, subject, nodes)
			delete(lacks, fault.Transfer)
		}
		return err
	})
	if err != nil {
		return err
	}
	node := nodes[max(0, slices.IndexFunc(nodes, func(n engine.Node) bool { return n.Leads }))]
	nonVoters := options.Int(option.NON_VOTERS)
	space := &s.Space
	space.Nodes, space.Durable, space.Hosts = len(nodes)-nonVoters, node.Durable, inventory.MaxNodes-nonVoters
	if len(offered) == 1 { // the nodes need not report it
		space.Durable = cmp.Or(space.Durable, offered[0])
	}
	if spares, err := strconv.Atoi(options.Text(option.SPARES)); err == nil || options.Text(option.TRANSPORT) == inventory.TransportSSH {
		space.Hosts = space.Nodes + spares
	}
	space.Watches = study.Workload(options) == workload.Kubernetes
	if space.Election = electionTimeout(nodes); space.Election <= 0 {
		space.Election, _ = time.ParseDuration(options.OrDefault(option.ELECTION_TIMEOUT))
	}
	for _, part := range typed.List(subject.Options().Text(option.SIZE)) {
		text, _, _ := strings.Cut(part, ":")
		size, _ := typed.Size(text) // the client has checked it
		space.ValueBytes = max(space.ValueBytes, int(size))
	}
	s.Excluded = map[fault.Kind]string{}
	for _, kind := range kinds {
		switch why := lacks[kind]; {
		case why != "":
			s.Excluded[kind] = "requires " + why
		case kind == fault.Transfer && fixedLeader:
			s.Excluded[kind] = "the product cannot transfer its leadership"
		case kind.ChangesMembers() && (subject.FixedMembers(ctx) || node.Leads && len(node.Voters) == 0):
			s.Excluded[kind] = "the product cannot change its members"
		case node.Groups != nil && (kind.ChangesMembers() || kind == fault.Transfer || kind == fault.Return):
			s.Excluded[kind] = "requires one Raft group"
		case space.Excludes(kind) != "":
			s.Excluded[kind] = space.Excludes(kind)
		default:
			space.Kinds = append(space.Kinds, kind)
		}
	}
	if space.Kinds == nil {
		err := option.About(option.ONLY, fmt.Errorf("ONLY: none of these faults can be injected (%s: %s): select other kinds", kinds[0], s.Excluded[kinds[0]]))
		if lacks[kinds[0]] == "" { // otherwise the host is the cause
			err = exit.Usagef("%w", err)
		}
		return err
	}
	return nil
}

// refusesTransfer tries one, for a product that does not declare NO_TRANSFER.
func refusesTransfer(ctx context.Context, subject *study.Subject, nodes []engine.Node) bool {
	to := nodes[max(0, slices.IndexFunc(nodes, func(n engine.Node) bool { return !n.Leads }))].Node
	err := subject.Make(ctx, "transfer-leader", option.TO.To(to))
	return errors.Is(err, errors.ErrUnsupported)
}

// electionTimeout returns what the nodes report, or 0.
func electionTimeout(nodes []engine.Node) (timeout time.Duration) {
	for _, n := range nodes {
		if d := liveness.ElectionTimeout(n.Settings[record.ElectionTimeout]); d > 0 && (timeout == 0 || n.Leads) {
			timeout = d
		}
	}
	return timeout
}
