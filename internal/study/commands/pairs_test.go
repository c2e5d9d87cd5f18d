package commands

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/dev/pairs"
	"raftrig/internal/option"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig"
)

// pairPlans are the command lines through which TestPairs sends every pair of features.
var pairPlans = map[string]string{
	"client":         "client slow MODE=open RATE=500 REPEATS=3",
	"sweep":          "sweep slow RATES=200,400",
	"edge":           "edge slow",
	"agree":          "agree slow",
	"ab":             "ab slow B=stock PAIRS=7 MODE=open RATE=500",
	"tune":           "tune slow TRY=LIMIT=500,2000 PAIRS=7 RUNS=4 MODE=closed QUICK=1",
	"faults":         "faults slow",
	"compare":        "compare PRODUCTS=slow RATE=500",
	"compare-rates":  "compare PRODUCTS=slow RATES=200,400",
	"compare-groups": "compare PRODUCTS=slow RATE=500 RAFT_GROUPS=1,8",
	"choose":         "choose PRODUCTS=slow SLO=p99<5ms QUICK=1",
	"choose-rate":    "choose PRODUCTS=slow SLO=p99<5ms RATE=500",
	"operations":     "operations PRODUCTS=slow ONLY=replace-follower",
	"reproduce":      "reproduce PRODUCTS=slow SCALE=0.002 POINTS=2 ONLY=closed,sweep",
}

// plantedP50US is the latency of every run, so any other p50 in an output is a wrong one.
const plantedP50US = 1700

// pairRun is a run with the options that its client and its servers were given.
type pairRun struct {
	kind    string
	options option.Set
}

// pairExecutor notes each run's options as the real executor combines them.
type pairExecutor struct {
	*fakeExecutor
	runs *[]pairRun
}

func (x pairExecutor) Measure(ctx context.Context, job study.Job, ready func([]engine.Node) error) (study.Result, error) {
	options := x.Options().With(x.optionsOf(job)...)
	if job.Script != nil {
		options = options.With(option.FAULTS.Is(job.Script(3)))
	}
	*x.runs = append(*x.runs, pairRun{job.Kind, options})
	x.planted = []string{fmt.Sprint("P50=", plantedP50US)}
	return x.fakeExecutor.Measure(ctx, job, ready)
}

// pairLab makes records that show its features.
type pairLab struct {
	*lab
	features pairs.Set
	runs     []pairRun
}

func newPairLab(t *testing.T, command string, features pairs.Set) *pairLab {
	l := &pairLab{lab: newLab(t), features: features}
	l.running = slices.Contains([]string{"client", "sweep", "edge", "agree"}, command)
	l.further = []engine.Node{{Node: 3, Durable: record.Synced, Err: os.ErrNotExist}}
	l.edit = func(job study.Job, run *record.Run) { l.describe(job, run, l.runs[len(l.runs)-1].options) }
	return l
}

func (l *pairLab) describe(job study.Job, run *record.Run, options option.Set) {
	passed := record.Property{Result: record.Passed}
	run.Proof = record.Proof{State: record.Held, Writes: passed, Replicas: passed, History: passed}
	run.Hosts, run.Environment.CoresAllowed = []record.HostShare{{Cores: 8, Idle: 0.6}}, 8
	run.Cluster.Durable, run.Cluster.Foreign = record.Synced, l.features.Has(pairs.Existing)
	run.Cluster.Nodes = slices.Repeat(run.Cluster.Nodes[:1], 3)
	for i := range run.Cluster.Nodes {
		node := &run.Cluster.Nodes[i]
		node.ID, node.Cost = i+1, &record.Cost{CPUS: run.MeasuredS / 2, MemoryBytes: 50 << 20, Flushes: 1000, WrittenBytes: 4 << 20}
		if slices.Contains(job.Down, node.ID) {
			node.Err, node.Cost, run.Cluster.LeaderAfter = "refused", nil, 2
		}
	}
	if groups := option.GroupCounts(options)[0]; groups > 1 {
		run.Knobs.Groups, run.Groups = groups, &record.GroupsSeen{}
	}
	if options.Has(option.READS) {
		reads := int64(pairs.ReadShare * float64(run.Measured.OK))
		run.Knobs.Reads, run.Knobs.Consistency = pairs.ReadShare, "linearizable"
		run.Kinds = map[string]record.Kind{"reads": {OK: reads, Latency: run.Latency}, "writes": {OK: run.Measured.OK - reads, Latency: run.Latency}}
	}
	if l.features.Has(pairs.Zones) || l.features.Has(pairs.Disk) {
		run.Conditions = &record.Conditions{}
	}
	if l.features.Has(pairs.Zones) {
		run.Conditions.NodeZones, run.Conditions.RTTUS = strings.Split(pairs.ZoneNames, ","), []float64{400}
	}
	if l.features.Has(pairs.Disk) {
		run.Conditions.SyncUS, run.Conditions.Disk = []float64{700}, &record.DiskLimits{IOPS: pairs.DiskIOPS}
	}
	if l.features.Has(pairs.Clients) {
		run.Knobs.Clients = pairs.ClientCount
	}
	if l.features.Has(pairs.SSH) {
		run.Cluster.Topology = "multi_az"
	}
	if l.features.Has(pairs.Netns) {
		run.Cluster.Topology, run.Cluster.Emulated = "netns", true
	}
}

func (l *pairLab) run(words []string) outcome {
	var stdout, stderr strings.Builder
	status := runLine(l.Context(), l.root, words, &stdout, &stderr, func(eng *engine.Engine) study.Executor {
		return pairExecutor{&fakeExecutor{Engine: eng, lab: l.lab}, &l.runs}
	})
	return outcome{l.T, status, stdout.String(), stderr.String()}
}

// passedOn are the features whose options a plan passes to its runs. raftrig applies the conditions
// and chooses the hosts before a plan begins, which TestPairs in test covers.
var passedOn = pairs.Set{pairs.SLO, pairs.Reads, pairs.Groups, pairs.Apply, pairs.Faults, pairs.Clients}

// refusedByTable reports whether raftrig refuses the options before it calls the plan.
func refusedByTable(command string, words []string) bool {
	problems, err := option.Selection{Commands: []string{command}}.Check(option.ParseVars(words))
	options := option.Set{}.With(words...).For(command)
	return problems != nil || cmp.Or(err, options.CheckRefusals()) != nil
}

// Every plan runs to its end with every pair of features, and in every format.
func TestPairs(t *testing.T) {
	for _, c := range option.Comparisons {
		if pairPlans[c.Name] == "" {
			t.Errorf("add a command line for %s to pairPlans", c.Name)
		}
	}
	for name, line := range pairPlans {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			words := func(features pairs.Set) []string { return slices.Concat(strings.Fields(line), features.Options()) }
			taken := map[string]bool{}
			for _, pair := range pairs.All.Pairs() {
				taken[pair.String()] = !pair.Has(pairs.SSH, pairs.Netns) && takes(t, words(pair), pair)
			}
			combinations := pairs.Cover(pairsSeed, 5, func(s pairs.Set) bool {
				return !slices.ContainsFunc(s.Pairs(), func(pair pairs.Set) bool { return !taken[pair.String()] })
			})
			if len(combinations) < 3 {
				t.Errorf("it takes only %v", combinations)
			}
			for _, features := range combinations {
				t.Run(features.String(), func(t *testing.T) {
					checkPlan(t, words(features), features)
					checkVerdicts(t, name, words(features), features)
				})
			}
		})
	}
}

// pairsSeed decides which features meet in one plan.
const pairsSeed = 1

// takes reports whether a plan reaches its first run. If not, it must have started nothing.
func takes(t *testing.T, words []string, features pairs.Set) bool {
	if refusedByTable(words[0], features.Options()) {
		return false
	}
	l := newPairLab(t, words[0], features)
	l.before = func(string, study.Job) error { return engine.ErrInterrupted }
	got := l.run(words)
	if l.runs == nil && (got.status != exit.Usage || l.starts > 0) {
		t.Errorf("%q: status %d after %d clusters and no run: %s", words, got.status, l.starts, got.stderr)
	}
	return l.runs != nil
}

func checkPlan(t *testing.T, words []string, features pairs.Set) {
	command := words[0]
	l := newPairLab(t, command, features)
	text := l.run(append(words, "FORMAT=text"))
	if text.status == exit.Failure || text.status == exit.Usage {
		t.Fatalf("status %d after %d runs:\n%s%s", text.status, len(l.runs), text.stdout, text.stderr)
	}
	l.checkOptions(command)
	for _, run := range l.runs {
		if err := rig.PrecheckLoad(run.options.For("client")); err != nil {
			t.Errorf("the client would refuse the run %q: %v", run.kind, err)
		}
	}
	markdown := newPairLab(t, command, features).run(append(words, "FORMAT=md"))
	document := newPairLab(t, command, features).run(append(words, "FORMAT=json"))
	for _, other := range []outcome{markdown, document} {
		if other.status != text.status {
			t.Errorf("status %d with FORMAT=text, but %d with another:\n%s", text.status, other.status, other.stderr)
		}
	}
	for _, output := range []string{text.stdout, text.stderr, markdown.stdout} {
		if shares := pairs.ExcessiveShares(output); shares != nil {
			t.Errorf("shares above 100%%: %q", shares)
		}
	}
	checkMedians(t, text.stdout, markdown.stdout, document.stdout)
}

// checkOptions requires each option in every run, except in those that have a reason to differ.
func (l *pairLab) checkOptions(command string) {
	for _, f := range l.features {
		if !passedOn.Has(f) {
			continue
		}
		given := option.ParseVars(pairs.Set{f}.Options())[0]
		var lacking []string
		for _, run := range l.runs {
			if !strings.Contains(run.options.ByName(given.Name), given.Value) {
				lacking = append(lacking, run.kind)
			}
		}
		if len(lacking) == len(l.runs) {
			l.Errorf("no run has %s", given)
			continue
		}
		excused, isExcused := ownValue[command+" "+string(f)]
		for _, kind := range slices.Compact(lacking) {
			if !isExcused || !regexp.MustCompile(excused).MatchString(kind) {
				l.Errorf("the run %q lacks %s", kind, given)
			}
		}
	}
	if l.features.Has(pairs.Repeats) {
		kinds := map[string]int{}
		for _, run := range l.runs {
			kinds[run.options.Text(option.RATE)+run.options.Text(option.THREADS)]++
		}
		if !slices.Contains(slices.Collect(maps.Values(kinds)), pairs.RepeatCount) {
			l.Errorf("no load ran %d times: %v", pairs.RepeatCount, kinds)
		}
	}
}

// ownValue has the runs, by a pattern of their kind, in which a command replaces a feature's option.
var ownValue = map[string]string{
	"choose slo":  "^closed$| idle$", // these only find a first rate, or have no load
	"edge slo":    "^closed$",
	"edge faults": "^closed$",
	"tune slo":    "^light |^crash ", // these check what a gain costs, at another load
}

// checkMedians requires the planted p50 in every key of the JSON document that has one, and then in the other formats.
func checkMedians(t *testing.T, text, markdown, document string) {
	if !json.Valid([]byte(document)) {
		t.Fatalf("no JSON:\n%s", document)
	}
	medians := regexp.MustCompile(`"(?:half_|writes_)?p50_us": ([\d.]+)`).FindAllStringSubmatch(document, -1)
	for _, m := range medians {
		if us, _ := strconv.ParseFloat(m[1], 64); us != plantedP50US && us != 0 {
			t.Errorf("the document has %s", m[0])
		}
	}
	planted := regexp.MustCompile(`\b(1\.70?|1700)\b`)
	inText, inMarkdown := len(planted.FindAllString(text, -1)), len(planted.FindAllString(markdown, -1))
	if inText != inMarkdown || inText == 0 && medians != nil {
		t.Errorf("the p50 stands %d times in JSON, %d times in Markdown and %d times in the text:\n%s\n%s", len(medians), inMarkdown, inText, text, markdown)
	}
}
