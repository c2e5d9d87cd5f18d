package recheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/catalog"
	"raftrig/internal/emulation/conditions"
	"raftrig/internal/render"
)

func figure(product, kind string) *Figure {
	return &Figure{Product: product, Kind: kind, Conditions: "cross-region", Profile: "tuned", Version: "1", Published: 20, Low: 19, High: 21}
}

func p50(product string, ms float64, invalid string) string {
	if invalid != "" {
		invalid = `,"invalid":["` + invalid + `"]`
	}
	return fmt.Sprintf(`{"product":%q,"version":"1","moderate":{"p50_us":%g%s}}`, product, ms*1e3, invalid)
}

// A second try for a figure that disagrees would turn noise into agreement.
func TestOnlyInvalidRunsAreRepeated(t *testing.T) {
	var all []*Figure
	for _, name := range strings.Fields("near slow fast noisy noisier absent") {
		all = append(all, figure(name, latency))
	}
	replies := [][]string{
		{p50("near", 20.9, ""), p50("slow", 21.1, ""), p50("fast", 18, ""), p50("noisy", 20, "others"), p50("noisier", 20, "others")},
		{p50("noisy", 25, ""), p50("noisier", 20, "lag")},
	}
	var asked []string
	Run(t.Context(), all, func(args []string) ([]byte, error) {
		asked = append(asked, args[len(args)-1])
		return []byte("[" + strings.Join(replies[len(asked)-1], ",") + "]"), errors.New("exit status 3")
	}, nil)
	if want := []string{"PRODUCTS=near,slow,fast,noisy,noisier,absent", "PRODUCTS=noisy,noisier"}; !slices.Equal(asked, want) {
		t.Errorf("ran %q", asked)
	}
	for i, want := range []string{agrees, disagrees, disagrees, disagrees, unmeasured, unmeasured} {
		if all[i].Outcome != want {
			t.Errorf("%+v, expected %s", all[i], want)
		}
	}
	var out strings.Builder
	if err := render.Write(&out, "text", Report(all)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"1 of 4 measured figures agree; 2 were not measured.", "noisier, p50 ms, cross-region: INVALID (lag)", "raftrig doctor"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %q in\n%s", want, &out)
		}
	}
	if err := Conclude(all); !errors.Is(err, ErrDisagrees) {
		t.Error(err)
	}
}

func TestOutcomes(t *testing.T) {
	for _, c := range []struct{ kind, reply, outcome, note string }{
		{ceiling, `"version":"1","ceiling":{"throughput":20},"limited_by":"product"`, agrees, ""},
		{ceiling, `"version":"1","ceiling":{"throughput":20},"limited_by":"host CPU"`, inconclusive, "host CPU"},
		{ceiling, `"version":"1","ceiling":{"throughput":5},"limited_by":"host CPU"`, inconclusive, "host CPU"},
		{ceiling, `"version":"1","ceiling":{"throughput":22},"limited_by":"host CPU"`, disagrees, "host CPU"},
		{latency, `"version":"1","moderate":{"p50_us":50000,"p50_bound":"at most"}`, inconclusive, "upper bound"},
		{latency, `"version":"1","moderate":{"p50_us":20000,"p50_bound":"at most"}`, inconclusive, "upper bound"},
		{latency, `"version":"1","moderate":{"p50_us":18000,"p50_bound":"at most"}`, disagrees, "upper bound"},
		{latency, `"version":"1","moderate":{"p50_us":22000,"p50_bound":"at least"}`, disagrees, ""},
		{failover, `"version":"2","outages_s":[1,20,90]`, declined, "published with 1, and the version in use is 2"},
		{failover, `"version":"1","outages_s":[1,20,90]`, agrees, ""},
		{failover, `"version":"1","outages_s":[20,20,20],"outage_open":true`, unmeasured, "did not resume"},
		{failover, `"version":"1","outages_s":[20,20,20],"outages_invalid":true`, unmeasured, "INVALID"},
		{latency, `"error":"safety violation"`, unmeasured, "safety violation"},
	} {
		f := figure("a", c.kind)
		Run(t.Context(), []*Figure{f}, func([]string) ([]byte, error) { return []byte(`[{"product":"a",` + c.reply + `}]`), nil }, nil)
		if f.Outcome != c.outcome || !strings.Contains(f.Note, c.note) || c.note == "" && f.Note != "" {
			t.Errorf("%s: %+v", c.reply, f)
		}
	}
}

func TestANearMissDoesNotLookLikeItsLimit(t *testing.T) {
	for ms, want := range map[float64]string{
		21.002: "19.000..21.000 21.002 " + disagrees,
		18.999: "19.000..21.000 18.999 " + disagrees,
		20.999: "19.00..21.00 21.00 " + agrees,
		21.5:   "19.00..21.00 21.50 " + disagrees,
	} {
		all := []*Figure{figure("a", latency)}
		Run(t.Context(), all, func([]string) ([]byte, error) { return []byte("[" + p50("a", ms, "") + "]"), nil }, nil)
		var out strings.Builder
		if err := render.Write(&out, "text", Report(all)); err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("no %q (%v) in\n%s", want, err, &out)
		}
	}
}

// Wide tolerances let two figures agree although their products have changed places.
func TestOrder(t *testing.T) {
	for _, c := range []struct {
		name, frontend, slow, note string
		want                       error
	}{
		{"kept", "", `25000`, "order: 1 of 1 pairs of products keep it", nil},
		{"tie", "", `21500`, "0 of 1 pairs of products keep it, 1 tie here, and 0 are reversed", nil},
		{"reversed", "", `20000`, "p50 ms, cross-region: fast is published below slow, and is above it here", ErrReversed},
		{"a bound", "", `20000,"p50_bound":"at least"`, "order: not checked", nil},
		{"another class", "native", `20000`, "order: not checked", nil},
	} {
		fast, slow := figure("fast", latency), figure("slow", latency)
		fast.High, slow.Published, slow.High, slow.frontend = 23, 24, 28, c.frontend
		all := []*Figure{fast, slow}
		Run(t.Context(), all, func([]string) ([]byte, error) {
			return []byte("[" + p50("fast", 22, "") + `,{"product":"slow","version":"1","moderate":{"p50_us":` + c.slow + "}}]"), nil
		}, nil)
		var out strings.Builder
		if err := errors.Join(render.Write(&out, "text", Report(all)), Conclude(all)); !errors.Is(err, c.want) || !strings.Contains(out.String(), c.note) {
			t.Errorf("%s: %v\n%s", c.name, err, &out)
		}
	}
}

func TestBoundsAloneAreNoAgreement(t *testing.T) {
	if err := Conclude([]*Figure{{Outcome: inconclusive}}); !errors.Is(err, ErrUnmeasured) {
		t.Error(err)
	}
}

func TestInterruptionKeepsResults(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	all := []*Figure{figure("a", latency), figure("b", latency), figure("a", failover)}
	Run(ctx, all, func([]string) ([]byte, error) {
		if ctx.Err() != nil {
			t.Error("a command was started after the interruption")
		}
		cancel()
		return []byte("[" + p50("a", 20, "") + "]"), ctx.Err()
	}, nil)
	if all[0].Outcome != agrees || all[1].Note != "interrupted" || all[2].Note != "interrupted" {
		t.Errorf("%+v %+v %+v", all[0], all[1], all[2])
	}
	if err := Conclude(all[1:]); !errors.Is(err, ErrUnmeasured) {
		t.Error(err)
	}
}

// The published records of braft name the folder of its libraries, which would override the user's.
func TestPublishedPathsAreNotRepeated(t *testing.T) {
	all, err := Published("../../../figures", Filter{Products: []string{"braft"}, Kinds: []string{ceiling}})
	if err != nil || len(all) != 1 {
		t.Fatal(all, err)
	}
	if line := strings.Join(all[0].command(), " "); strings.Contains(line, "BRAFT_PREFIX") || !strings.Contains(line, "DURABLE=synced") {
		t.Error(line)
	}
}

// What recheck tolerates is what the README and the page of results state.
func TestPublishedToleranceIsStated(t *testing.T) {
	names := catalog.Names(func(catalog.Product) bool { return true })
	all, err := Published("../../../figures", Filter{Products: names, Presets: conditions.PresetNames()})
	readme, _ := os.ReadFile("../../../README.md")
	page, _ := os.ReadFile("../../../docs/results.md")
	kinds := map[string]bool{}
	for _, f := range all {
		kinds[f.Kind] = true
		want := map[string]string{
			latency:  fmt.Sprintf(" ±%.2f |", f.High-f.Published),
			failover: fmt.Sprintf("(%.1f..%.1f;", f.Low, f.High),
		}[f.Kind]
		if !slices.ContainsFunc(strings.Split(string(readme)+string(page), "\n"), func(line string) bool {
			return strings.Contains(line, f.Product+"/README.md)") && strings.Contains(line, want)
		}) {
			t.Errorf("the pages have no %q for %+v", want, f)
		}
	}
	if err != nil || len(kinds) != len(Kinds) {
		t.Errorf("%v, %v", kinds, err)
	}
}

func TestOutputsStateTheLoad(t *testing.T) {
	published, err := Published("../../../figures", Filter{Products: []string{"etcd"}, Presets: conditions.PresetNames(), Kinds: []string{latency}, NoLoopback: true})
	if err != nil {
		t.Fatal(err)
	}
	for format, want := range map[string]string{"json": `"rate": 200,`, "text": "at 200 writes/s: etcd", "md": "at 200 writes/s: etcd"} {
		var out strings.Builder
		if err := render.Write(&out, format, Report(published)); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s lacks %q (%v):\n%s", format, want, err, &out)
		}
	}
}

func TestAnotherVersionIsDeclinedAndGivesNoPass(t *testing.T) {
	same, pinned, installed := figure("same", latency), figure("pinned", latency), figure("installed", latency)
	pinned.Version, installed.Version = "pinned 1.47.4", "installed (brpc 1.11.0)"
	all := []*Figure{same, pinned, installed}
	DeclineOthers(all, func(product string) string { return map[string]string{"pinned": "1.49.3"}[product] })
	Run(t.Context(), all, func(args []string) ([]byte, error) {
		if products := args[len(args)-1]; products != "PRODUCTS=same,installed" {
			t.Errorf("ran %s", products)
		}
		return []byte("[" + p50("same", 20, "") + "," + p50("installed", 20, "") + "]"), nil
	}, nil)
	if same.Outcome != agrees || pinned.Outcome != declined || installed.Outcome != declined || installed.Measured != 0 {
		t.Errorf("%+v, %+v, %+v", same, pinned, installed)
	}
	for _, some := range [][]*Figure{all, {pinned}} {
		if err := Conclude(some); !errors.Is(err, ErrDeclined) || !strings.HasPrefix(err.Error(), "pinned") {
			t.Error(err)
		}
	}
	if err := Conclude([]*Figure{{Outcome: disagrees}, pinned}); !errors.Is(err, ErrDisagrees) {
		t.Error(err)
	}
}
