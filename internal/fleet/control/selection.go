package control

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/system/exit"
	"raftrig/internal/text/about"
)

// Selection picks hosts in the syntax of the option NODES, such as "1,3" or "2,client". The
// empty one leaves the choice to the request, which usually takes the cluster's members.
type Selection string

const (
	// AllNodes includes the spares, and no client.
	AllNodes Selection = "all"
	// Clients are the hosts of all clients.
	Clients Selection = "client"
)

// Node selects one node.
func Node(id int) Selection { return Selection(strconv.Itoa(id)) }

// clientsID stands for Clients among the numbers of nodes.
const clientsID = 0

// ids returns the numbers of the selected hosts among so many nodes, or nil for the empty Selection.
func (s Selection) ids(nodes int, withClients bool) ([]int, error) {
	if s == "" {
		return nil, nil
	}
	var all []int
	known := map[Selection]int{}
	for id := 1; id <= nodes; id++ {
		all, known[Node(id)] = append(all, id), id
	}
	if s == AllNodes {
		return all, nil
	}
	expected := fmt.Sprintf("numbers from 1 to %d", nodes)
	if withClients {
		expected += " and client,"
		known[Clients] = clientsID
	}
	var ids []int
	for part := range strings.SplitSeq(string(s), ",") {
		id, ok := known[Selection(part)]
		if !ok || slices.Contains(ids, id) {
			return nil, about.Option("NODES", Usagef("NODES=%s: expected %s with commas, each once", s, expected))
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// Usagef returns the error for a mistake whose correction the help of fleet shows.
func Usagef(format string, args ...any) error {
	return exit.Usagef(format+" (see fleet help)", args...)
}
