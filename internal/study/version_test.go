package study

import (
	"testing"

	"raftrig/record"
)

func TestVersionOfAnExistingCluster(t *testing.T) {
	for stored, resumes := range map[string]bool{"": true, "v2": true, "v1": false} {
		p, r := new(Plan), Result{Subject: new(Subject)}
		r.Row.Settings = record.Identity{"version": stored}
		p.admit(r)
		r.Run, r.Row.Settings = &record.Run{Cluster: record.Cluster{Foreign: true}}, record.Identity{"version": "v2"}
		if p.admit(r) != resumes || resumes && r.Row.Settings["version"] != stored {
			t.Errorf("after %q: %v, %v", stored, r.Row.Settings, r.Subject.Problems)
		}
	}
}
