// Package plural puts a count before an English noun.
package plural

import "fmt"

// Count returns "1 run" or "2 runs". The noun must form its plural with an s.
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
