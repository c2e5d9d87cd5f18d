package report

import (
	"fmt"
	"slices"
	"testing"

	"raftrig/internal/catalog"
	"raftrig/internal/results/rank"
	"raftrig/record"
)

// withProducts adds built-in products for the length of a test, which must not be parallel.
func withProducts(t *testing.T, more ...catalog.Product) {
	before := catalog.Products
	catalog.Products = slices.Concat(before, more)
	t.Cleanup(func() { catalog.Products = before })
}

// No record states its class, so those of every release get it from the product's declaration.
func TestDivisionIsDeclared(t *testing.T) {
	withProducts(t, catalog.Product{Name: "newsystem", Class: catalog.System}, catalog.Product{Name: "newgo", Class: catalog.Gateway})
	for want, products := range map[rank.Division][]string{
		rank.WholeSystem:  {"aeron", "etcd", "nats", "newsystem"},
		rank.GatewayFront: {"dragonboat", "etcdraft", "hashiraft", "newgo"},
		rank.OwnFront:     {"braft", "openraft", "example", "mystore"},
	} {
		for _, product := range products {
			dir := t.TempDir()
			writeRuns(t, dir, with(syntheticRun(product, 1000, 10_000, 1), setting(record.Frontend, record.Native)))
			if got := build(t, dir).Runs[0].class().Division; got != want {
				t.Errorf("%s is in division %d, expected %d", product, got, want)
			}
		}
	}
}

// Built-in products look different, also when there are more of them than colours.
func TestLook(t *testing.T) {
	withProducts(t, catalog.Product{Name: "a"}, catalog.Product{Name: "b"}, catalog.Product{Name: "c"})
	seen := map[string]string{}
	for _, p := range catalog.Products {
		key := fmt.Sprint(look(p.Name))
		if seen[key] != "" {
			t.Errorf("%s looks like %s", p.Name, seen[key])
		}
		seen[key] = p.Name
	}
}
