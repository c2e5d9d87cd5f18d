package catalog

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/lazyre"
)

// Versions are the releases that a product supports, as its builtin.mk states them: parts such as
// "1.2.0", "1.4.0 to 1.6" or "2.0.0 or later", oldest first, with commas. An upper limit of 1.6
// includes every 1.6.x.
type Versions string

const (
	release = `\d+\.\d+\.\d+([-.][0-9A-Za-z]+)*`
	span    = release + `( or later| to (\d+(\.\d+)?|` + release + `))?`
)

var releaseRE = lazyre.New(`^` + release + `$`)

// IsRelease reports whether the text is a complete version, without a leading v.
func IsRelease(text string) bool { return releaseRE.MatchString(text) }

// Oldest returns the first supported release.
func (v Versions) Oldest() string {
	first, _, _ := strings.Cut(string(v), " ")
	return strings.TrimSuffix(first, ",")
}

// Contains reports whether a release is supported.
func (v Versions) Contains(version string) bool {
	return IsRelease(version) && slices.ContainsFunc(strings.Split(string(v), ", "), func(part string) bool {
		if from, open := strings.CutSuffix(part, " or later"); open {
			major, _, _ := strings.Cut(from, ".") // the next one has another API
			part = from + " to " + major
		}
		from, to, ranged := strings.Cut(part, " to ")
		if !ranged {
			return version == part
		}
		return compareVersions(from, version) <= 0 && (compareVersions(version, to) <= 0 || strings.HasPrefix(version, to+"."))
	})
}

// Find returns the first of these releases that a server's version text names, or "".
func (v Versions) Find(reported string) string {
	for word := range strings.FieldsSeq(reported) {
		if version := strings.TrimPrefix(strings.TrimSuffix(word, ","), "v"); v.Contains(version) {
			return version
		}
	}
	return ""
}

// NamesRelease reports whether a server's version text is that of a release, built from its published source.
func NamesRelease(reported, release string) bool {
	return Versions(release).Find(reported) != "" && !strings.Contains(reported, " replaced by ")
}

// compareVersions orders as semantic versioning does, with any number of fields.
func compareVersions(a, b string) int {
	a, preA, _ := strings.Cut(a, "-")
	b, preB, _ := strings.Cut(b, "-")
	if preA == "" || preB == "" { // a release follows its prereleases
		return cmp.Or(compareFields(a, b), cmp.Compare(preB, preA))
	}
	return cmp.Or(compareFields(a, b), compareFields(preA, preB))
}

func compareFields(a, b string) int {
	return slices.CompareFunc(strings.Split(a, "."), strings.Split(b, "."), func(x, y string) int {
		m, errX := strconv.Atoi(x)
		n, errY := strconv.Atoi(y)
		if errX != nil || errY != nil {
			return cmp.Compare(x, y)
		}
		return cmp.Compare(m, n)
	})
}
