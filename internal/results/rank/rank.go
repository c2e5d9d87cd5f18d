// Package rank defines which products' results may be ranked together, for choose and for
// the report page. See docs/rules.md.
package rank

import (
	"cmp"
	"slices"

	"raftrig/internal/catalog"
	"raftrig/record"
)

// A Division is the kind of front end through which a run reached its product.
type Division int

const (
	CommonFront  Division = iota // a library behind the common front end
	WholeSystem                  // a server with its own protocol
	GatewayFront                 // a Go library behind the gRPC gateway
	OwnFront                     // any other product; these share no front end
)

// Class is what results from one fleet must have in common to be ranked together.
type Class struct {
	Division
	shape, size, profile string
}

// Of returns the class of a run. declared is empty if the kind of product is not known, and
// shape describes the client's connections.
func Of(declared catalog.Class, id record.Identity, shape string) Class {
	c := Class{OwnFront, shape, id["size"], id.Profile()}
	switch {
	case id.Frontend() == record.Common:
		c.Division = CommonFront
	case declared == catalog.System:
		c.Division = WholeSystem
	case declared == catalog.Gateway:
		c.Division = GatewayFront
	}
	return c
}

// Ranked reports whether the results of the class may be ordered and share a scale.
func (c Class) Ranked() bool { return c.Division != OwnFront }

// Heading names the class, without its profile.
func (c Class) Heading() string {
	return [...]string{
		"Libraries on the common front end", "Whole systems", "Libraries on the gRPC gateway", "Own front ends, not ranked",
	}[c.Division] + ": " + c.Load()
}

// Load describes the client's shape and payload.
func (c Class) Load() string {
	if c.size == "" {
		return c.shape
	}
	return c.shape + ", " + c.size + "\u00a0B"
}

// Split groups rows by class, and keeps their order within each.
func Split[T any](rows []T, of func(T) Class) (classes [][]T) {
	index := map[Class]int{}
	for _, row := range rows {
		c := of(row)
		if _, ok := index[c]; !ok {
			index[c], classes = len(classes), append(classes, nil)
		}
		classes[index[c]] = append(classes[index[c]], row)
	}
	slices.SortFunc(classes, func(x, y []T) int {
		a, b := of(x[0]), of(y[0])
		return cmp.Or(cmp.Compare(a.Division, b.Division), cmp.Compare(a.shape, b.shape), cmp.Compare(a.size, b.size), cmp.Compare(a.profile, b.profile))
	})
	return classes
}
