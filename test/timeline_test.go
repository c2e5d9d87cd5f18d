package test

import (
	"strings"
	"testing"
)

func TestTimelineOfCompressedRecord(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for _, name := range []string{"20.json", "21.json.gz", "22.partial.json.gz", "23.json.bak"} {
		r.write("results/hashiraft/"+name, "", 0o644)
	}
	r.raftrig(0, `/21\.svg.*/21\.json\.gz`, "hashiraft", "timeline")
}

func TestTimelineCSVIsAloneOnTheStandardOutput(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.write("results/hashiraft/20.json", "", 0o644)
	for _, line := range []string{"raftrig hashiraft timeline", "raftrig hashiraft status timeline stop", "make hashiraft.status hashiraft.timeline"} {
		words := strings.Fields(line + " FORMAT=csv")
		cmd, stderr := r.command(words[1:]...)
		if words[0] == "raftrig" {
			cmd.Path, cmd.Args, cmd.Dir = r.path("bin/raftrig"), words, r.dir
		}
		cmd.Stdout = nil
		out, err := cmd.Output()
		if err != nil || strings.Count(string(out), "\n") != 1 || !strings.Contains(string(out), "[timeline] [-format] [csv]") {
			t.Errorf("%s: %v\n%s\nstandard error:\n%s", line, err, out, stderr)
		}
	}
}
