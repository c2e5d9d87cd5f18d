package catalog

import "strings"

// Procedures is the manual's page of procedures, as a shell finds it in an installation too.
const Procedures = "$(raftrig home)/docs/procedures.md"

// Free is the cost of advice that changes nothing in the cluster.
const Free = "none"

// Advice is a remedy in the product's own terms.
type Advice struct {
	Text string
	// Options are raftrig's for it, if any.
	Options string
	// Cost is what gets worse by following it: Free, or empty if the declaration does not say.
	Cost string
	// Steps is the anchor in Procedures that applies it to an existing cluster, if any.
	Steps string
}

// parseAdvice reads "text | options | cost: text | steps: anchor". Only the first is required.
func parseAdvice(value string) Advice {
	fields := strings.Split(value, " | ")
	a := Advice{Text: fields[0]}
	var options []string
	for _, field := range fields[1:] {
		switch label, text, _ := strings.Cut(field, ": "); label {
		case "cost":
			a.Cost = strings.TrimSpace(text)
		case "steps":
			a.Steps = strings.TrimSpace(text)
		default:
			options = append(options, field)
		}
	}
	a.Options = strings.Join(options, " | ")
	return a
}
