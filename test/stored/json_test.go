package stored

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
)

// A command that finds all its runs in a release's results prints every JSON key that the release
// printed, with the same figures. Texts may be reworded, and keys may be added.
//
// testdata/corrected.json has the right values of the figures that the release got wrong, by command
// and key. They all derive from a node's cost per request, whose correction the changelog describes.
func TestJSONResults(t *testing.T) {
	t.Parallel()
	const release = "ff81f9e2"
	var corrected map[string]map[string]any
	if err := json.Unmarshal(contents("testdata/corrected.json"), &corrected); err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Sorted(maps.Keys(storedCommands(release))) {
		t.Run(name, func(t *testing.T) {
			c := releasedResults(t, release)
			c.adoptPlans()
			cmd, stderr := c.command(storedCommand(t, release, name)...), new(strings.Builder)
			cmd.Stderr, cmd.Env = stderr, append(cmd.Env, replay)
			out, err := cmd.Output()
			if len(out) == 0 { // a result may come with any exit status
				t.Fatalf("%v: %s", err, stderr)
			}
			now, before := flatten(out), flatten(contents("testdata/"+release+"/json/"+name+".json"))
			maps.Copy(before, corrected[name])
			for path, was := range before {
				if value, ok := now[path]; !ok || !sameFigure(value, was) {
					t.Errorf("%s is %v, and was %v", path, value, was)
				}
			}
		})
	}
}

// sameFigure compares two JSON values. Any two texts are the same, and numbers may differ in rounding.
func sameFigure(now, was any) bool {
	switch was := was.(type) {
	case string:
		_, ok := now.(string)
		return ok
	case float64:
		now, ok := now.(float64)
		return ok && math.Abs(now-was) <= 1e-6*math.Abs(was)
	}
	return now == was
}
