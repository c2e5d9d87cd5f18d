package loadgen

import (
	"reflect"
	"testing"

	"raftrig/record"
)

// leaves counts the numbers in a type.
func leaves(t reflect.Type) (n int) {
	switch t.Kind() {
	case reflect.Int64:
		return 1
	case reflect.Array:
		return t.Len() * leaves(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			n += leaves(t.Field(i).Type)
		}
	}
	return n
}

// sample is a part in which each number is another one.
func sample(c Config) *Part {
	p := &Part{Histograms: newHistograms(c.longest()), rows: make([]row, 3)}
	for i, n := range p.tally.numbers() {
		*n = int64(i + 1)
	}
	for i := range p.rows {
		for j, n := range p.rows[i].numbers() {
			*n = int64(100*i + j)
		}
	}
	for w := range p.tally.windows {
		p.tally.windows[w].Offered = 1000
	}
	p.tally.carriedOver = -7
	p.tally.errors.add(record.RequestError{Text: "busy", Outcome: "failed", Count: 2, LastS: 1})
	p.tally.events = []record.Event{{AtS: 1.5, Kind: record.Leads, Node: 2, Term: 3}}
	for i, h := range p.all() {
		for v := range int64(i * 100) {
			_ = h.RecordValue(v * v * 1000)
		}
	}
	return p
}

// What a client hands over arrives as it was, and no number is forgotten.
func TestPart(t *testing.T) {
	if n, want := len(new(tally).numbers()), leaves(reflect.TypeFor[tally]())-leaves(reflect.TypeFor[errorTally]()); n != want {
		t.Errorf("%d of a tally's %d numbers are handed over", n, want)
	}
	if n, want := len(new(row).numbers()), leaves(reflect.TypeFor[row]()); n != want {
		t.Errorf("%d of a row's %d numbers are handed over", n, want)
	}
	c := short(Open, 2)
	p := sample(c)
	back, err := c.Part(p.Append(nil))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(back.tally, p.tally) || !reflect.DeepEqual(back.rows, p.rows) {
		t.Errorf("got  %+v\nwant %+v", back, p)
	}
	for i, h := range p.all() {
		if !h.Equals(back.all()[i]) {
			t.Errorf("histogram %d is another one", i)
		}
	}
}

func FuzzPart(f *testing.F) {
	c := short(Open, 2)
	f.Add(sample(c).Append(nil))
	f.Add((&Part{Histograms: newHistograms(c.longest())}).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := c.Part(b)
		if err != nil {
			return
		}
		for _, h := range p.all() {
			if h.TotalCount() < 0 {
				t.Error("less than nothing was counted")
			}
		}
		if _, err := c.Part(p.Append(nil)); err != nil {
			t.Errorf("not read again: %v", err)
		}
	})
}
