package test

import "testing"

func TestTimelineOfCompressedRecord(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for _, name := range []string{"20.json", "21.json.gz", "22.partial.json.gz", "23.json.bak"} {
		r.write("results/hashiraft/"+name, "", 0o644)
	}
	r.raftrig(0, `/21\.svg.*/21\.json\.gz`, "hashiraft", "timeline")
}
