package membership

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAwait(t *testing.T) {
	for name, c := range map[string]struct {
		looks []Standing // the last one repeats
		want  Standing
	}{
		"joins late":       {[]Standing{Outsider, Outsider, Member}, Member},
		"late evidence":    {[]Standing{Unknown, Member}, Member},
		"no evidence":      {[]Standing{Unknown}, Unknown},
		"one failed read":  {[]Standing{Outsider, Unknown, Outsider}, Outsider},
		"outsider crashes": {[]Standing{Outsider, Down}, Outsider},
	} {
		synctest.Test(t, func(t *testing.T) {
			looks := 0
			report, err := Await(t.Context(), time.Minute, func() (Report, error) {
				looks++
				return Report{Findings: []Finding{{Node: 2, Standing: c.looks[min(looks, len(c.looks))-1]}}}, nil
			})
			if err != nil || report.Findings[0].Standing != c.want {
				t.Errorf("%s: %+v, %v", name, report, err)
			}
		})
	}
}
