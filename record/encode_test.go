package record

import (
	"bytes"
	"slices"
	"testing"
)

func encode(r *Run) ([]byte, error) {
	var b bytes.Buffer
	err := Print(&b, r)
	return b.Bytes(), err
}

func TestStreamedSeriesEqualsPlainJSON(t *testing.T) {
	r := sampleRun(t)
	r.Observed.Signals = nil // they have a layout of their own
	r.Product, r.Knobs.Product = "\n  \"series\": [", map[string]string{"series": "["}
	for _, r.Series = range [][]Second{nil, {}, r.Series[:1], slices.Repeat(r.Series, 300)} {
		want, _ := newIndenter("").text(r)
		if got, err := encode(r); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d seconds: the texts differ (%v)", len(r.Series), err)
		}
	}
}

func TestSignalsAreWrittenOnOneLine(t *testing.T) {
	r := sampleRun(t)
	r.Observed = &Observed{Signals: []Signal{{Name: "\"values\": [\n 1 ]", AtS: []float64{-0.3, 1}, Values: []float64{1e-9, 1e22}}}}
	text, _ := encode(r)
	if !bytes.Contains(text, []byte(`"at_s": [-0.3,1],`)) || !bytes.Contains(text, []byte(`"values": [1e-9,1e+22]`)) {
		t.Errorf("%s", text)
	}
	if again, err := decode(text); err != nil || again.Observed.Signals[0].Name != r.Observed.Signals[0].Name {
		t.Errorf("read again: %v", err)
	}
}
