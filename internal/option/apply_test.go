package option

import "testing"

func TestApplyHasOneForm(t *testing.T) {
	for text, want := range map[string]string{
		"50us": "50us", "50µs": "50us", "1000us": "1ms", "1.5ms": "1500us", "1s": "1000ms", "0": "0", "0ms": "0",
		"500ns": "", "-1ms": "", "2s": "", "50": "", "fast": "",
	} {
		if got, err := APPLY.Row().Parse(text); (err != nil) != (want == "") || err == nil && got != want {
			t.Errorf("%s is %q, %v; expected %q", text, got, err, want)
		}
	}
}
