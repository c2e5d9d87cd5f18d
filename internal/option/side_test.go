package option

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseSide(t *testing.T) {
	for given, want := range map[string]string{
		"PIPELINE=16 CACHE=1":                        `["PIPELINE=16" "CACHE=1"]`,
		"JAVA_OPTS=auto -Da=b  SERVER_FLAGS=-x=1 -y": `["JAVA_OPTS=auto -Da=b" "SERVER_FLAGS=-x=1 -y"]`,
		"SERVER_ENV.GOGC=400":                        `["SERVER_ENV.GOGC=400"]`,
		"SERVER_ENV.GOGC='400'":                      `["SERVER_ENV.GOGC=400"]`,
		`GOGC="400" GODEBUG=a=1,b=2`:                 `["SERVER_ENV.GOGC=400" "SERVER_ENV.GODEBUG=a=1,b=2"]`,
		"SERVER_FLAGS='-a=1 -b=1ms' GOGC=off":        `["SERVER_FLAGS=-a=1 -b=1ms" "SERVER_ENV.GOGC=off"]`,
		`SERVER_ENV.X="it's CACHE=1"`:                `["SERVER_ENV.X=it's CACHE=1"]`,
		"SERVER_FLAGS='-a=1 -b'":                     "-a=1 -b[]",
		`-a='1' -b='{"c":2,"d":3}'`:                  `-a=1 -b={"c":2,"d":3}[]`,
		"-flag PIPELINE=16":                          "-flag PIPELINE=16[]",
		"PROFILE='stock'":                            "[]",
		"../bob's raft":                              "[]",
		"github.com/hashicorp/raft-wal@v0.4.0":       "[]",
	} {
		side, err := B.Row().Parse(given)
		if again, _ := B.Row().Parse(side); err != nil || again != side {
			t.Errorf("%s: %q, then %q: %v", given, side, again, err)
		}
		if flags, settings, err := ParseSide(side); err != nil || fmt.Sprintf("%s%q", flags, Strings(settings)) != want {
			t.Errorf("%s: %q, %q, %v; want %s", given, flags, settings, err, want)
		}
	}
	for given, want := range map[string]string{
		"PIPELINE=16 DURABLE=memory":       "sets no options",
		"SERVER_ENV.X=1 SERVER_ENV.Y+=2":   "sets no options",
		"SERVER_ENV.GOGC='400":             "is not closed",
		"SERVER_ENV.GOGC=100,400":          "SERVER_ENV.GOGC=100,400: expected",
		"SERVER_ENV.GOGC=400 -max-batch=1": "SERVER_ENV.GOGC=400 -max-batch=1: expected",
	} {
		if _, err := B.Row().Parse(given); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", given, err, want)
		}
	}
}

func TestRuntimeVariables(t *testing.T) {
	for accepted, settings := range map[bool]string{
		true:  "GOGC= GOGC=400 GOGC=off GOGC=-1 GOMAXPROCS=2 GOMAXPROCS={node} GOMEMLIMIT=4GiB GOMEMLIMIT=1000 GODEBUG=a=1,b=0 MALLOC_ARENA_MAX=2 LD_PRELOAD=x.so OTHER=1..2",
		false: "GOGC=100..400 GOGC=100;400 GOGC=[100 GOGC={100 GOGC='400' GOGC=400% GOGC=1k GOGC=OFF GOGC=9999999999 GOMAXPROCS=0 GOMAXPROCS=1.5 GOMEMLIMIT=4G GOMEMLIMIT=1.5GiB GODEBUG=gctrace MALLOC_ARENA_MAX=two",
	} {
		for setting := range strings.FieldsSeq(settings) {
			given := ParseVars([]string{ServerEnv + setting})
			_, err := Canonical(Product{Name: "hashiraft"}, given)
			if _, checked := (Selection{}).Check(given); (err == nil) != accepted || (checked == nil) != accepted {
				t.Errorf("%s: %v, %v", setting, err, checked)
			}
		}
	}
}
