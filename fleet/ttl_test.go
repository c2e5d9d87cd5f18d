package fleet

import (
	"math"
	"testing"
)

func TestStaysText(t *testing.T) {
	for _, c := range []struct {
		seconds int64
		records int
		want    string
	}{
		{8*3600 - 1, 0, "the fleet terminates in 8h0m, unless it is used: make extend"},
		{10, 0, "the fleet terminates in 10s, unless it is used: make extend"},
		{3600, 1, "the fleet's TTL has expired, but it has unfetched records: make PRODUCT.pull within 25 hours"},
		{3_153_599_000, 0, "the fleet runs until make destroy"},
		{math.MaxInt64, 0, ""},
	} {
		if got := staysText(c.seconds, c.records); got != c.want {
			t.Errorf("%d s, %d records: %s", c.seconds, c.records, got)
		}
	}
}
