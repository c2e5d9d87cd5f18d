package report

import (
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

func TestOutsideSystemIsRanked(t *testing.T) {
	conns := func(n int) func(*record.Run) {
		return func(r *record.Run) {
			r.Knobs.Lanes, r.Knobs.Conns = 1, n
			for _, node := range r.Cluster.Nodes {
				delete(node.Settings, record.Frontend)
			}
		}
	}
	dir := t.TempDir()
	writeRuns(t, dir, with(syntheticRun("etcd", 1000, 10_000, 1), conns(1)),
		with(syntheticRun("store", 1000, 10_000, 2), conns(1)),
		with(syntheticRun("spread", 1000, 10_000, 3), conns(256)),
		with(with(syntheticRun("http", 1000, 10_000, 4), conns(256)), setting("protocol", "http/1.1")))
	runs := map[string]*run{}
	for _, r := range build(t, dir).Runs {
		runs[r.Product] = r
	}
	etcd := runs["etcd"].class()
	for product, want := range map[string]bool{"store": true, "http": true, "spread": false} {
		if got := runs[product].class(); (got == etcd) != want {
			t.Errorf("%s is under %q, and etcd under %q", product, got.Heading(), etcd.Heading())
		}
	}
	if shape := connections(runs["http"]); shape != "256 connections" || !etcd.Pooled {
		t.Errorf("the page hides the connections of HTTP: %s, %s", shape, etcd.Heading())
	}
}
