package option

import "testing"

func TestServerFlagsByProduct(t *testing.T) {
	both := Selection{Commands: []string{"compare"}, Products: []Product{{Name: "etcd"}, {Name: "nats"}}}
	for _, c := range []struct {
		value, etcd, nats string
		stray             int
	}{
		{"etcd@--a 1,2 nats@-D", "--a 1,2", "-D", 0},
		{" etcd@--a,nats@-D, etcd@ --b me@host", "--a --b me@host", "-D", 0},
		{"ectd@--a", "", "", 1},
		{"--name etcd@-1", "--name etcd@-1", "--name etcd@-1", 0},
		{"me@host", "me@host", "me@host", 0},
	} {
		given := []Var{{SERVER_FLAGS.name, c.value}}
		for i, want := range []string{c.etcd, c.nats} {
			if got, err := Canonical(both.Products[i], given); err != nil || got[0].Value != want {
				t.Errorf("%q for %s: %q, %v", c.value, both.Products[i].Name, got, err)
			}
		}
		if problems, err := both.Check(given); err != nil || len(problems) != c.stray {
			t.Errorf("%q: %v, %v", c.value, problems, err)
		}
	}
}

func TestFlagsWithPastedSpaces(t *testing.T) {
	for _, name := range []string{SERVER_FLAGS.name, FLAGS.name} {
		if got, err := Canonical(Product{Name: "etcd"}, []Var{{name, "-a\u00a01\u202f-b"}}); err != nil || got[0].Value != "-a 1 -b" {
			t.Errorf("%q, %v", got, err)
		}
	}
}
