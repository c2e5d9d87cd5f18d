package option

import (
	"flag"
	"io"
	"slices"
	"strings"
	"sync"

	"raftrig/internal/option/knobs"
	"raftrig/internal/text/typed/typedflag"
)

// Load has the client's knobs and FLAGS. A knob is a flag of the client, which gives it its type,
// default and help. It requires a row only if Go reads it, or if not every run does.
var (
	Load = &Group{Title: "Load", PerCall: true}

	// ownWindows are the commands whose runs have windows of their own.
	ownWindows = on("demo", "calm", "compare", "choose", "figures", "reproduce")

	MODE = Load.text(Option{Name: "MODE", PerRun: true, Commands: on("ab", "tune", "client", "power", "calibrate")})
	// A RATE or SIZE that was stored for benchmarks must not load a cluster that diagnose watches, nor
	// change the question that choose answers.
	RATE = Load.text(Option{Name: "RATE", PerRun: true, Commands: on("compare", "choose", "operations", "stall", "ab", "tune", "predict", "client", "diagnose", "faults", "power", "figures", "calibrate"), OwnWith: on("choose", "diagnose"),
		Defaults: []Default{{"2k", on("compare", "predict")}, {"500", on("faults")}, {"50", on("diagnose")}}})
	SIZE    = Load.text(Option{Name: "SIZE", ClientChecks: true, Commands: with(loading, "java-client", "diagnose"), OwnWith: on("diagnose")})
	FOREIGN = Load.boolean(Option{Name: "FOREIGN", Commands: with(loading, "status", "cleanup", "diagnose"), LineOnly: true})
	THREADS = Load.number(Option{Name: "THREADS", PerRun: true, Commands: on("agree", "stall", "ab", "tune", "predict", "client", "power", "calibrate"), OwnWith: on("predict")})
	SEED    = Load.text(Option{Name: "SEED", PerRun: true, Commands: on("sweep", "power", "ab", "tune", "client", "faults", "calibrate")})
	HDR_OUT = Load.text(Option{Name: "HDR_OUT", PerRun: true, Commands: on("ab", "client", "power", "calibrate")})
	OUT     = Load.text(Option{Name: "OUT", PerRun: true,
		Commands: on("sweep", "edge", "ab", "tune", "client", "diagnose", "agree", "stall", "faults", "power", "calibrate", "verify", "pull", "timeline")})
	WARMUP  = Load.duration(Option{Name: "WARMUP", OwnWith: ownWindows, Defaults: []Default{{"3s", on("demo", "calm")}, {"1s", on("compare")}}})
	MEASURE = Load.duration(Option{Name: "MEASURE", Commands: with(loading, "diagnose"), OwnWith: ownWindows, Defaults: []Default{{"15s", on("demo", "calm")}, {"10s", on("compare")}}})
	INSPECT = Load.boolean(Option{Name: "INSPECT", Commands: with(loading, "verify")})
	SLO     = Load.text(Option{Name: "SLO"})

	ARRIVAL       = Load.text(Option{Name: "ARRIVAL", Defaults: []Default{{"poisson", on("compare")}}})
	CHECK_READS   = Load.text(Option{Name: "CHECK_READS", ClientChecks: true})
	CONSISTENCY   = Load.text(Option{Name: "CONSISTENCY", ClientChecks: true})
	FAULTS        = Load.text(Option{Name: "FAULTS", ClientChecks: true, Refusals: faultsRefusals})
	HISTORY       = Load.text(Option{Name: "HISTORY"})
	IDLE          = Load.text(Option{Name: "IDLE"})
	KEY_DIST      = Load.text(Option{Name: "KEY_DIST", ClientChecks: true})
	PACE          = Load.text(Option{Name: "PACE"})
	READ_FROM     = Load.text(Option{Name: "READ_FROM", ClientChecks: true, Requires: readFromRequirement})
	READS         = Load.text(Option{Name: "READS", ClientChecks: true})
	WARM_JIT      = Load.text(Option{Name: "WARM_JIT"})
	ACTIVE_GROUPS = Load.number(Option{Name: "ACTIVE_GROUPS"})
	BURST         = Load.number(Option{Name: "BURST"})
	CONNS         = Load.number(Option{Name: "CONNS", ClientChecks: true})
	KEYS          = Load.number(Option{Name: "KEYS", ClientChecks: true})
	LANES         = Load.number(Option{Name: "LANES"})
	LEADER        = Load.number(Option{Name: "LEADER", ClientChecks: true})
	MAX_INFLIGHT  = Load.number(Option{Name: "MAX_INFLIGHT"})
	DEGRADED      = Load.boolean(Option{Name: "DEGRADED"})
	PRELOAD       = Load.boolean(Option{Name: "PRELOAD", ClientChecks: true})
	DRAIN_TIMEOUT = Load.duration(Option{Name: "DRAIN_TIMEOUT"})

	FLAGS = Load.text(Option{Name: "FLAGS", ClientChecks: true, Type: Words, Commands: loading,
		Help: "further client flags, such as the verdict's limits: '-max-lag-p99 0.2'; split at spaces"})
)

// IsKnob reports whether the option is a flag of the products' clients.
func IsKnob(name string) bool { return knobFlags().Lookup(knobs.Flag(name)) != nil }

// knobFlags are never set.
var knobFlags = sync.OnceValue(knobs.Flags)

// withKnobs returns a row for each flag of the client, which also parses its values, and then the other rows.
func withKnobs(rows []Option) (all []Option) {
	knobs.Flags().VisitAll(func(f *flag.Flag) {
		o := Option{Name: strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))}
		if i := slices.IndexFunc(rows, func(row Option) bool { return row.Name == o.Name }); i >= 0 {
			o = rows[i]
			rows = slices.Delete(rows, i, i+1)
		}
		if o.Commands == nil {
			o.Commands = loading
		}
		if !slices.Contains([]string{"0", "0s", "false"}, f.DefValue) {
			o.Default = f.DefValue
		}
		kind, help := flag.UnquoteUsage(f)
		o.Help, o.Type = help, Type{knobType(kind), func(value string) (string, error) { return value, readKnob(o.Name, value).err }}
		all = append(all, o)
	})
	return append(all, rows...)
}

// knobValue is what the client makes of a knob's value.
type knobValue struct {
	isDefault bool
	err       error
}

// knobValues caches a knobValue by Var. Reading one declares all of the client's flags, and a plan
// reads its knobs many times for each run.
var knobValues sync.Map

func readKnob(name, value string) knobValue {
	if known, ok := knobValues.Load(Var{name, value}); ok {
		return known.(knobValue)
	}
	set := knobs.Flags()
	set.SetOutput(io.Discard) // the client warns of ambiguous values
	f := set.Lookup(knobs.Flag(name))
	err := typedflag.Set(set, f.Name, name, value)
	read := knobValue{f.DefValue != "" && f.Value.String() == f.DefValue, err} // a flag.Func shows no value
	knobValues.Store(Var{name, value}, read)
	return read
}

func knobType(placeholder string) string {
	switch placeholder {
	case "":
		return Boolean.Name
	case "int", "uint", "keys", "node":
		return Number.Name
	case "string", "value":
		return Text.Name
	}
	return strings.ToLower(placeholder)
}
