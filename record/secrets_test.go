package record

import (
	"testing"
)

// A plan of an older release resumes only if its rows and records have the identity of today's runs.
func TestOlderSettingsAreCorrected(t *testing.T) {
	for _, c := range []struct{ settings, column, want, durable string }{
		{`"discovery-password":"memory","jvm":"-Da.token=t -ea"`, "discovery-password=memory; jvm=-Da.token=t -ea", "discovery-password=REDACTED; jvm=-Da.token=REDACTED -ea", Memory},
		{`"config-file":"f","unsafe-no-fsync":"true","pass":"memory"`, "config-file=f; unsafe-no-fsync=true", "config-file=f; profile=custom", ""},
	} {
		r, err := decode([]byte(`{"schema":1,"product":"etcd","cluster":{"durable":"memory","nodes":[{"absent":"rejected memory","settings":{` + c.settings + `}}]}}`))
		if err != nil {
			t.Fatal(err)
		}
		id, row := r.Identity(), Identity{"durable": Memory}
		row.SetColumn("server", c.column)
		for _, got := range []Identity{id, row} {
			if got.Column("server") != c.want || got["durable"] != c.durable {
				t.Errorf("%s: got %v", c.column, got)
			}
		}
		if got := r.Cluster.Nodes[0].Absent; got != "rejected REDACTED" {
			t.Error(got)
		}
	}
}
