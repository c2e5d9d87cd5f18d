package secret

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestPlain(t *testing.T) {
	for _, value := range []string{"", "400", "off", "2GiB", "1.49.3", "-lose 20 --wait=1ms", "-XX:+UseParallelGC -Xmx2g", "madvdontneed=1,gctrace=0"} {
		if !Plain(value) {
			t.Errorf("%q is withheld", value)
		}
	}
	for _, value := range []string{"zq7", "swordfish", "123456", "c2VjcmV0=", "--admin swordfish", "-a=1 -b=xy", "-9fK2x7Qa", "me:1", "10.0.7.9", "127.0.72.99:4317", "-peer=10.0.7.9:80"} {
		if Plain(value) {
			t.Errorf("%q is shown", value)
		}
	}
}

func TestValuesUnderAnyName(t *testing.T) {
	for _, c := range []struct {
		got  []string
		want string
	}{
		{Values("server --admin swordfish --id={id} -n 3 -x=me:zq7"), "swordfish me zq7"},
		{ConfigValues("# the node, once a1b\nadmin: zq7\nblock {\n  other = \"c2VjcmV0==\" // a remark\n}\n{\"size\":1,\"a\":\"bc\"}"), "zq7 c2VjcmV0 bc a1b"},
		{RequestValues("curl -u admin:swordfish http://{leader}/kv/zq7?x=marlin"), "swordfish zq7 marlin"},
	} {
		if !slices.Equal(c.got, strings.Fields(c.want)) {
			t.Errorf("%q, want %s", c.got, c.want)
		}
	}
}

func TestShortAndGivenValuesAreMaskedAsWords(t *testing.T) {
	defer learned.Store(learned.Load())
	Learn("zq7")
	LearnGiven("marlin", "xy9")
	learned.Store(decode(strings.TrimPrefix(Environ()[0], Env+"=")))
	const text = "zq7 azq7 marlin marlins xy9."
	if got := InQuotes().Hide(text); got != "REDACTED azq7 REDACTED marlins REDACTED." {
		t.Error(got)
	}
	if got := InSentences().Hide(text); !strings.HasSuffix(got, " marlin marlins REDACTED.") {
		t.Error(got)
	}
}

func TestHashesRequireTheUsersKey(t *testing.T) {
	old := fmt.Sprintf("%.8x", sha256.Sum256([]byte("admin: zq7")))
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	mine := Digest(old)
	if strings.Contains(mine, old) || mine == Digest("other") || Setting("config-hash", old) != mine || Setting("config-hash", mine) != mine {
		t.Errorf("%s is recorded as %s, and read as %s", old, mine, Setting("config-hash", old))
	}
	if t.Setenv("XDG_CONFIG_HOME", t.TempDir()); Digest(old) == mine {
		t.Error("another user can compute it")
	}
	if t.Setenv("XDG_CONFIG_HOME", "/dev/null"); Digest(old) != Mask {
		t.Errorf("without a key: %s", Digest(old))
	}
}
