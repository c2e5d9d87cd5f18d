package commands

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/option/spec"
	"raftrig/internal/report"
	"raftrig/internal/study"
	"raftrig/internal/study/pagedata"
	"raftrig/record"
)

// groupsLab has servers whose groups each take a thousandth of a core and 1 MiB.
func groupsLab(t *testing.T) *lab {
	l := newLab(t)
	l.edit = func(job study.Job, run *record.Run) {
		groups, _ := strconv.Atoi(strings.Fields(job.Kind)[0])
		for i := range run.Cluster.Nodes {
			run.Cluster.Nodes[i].Cost = &record.Cost{CPUS: run.MeasuredS * float64(groups) / 1000, MemoryBytes: int64(20+groups) << 20, Threads: 9, Files: 10 + 2*groups}
		}
		if groups > 1 {
			run.Knobs.Groups = groups
		}
		if groups > 1 && job.Load.ActiveGroups == spec.Is(1) {
			run.Knobs.ActiveGroups = 1
		}
		script, scripted := job.Load.Faults.Get()
		if !scripted {
			return
		}
		f := record.Fault{Line: script.String(), Nodes: []int{1}, OutageS: 3.5, UndoneAtS: &[2]float64{5, 5}, CaughtUpS: new(1.5)}
		if strings.Contains(f.Line, "restart") {
			f.Nodes, f.CaughtUpS = []int{1, 2, 3}, new(7.5)
		}
		if groups > 1 {
			f.Groups = &record.GroupOutages{Led: groups / 3, MedianS: 2.5, LongestS: 3.5, OthersS: 0.25, OthersAtMostS: 0.761, OtherElections: 2}
		}
		run.Script, run.Faults = f.Line, []record.Fault{f}
	}
	return l
}

func TestCompareAnswersFourQuestionsPerCount(t *testing.T) {
	l := groupsLab(t)
	l.raftrig("compare PRODUCTS=slow,fast RAFT_GROUPS=256,1,16 RATE=500").expect(0,
		`^slow +256 +26 +276 +9 +522$`, `^slow +each +0.1 +1 +0 +2.00$`, `^fast +16 +0.5 .* >20k$`,
		`^fast +1 +3.5 +3.5 +- +- +1.5 +7.5$`, `^fast +256 +2.5 +3.5 +<0.77 +2 +1.5 +7.5$`, `^chart: `)
	first := func(run string) int { return slices.Index(l.made, run) }
	if l.starts != 6 || first("fast 1 idle") > first("slow 16 idle") || first("slow 16 restart") > first("slow 16 ceiling 256") {
		t.Errorf("%d clusters for %q", l.starts, l.made)
	}
	if charts, _ := filepath.Glob(l.path("results/compare/*.svg")); len(charts) != 1 {
		t.Errorf("charts: %v", charts)
	}
}

func TestCompareKeepsWhatAProductCouldDoWithFewerGroups(t *testing.T) {
	l := groupsLab(t)
	l.before = func(product string, job study.Job) error {
		if product == "slow" && strings.HasPrefix(job.Kind, "256 ") {
			return errors.New("12 of 256 groups have no leader")
		}
		return nil
	}
	edit := l.edit
	l.edit = func(job study.Job, run *record.Run) {
		if edit(job, run); job.Kind == "256 active" {
			invalidate(run, "leader")
		}
	}
	l.raftrig("compare PRODUCTS=slow,fast RAFT_GROUPS=16,256 RATE=500 ONLY=idle,active").expect(0,
		`^slow +16 +1.6 `, `^slow +256 +- +- `, `^slow with 256 groups, idle: 12 of 256 groups have no leader`, `!^slow with 256 groups, active`,
		`^fast +256 +0.5! `, `fast with 256 groups is INVALID: active \(leader\)`)
}

func TestCompareResumesWithGroups(t *testing.T) {
	l := groupsLab(t)
	l.before = func(string, study.Job) error {
		if len(l.made) == 3 {
			l.interrupt()
		}
		return nil
	}
	const line = "compare PRODUCTS=slow RAFT_GROUPS=1,16 RATE=500 ONLY=idle,active,failover"
	l.raftrig(line)
	l.before = nil
	if l.raftrig(line).expect(0, `^slow +1 +0.1 `, `^slow +16 +2.5 `); len(l.made) != 6 {
		t.Errorf("runs: %q", l.made)
	}
}

func TestCompareResumesAfterAProductHasFinished(t *testing.T) {
	l := groupsLab(t)
	l.before = func(string, study.Job) error {
		l.interrupt()
		return nil
	}
	const line = "compare PRODUCTS=slow,fast RAFT_GROUPS=16 ONLY=idle"
	l.raftrig(line)
	l.before = nil
	l.raftrig(line).expect(0, `^slow +16 +1.6 `, `^fast +16 +1.6 `)
}

func TestActiveGroupsFitEachCount(t *testing.T) {
	l := groupsLab(t)
	var loads []string
	l.before = func(_ string, job study.Job) error {
		loads = append(loads, job.Load.String())
		return nil
	}
	l.raftrig("compare PRODUCTS=slow RAFT_GROUPS=16,256 ACTIVE_GROUPS=48 RATE=500 ONLY=active").expect(0)
	if len(loads) != 2 || !strings.Contains(loads[0], "ACTIVE_GROUPS=16") || !strings.Contains(loads[1], "ACTIVE_GROUPS=48") {
		t.Errorf("%q", loads)
	}
}

func TestResultsNameTheirGroups(t *testing.T) {
	const groups = `8 Raft groups \(3 active\)`
	for line, want := range map[string]string{
		"sweep slow RATES=500 REPEATS=1": "^Measured with 2 nodes, " + groups + ", ",
		"ab slow B=stock PAIRS=7":        "^nodes: 2, with " + groups + "$",
	} {
		l := newLab(t)
		l.running = strings.HasPrefix(line, "sweep")
		l.edit = func(_ study.Job, run *record.Run) { run.Knobs.Groups, run.Knobs.ActiveGroups = 8, 3 }
		l.raftrig(line+" RAFT_GROUPS=8 ACTIVE_GROUPS=3").expect(0, want)
	}
	groupsLab(t).raftrig("compare PRODUCTS=slow RAFT_GROUPS=1,16 RATE=500 ONLY=active").expect(0, "^nodes: 2$")
}

// The load of such an active run is that of an idle one.
func TestActiveRunAtTheIdleRate(t *testing.T) {
	groupsLab(t).raftrig("compare PRODUCTS=slow RAFT_GROUPS=1,16 ACTIVE_GROUPS=1 RATE=20 ONLY=active").expect(0,
		`^Active groups`, `^slow +1 +0.5`, `^slow +16 +0.5`, `!^Idle groups`)
}

func TestPageHasTheCommandsChartOfGroups(t *testing.T) {
	for line, want := range map[string]bool{"RAFT_GROUPS=1,16 RATE=500 ONLY=idle": true, "RAFT_GROUPS=16 RATES=200,500 REPEATS=1": false} {
		l := groupsLab(t)
		if !want {
			l.edit = func(_ study.Job, run *record.Run) { run.Knobs.Groups = 16 }
		}
		l.raftrig("compare PRODUCTS=slow,fast " + line).expect(0)
		r, err := report.Open(t.Context(), []string{l.path("results")}, report.Options{Features: pagedata.Features{}})
		if err != nil || r.Write(l.path("page.html")) != nil || len(r.Entries) != 1 {
			t.Fatal(line, err)
		}
		page, _ := os.ReadFile(l.path("page.html"))
		for _, text := range []string{"Many Raft groups per node", "Dashed lines are libraries"} { // the lab's products declare no groups of their own
			if strings.Contains(string(page), text) != want {
				t.Errorf("%s: the page has %q: %t", line, text, !want)
			}
		}
	}
}

func TestIdleCPUIsWithoutApply(t *testing.T) {
	l := groupsLab(t)
	edit := l.edit
	l.edit = func(job study.Job, run *record.Run) {
		edit(job, run)
		for i := range run.Cluster.Nodes {
			n := &run.Cluster.Nodes[i]
			n.Apply.CPUS, n.Cost.CPUS = 2, n.Cost.CPUS+2
		}
	}
	l.raftrig("compare PRODUCTS=slow RAFT_GROUPS=16 APPLY=10ms ONLY=idle").expect(0, `^slow +16 +1.6 `)
}

// One group serves at most 1,000 writes/s with 1 ms, so the usual rates would measure an overload or a full host.
func TestDefaultRatesLeaveRoomForApply(t *testing.T) {
	for line, want := range map[string]string{
		"APPLY=1ms ONLY=moderate": "RATE=200", "APPLY=50us ONLY=moderate": "RATE=2000", "APPLY=1ms ONLY=moderate RATE=900": "RATE=900",
		"APPLY=1ms ONLY=active RAFT_GROUPS=16": "RATE=200", "APPLY=50ms ONLY=idle RAFT_GROUPS=16": "RATE=4",
	} {
		l := newLab(t)
		l.before = func(_ string, job study.Job) error {
			if !slices.Contains(job.Options(), want) {
				t.Errorf("%s: %q", line, job.Load)
			}
			return nil
		}
		if l.raftrig("compare PRODUCTS=fast " + line).expect(0); len(l.made) != 1 {
			t.Errorf("%s: runs %q", line, l.made)
		}
	}
}
