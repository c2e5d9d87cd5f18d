package predict

import (
	"strings"
	"testing"
)

func TestFitOfAnotherVersionIsDeclined(t *testing.T) {
	for _, c := range []struct {
		fitted, used string
		declined     bool
	}{
		{"aeron 1.47.4", "1.49.3", true},
		{"aeron 1.47.4", "1.47.4", false},
		{"etcd v3.7.15", "3.7.1", true},
		{"etcd v3.7.5", "3.7.5", false},
		{"braft ab0017f (brpc 1.11.0)", "braft ab0017f (brpc 1.15.0)", true},
		{"braft ab0017f (brpc 1.11.0)", "braft ab0017f (brpc 1.11.0)", false},
		{"braft ab0017f (brpc 1.11.0)", "", false},
	} {
		fit := &Fit{Product: "a", Setup: Setup{Version: c.fitted}, Used: 9, P50: &Latency{Formula: Formula{RTTs: 1}}}
		_, err := Answer(Current([]*Fit{fit}, func(string) string { return c.used }), Question{Point: Point{RTTMS: 20, Rate: 200}})
		if (err != nil) != c.declined || err != nil && !strings.Contains(err.Error(), "its runs are of "+c.fitted+", and the version in use is "+c.used) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
