package loadgen

import (
	"reflect"
	"testing"
)

// Package record has its own copy of the defaults, which this holds against each of the Limits.
func TestEveryRelaxedLimitShows(t *testing.T) {
	if v := Judge(good(Closed), DefaultLimits()); v.Word() != "VALID" {
		t.Errorf("%s by default: %v", v.Word(), v.Relaxed())
	}
	for i := range reflect.TypeFor[Limits]().NumField() {
		name := reflect.TypeFor[Limits]().Field(i).Name
		for _, factor := range []float64{0.99, 1.01} {
			l := DefaultLimits()
			if field := reflect.ValueOf(&l).Elem().Field(i); field.CanFloat() {
				field.SetFloat(field.Float() * factor)
			} else {
				field.SetInt(int64(float64(field.Int()) * factor))
			}
			want := "VALID"
			if (factor > 1) != (name == "SpinShare") {
				want = "VALID (relaxed limits)"
			}
			if v := Judge(good(Closed), l); v.Word() != want || len(v.Relaxed()) > 1 {
				t.Errorf("%s times %v: %s, %v", name, factor, v.Word(), v.Relaxed())
			}
		}
	}
}
