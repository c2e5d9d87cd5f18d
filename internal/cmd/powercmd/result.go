package powercmd

import (
	"io"

	"raftrig/internal/text/cell"
	"raftrig/record"
)

// result is what -format json prints.
type result struct {
	Product string `json:"product"`
	Passed  bool   `json:"passed"`
	Skipped string `json:"skipped,omitempty"`
	Error   string `json:"error,omitempty"`
	// Seed is text, because it has more digits than many JSON parsers keep.
	Seed   uint64    `json:"seed,omitempty,string"`
	Trials []outcome `json:"trials,omitempty"`
}

// outcome of the power failures with one durability.
type outcome struct {
	Durable       string `json:"durable"`
	PowerFailures int    `json:"power_failures"`
	Acknowledged  int64  `json:"acknowledged"`
	Lost          int64  `json:"lost"`
}

// writeResult prints the result to w, unless that is nil.
func (t *trial) writeResult(w io.Writer, skipped string, err error) error {
	if w == nil {
		return nil
	}
	r := result{Product: t.eng.Product, Passed: err == nil && skipped == "", Skipped: skipped, Seed: t.seed, Trials: t.outcomes}
	if err != nil {
		r.Error = err.Error()
	}
	return cell.WriteJSON(record.Printable(w), r)
}
