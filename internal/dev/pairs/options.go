package pairs

import (
	"fmt"

	"raftrig/internal/option"
	"raftrig/record"
)

// Options returns the words of a command line that turn the features on. A fleet and an existing
// cluster have none here, because their addresses belong to the test that sets them up.
func (s Set) Options() (words []string) {
	for _, f := range s {
		words = append(words, options[f]...)
	}
	return words
}

var options = map[Feature][]string{
	Repeats: {option.REPEATS.Is(RepeatCount)},
	SLO:     {option.SLO.Is(Objective)},
	Reads:   {option.READS.Is(ReadShare)},
	Groups:  {option.RAFT_GROUPS.Is(GroupCount)},
	Apply:   {option.APPLY.Is(record.ApplyText(ApplyCost))},
	Zones:   {option.ZONES.Is(ZoneNames), option.RTT.Is(ZoneRTT)},
	Disk:    {option.DISK.Is(fmt.Sprintf("gp3,%diops", DiskIOPS))},
	Faults:  {option.FAULTS.Is(Script)},
	Clients: {option.CLIENTS.Is(ClientCount)},
}
