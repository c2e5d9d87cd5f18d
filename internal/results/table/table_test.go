package table

import (
	"encoding/json/v2"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/render"
	"raftrig/internal/results"
)

func TestNotations(t *testing.T) {
	for _, c := range []struct {
		format Format
		sample float64
		want   string
	}{
		{Format{}, 1234.6, "1235"},
		{Format{Decimals: 2, Suffix: " s"}, 1.5, "1.50 s"},
		{Format{Notation: Trimmed, Decimals: 3}, 1.20004, "1.2"},
		{Format{Notation: RoundedDown}, 1.9, "1"},
		{Format{Notation: RoundedUp, Decimals: 2}, 0.761, "0.77"},
		{Format{Notation: Change, Decimals: 1}, 12.5, "+12.5"},
		{Format{Notation: TwoDigits, Times: 100}, 0.0254, "2.5"},
		{Format{Notation: TwoDigits}, 9.96, "10"},
		{Milliseconds, 2540, "2.54"},
		{Format{Notation: PaddedDigits}, 40, "40.0"},
		{Format{Notation: Amount, Per: 1 << 20}, 123 << 20, "120"},
		{Format{Notation: Amount}, 1234, "1.2k"},
		{Format{Notation: Amount}, 0.0004, "0"},
		{Format{Notation: Hundredths}, 12.34, "12.3"},
		{Format{Notation: AllDigits}, 1234.56789, "1234.56789"},
		{Format{Notation: Significant}, 1234, "1230"},
		{Format{Notation: SignificantRate}, 12.34, "12.3"},
		{Format{Notation: SignificantRate}, 1234e3, "1230k"},
		{Format{Notation: Whole}, 2.5, "3"},
		{Format{Notation: Rate}, 12_345, "12.3k"},
		{Format{Notation: SmallRate}, 0.254, "0.25"},
		{Format{Notation: ShortRate}, 12_545, "13k"},
		{Format{Notation: ExactRate}, 92_500, "92.5k"},
		{Format{Notation: Latency}, 1400, "1.40 ms"},
		{Format{Notation: PageLatency}, 999.6, "1.00\u00a0ms"},
		{Format{Notation: AxisLatency}, 1500, "1.5\u00a0ms"},
		{Format{Notation: "of a later release", Decimals: 1 << 30}, 1, "1.000000000"},
	} {
		if got := c.format.Number(c.sample); got != c.want {
			t.Errorf("%+v prints %v as %q, want %q", c.format, c.sample, got, c.want)
		}
	}
}

func TestValueShowsItsBound(t *testing.T) {
	v := Figure{}.With(results.Value{Samples: []float64{4, 5, 9}, Bound: results.AtLeast, Cold: true})
	for marks, want := range map[Marks]string{Words: "at least 5, cold", BoundWords: "at least 5", Signs: ">5", Relations: ">=5", SpacedRelations: ">= 5", Unmarked: "5"} {
		if got := v.In(Format{Marks: marks}).String(); got != want {
			t.Errorf("marks %q: got %q, want %q", marks, got, want)
		}
	}
	if got := (Figure{}).Positive(0).Bounded(results.AtLeast).String(); got != "-" {
		t.Errorf("an unknown value is %q, want a dash", got)
	}
}

func example() Table {
	p99 := Percentile(results.All, 99)
	t := New([]string{"product"}, p99, Figure{Heading: "change"})
	measured := results.Value{Samples: []float64{1200, 1400, 9000}, Bound: results.AtMost, FloorUS: 700, Cold: true, Runs: []time.Time{time.Unix(1e9, 0).UTC()}}
	change := Figure{Key: "change_percent", Unit: Percent, Format: Format{Notation: Change}}
	t.Add([]string{"a|b"}, append(Cell{p99.With(measured)}, OverFloor(measured)...), Cell{Text("db"), Text("7: "), change.Number(math.Inf(1))})
	return t
}

func TestEveryFormatPrintsTheTable(t *testing.T) {
	for format, want := range map[string]string{
		"text": "product  p99               change\na|b      <=1.40 ms (2.00)  db7: +Inf\n",
		"md":   "| product | p99 | change |\n|---|---|---|\n| a\\|b | <=1.40 ms (2.00) | db7: +Inf |\n",
		"csv":  "product,p99,change\na|b,<=1.40 ms (2.00),db7: +Inf\n",
	} {
		var got strings.Builder
		if err := render.Write(&got, format, render.Document{example(), New([]string{"no rows"})}); err != nil || got.String() != want {
			t.Errorf("%s: got %q, %v, want %q", format, got.String(), err, want)
		}
	}
}

func TestStoredTableKeepsItsSamples(t *testing.T) {
	data, err := json.Marshal(example())
	if err != nil {
		t.Fatal(err)
	}
	var stored Table
	if err := json.Unmarshal(data, &stored); err != nil {
		t.Fatal(err)
	}
	if got, want := stored.Print(), example().Print(); !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("it prints as %q, want %q", got, want)
	}
	got, want := stored.Rows[0].Cells[0].Values()[0], example().Rows[0].Cells[0].Values()[0]
	want.Figure.Heading, want.Figure.Of = "", nil
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}

func TestNameIsHiddenAcrossParts(t *testing.T) {
	original := example()
	hidden := original.MapText(strings.NewReplacer("db7", "HOST").Replace)
	if got := hidden.Rows[0].Cells[1].String(); got != "HOST: +Inf" {
		t.Errorf("got %q, want the name hidden", got)
	}
	if got := original.Rows[0].Cells[1].String(); got != "db7: +Inf" {
		t.Errorf("the original has become %q", got)
	}
}
