package ladder

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnknownColumnThatDividesSweeps(t *testing.T) {
	for _, c := range []struct {
		column, values string
		warns          bool
	}{
		{"Payload", "100,100,100,9000,9000,9000", true},
		{"Run #", "1,1,1,2,2,2", false},
		{"payload", "100,100,100,100,100,100", false},
		{"cpu", "10,20,40,10,20,40", false},
		{"remark", ",,,,noisy,noisy", false},
	} {
		text := "product,mode,offered,achieved,p50_us,p99_us,dropped,measure_s,burst," + c.column + "\n"
		for i, value := range strings.Split(c.values, ",") {
			text += fmt.Sprintf("p,open,%d,%[1]d,500,900,0,20,1,%s\n", 1000<<(i%3), value)
		}
		l, err := parseLadder("x.csv", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := l.Warning; (got != "") != c.warns || c.warns && !strings.Contains(got, `"payload" divides the rows into 2 sweeps`) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
