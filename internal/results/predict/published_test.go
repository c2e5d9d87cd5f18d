package predict

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/catalog"
)

func publishedFits(t *testing.T) map[string]*Fit {
	fits, err := Load("../../../figures/" + File)
	if err != nil {
		t.Fatal(err)
	}
	byName := map[string]*Fit{}
	for _, f := range fits {
		byName[f.Product] = f
	}
	return byName
}

func TestHeldOutRunsReachTheLowerBounds(t *testing.T) {
	held, err := Read("../../../figures/conditions/holdout.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	for name, f := range publishedFits(t) {
		f.HeldOut = nil // the bound must not depend on them
		runs, _ := held.of(name, f.Workload, f.Setup)
		if len(runs) == 0 {
			t.Errorf("%s has no held-out run", name)
		}
		for _, same := range groups(runs, run.conditions) {
			// A bound of nearly nothing would be reached too.
			reached, _ := measuredCeiling(same)
			if reached == 0 && catalog.Find(name).JITWarmup > 0 {
				continue // scripts/measure.sh holds out only a JVM's latency
			}
			if e := f.Predict(same[0].conditions()); e.AtLeast && (e.Ceiling > reached || e.Ceiling < reached/3) {
				t.Errorf("%s: predicted at least %.0f, and reached %.0f", name, e.Ceiling, reached)
			}
		}
	}
}

// These are measurements that others have published.
func TestPublicCases(t *testing.T) {
	fits := publishedFits(t)
	// The fitted host's CPU time dominates this case. The manual must state a miss of the target.
	const measuredMS, target = 1.72, 0.2
	ms := Question{Point: Point{0.3, 0.6, 0}, ClientAt: 2}.predict(fits["etcd"]).P50MS
	page, err := os.ReadFile("../../../docs/predict.md")
	if err != nil || !strings.Contains(string(page), fmt.Sprintf("gives %.2f ms, which misses", ms)) {
		near(t, "one client of etcd", ms, measuredMS, target)
	}
	for name, p := range map[string]Point{"etcd": {0.308, 1.27, 23910}, "dragonboat": {0.1, 0.1, 1.25e6}} {
		if e := fits[name].Predict(p); e.P50MS+e.P99MS != 0 || e.Errors != (Errors{}) || !slices.Contains(e.Withheld, figureP50) {
			t.Errorf("%s: %+v", name, e)
		}
	}
}
