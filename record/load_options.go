package record

import (
	"slices"
	"strconv"

	"raftrig/internal/workload"
)

// usualLoad has the values that LoadOptions omits.
var usualLoad = map[string]string{
	"BURST": "1", "ARRIVAL": "uniform", "IDLE": "kernel", "SIZE": "64", "KEYS": strconv.Itoa(workload.PlainKeys), "KEY_DIST": "uniform", "CLIENTS": "1",
}

// LoadOptions returns, as NAME=value, the options that shape the run's load and are not at their
// defaults. It omits the stated ones, which a result describes in its own words. A new option of
// the load thus appears in every result that describes its setting.
func (r *Run) LoadOptions(stated ...string) (options []string) {
	for _, s := range settings {
		ofLoad := s.scope&(SplitsTables|SplitsRanks|SplitsRows) != 0 && s.scope&(OfSubject|OfServers) == 0
		if !ofLoad || s.option == "" || slices.Contains(stated, s.option) {
			continue
		}
		if value := settingText(s.read(r)); value != "" && value != usualLoad[s.option] {
			options = append(options, s.option+"="+value)
		}
	}
	return options
}
