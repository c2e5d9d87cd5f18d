package option

import (
	"fmt"
	"strings"
	"testing"
)

func TestGroupCountsAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]string{
		"500": "500", "256, 16 1": "1,16,256", "16,16": "16", "1k": "1000",
		"1,024": "write 1024", "0": "expected 1 to 4096", "5000": "expected 1 to 4096", "many": "expected 1 to 4096", "-3": "expected 1 to 4096", ",": "expected 1 to 4096",
	} {
		got, err := RAFT_GROUPS.Row().Parse(text)
		if err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %q, %v; want %s", text, got, err, want)
		}
	}
}

func TestGroupsAreRefusedWhereTheyCannotApply(t *testing.T) {
	for line, want := range map[string]string{
		"compare RAFT_GROUPS=1,16":                 "<nil>",
		"client RAFT_GROUPS=16":                    "<nil>",
		"operations RAFT_GROUPS=1":                 "<nil>",
		"client RAFT_GROUPS=1,16":                  "only compare",
		"compare RAFT_GROUPS=1,16 RATES=1k":        "only compare without RATES",
		"operations RAFT_GROUPS=16":                "operations measures one group",
		"client RAFT_GROUPS=16 ENDPOINTS=host:123": "existing cluster",
	} {
		words := strings.Fields(line)
		if got := fmt.Sprint(Set{}.For(words[0]).With(words[1:]...).CheckRefusals()); !strings.Contains(got, want) {
			t.Errorf("%s: %s; want %s", line, got, want)
		}
	}
}
