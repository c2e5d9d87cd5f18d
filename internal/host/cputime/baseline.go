package cputime

import (
	_ "embed"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

//go:embed baselines.txt
var baselines string

// readBaseline returns the bits per second that this EC2 instance sustains in each direction without
// burst credits. It is 0 for a type that is unknown, or that has its full bandwidth at all times.
func readBaseline(sysfs string) float64 {
	name, _ := os.ReadFile(filepath.Join(sysfs, "class/dmi/id/product_name")) // Nitro reports the type here
	family, size, _ := strings.Cut(strings.TrimSpace(string(name)), ".")
	for line := range strings.Lines(baselines) {
		families, sizes, _ := strings.Cut(line, ":")
		if !slices.Contains(strings.Fields(families), family) {
			continue
		}
		for entry := range strings.FieldsSeq(sizes) {
			if text, found := strings.CutPrefix(entry, size+"="); found {
				gigabits, _ := strconv.ParseFloat(text, 64) // the table is embedded
				return gigabits * 1e9
			}
		}
	}
	return 0
}
