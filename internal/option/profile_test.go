package option

import (
	"slices"
	"testing"

	"raftrig/internal/results/profile"
	"raftrig/record"
)

// Package profile cannot import the table, so this ties its list to it.
func TestOptionsThatDepartFromAProfile(t *testing.T) {
	profileWith := func(name, option string) string {
		return profile.Name(record.Cluster{Options: []string{option}, Nodes: []record.Node{{Settings: map[string]string{record.Profile: name}}}})
	}
	usualTimeout := ELECTION_TIMEOUT.Is(Lookup("ELECTION_TIMEOUT").Default)
	neutral := []string{usualTimeout, "DURABLE=synced", "DATA_DIR=/d", "FRONTEND=common", "PROFILE=tuned", "PORT=1", "BASE_PORT=1", "PRODUCTS=./mine"}
	Groups()
	for _, o := range Build.Options {
		neutral = append(neutral, o.Name+"=x")
	}
	changes := []string{"ELECTION_TIMEOUT=1s", "SERVER_FLAGS=-a=1", "SERVER_FLAGS=", "SERVER_ENV.GOGC=400", "SERVER_CONFIG=f", "SNAPSHOT_EVERY=1", "PIPELINE=16", "MTU=1408", "MY_BATCH=8"}
	for _, option := range slices.Concat(neutral, changes) {
		if got := profileWith(record.Tuned, option); (got == "modified tuned") != slices.Contains(changes, option) {
			t.Errorf("%s: %s", option, got)
		}
	}
	if got := profileWith(record.Stock, usualTimeout); got != "modified stock" {
		t.Errorf("a stock server has its own timeout, but is %s", got)
	}
}
