package secret

import (
	"encoding/base64"
	"encoding/json"
	"html"
	"math/rand/v2"
	"net/url"
	"strconv"
	"strings"
	"testing"
)

// knowing replaces what the process has learned.
func knowing(t *testing.T, values ...string) {
	learned.Store(knowledge{}.with(values, nil))
	t.Cleanup(func() { learned.Store(nil) })
}

func TestEncodedValuesAreMasked(t *testing.T) {
	inner := func(s string) string { return s[1 : len(s)-1] }
	inJSON := func(s string) string { b, _ := json.Marshal(s); return inner(string(b)) }
	encoders := []func(string) string{
		strings.Clone, inJSON, url.QueryEscape, url.PathEscape, html.EscapeString,
		func(s string) string { return inJSON(inJSON(s)) },
		func(s string) string { return url.QueryEscape(url.QueryEscape(s)) },
		func(s string) string { return strings.ReplaceAll(inner(strconv.QuoteToASCII(s)), "/", `\/`) },
		func(s string) string { return base64.RawURLEncoding.EncodeToString([]byte(s)) },
		func(s string) string { return url.QueryEscape(base64.RawStdEncoding.EncodeToString([]byte(s))) },
	}
	alphabet, random := []rune(`abXY019 !"#$%&'()*+-./;<=>?[\]^_{|}~é€`), rand.New(rand.NewPCG(3, 4))
	for range 100 {
		value := "Q"
		for range 6 + random.IntN(12) {
			value += string(alphabet[random.IntN(len(alphabet))])
		}
		value = strings.TrimSpace(value)
		knowing(t, value)
		for i, encode := range encoders {
			text := "denied " + encode(value) + " here"
			if got := Quoted(text); got != "denied REDACTED here" {
				t.Fatalf("%q, encoder %d: %s", value, i, got)
			}
			if got := Head(text, 8+random.IntN(len(value))); got != "denied REDACTED" {
				t.Fatalf("%q, encoder %d, truncated: %s", value, i, got)
			}
		}
		for _, before := range []string{"u:", "us:", "use:"} {
			if got := Quoted(base64.RawStdEncoding.EncodeToString([]byte(before + value + "x"))); len(got) > len(Mask)+9 || !strings.Contains(got, Mask) {
				t.Fatalf("%q after %s in base64: %s", value, before, got)
			}
		}
	}
}

func TestSourcesOfSecrets(t *testing.T) {
	const value = "hunter2x"
	t.Setenv("WORD", value)
	sources := [][]string{
		OfHeader("Cookie", `theme=1; sid="hunter2x"`), OfHeader("X-Any", "Bearer hunter2x"), OfHeader("Cookie", "sid=hunter%32x"),
		OfHeader("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte("root:hunter2x"))),
		OfLogin("root:hunter2x\n"), OfLogin("-----BEGIN SEED-----\nhunter2x\n"), OfArgs("--routes=nats://root:hunter%32x@a"),
	}
	for _, text := range []string{
		`encrypt = "%"`, "api_key: %\t# why", "key: '%'", `{"a":1,"apiKey":"%"}`, "requirepass %", "<password>%</password>", "# password: %",
		"users: [{user: root, password: %}]", "tokens {\n  agent = \"%\"\n}", `acl { tokens { agent = "%" } }`, `{"tokens":{"agent":"%"}}`,
		"secret: |\n  %\n", "tokens:\n- %\n", `secrets = ["a", "%"]`, "password: $WORD", `pass = "hunter\u0032x"`, "url: nats://root:%@a",
		"GET /kv?token=%&x=1", "DB_PASSWORD=%", "OPTS=-x --pass %",
	} {
		sources = append(sources, OfConfig(strings.ReplaceAll(text, "%", value)))
	}
	for i, values := range sources {
		if got := (Filter{}).With(values...).Hide("Bearer root agent " + value); got != "Bearer root agent "+Mask {
			t.Errorf("source %d gives %q: %s", i, values, got)
		}
	}
	for _, generated := range []string{"pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=", "b1c5e33c-3f7a-4d2e-9a10-7e5f0c8d2b64"} {
		if got := OfConfig("gossip: " + generated); len(got) != 1 || got[0] != generated {
			t.Errorf("%s: %q", generated, got)
		}
	}
}

func TestHarmlessValuesAreNotLearned(t *testing.T) {
	for i, values := range [][]string{
		OfHeader("Content-Type", "application/json"), OfHeader("X-Debug", "1"), OfHeader("X-Route", "leader"), OfHeader("X-Api", "2024-01-01"),
		OfConfig("auth-token: simple\nclient-cert-auth: True\nkey-file: k1.pem\ntls_key: /etc/k1.pem\ninitial-cluster-token: etcd-1\ntoken: null\n"),
		OfConfig("# The password must be long.\nauth:\n  enabled: true\n  backend: internal\n  user: admin01\nname: node-01\ndir: /var/lib/store2/cluster/data01\n"),
	} {
		if got := usable(values); got != nil {
			t.Errorf("source %d: %q", i, got)
		}
	}
}

func TestOrdinaryWordsAreMaskedOnlyInQuotes(t *testing.T) {
	knowing(t, "memory", "100000", "hunter2x")
	LearnVariable("SESSION", "swordfish")
	LearnVariable("DEBUG", "1")
	learned.Store(decode(strings.TrimPrefix(Environ()[0], Env+"="))) // as in the next process
	if got := Quoted("memory swordfish 1"); got != "REDACTED REDACTED 1" {
		t.Error(got)
	}
	if got := Hide("memory 100000 hunter2x SESSION=swordfish"); got != "memory 100000 REDACTED SESSION=REDACTED" {
		t.Error(got)
	}
	if got := (Filter{}).Setting("SESSION", "hunter2x"); got != "hunter2x" {
		t.Error("hashes depend on what was learned:", got)
	}
	for option, want := range map[string]bool{
		"DURABLE=memory": false, "RATE=100000": false, "DEBUG=1": false, "MAX_SESSION=5": false,
		"SESSION=older": true, "X=hunter2x": true, "SERVER_FLAGS=-p swordfish": true,
	} {
		if Possible(option) != want || want && !strings.HasSuffix(Shown(option), Mask) {
			t.Errorf("%s: possible is %v, shown as %s", option, Possible(option), Shown(option))
		}
	}
}

func TestWriterSplitsNoSecretOfALongLine(t *testing.T) {
	for _, at := range []int{maxLine/2 - 3, maxLine - 3} {
		var got strings.Builder
		w, line := Filter{}.With("hunter2x").Writer(&got), strings.Repeat(".", at)+"hunter2x"+strings.Repeat(".", maxLine)
		w.Write([]byte(line[:maxLine]))
		w.Write([]byte(line[maxLine:]))
		if w.Close(); got.String() != strings.Replace(line, "hunter2x", Mask, 1) {
			t.Errorf("at %d: %s", at, strings.Trim(got.String(), "."))
		}
	}
}

func FuzzLearnedValues(f *testing.F) {
	for _, text := range []string{"tokens {\n a = \"b\\\xff😀c1\"\n}", "Basic dTpwYXNz; a=%zz", "c+" + strings.Repeat("ab", maxKnown/2)} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, value := range usable(append(OfConfig(text), OfHeader("X", text)...)) {
			if got := (Filter{}).With(value).Hide(value); got != Mask {
				t.Errorf("%q is shown as %q", value, got)
			}
		}
	})
}

func TestGroupedDigitsAreNoSetting(t *testing.T) {
	for value, want := range map[string]bool{"4821-9937-1204-5561": false, "4821.9937.1204": false, "10.0.0.1:2379": true, "v1.47.4": true, "1.5s": true} {
		if isSetting(value) != want {
			t.Errorf("%s: want %t", value, want)
		}
	}
}
