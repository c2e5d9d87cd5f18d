package report

import (
	"cmp"

	"raftrig/internal/catalog"
	"raftrig/internal/results/rank"
)

func (r *run) class() rank.Class {
	return rank.Of(catalog.Find(r.Product).Class, r.Settings, cmp.Or(connections(r), "connections unknown"))
}
