package typed

import "strings"

// Nearest returns the word of among that word is most likely a misspelling of, or ""
// if none is close. It ignores case and treats - and _ alike. The first of several
// equally close words wins.
func Nearest(word string, among []string) string {
	plain := func(s string) []rune { return []rune(strings.ReplaceAll(fold(s), "-", "_")) }
	w := plain(word)
	best, least := "", min(len(w)/3, 3)+1
	for _, candidate := range among {
		c := plain(candidate)
		if max(len(c)-len(w), len(w)-len(c)) >= least {
			continue
		}
		if d := distance(w, c); d < least {
			best, least = candidate, d
		}
	}
	return best
}

// distance counts the insertions, deletions, substitutions and swaps of adjacent
// letters that turn a into b.
func distance(a, b []rune) int {
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			default:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-1][j-1])
				if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
					d[i][j] = min(d[i][j], d[i-2][j-2]+1)
				}
			}
		}
	}
	return d[len(a)][len(b)]
}
