package test

import (
	"path/filepath"
	"slices"
	"testing"

	"raftrig/record"
)

// Only the command line of client names runs: a plan's NAME and a stored one do not.
func TestRunNames(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(1)
	r := newCluster(t, inventory+"NAME=stored\n")
	r.make(true, "leads, term", "hashiraft.up")
	const odd = `-it's "{id}" $(x) #1`
	for _, c := range []struct {
		out        string
		args, want []string
	}{
		{"stored", []string{"client"}, []string{""}},
		{"repeats", []string{"client", "REPEATS=2", "PAUSE=0", "NAME=" + odd}, []string{odd, odd}},
		{"plan", []string{"sweep", "client", "RATES=200", "REPEATS=1", "PAUSE=0", "NAME=x"}, []string{"", "x"}},
	} {
		cmd, out := r.command()
		cmd.Path, cmd.Dir = r.path("bin/raftrig"), r.dir
		cmd.Args = slices.Concat([]string{"raftrig", "hashiraft", "THREADS=2", "WARMUP=0", "MEASURE=0.2s", "PACE=park", "OUT=results/" + c.out}, c.args)
		_ = cmd.Run() // a run may be INVALID
		files, _ := filepath.Glob(r.path("results/" + c.out + "/*.json"))
		var names []string
		for _, file := range files {
			run, err := record.Read(file)
			if err != nil {
				t.Fatal(err)
			}
			names = append(names, run.Name)
		}
		if slices.Sort(names); !slices.Equal(names, c.want) {
			t.Errorf("%q: names %q, want %q\n%s", c.args, names, c.want, out)
		}
	}
}
