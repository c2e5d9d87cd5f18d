package raftrigcmd

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/dev/bench"
	"raftrig/internal/option"
	"raftrig/internal/testkit/doctest"
	"raftrig/internal/testkit/short"
)

// The folders that the pages have their reader create, from the root of the checkout.
var (
	readerProducts = []string{"mystore", "../mystore", "raftrig/mine"}
	readerFolders  = []string{"runs", "~/raftrig-tutorial"}
)

func TestDocumentedCommands(t *testing.T) {
	short.Skip(t, "calls make")
	all := slices.Concat(tools, []string{"record", "sweep"})
	if !slices.Equal(slices.Sorted(slices.Values(all)), slices.Sorted(slices.Values(doctest.Tools))) {
		t.Errorf("raftrig has the tools %q, and doctest %q", all, doctest.Tools)
	}
	repository, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(option.Names(), "MAKEFLAGS", "RAFTRIG_ROOT") {
		t.Setenv(name, "") // restores it afterwards
		os.Unsetenv(name)
	}
	v := &validator{ctx: t.Context(), root: copyMakefiles(t, repository), databases: map[string]string{}}
	t.Chdir(v.root)
	outside := filepath.Dir(v.root) // from there, bin/ and results/ are listed too
	before := doctest.Files(t, outside, "*")
	doctest.Run(t, repository, "raftrig", v.raftrig, withBenchRows(map[string]string{
		"RATE=5k raftrig etcd up client stop --mode open": "",
		"raftrig compaer":                                         "did you mean compare",
		"raftrig help compaer":                                    "did you mean compare",
		"raftrig etcd frobnicate":                                 "has no command",
		"raftrig etcd help frobnicate":                            "has no command",
		"raftrig SYSTEM up":                                       "not a command or a product",
		"raftrig up":                                              "requires a product",
		"raftrig completion csh":                                  "requires bash",
		"raftrig etcd client RAET=5":                              "RAET: unknown option",
		"RAET=5 raftrig etcd client":                              "RAET: unknown option",
		"RTT=5ms raftrig compare":                                 "only on the command line",
		"raftrig etcd client --raet 5":                            "--raet",
		"raftrig etcd stop RATE=5":                                "does not apply to stop",
		"raftrig etcd client MODE=open RATE=fast":                 "RATE=fast",
		"raftrig etcd client MODE=open":                           "RATE",
		"raftrig etcd client FLAGS='-max-lagg 1'":                 "-max-lagg",
		"raftrig raftrs client READS=1 CONSISTENCY=verify-leader": "verify-leader",
		"raftrig etcd faults FAULTS='calm kil leader'":            "kil",
		"raftrig faults FAULTS='calm kil leader'":                 "kil",
		"raftrig etcd faults FAULTS='calm kill 5 for 1s'":         "1 to 3",
		"raftrig faults PRODUCTS=etcd REPEATS=0":                  "REPEATS",
		"raftrig choose":                                          "SLO",
		"raftrig choose SLO='p99<soon'":                           "soon",
		"raftrig compare CONDITIONS=lunar":                        "lunar",
		"raftrig compare ONLY=nothing":                            "has the parts",
		"raftrig compare PRODUCTS=ectd":                           "not a product",
		"raftrig etcd client RTT=20ms":                            "",
		"raftrig etcd agree RTT=20ms":                             "conditions last for one command line",
		"raftrig etcd ab B=stock PAIRS=2":                         "use 7 to",
		"raftrig etcd sweep RATES=1k,many":                        "many",
		"raftrig predict RTT=1ms,2ms,3ms":                         "takes one value",
		"raftrig compare clean RTT=5ms":                           "separate command",
		"raftrig etcd faults FAULTS='1s cut 1 from 1'":            "would inject nothing",
		"raftrig recheck ONLY=nothing":                            "has the parts",
		"raftrig env TOPOLOGY=ring":                               "ring",
		"raftrig env TOPOLOGY=netns RTT=far":                      "far",
		"raftrig etcd up CLUSTER=4":                               "CLUSTER",
		"raftrig lint ROUNDS=1":                                   "ROUNDS",
	}))
	doctest.Run(t, repository, "make", v.make, map[string]string{
		"cd etcd && make -s up client THREADS=2":  "",
		"make tset":                               "no target tset",
		"make up":                                 "no target up",
		"make etcd up":                            "no target etcd",
		"make ectd.up":                            "no target ectd",
		"make etcd.upp":                           "no target upp",
		"make -C etcd compare":                    "no target compare",
		"make -C ectd up":                         "no such file",
		"cd ectd && make up":                      "no such file",
		"make compare --rate 5":                   "--rate",
		"make etcd.client RAET=5":                 "RAET: unknown option",
		"make -C etcd faults FAULTS='calm kil 1'": "kil",
		"make soak ROUND=1":                       "ROUND",
		"make soak ROUNDS=many":                   "ROUNDS=many",
		"make soak PRODUCTS=ectd":                 "not a product",
		"make dist ROUNDS=1":                      "ROUNDS",
	})
	if after := doctest.Files(t, outside, "*"); !slices.Equal(before, after) {
		t.Errorf("validation wrote files: %q", after)
	}
}

// withBenchRows adds the command lines of make bench as cases that must be accepted.
func withBenchRows(cases map[string]string) map[string]string {
	rows, _ := bench.Select(nil)
	for _, row := range rows {
		for _, line := range row.Commands() {
			if strings.HasPrefix(line, "raftrig ") {
				cases[line] = ""
			}
		}
	}
	return cases
}

// copyMakefiles returns a checkout without sources, programs or .env, in which nothing can be built or started.
func copyMakefiles(t *testing.T, repository string) string {
	root := filepath.Join(t.TempDir(), "raftrig")
	files := map[string][]byte{}
	for _, name := range doctest.Files(t, repository, "Makefile", "*.mk") {
		text, err := os.ReadFile(filepath.Join(repository, name))
		if err != nil {
			t.Fatal(err)
		}
		files[name] = text
	}
	for _, dir := range readerProducts {
		files[dir+"/Makefile"] = regexp.MustCompile(`(?m)^include .*`).ReplaceAllLiteral(files["gateway/example/Makefile"], []byte("include "+root+"/common.mk"))
	}
	for _, dir := range readerFolders {
		files[dir+"/empty"] = nil
	}
	for name, text := range files {
		name = filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}
