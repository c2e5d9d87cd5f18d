package table

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"math"
	"time"

	"raftrig/internal/results"
)

// storedValue is a Value in a saved result.
type storedValue struct {
	Figure
	Samples  []sample      `json:"samples,omitempty"`
	Bound    results.Bound `json:"bound,omitempty"`
	FloorUS  float64       `json:"floor_us,omitzero"`
	Remote   bool          `json:"remote_leader,omitzero"`
	Cold     bool          `json:"cold,omitzero"`
	Invalid  bool          `json:"invalid,omitzero"`
	Estimate bool          `json:"estimate,omitzero"`
	Runs     []time.Time   `json:"runs,omitempty"`
}

// MarshalJSONTo implements json.MarshalerTo.
func (v Value) MarshalJSONTo(out *jsontext.Encoder) error {
	return json.MarshalEncode(out, storedValue{
		Figure: v.Figure, Samples: results.Map(v.Samples, func(x float64) sample { return sample(x) }), Bound: v.Bound,
		FloorUS: v.FloorUS, Remote: v.Remote, Cold: v.Cold, Invalid: v.Invalid, Estimate: v.Estimate, Runs: v.Runs,
	})
}

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (v *Value) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	var s storedValue
	if err := json.UnmarshalDecode(in, &s); err != nil {
		return err
	}
	samples := results.Map(s.Samples, func(x sample) float64 { return float64(x) })
	*v = Value{
		Figure: s.Figure, Invalid: s.Invalid, Estimate: s.Estimate,
		Value: results.Value{Samples: samples, Bound: s.Bound, FloorUS: s.FloorUS, Remote: s.Remote, Cold: s.Cold, Runs: s.Runs},
	}
	return nil
}

// sample is a string in JSON if it is not finite, as a change from nothing is not.
type sample float64

func (s sample) MarshalJSONTo(out *jsontext.Encoder) error {
	return out.WriteToken(jsontext.Float(float64(s))) // it writes "Infinity", "-Infinity" and "NaN"
}

func (s *sample) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	if in.PeekKind() != '"' {
		return json.UnmarshalDecode(in, (*float64)(s))
	}
	var name string
	err := json.UnmarshalDecode(in, &name)
	switch name {
	case "Infinity":
		*s = sample(math.Inf(1))
	case "-Infinity":
		*s = sample(math.Inf(-1))
	default:
		*s = sample(math.NaN())
	}
	return err
}

// UnmarshalJSONFrom implements json.UnmarshalerFrom. A cell is an array with a string for each text, and an object for each value.
func (c *Cell) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	var parts []jsontext.Value
	if err := json.UnmarshalDecode(in, &parts); err != nil {
		return err
	}
	*c = nil
	for _, data := range parts {
		decode := decodePart[Value]
		if data.Kind() == '"' {
			decode = decodePart[Text]
		}
		part, err := decode(data)
		if err != nil {
			return err
		}
		*c = append(*c, part)
	}
	return nil
}

func decodePart[P Part](data jsontext.Value) (Part, error) {
	var part P
	err := json.Unmarshal(data, &part)
	return part, err
}
