package option

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/internal/catalog"
)

// A declaration cannot take over an option, nor take one that all products have.
func TestDeclareRefuses(t *testing.T) {
	own := func(name, kind, commands string) catalog.Product {
		return catalog.Product{Options: []catalog.Option{{Name: name, Type: kind, Commands: commands, Help: "help"}}}
	}
	for want, p := range map[string]catalog.Product{
		"PORT exists already": own("PORT", "number", "up"),
		`type "integer"`:      own("A", "integer", "up"),
		"@started: use":       own("A", "number", "@started"),
		"commands or its":     own("A", "number", ""),
		"takes RATE, which":   {Takes: []string{"RATE"}},
		"takes PROT, which":   {Takes: []string{"PROT"}},
	} {
		if err := declare(Groups(), []catalog.Product{p}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, expected %q", err, want)
		}
	}
}

func TestProductsHaveTheirOwnChoices(t *testing.T) {
	for given, want := range map[[2]string]string{
		{"etcd", "Kubernetes"}:        "[] <nil>",
		{"braft", "compare-exchange"}: "[] <nil>",
		{"braft", "kubernetes"}:       "WORKLOAD=kubernetes applies to etcd only",
		{"nats", "kubernetes"}:        "WORKLOAD=kubernetes applies to etcd only",
		{"etcd", "exchange"}:          "WORKLOAD=exchange applies to braft only",
		{"etcd", "K8s"}:               "[] <nil>",
		{"etcd", "pods"}:              "expected plain or kubernetes",
	} {
		if got := fmt.Sprint(Selection{Products: []Product{{Name: given[0]}}}.Check([]Var{{"WORKLOAD", given[1]}})); !strings.Contains(got, want) {
			t.Errorf("%v: %s, want %s", given, got, want)
		}
	}
}
