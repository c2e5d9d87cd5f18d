package powerloss

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"raftrig/internal/render"
	"raftrig/internal/results/quick"
)

// result is that of the command.
type result struct {
	Product string `json:"product"`
	Version string `json:"version,omitempty"`
	Passed  bool   `json:"passed"`
	Skipped string `json:"skipped,omitempty"`
	Error   string `json:"error,omitempty"`
	// Seed is text, because it has more digits than many JSON parsers keep.
	Seed    uint64      `json:"seed,omitempty,string"`
	Trials  []outcome   `json:"trials,omitempty"`
	OneNode *outcome    `json:"one_node,omitempty"`
	Quick   *quick.Note `json:"quick,omitempty"`

	// variations are those of record.Run.Variations.
	variations []string
}

// outcome of the power failures with one durability.
type outcome struct {
	Durable       string `json:"durable"`
	PowerFailures int    `json:"power_failures"`
	Acknowledged  int64  `json:"acknowledged"`
	Lost          int64  `json:"lost"`

	readBack bool // only each key's last write was checked
}

// add counts one power failure.
func (o *outcome) add(acknowledged, lost int64) {
	o.PowerFailures, o.Acknowledged, o.Lost = o.PowerFailures+1, o.Acknowledged+acknowledged, o.Lost+lost
}

// Document implements render.Result.
func (r *result) Document() render.Document {
	if r.Skipped != "" {
		return render.Document{render.Lines{fmt.Sprintf("SKIP power of %s: %s", r.Product, r.Skipped)}}
	}
	table := render.Table{{"product", "durability", "power failures", "result"}}
	for _, o := range r.Trials {
		table = append(table, []string{r.Product, o.Durable, strconv.Itoa(o.PowerFailures), o.String()})
	}
	if o := r.OneNode; o != nil {
		table = append(table, []string{r.Product, o.Durable, strconv.Itoa(o.PowerFailures), o.String() + " on one node"})
	}
	if len(table) == 1 {
		return nil
	}
	setting := render.Lines{"server: " + cmp.Or(r.Version, "unknown")}
	if r.variations != nil {
		setting = append(setting, "options: "+strings.Join(r.variations, " "))
	}
	return render.Document{table, r.Quick.Lines(), setting}
}

func (o outcome) String() string {
	switch {
	case o.Lost > 0:
		return fmt.Sprintf("%s of %s acknowledged writes are lost", number(o.Lost), number(o.Acknowledged))
	case o.readBack:
		return fmt.Sprintf("each key's last write survived, of %s acknowledged writes", number(o.Acknowledged))
	}
	return fmt.Sprintf("all %s acknowledged writes survived", number(o.Acknowledged))
}

// number formats n with thousands separators.
func number(n int64) string { return message.NewPrinter(language.English).Sprintf("%d", n) }
