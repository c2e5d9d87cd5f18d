package ladder

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
)

// maxSweeps is the most values of a column that are taken for separate sweeps. A column with more
// is a measurement.
const maxSweeps = 16

// ofRepeats matches the names of columns that tell repeats apart, which are meant to be pooled.
var ofRepeats = lazyre.New(`^(run|rep|repeat|repetition|trial|iteration|iter|attempt|round|pass|sample|seed|day|date|time|timestamp)(_(id|no|nr|number))?$`)

// rateRange is the lowest and highest rate among some rows.
type rateRange struct{ low, high int64 }

// ignoredColumns has the rates of each value of the columns that the reader does not know, by position.
type ignoredColumns map[int]map[string]rateRange

func (t *table) ignoredColumns() ignoredColumns {
	ignored := ignoredColumns{}
	for i, name := range t.header {
		if at, known := t.columns[name]; name != "" && !(known && at == i) && !ofRepeats.MatchString(name) {
			ignored[i] = map[string]rateRange{}
		}
	}
	return ignored
}

func (c ignoredColumns) add(fields []string, rate int64) {
	for i, values := range c {
		value := strings.TrimSpace(fields[i])
		r, seen := values[value]
		switch {
		case value == "":
		case seen:
			values[value] = rateRange{min(r.low, rate), max(r.high, rate)}
		case len(values) == maxSweeps:
			delete(c, i)
		default:
			values[strings.Clone(value)] = rateRange{rate, rate}
		}
	}
}

// pooling describes the first column whose values each have a sweep of their own over the same rates, or
// returns "". It quotes no value, because the report page must not name hosts.
func (c ignoredColumns) pooling(header []string) string {
	for _, i := range slices.Sorted(maps.Keys(c)) {
		ranges := slices.Collect(maps.Values(c[i]))
		if len(ranges) < 2 {
			continue
		}
		common := ranges[0]
		for _, r := range ranges {
			common = rateRange{max(common.low, r.low), min(common.high, r.high)}
		}
		if common.low < common.high {
			return fmt.Sprintf("the unknown column %.40q divides the rows into %d sweeps, which are pooled as repeats: put each in a separate file", header[i], len(ranges))
		}
	}
	return ""
}
