package record

import "testing"

func TestRecordsWithoutProfileAreTuned(t *testing.T) {
	with := func(settings map[string]string) Identity {
		return (&Run{Cluster: Cluster{Nodes: []Node{{ID: 1, Settings: settings}}}}).Identity()
	}
	old := with(nil)
	if d := old.Differences(with(map[string]string{Profile: Tuned})); d != nil {
		t.Errorf("a tuned run differs from an old one: %v", d)
	}
	d := old.Differences(with(map[string]string{Profile: Stock}))
	if len(d) != 1 || d[0].String() != "server.profile is stock, not tuned" {
		t.Errorf("differences of a stock run: %v", d)
	}
}

func TestProfileAndFrontendOfOldRecords(t *testing.T) {
	for _, c := range []struct {
		settings          map[string]string
		profile, frontend string
	}{
		{nil, Tuned, Native},
		{map[string]string{Frontend: Native}, Tuned, Native},
		{map[string]string{Frontend: Common, Profile: Stock}, Stock, Common},
		{map[string]string{"quota-backend-bytes": "8589934592"}, Tuned, Native},
		{map[string]string{"quota-backend-bytes": "0", "log-level": "info"}, Stock, Native},
		{map[string]string{"quota-backend-bytes": "0", "log-level": "info", Profile: Tuned}, Tuned, Native},
		{map[string]string{"max_bytes": "268435456"}, Tuned, Native},
		{map[string]string{"max_bytes": "-1"}, Stock, Native},
	} {
		r := &Run{Cluster: Cluster{Nodes: []Node{{ID: 1, Settings: c.settings}}}}
		if r.Profile() != c.profile || r.Frontend() != c.frontend {
			t.Errorf("%v: %s and %s, want %s and %s", c.settings, r.Profile(), r.Frontend(), c.profile, c.frontend)
		}
	}
	old, native := Identity{}, Identity{}
	old.SetColumn("server", "max_bytes=-1")
	native.SetColumn("server", "frontend=native; max_bytes=-1; profile=stock")
	if d := old.Differences(native); d != nil {
		t.Errorf("an old CSV row with STOCK=1 differs from a stock run: %v", d)
	}
	if d := (Identity{}).Differences(Identity{frontendName: Common}); len(d) != 1 || d[0].String() != "server.frontend is common, not native" {
		t.Errorf("differences of a run on the common front end: %v", d)
	}
}
