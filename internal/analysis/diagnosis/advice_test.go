package diagnosis

import (
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/catalog"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

var (
	// changes are the verbs of advice that cannot be free.
	changes = regexp.MustCompile(`(^|[,;:] | (and|or|so|then) )(raise|lower|halve|set|move|put|place|run|call|stop|restart|replace|implement|use|enable)\b`)
	// discards are ways to give up data, durability or redundancy.
	discards = regexp.MustCompile(`(?i)\b(delete|remove|purge|disables?|max_(bytes|msgs|age)|sync_interval|DURABLE|no-fsync|etcdctl compact|NVMe|appointed|force-new-cluster|closer together)\b`)
)

func TestAdviceNamesItsCost(t *testing.T) {
	check := func(where string, a catalog.Advice) {
		if a.Text != "" && (a.Cost == "" || a.Cost == catalog.Free && changes.MatchString(a.Text)) {
			t.Errorf("%s: %q names no cost: add \"| cost: TEXT\"", where, a.Text)
		}
	}
	for topic, r := range remedies {
		for _, a := range []catalog.Advice{r.always, r.existing, r.otherwise} {
			check(topic, a)
		}
	}
	for _, p := range catalog.Products {
		for topic, a := range p.Advice {
			if topic == adviceLog || topic == adviceBuffers { // only names of settings
				continue
			}
			check(p.Name+"/builtin.mk", a)
			if _, ok := remedies[topic]; !ok && topic != adviceAppendTimeout && topic != adviceResends {
				t.Errorf("%s/builtin.mk: advice.%s is never given", p.Name, topic)
			}
		}
	}
}

func TestAdviceForEveryProduct(t *testing.T) {
	for _, p := range append([]catalog.Product{{Name: "mine"}}, catalog.Products...) {
		for topic := range remedies {
			for _, existing := range []bool{false, true} {
				got := advisor{product: p.Name, existing: existing}.onTimeout(topic, 1)
				if got == "" || strings.ContainsAny(got, "{|\n") || existing && (strings.Contains(got, "SERVER_FLAGS") || discards.MatchString(got)) {
					t.Errorf("%s, %s, existing %v: %q", p.Name, topic, existing, got)
				}
			}
		}
	}
}

// A rule may word its own advice, which the tables do not show.
func TestRulesAdviseSafely(t *testing.T) {
	ownLoad := regexp.MustCompile(`THREADS|MAX_INFLIGHT|LANES|FOREIGN|ENDPOINTS|MONITOR_AT`)
	for _, s := range scenarios {
		for _, product := range []string{"etcd", "nats", "mine"} {
			f := newFixture()
			s.edit(f)
			f.Product, f.Cluster.Foreign = product, true
			d := Of(f.Run)
			for _, e := range d.Elections {
				d.Causes = append(d.Causes, e.Cause)
			}
			for _, c := range d.Causes {
				costly := changes.MatchString(c.Advice) && !ownLoad.MatchString(c.Advice) || strings.Contains(c.Advice, "procedures.md")
				if discards.MatchString(c.Advice) || costly && !strings.Contains(c.Advice, "cost: ") {
					t.Errorf("%s, %s: %q discards something or names no cost; declare it in remedies or builtin.mk", s.name, product, c.Advice)
				}
			}
		}
	}
}

func TestAdviceText(t *testing.T) {
	own := func(product string) advisor {
		return advisorFor(evidence.Setup{Product: product, Settings: map[string]string{record.Profile: record.Tuned}})
	}
	existing := func(product string) advisor { return advisorFor(evidence.Setup{Product: product, Existing: true}) }
	released := catalog.Advice{Text: "raise x", Options: "PROFILE=tuned, or X"}
	for _, c := range [][2]string{
		{existing("nats").on(DiskLatency), "move the files of store_dir to a persistent disk with faster syncs (cost: one node at a time is down); follow $(raftrig home)/docs/procedures.md#move-the-log"},
		{own("mine").on(DiskLatency), "move the files of the log to a persistent disk with faster syncs (DATA_DIR; cost: one node at a time is down)"},
		{own("mine").text(released), "raise x (X)"},
		{existing("mine").text(released), "raise x (cost: not stated)"},
		{own("raftrs").onTimeout(adviceElection, 2500.2), "raise election_tick until it lasts 2501 ms (ELECTION_TIMEOUT=2501ms; cost: slower failover)"},
		{existing("mine").onTimeout(adviceElection, 3000), "raise the election timeout to 3000 ms (cost: slower failover)"},
		{own("nats").onTimeout(adviceElection, 8000), "NATS fixes its election timeout at 4 to 9 s, so only removing the cause helps"},
		{own("etcd").onTimeout(adviceAppendTimeout, 300), ""},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}

func TestElectionAdviceIsBounded(t *testing.T) {
	for name, c := range map[string]struct {
		gap, wantMS float64
		timeouts    []float64
	}{
		"a short gap":           {2, 4000, []float64{1, 1, 1}},
		"the longest gap":       {5, 10000, []float64{1, 1, 1}},
		"etcd would not start":  {26, 0, []float64{1, 1, 1}},
		"an unknown timeout":    {2, 0, nil},
		"one member has longer": {2, 10000, []float64{1, 1, 5}},
	} {
		f := newFixture()
		f.elect()
		f.longSync(1, 6, c.gap)
		f.without(signals.ElectionTimeout)
		for i, timeout := range c.timeouts {
			f.set(signals.ElectionTimeout, level(timeout), i+1)
		}
		e := Of(f.Run).Elections[0]
		if e.Cause.Name != DiskStalls || e.TimeoutMS != c.wantMS || strings.Contains(e.Cause.Advice, "--election-timeout") != (c.wantMS > 0) {
			t.Errorf("%s: want %v ms, got %+v", name, c.wantMS, e)
		}
	}
}

func TestCollectorAdviceRequiresEvidence(t *testing.T) {
	for name, edit := range map[string]func(fixture){
		"collection": func(f fixture) { f.set(signals.Paused, spent(3, 0.6), 1); f.watch() },
		"ruled out":  func(f fixture) { f.set(signals.Paused, rising(ms), 1); f.watch() },
		"elsewhere":  func(f fixture) { f.set(signals.Paused, spent(8, 0.15), 1); f.watch() },
		"no metric":  fixture.watch,
		"stopped":    func(f fixture) { f.set(signals.Paused, spent(3, 0.6), 1); f.hiccup(3, 0.6) },
	} {
		f := newFixture()
		f.set(signals.ReplyTime, during(4, 4, 0.6, ms), 1)
		edit(f)
		if c := Of(f.Run).Causes[0]; c.Name != Pauses || strings.Contains(c.Advice, "GOGC") != (name == "collection") {
			t.Errorf("%s: %+v", name, c)
		}
	}
}
