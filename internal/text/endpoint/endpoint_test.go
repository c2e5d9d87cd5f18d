package endpoint

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"HTTP://Db-1:2379/":                            "http://Db-1:2379",
		"--initial-cluster=a=http://a:1,b=https://b:2": "http://a:1 https://b:2",
		"[::1] https://[::2] [abc:2379]":               "::1 https://::2 abc:2379",
		"server server:1 endpoints":                    "server server:1 endpoints",
	} {
		if got, err := Parse(text, "http", "https"); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: %q, %v; want %s", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"[]": "one or more", ":2379": "no host", "a, 2379": "entry 2 has no host", "a:0": "port", "a:65536": "port", "a:": "no address",
		"nats://a": "use http://, https:// or none", "http://a:1/health": "a path", "[1:2:3]:4": "IPv6", "{peers}": "no address",
		// None of these may be looked up as a host.
		"root:hunter2": "a login", "http://root:hunter2@a:1": "a login", "a --password=hunter2": "other flags",
		"a --password hunter2": "other flags", "a PASSWORD=hunter2": "other flags", "a --user=hunter2:1234": "other flags",
	} {
		if got, err := Parse(text, "http", "https"); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %q, %v; want an error with %q", text, got, err, want)
		}
	}
}

func TestPastedListsKeepTheirAddresses(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	for range 2000 {
		var want, pasted []string
		for range 1 + random.IntN(3) {
			one := pick("", "https://", "nats://") + pick("a", "db-0.etcd.svc.:2379", "10.0.0.1:4222", "[fe80::1%eth0]:1", "[::1]:2379", "fd00::2", "my_server:9")
			want, pasted = append(want, one), append(pasted, fmt.Sprintf(pick("%s", `"%s"`, "'%s'", "- %s"), one))
		}
		text := pick("", "--etcd-servers=", "- --endpoints ", "ETCDCTL_ENDPOINTS=", "NATS_URL=", "endpoints:\n") +
			fmt.Sprintf(pick("%s", "[%s]", "[ %s ]\n"), strings.Join(pasted, pick(",", ", ", " ", "\n", "\r\n", ";", "\u00a0", ",\\\n\t")))
		if got, err := Parse(text); err != nil || !slices.Equal(got, want) {
			t.Fatalf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`--endpoints=["HTTP://a:1/",[::1]:2] n=tls://[::2]`)
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Parse(text)
		if err != nil {
			return
		}
		list := strings.Join(got, ",")
		if again, err := Parse(list); err != nil || !slices.Equal(again, got) || strings.ContainsAny(list, "@= \n") {
			t.Errorf("%q is %q, which is read as %q, %v", text, got, again, err)
		}
	})
}
