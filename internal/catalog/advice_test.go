package catalog

import "testing"

func TestParseAdvice(t *testing.T) {
	for row, want := range map[string]Advice{
		// The syntax of release aefe450.
		"raise x":                {Text: "raise x"},
		"cost: high | X=a|b | Y": {Text: "cost: high", Options: "X=a|b | Y"},

		"raise x | cost: memory: 1 GiB":          {Text: "raise x", Cost: "memory: 1 GiB"},
		"raise x | X | cost: none  | steps: a-b": {"raise x", "X", Free, "a-b"},
		"raise x | steps: a-b | cost: CPU | X":   {"raise x", "X", "CPU", "a-b"},
	} {
		var p Product
		if !p.set("advice.pauses := "+row) || p.Advice["pauses"] != want {
			t.Errorf("%q: got %+v, want %+v", row, p.Advice, want)
		}
	}
}
