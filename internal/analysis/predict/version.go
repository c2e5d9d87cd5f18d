package predict

import (
	"fmt"

	"raftrig/internal/catalog"
)

// Current replaces each fit to another version than the one in use by a fit without formulas,
// because a release can change any of their terms. inUse returns a product's release or the text
// that its server reports, and "" if neither is known.
func Current(fits []*Fit, inUse func(product string) string) (current []*Fit) {
	for _, f := range fits {
		fitted, used := f.Setup.Version, inUse(f.Product)
		if fitted != "" && used != "" && fitted != used && !catalog.NamesRelease(fitted, used) {
			f = &Fit{Product: f.Product, Declined: fmt.Sprintf("its runs are of %s, and the version in use is %s", fitted, used)}
		}
		current = append(current, f)
	}
	return current
}

// Pinned returns the release that raftrig builds by default, or "".
func Pinned(product string) string { return catalog.Find(product).DefaultVersion }
