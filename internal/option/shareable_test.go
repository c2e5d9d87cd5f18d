package option

import (
	"testing"

	"raftrig/internal/text/secret"
)

func TestOnlyHarmlessValuesAreShown(t *testing.T) {
	for setting, want := range map[string]string{
		"PROFILE=stock":                "stock",
		"THRESHOLD=10%":                "10%",
		"SERVER_ENV.GOGC=400":          "400",
		"SERVER_BIN=shareable_test.go": "shareable_test.go",
		"STORE=wal":                    "wal",
		"SERVER_ENV.COLOR=zq7":         "REDACTED",
		"ADMIN=swordfish":              "REDACTED",
		"PASSWORD=1234":                "REDACTED",
		"SERVER_CMD=x -n 3 --a marlin": "x -n 3 --a REDACTED",
	} {
		v, _ := ParseVar(setting)
		if got := v.Shown("STORE=wal"); got != want || v.Shareable() != (want == v.Value && v.Name != "STORE") {
			t.Errorf("%s is shown as %s, and shareable: %t", setting, got, v.Shareable())
		}
	}
}

func TestSidesAreMaskedLikeSettings(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	for _, c := range []struct {
		product, side, want string
		shareable           bool
	}{
		{"etcd", "GOGC=400", "GOGC=400", true},
		{"etcd", "../my-raft", "../my-raft", true},
		{"etcd", "--snapshot-count 500", "--snapshot-count 500", true},
		{"etcd", "--log-format console", "--log-format console", false},
		{"etcd", "SERVER_ENV.LICENSE=marlin7 GOGC=400", "SERVER_ENV.LICENSE=" + secret.Digest("marlin7") + " SERVER_ENV.GOGC=400", false},
		{"etcd", "SERVER_ENV.ADDR=10.0.7.9:4317", "SERVER_ENV.ADDR=" + secret.Digest("10.0.7.9:4317"), false},
		{"mine", "-n 3 --peer db1.corp.invalid", "-n 3 --peer REDACTED", false},
	} {
		if got, shareable := SideLabel(c.product, c.side), (Var{"B", c.side}).Shareable(); got != c.want || shareable != c.shareable {
			t.Errorf("%s is shown as %s, and shareable: %t", c.side, got, shareable)
		}
	}
	for try, want := range map[string]bool{"GOGC=100,off --keep 1,2": true, "GOGC=100 SERVER_ENV.LICENSE=a7x,b7x": false, "--peer=db1,db2": false} {
		if (Var{"TRY", try}).Shareable() != want {
			t.Errorf("TRY=%s is shareable: %t", try, !want)
		}
	}
}
