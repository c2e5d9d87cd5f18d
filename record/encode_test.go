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
	r.Product, r.Knobs.Product = "\n  \"series\": [", map[string]string{"series": "["}
	for _, r.Series = range [][]Second{nil, {}, r.Series[:1], slices.Repeat(r.Series, 300)} {
		want, _ := newIndenter("").text(r)
		if got, err := encode(r); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d seconds: the texts differ (%v)", len(r.Series), err)
		}
	}
}
