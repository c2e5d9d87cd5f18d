package reproduce

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/record"
)

// difference is a setting whose value here is not the reference's.
type difference struct{ name, here, reference string }

// unstated is tuning that the reference does not mention, by its key in a run's identity.
var unstated = []struct{ name, key, off string }{
	{"net.core.busy_poll", "host.busy_poll", "0"},
	{"net.core.busy_read", "host.busy_read", "0"},
	{"interrupt moderation (rx-usecs)", "host.rx-usecs", ""},
	{"CPUs of pinned threads", "server.pin-cpus", "none"},
}

// differences lists how the fleet and the settings differ from the reference's. It reads
// the records, so it also finds what .env or the environment has changed.
func (s *Study) differences() Table {
	t := Table{Title: "Differences from the reference", Rows: [][]string{{"setting", "here", "reference", "products"}}}
	var order []difference
	products, measured := map[difference][]string{}, 0
	for _, p := range s.products {
		if p.Results != nil {
			measured++
		}
		for _, x := range p.steps {
			for _, d := range s.differencesOf(p, x) {
				if products[d] == nil {
					order = append(order, d)
				}
				if !slices.Contains(products[d], p.Name) {
					products[d] = append(products[d], p.Name)
				}
			}
		}
	}
	for _, d := range order {
		which := strings.Join(products[d], " ")
		if len(products[d]) == measured {
			which = "all"
		}
		t.Rows = append(t.Rows, []string{d.name, d.here, d.reference, which})
	}
	t.Notes = []string{"The servers and clients are raftrig's own, built on the same libraries."}
	return t
}

func (s *Study) differencesOf(p *product, x step) (all []difference) {
	run := p.results[x].Run
	if run == nil {
		return nil
	}
	add := func(name string, here, reference any) {
		if d := (difference{name, cmp.Or(fmt.Sprint(here), "unknown"), fmt.Sprint(reference)}); d.here != d.reference {
			all = append(all, d)
		}
	}
	id, full := run.Identity(), Full()
	add("topology", id["topology"], referenceTopology)
	add("nodes", id["nodes"], referenceNodes)
	if !onReferenceMachines(run) {
		add("hosts", fmt.Sprintf("%s, vCPUs: %s", cmp.Or(id["host.machine"], id["host.cpu"], "unknown"), cmp.Or(id["host.cores"], "unknown")), "EC2 "+referenceMachine+", vCPUs: 8")
	}
	add("clients", max(1, len(run.Clients)), 1)
	add("lanes", run.Knobs.Lanes, 1)
	add("round trip between nodes", roundTrip(run), fmt.Sprintf("%d us", referenceRTTUS))
	if x.Part != partStall && run.Cluster.RemoteLeader() != nil {
		add("leader", "outside the client's zone in some runs", "in the client's zone")
	}
	add("durability", id["durable"], record.Memory)
	add("pacing", run.Knobs.Pace, "spin")
	if !p.ref.fixedSize {
		add("request size", run.Knobs.SizeText(), referenceSize)
	}
	add("share of reads", run.Knobs.Reads, 0)
	if p.ref.spins {
		add("SPIN_IDLE", id["server.spin"], 1)
		add("THREADING", id["server.threading"], "dedicated")
	}
	for _, tuning := range unstated {
		if value := id[tuning.key]; value != "" && value != tuning.off {
			add(tuning.name, value, "not stated")
		}
	}
	add("warm-up", s.Warmup, full.Warmup)
	add("window", s.Measure, full.Measure)
	add("rate scale", s.Scale, full.Scale)
	if x.Part == partSweep && s.Points > 0 {
		add("rates per sweep", fmt.Sprintf("at most %d", s.Points), "11 to 16")
	}
	options := p.Subject.Options()
	given := results.Where(s.Given, func(o string) bool { return o != option.CLUSTER.Is(referenceNodes) }) // ZONES implies it
	for _, reference := range append(option.Clear(option.MAX_INFLIGHT), p.ref.options...) {
		if k := option.Named(reference.Name); !options.Given(k) && p.overrides(k) && options.Text(k) != reference.Value {
			given = append(given, options.Get(k).String()) // from .env or the environment
		}
	}
	shown := results.Map(option.ParseVars(given), func(v option.Var) string { return v.Name + "=" + v.Label(p.Subject.Product) })
	add("options", cmp.Or(strings.Join(shown, " "), "none"), "none")
	return all
}

func onReferenceMachines(run *record.Run) bool {
	return strings.HasSuffix(run.Environment.Virtualization, referenceMachine) && !slices.ContainsFunc(run.Cluster.Nodes, func(n record.Node) bool {
		return n.Host == nil || !strings.HasSuffix(n.Host.Virtualization, referenceMachine)
	})
}

// roundTrip is the median over all pairs of nodes.
func roundTrip(run *record.Run) string {
	var medians []float64
	if rtt := run.Cluster.RTT; rtt != nil {
		medians = results.Map(rtt.Pairs, func(pair record.RTTPair) float64 { return pair.P50US })
	} else if run.Conditions != nil {
		medians = run.Conditions.MeasuredRTTUS
	}
	if len(medians) == 0 {
		return "unknown: run node-rtt first"
	}
	return fmt.Sprintf("%.0f us", results.Median(medians))
}
