package frontbench

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestMain(m *testing.M) {
	if status, ok := serveOwn(os.Args[1:], os.Stdout, os.Stderr); ok {
		os.Exit(status)
	}
	os.Exit(m.Run())
}

func TestMeasuresEachServer(t *testing.T) {
	var out strings.Builder
	if status := Main([]string{"-rounds", "1", "-window", "20ms"}, &out, &out); status != 0 {
		t.Fatalf("exit status %d: %s", status, &out)
	}
	rows := regexp.MustCompile(`(?m)^(echo|Go|Go, all cores) .*\) .* (0\.[1-9]|[1-9]).*\) +\d+k `).FindAllString(out.String(), -1)
	if len(rows) != 3 {
		t.Errorf("expected three rows with CPU times: %s", &out)
	}
	out.Reset()
	if status := Main([]string{"broken=false"}, &out, &out); status != 1 || out.String() != "frontbench: broken: exit status 1: \n" {
		t.Errorf("a server that exits: exit status %d: %q", status, &out)
	}
}

// The ratio is taken within each round, so that a slow period cancels out.
func TestReport(t *testing.T) {
	rounds := func(one float64, many ...float64) (all [][len(shapes)]sample) {
		for _, us := range many {
			all = append(all, [...]sample{{cpuUS: one}, {us, 1e5}})
		}
		return all
	}
	var out strings.Builder
	report(&out, []*server{
		{name: "echo", samples: rounds(0.1, 2, 4, 8)},
		{name: "lean", samples: rounds(1.5, 3, 7, 8)},
		{name: "heavy", samples: rounds(0.5, 4, 6, 16)},
	})
	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{
		"lean 1.50 (1.50-1.50) MISSED 7.00 (3.00-8.00) 100k 1.50 (1.00-1.75) met",
		"heavy 0.50 (0.50-0.50) met 6.00 (4.00-16.00) 100k 2.00 (1.50-2.00) MISSED",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("expected %q in\n%s", want, &out)
		}
	}
}

func TestComparesGroups(t *testing.T) {
	var out strings.Builder
	if status := Main([]string{"-groups", "10", "-rounds", "1", "-window", "20ms"}, &out, &out); status != 0 {
		t.Fatalf("exit status %d: %s", status, &out)
	}
	if rows := regexp.MustCompile(`(?m)^(closed|open) +[13] .*(met|MISSED)$`).FindAllString(out.String(), -1); len(rows) != 6 {
		t.Errorf("expected six rows: %s", &out)
	}
}
