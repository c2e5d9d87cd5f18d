package option

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"raftrig/internal/catalog"
)

func TestResolveRelease(t *testing.T) {
	for line, want := range map[string]string{
		"etcd v3.5.2":                     "[SERVER_VERSION=3.5.2]",
		"nats etcd@3.5.2,nats@v2.10.22":   "[SERVER_VERSION=2.10.22]",
		"etcdraft etcd@3.7.0":             "[SERVER_VERSION=]",
		"braft etcd@3.7.0":                "[SERVER_VERSION=]",
		"etcd 3.5.2 ETCD_VERSION=v3.5.2":  "[SERVER_VERSION=3.5.2 ",
		"etcd 3.5.2 ETCD_VERSION=v3.5.21": "both select the server",
		"etcd 3.5.2 ETCD_SERVER=mine":     "both select the server",
		"etcd 3.3.27":                     "supports etcd 3.4.0 to",
		"etcd nats@2.9.25":                "supports nats 2.10.0",
		"etcd 3.5.21-0":                   "its release, 3.5.21",
		"etcd k8s.example/etcd:3.5.21-0":  "its release, 3.5.21",
		"nats nats@2.11.0-alpine3.21":     "its release, 2.11.0",
		"etcd 3.6.0-rc.0":                 "[SERVER_VERSION=3.6.0-rc.0]",
		"etcd 3.5":                        "give a complete version",
		"etcd 3.5.2/../x":                 "give a complete version",
		"etcd v":                          "give a complete version",
		"etcd 3.5.2,3.5.3":                "give one version",
		"etcd etcd@3.5.2,etcd@3.5.3":      "give one version",
		"etcd ectd@3.5.2":                 "give one version",
		"braft 1.1.2":                     "set BRAFT_PREFIX",
	} {
		words := strings.Fields(line)
		given := []Var{{SERVER_VERSION.name, words[1]}}
		for _, word := range words[2:] {
			v, _ := ParseVar(word)
			given = append(given, v)
		}
		if got := fmt.Sprint(Canonical(Product{Name: words[0]}, given)); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
	own := Product{Name: "mine", Uses: []string{SERVER_VERSION.name}}
	if got, err := Canonical(own, []Var{{SERVER_VERSION.name, "vNext"}}); err != nil || got[0].Value != "vNext" {
		t.Errorf("a product's own variable: %v, %v", got, err)
	}
}

// Both products have a release 3.7.0.
func TestReleaseOfSeveralProducts(t *testing.T) {
	s := Selection{Commands: on("compare"), Products: []Product{{Name: "etcd"}, {Name: "etcdraft"}}}
	if err := s.CheckRelease("3.7.0"); err == nil || !strings.HasSuffix(err.Error(), "SERVER_VERSION=etcd@3.7.0") {
		t.Error(err)
	}
	if err := s.CheckRelease("etcd@3.7.0"); err != nil {
		t.Error(err)
	}
}

func TestVersionsPage(t *testing.T) {
	const page, mark, end = "../../docs/versions.md", "<!-- generated: go test ./internal/option -update -->\n", "<!-- end -->"
	text, err := os.ReadFile(page)
	head, rest, _ := strings.Cut(string(text), mark)
	got, tail, found := strings.Cut(rest, end)
	if err != nil || !found {
		t.Fatalf("%s has no generated table (%v)", page, err)
	}
	want := "\n| product | supported | default |\n|---|---|---|\n"
	for _, p := range catalog.Products {
		if p.Versions != "" {
			want += fmt.Sprintf("| %s | %s | %s |\n", p.Name, p.Versions, p.DefaultVersion)
		}
	}
	if want += "\n"; *update {
		if err := os.WriteFile(page, []byte(head+mark+want+end+tail), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got != want {
		t.Error("docs/versions.md is out of date: run go test ./internal/option -update")
	}
}

func TestUnusedRelease(t *testing.T) {
	s := Selection{Products: []Product{{Name: "hashiraft"}, {Name: "etcd"}}}
	for value, want := range map[string]int{"nats@2.11.0": 1, "nats@2.11.0,etcd@3.5.21": 0, "3.5.21": 0, "": 0} {
		if got := s.UnusedRelease(value); len(got) != want {
			t.Errorf("%q: %v", value, got)
		}
	}
}
