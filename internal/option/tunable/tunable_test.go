package tunable

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/record"
)

func describe(all Settings) string {
	var texts []string
	for _, s := range all {
		texts = append(texts, s.Prefix+"["+strings.Join(s.Values, "|")+"]")
	}
	return strings.Join(texts, " ")
}

var forms = map[string]string{
	"PIPELINE=1,4,16 CACHE=0,1":               "PIPELINE=[1|4|16] CACHE=[0|1]",
	" PIPELINE=1, 4 ,16\tCACHE=1\r\n":         "PIPELINE=[1|4|16] CACHE=[1]",
	"-max-append=64,512 --keep 1,2":           "-max-append=[64|512] --keep [1|2]",
	"--set a.b=1ms,5ms --set=c=1,2":           "--set a.b=[1ms|5ms] --set=c=[1|2]",
	"--fast PIPELINE=4 --slow --last":         "--fast[] PIPELINE=[4] --slow[] --last[]",
	"--limit -1,5":                            "--limit [-1|5]",
	"GOGC=100,off GODEBUG=gctrace=1":          "SERVER_ENV.GOGC=[100|off] SERVER_ENV.GODEBUG=[gctrace=1]",
	`JAVA_OPTS="auto -Da=1,2",'auto -Xmn1g'`:  "JAVA_OPTS=[auto -Da=1,2|auto -Xmn1g]",
	`--gates="a=true","a=false" MINE=x,y`:     "--gates=[a=true|a=false] MINE=[x|y]",
	"SERVER_ENV.LEVEL=1,2 BURST=1,10 CONNS=2": "SERVER_ENV.LEVEL=[1|2] BURST=[1|10] CONNS=[2]",
}

func TestParse(t *testing.T) {
	for text, want := range forms {
		if all, err := Parse(text); err != nil || describe(all) != want {
			t.Errorf("%q: %s, %v; want %s", text, describe(all), err, want)
		}
	}
}

func TestMistakesGetOneLine(t *testing.T) {
	for text, want := range map[string]string{
		"PIPELINE":                        "expected a setting with its values",
		"PIPELINE = 1,4":                  "expected a setting with its values",
		",1":                              "expected a setting with its values",
		"PIPELINE=":                       "empty value",
		"PIPELINE=1,,4":                   "empty value",
		"PIPELINE=1,4,":                   "empty value",
		"PIPELINE=1,x":                    "expected an integer",
		"PIPELINE=1;CACHE=1":              "expected an integer",
		"PIPELINE=4,4":                    "a value twice",
		"PIPELINE=1 PIPELINE=4":           "appears twice",
		"MINE=1,4,CACHE=0,1":              "separate settings with spaces",
		"MINE=1,4, CACHE=0,1":             "separate settings with spaces",
		"-a=1,-b=2":                       "separate settings with spaces",
		"-a,-b":                           "separate settings with spaces",
		"MAX_ENTRIES_SIZE=1,024":          "write thousands as",
		`JAVA_OPTS="auto`:                 "is not closed",
		"GOGC=100..400":                   "SERVER_ENV.GOGC=100..400: expected",
		"GOGC={100,400}":                  "SERVER_ENV.GOGC={100: expected",
		"SERVER_ENV.GOMAXPROCS=1,two":     "SERVER_ENV.GOMAXPROCS=two: expected",
		"MINE=\x1b":                       "control character",
		"DURABLE=memory,synced":           "part of the question",
		"CONSISTENCY=local":               "part of the question",
		"RATE=1k,2k":                      "part of the question",
		"RTT=1ms,2ms":                     "part of the question",
		"CLUSTER=1,3":                     "part of the question",
		"SERVER_VERSION=1.7.2":            "compare builds with ab",
		"M=1,2,3,4,5,6,7,8,9,10,11,12,13": "at most 12",
	} {
		if _, err := Of("braft", text); err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "TRY: ") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v; want %s", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for text := range forms {
		f.Add(text, "-max-append 3 --fast")
	}
	f.Fuzz(func(t *testing.T, text, flags string) {
		all, err := Parse(text)
		if err != nil && strings.Contains(err.Error(), "\n") {
			t.Errorf("%q has several lines", err)
		}
		for _, s := range all {
			for _, value := range s.Values {
				servers, load := Options(option.Set{}.With("SERVER_FLAGS="+flags), Change{s, value})
				if options := slices.Concat(servers, load); len(options) != 1 || !strings.HasSuffix(options[0], strings.TrimSpace(value)) {
					t.Errorf("%q becomes %q", s.Prefix+value, options)
				}
			}
			s.Starting(nil, option.Set{})
		}
	})
}

func TestOptionsReplaceTheStartingFlags(t *testing.T) {
	for _, c := range []struct{ flags, try, want string }{
		{"", "PIPELINE=4 BURST=10", "[PIPELINE=4] [BURST=10]"},
		{"-v", "-a=1 --b 2 GOGC=400", "[SERVER_ENV.GOGC=400 SERVER_FLAGS=-v -a=1 --b 2] []"},
		{"--a 5 -ab=6 -v", "-a=1", "[SERVER_FLAGS=-ab=6 -v -a=1] []"},
		{"-a=5 -v", "--a 1", "[SERVER_FLAGS=-v --a 1] []"},
		{"--set x=1 --set xy=2", "--set x=3", "[SERVER_FLAGS=--set xy=2 --set x=3] []"},
		{"", "JAVA_OPTS+=-Xmn1g", "[JAVA_OPTS=auto -Xmx1g -Xmn1g] []"},
		{"-v", "-a=1 SERVER_FLAGS=-w", "[SERVER_FLAGS=-w -a=1] []"},
	} {
		all, err := Parse(c.try)
		var changes []Change
		for _, s := range all {
			changes = append(changes, Change{s, s.Values[0]})
		}
		if got := fmt.Sprint(Options(option.Set{}.With("SERVER_FLAGS="+c.flags, "JAVA_OPTS=auto -Xmx1g"), changes...)); err != nil || got != c.want {
			t.Errorf("%q with %q: %s, %v; want %s", c.flags, c.try, got, err, c.want)
		}
	}
}

func TestLibraryNamesAndStartingValues(t *testing.T) {
	all, err := Of("braft", "CACHE=1,on PIPELINE=7 MINE=1 --password=hunter2")
	if err != nil {
		t.Fatal(err)
	}
	run := record.Identity{"server.pipeline": "1", "server.append_entries_cache": "false", "server.cache_size": "8"}
	got := []string{all[0].InLibrary("1"), all[0].InLibrary("on"), all[1].InLibrary("7"), all[2].InLibrary("1"),
		all[1].Starting(run, option.Set{}), all[2].Starting(run, option.Set{}.With("MINE=3")), all[0].Starting(run, option.Set{})}
	if want := []string{"raft_enable_append_entries_cache=true", "", "raft_max_parallel_append_entries_rpc_num=7", "", "1", "3", "false"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	if text := all[3].Text("hunter2"); strings.Contains(text, "hunter2") {
		t.Errorf("the secret is shown: %s", text)
	}
}

// weakening matches the names of settings that trade durability, consistency or failover for speed.
var weakening = regexp.MustCompile(`(?i)elect|heartbeat|rpc.timeout|lease|vote|quorum|unsafe|durab|fsync|sync[._-]?(interval|meta|segments)|raft_sync|appointed|profile|retrycache`)

func TestEveryProductDeclaresSafeSettings(t *testing.T) {
	for _, p := range catalog.Products {
		all, err := Declared(p)
		if err != nil || len(all) == 0 {
			t.Errorf("%s declares %d settings: %v", p.Name, len(all), err)
		}
		for _, s := range all {
			o := option.Lookup(s.Name())
			switch {
			case weakening.MatchString(s.Library + " " + s.Prefix + strings.Join(s.Values, " ")):
				t.Errorf("%s: %s may weaken durability, consistency or failover", p.Name, s.Library)
			case s.IsLoad():
				t.Errorf("%s: %s changes the question", p.Name, s.Name())
			case !s.IsFlag() && (o == nil || !o.Of(p.Name)):
				t.Errorf("%s has no option %s", p.Name, s.Name())
			}
		}
	}
}

func TestIdleTimeIsIneffectiveWhereAeronSpins(t *testing.T) {
	ineffective := func(try string, run record.Identity) (names []string) {
		settings, err := Of("aeron", try)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range settings {
			if s.Ineffective(run) {
				names = append(names, s.Name())
			}
		}
		return names
	}
	spinning, sleeping := record.Identity{"server.spin": "1"}, record.Identity{"server.spin": "0"}
	if got := ineffective("", spinning); !slices.Equal(got, []string{"IDLE_NS"}) {
		t.Errorf("with spinning threads: %v", got)
	}
	if got := slices.Concat(ineffective("", sleeping), ineffective("", nil), ineffective("IDLE_NS=0,1000", spinning)); got != nil {
		t.Errorf("with sleeping threads, before any run, or in TRY: %v", got)
	}
}

func TestMaskedValuesAreKnownByTheirPlace(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	for _, c := range []struct{ product, try, want string }{
		{"etcd", "--log-format=json,console", `^--log-format=console$`},
		{"etcd", "SERVER_ENV.LICENSE=a7x,b7x", `^SERVER_ENV.LICENSE=hmac-\w+ \(value 2\)$`},
		{"mine", "--peer=10.0.7.8,10.0.7.9", `^--peer=REDACTED \(value 2\)$`},
		{"mine", "ADMIN=1,swordfish", `^ADMIN=REDACTED \(value 2\)$`},
		{"mine", "BATCH=1,16", `^BATCH=16$`},
	} {
		all, err := Of(c.product, c.try)
		if err != nil {
			t.Fatal(err)
		}
		if got := all[0].Text(all[0].Values[1]); !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%s: %s", c.try, got)
		}
	}
}
