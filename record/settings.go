package record

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Scope is a set of roles that a setting has in a comparison.
type Scope uint

// A setting has one of the first seven roles, and any of the others.
const (
	SplitsHosts   Scope = 1 << iota // runs that differ are from different fleets
	SplitsTables                    // they share no table
	SplitsCharts                    // they share a table, but no chart
	SplitsRanks                     // they share a chart, but are not ranked together
	SplitsRows                      // they are ranked together, each under its own label
	SplitsRepeats                   // they share a label, but no median
	FollowsLoad                     // they are repeats, because the rig adapts the setting

	OfSubject // it is the same in all of a plan's runs of one product
	OfServers // it is fixed when the servers start
	// Variation marks a setting that plain runs lack. Every output names it, and no model or published figure covers it.
	Variation
)

// setting is one thing that a run depends on.
type setting struct {
	// option sets it, and key names it in an Identity. Either may be empty. The key of one of
	// the Groups stands for its members that are not declared themselves.
	option, key string
	scope       Scope
	// read returns its value, or a zero value if it has none. It is nil if hosts or servers report it.
	read func(*Run) any
	// given returns the option's value, where that differs.
	given func(*Run) any
}

// optionValue returns the value of the option that asks for the setting of a run, or "".
func (s setting) optionValue(r *Run) string {
	if s.given != nil {
		return settingText(s.given(r))
	}
	return settingText(s.read(r))
}

// settings are all of them.
var settings = func() []setting {
	all := slices.Clone(established)
	for _, s := range variations {
		s.scope |= Variation
		all = append(all, s)
	}
	return all
}()

// established are the settings that outputs describe in words of their own. They are in the order of
// Columns, which released files depend on. A new setting is one of the variations.
var established = []setting{
	{"MODE", "", 0, func(r *Run) any { return r.Knobs.Mode }, nil},
	{"THREADS", "", 0, func(r *Run) any { return r.Knobs.Threads }, nil},
	{"RATE", "client.ramp", SplitsRows, func(r *Run) any { return when(r.Knobs.RampTo > 0, r.Knobs.RateText()) }, func(r *Run) any { return when(r.Knobs.Rate > 0, r.Knobs.RateText()) }},
	{"BURST", "burst", SplitsRows, func(r *Run) any { return r.Knobs.Burst }, nil},
	{"ARRIVAL", "arrival", SplitsRows, func(r *Run) any { return r.Knobs.Arrival }, nil},
	{"MAX_INFLIGHT", "max_inflight", FollowsLoad, func(r *Run) any { return r.Knobs.MaxInflight }, nil},
	{"WARMUP", "warmup_s", FollowsLoad, func(r *Run) any { return fmt.Sprint(r.askedWarmupS()) }, func(r *Run) any { return secondsText(r.askedWarmupS()) }},
	{"WARM_JIT", "", 0, func(r *Run) any {
		return when(r.awaited() || r.JIT != nil && (r.JIT.WarmupS > 0 || r.JIT.Continued), 1)
	}, nil},
	{"MEASURE", "", 0, func(r *Run) any { return secondsText(r.Knobs.MeasureS) }, nil},
	{"DRAIN_TIMEOUT", "", 0, func(r *Run) any { return secondsText(r.Knobs.DrainTimeoutS) }, nil},
	{"PACE", "pace", SplitsCharts, func(r *Run) any { return r.Knobs.Pace }, nil},
	{"IDLE", "idle", SplitsTables, func(r *Run) any { return r.Knobs.Idle }, nil},
	{"WORKLOAD", workloadName, SplitsTables, func(r *Run) any { return r.Knobs.Workload }, nil},
	{"SIZE", "size", SplitsRanks, func(r *Run) any { return r.Knobs.SizeText() }, nil},
	{"KEYS", "keys", SplitsRanks, func(r *Run) any { return r.Knobs.Keys }, nil},
	// A client without keys records "uniform", and refuses the option.
	{"KEY_DIST", "key_dist", SplitsRanks, func(r *Run) any { return r.Knobs.KeyDist }, func(r *Run) any { return when(r.Knobs.KeyDist != "uniform", r.Knobs.KeyDist) }},
	{"PRELOAD", "client.preload", SplitsRanks, func(r *Run) any { return when(r.Knobs.Preload, 1) }, nil},
	// A fault script adds reads unless READS=0 is given.
	{"READS", "reads", SplitsTables, func(r *Run) any { return r.Knobs.Reads }, func(r *Run) any { return when(r.Knobs.Reads > 0 || r.Script != "", fmt.Sprint(r.Knobs.Reads)) }},
	{"CONSISTENCY", "consistency", SplitsTables, func(r *Run) any { return r.Knobs.Consistency }, nil},
	{"READ_FROM", readFromName, SplitsTables, func(r *Run) any { return r.Knobs.ReadFrom }, nil},
	{"RAFT_GROUPS", "client.raft_groups", SplitsTables, func(r *Run) any { return r.Knobs.Groups }, nil},
	{"ACTIVE_GROUPS", "client.active_groups", SplitsTables, func(r *Run) any { return r.Knobs.ActiveGroups }, nil},
	{"HISTORY", "history", SplitsRepeats, func(r *Run) any { return r.Knobs.History }, nil},
	{"CHECK_READS", "client.check_reads", SplitsRepeats, func(r *Run) any { return r.Knobs.CheckReads }, nil},
	{"LANES", "lanes", SplitsCharts, func(r *Run) any { return fmt.Sprint(r.Knobs.Lanes) }, func(r *Run) any { return r.Knobs.Lanes / max(1, r.Knobs.Clients) }},
	{"CLIENTS", "clients", SplitsTables, func(r *Run) any { return r.Knobs.Clients }, func(r *Run) any { return max(1, r.Knobs.Clients) }},
	{"CONNS", "conns", FollowsLoad, func(r *Run) any { return r.Connections() }, func(r *Run) any { return r.Knobs.Conns }},
	// Only conditions put the nodes at different distances. LEADER=0 accepts any node.
	{"LEADER", leaderName, SplitsRows, func(r *Run) any { return when(r.Conditions != nil, r.Knobs.Leader) }, func(r *Run) any {
		return when(max(r.Knobs.Leader, r.Cluster.LeaderBefore) > 1, fmt.Sprint(r.Knobs.Leader))
	}},
	{"SEED", "", 0, func(r *Run) any { return r.Knobs.Seed }, nil},
	{"SLO", "", 0, func(r *Run) any { return cmp.Or(r.SLO, new(Objective)).SLO }, nil},
	{"FAULTS", "client.faults", SplitsRepeats, func(r *Run) any { return r.Script }, nil},
	{"", "client.requests", SplitsRows, func(r *Run) any { return when(r.Rig.Library, "by a client library") }, nil},
	{key: "client", scope: SplitsRows},
	{"CLUSTER", "nodes", SplitsHosts | OfServers, (*Run).nodesText, func(r *Run) any { return len(r.Cluster.Voters()) }},
	{"NON_VOTERS", "", 0, func(r *Run) any { return len(r.Cluster.NonVoters()) }, nil},
	{"SPARES", "", 0, func(r *Run) any { return max(0, r.Cluster.Addresses-len(r.Cluster.Nodes)) }, nil},
	{"CONDITIONS", "topology", SplitsTables | OfSubject, (*Run).topologyText, func(r *Run) any { return cmp.Or(r.Conditions, new(Conditions)).Preset }},
	// The kernel changes between sittings, and the data's file system with the product.
	{key: "host", scope: SplitsCharts | OfServers},
	{key: "host.cpu", scope: SplitsHosts | OfServers},
	{key: "host.machine", scope: SplitsHosts | OfServers},
	{key: "host.cores", scope: SplitsHosts | OfServers},
	{key: "host.cores_allowed", scope: SplitsHosts | OfServers},
	{"", "host.syncs", SplitsTables, func(r *Run) any { return when(r.Cluster.SyncsInMemory, "in memory") }, nil},
	{"DURABLE", "durable", SplitsTables | OfServers, func(r *Run) any { return r.Cluster.Durable }, nil},
	{"", "version", SplitsRows | OfSubject, func(r *Run) any { return r.Cluster.Versions[r.Product] }, nil},
	{key: "program", scope: SplitsRepeats | OfSubject | OfServers},
	{"", ExistingCluster, SplitsRows | OfSubject | OfServers, func(r *Run) any { return r.Cluster.Fingerprint() }, nil},
	{key: "server", scope: SplitsRows | OfServers},
	{option: "FRONTEND", key: frontendName, scope: SplitsRanks | OfServers},
	{option: "PROFILE", key: profileName, scope: SplitsRanks | OfServers},
	{option: "ELECTION_TIMEOUT", key: "server." + ElectionTimeout, scope: SplitsRows | OfServers},
	{key: "build", scope: SplitsRepeats | OfServers},
}

func when(set bool, value any) any {
	if !set {
		return ""
	}
	return value
}

func secondsText(s float64) string { return microseconds(s * 1e6).String() }

func settingText(value any) string { return fmt.Sprint(when(!reflect.ValueOf(value).IsZero(), value)) }

// ScopeOf returns the roles of a name in an Identity.
func ScopeOf(name string) Scope {
	group, _, _ := strings.Cut(name, ".")
	return cmp.Or(scopes[name], scopes[group])
}

// ScopeOfOption returns the roles of the setting that an option selects, or 0 if records lack it.
func ScopeOfOption(name string) Scope {
	if i := slices.IndexFunc(settings, func(s setting) bool { return s.option == name }); i >= 0 {
		return settings[i].scope
	}
	return 0
}

// In returns the values whose settings have any of the roles.
func (id Identity) In(scope Scope) Identity {
	part := Identity{}
	for name, value := range id {
		if ScopeOf(name)&scope != 0 {
			part[name] = value
		}
	}
	return part
}

// Options returns the NAME=value options that ask for the run's load, cluster and conditions,
// apart from Knobs.Product and Cluster.Options.
func (r *Run) Options() (options []string) {
	id := r.Identity()
	for _, s := range settings {
		value := id[s.key]
		if s.given != nil || s.read != nil {
			value = s.optionValue(r)
		}
		// ELECTION_TIMEOUT would replace a stock server's own timers.
		if s.option != "" && value != "" && (s.key != profileName || value != Custom) && (s.option != "ELECTION_TIMEOUT" || id.Profile() != Stock) {
			options = append(options, s.option+"="+value)
		}
	}
	if r.Conditions != nil {
		options = append(options, r.Conditions.Options()...)
	}
	return options
}
