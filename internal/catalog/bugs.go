package catalog

import (
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/lazyre"
)

// Bug is a known bug of a product, with the symptom by which a search recognizes it.
type Bug struct {
	Name, Title string
	// See is the address of its report, or a page of the manual.
	See      string
	Releases Versions
	// Violates lists properties, each perhaps with a code, as in watches:unique. One must fail.
	Violates []string
	// The other conditions are optional. The cluster has one of the sizes in Nodes, and one of the
	// faults in After was injected.
	Nodes []int
	After []string
	// Text is in a node's log or in the error of a request.
	Text string
}

var versionsRE = lazyre.New(`^` + span + `(, ` + span + `)*$`)

// parseBug reads "title | in: releases | violates: list | nodes: list | after: list | text: text | see: address".
func parseBug(name, value string) (b Bug, ok bool) {
	fields := strings.Split(value, " | ")
	b = Bug{Name: name, Title: fields[0]}
	for _, field := range fields[1:] {
		label, text, _ := strings.Cut(field, ": ")
		switch list := strings.Split(text, ", "); label {
		case "in":
			b.Releases = Versions(text)
		case "violates":
			b.Violates = list
		case "nodes":
			for _, word := range list {
				n, _ := strconv.Atoi(word) // 0 is refused below
				b.Nodes = append(b.Nodes, n)
			}
		case "after":
			b.After = list
		case "text":
			b.Text = text
		case "see":
			b.See = text
		default:
			return b, false
		}
	}
	return b, versionsRE.MatchString(string(b.Releases)) && b.Violates != nil && b.See != "" && !slices.Contains(b.Nodes, 0)
}
