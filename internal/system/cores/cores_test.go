package cores

import (
	"fmt"
	"testing"
	"testing/fstest"
)

func TestGroup(t *testing.T) {
	// x86 instances number the first threads of all cores first; Graviton has no SMT.
	intel := func(cpu, n int) string { return fmt.Sprintf("%d,%d\n", cpu%(n/2), cpu%(n/2)+n/2) }
	adjacent := func(cpu, _ int) string { return fmt.Sprintf("%d-%d\n", cpu&^1, cpu|1) }
	graviton := func(cpu, _ int) string { return fmt.Sprintln(cpu) }
	for _, c := range []struct {
		name     string
		vcpus    int
		siblings func(cpu, vcpus int) string
		allowed  []int // nil: all
		cores    int
		last     string
	}{
		{"c6i.large", 2, intel, nil, 1, "[0 1]"},
		{"c6i.2xlarge", 8, intel, nil, 4, "[3 7]"},
		{"c6i.16xlarge", 64, intel, nil, 32, "[31 63]"},
		{"c7g.2xlarge", 8, graviton, nil, 8, "[7]"},
		{"adjacent siblings", 8, adjacent, nil, 4, "[6 7]"},
		{"taskset", 8, intel, []int{0, 1, 4}, 2, "[1]"},
		{"no topology", 2, func(int, int) string { return "" }, nil, 2, "[1]"},
	} {
		sysfs, cpus := fstest.MapFS{}, c.allowed
		for cpu := range c.vcpus {
			sysfs[fmt.Sprintf("devices/system/cpu/cpu%d/topology/thread_siblings_list", cpu)] = &fstest.MapFile{Data: []byte(c.siblings(cpu, c.vcpus))}
			if c.allowed == nil {
				cpus = append(cpus, cpu)
			}
		}
		if got := Group(sysfs, cpus); len(got) != c.cores || fmt.Sprint(got[len(got)-1]) != c.last {
			t.Errorf("%s: %v", c.name, got)
		}
	}
	if n := Available(); n < 1 {
		t.Errorf("this host has %d cores", n)
	}
}
