package option

import (
	"fmt"
	"testing"
)

func TestSideSettings(t *testing.T) {
	for side, want := range map[string]string{
		"PIPELINE=16 CACHE=1":                        `["PIPELINE=16" "CACHE=1"]`,
		"JAVA_OPTS=auto -Da=b  SERVER_FLAGS=-x=1 -y": `["JAVA_OPTS=auto -Da=b" "SERVER_FLAGS=-x=1 -y"]`,
		"SERVER_ENV.GOGC=400":                        `["SERVER_ENV.GOGC=400"]`,
		"PIPELINE=16 DURABLE=memory":                 "[]",
		"-flag PIPELINE=16":                          "[]",
		"PROFILE=stock":                              "[]",
		"github.com/hashicorp/raft-wal@v0.4.0":       "[]",
	} {
		if got := fmt.Sprintf("%q", Strings(SideSettings(side))); got != want {
			t.Errorf("%s: %s, want %s", side, got, want)
		}
	}
}
