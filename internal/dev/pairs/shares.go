package pairs

import (
	"regexp"
	"strconv"
)

// percentage matches a number of percent, unless it has the sign of a change.
var percentage = regexp.MustCompile(`(?:^|[^-+\d.])(\d+(?:\.\d+)?) ?%`)

// ratio matches the words after a percentage that compares two figures, and is no share of a whole.
var ratio = regexp.MustCompile(`^\s+(of\s+the\s+error\s+budget|of\s+(a|one)\s+core|higher|faster|slower|more)\b`)

// ExcessiveShares returns the parts of an output in which a share exceeds 100%.
func ExcessiveShares(output string) (found []string) {
	const context = 50
	for _, at := range percentage.FindAllStringSubmatchIndex(output, -1) {
		percent, _ := strconv.ParseFloat(output[at[2]:at[3]], 64) // the pattern admits only numbers
		if percent > 100 && !ratio.MatchString(output[at[1]:]) {
			found = append(found, output[max(0, at[0]-context):min(len(output), at[1]+context)])
		}
	}
	return found
}
