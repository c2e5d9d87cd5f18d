package figures

import (
	"cmp"
	"fmt"
	"slices"

	"raftrig/record"
)

// Class is what products must share to be ranked together.
type Class struct {
	// Frontend is record.Common, or else record.Native. Library is set for a library behind
	// one of raftrig's servers, as opposed to a whole system.
	Frontend string `json:"frontend,omitempty"`
	Library  bool   `json:"library,omitempty"`
	// Conns and Size are the connections and the payload in bytes of a closed-loop run.
	Conns int `json:"conns,omitempty"`
	Size  int `json:"size,omitempty"`
	// SizeMix is that of the runs, if they had one.
	SizeMix string `json:"size_mix,omitempty"`
}

// Title names the class's table.
func (c Class) Title() string {
	name := "Whole systems, each with its own protocol"
	switch {
	case c.Frontend == "":
		return "Each with its own client protocol and connection count; not comparable"
	case c.Frontend == record.Common:
		name = "Libraries on the common front end"
	case c.Library:
		name = "Libraries on their native front end"
	}
	if c.Conns > 1 {
		name += ", " + connections(c.Conns)
	}
	if c.SizeMix != "" {
		name += ", sizes " + c.SizeMix
	} else if c.Size > 0 {
		name += fmt.Sprintf(", %d B", c.Size)
	}
	return name
}

// ByClass splits rows into their tables, libraries first, and keeps their order within each.
func ByClass[T any](rows []T, of func(T) Class) [][]T {
	var tables [][]T
	for _, row := range rows {
		i := slices.IndexFunc(tables, func(t []T) bool { return of(t[0]).Title() == of(row).Title() })
		if i < 0 {
			i, tables = len(tables), append(tables, nil)
		}
		tables[i] = append(tables[i], row)
	}
	slices.SortStableFunc(tables, func(a, b []T) int { return cmp.Compare(of(a[0]).order(), of(b[0]).order()) })
	return tables
}

func (c Class) order() int {
	switch {
	case c.Frontend == record.Common:
		return 0
	case c.Library:
		return 1
	case c.Frontend != "":
		return 2
	}
	return 3
}
