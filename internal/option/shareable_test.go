package option

import "testing"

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
