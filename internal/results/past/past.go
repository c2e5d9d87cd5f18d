// Package past describes a search of stored metrics for a cluster's worst period. It links no
// client of Prometheus, so that every program can validate and print one.
package past

import (
	"errors"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
)

// Query is what the user asks for.
type Query struct {
	URL, Match string
	// SinceText and UntilText are times as the user typed them.
	SinceText, UntilText string
	// Unlimited allows a period that began over a year ago.
	Unlimited bool
	// Headers names a file with headers for every request.
	Headers string
}

// Period is a range of time.
type Period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Length is negative if the period is empty.
func (p Period) Length() time.Duration { return p.To.Sub(p.From) }

// String gives the date once if it can, and the zone.
func (p Period) String() string {
	if p.From.Format("2006-01-02 MST") == p.To.Format("2006-01-02 MST") {
		return p.From.Format(time.DateTime) + " to " + p.To.Format("15:04:05 MST")
	}
	return Clock(p.From) + " to " + Clock(p.To)
}

// Clock gives a time with its date and zone.
func Clock(t time.Time) string { return t.Format(time.DateTime + " MST") }

// Incident is a period that stands out from the searched range.
type Incident struct {
	Period
	// Symptom is the gravest that it has.
	Symptom string `json:"symptom"`
	// Options restrict a search that is made now to this period and its surroundings.
	Options string `json:"options"`
}

// Search is what was searched and found.
type Search struct {
	// Match selects the cluster.
	Match string `json:"match"`
	// Searched is the part of Requested in which the members have metrics. Diagnosed is the window
	// of the signals, whose times count from its start.
	Requested Period `json:"requested"`
	Searched  Period `json:"searched"`
	Diagnosed Period `json:"diagnosed"`
	// Incidents has the worst first, which is the diagnosed one.
	Incidents []Incident `json:"incidents,omitempty"`
	// Gaps are the parts of Requested without samples, except before the first.
	Gaps []Period `json:"gaps,omitempty"`
}

// ParseURL returns the base URL of a server. Its errors do not quote the text, which may hold a secret.
func ParseURL(text string) (string, error) {
	if strings.Contains(text, "@") {
		return "", errors.New("it contains a login: remove that, and set LOGIN to a file that holds name:password")
	}
	if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.ContainsAny(text, "?#") {
		return "", errors.New("expected the server's base URL without a query, such as http://prometheus:9090")
	}
	return strings.TrimRight(u.String(), "/"), nil
}

// A shell removes the quotes of MATCH=job="etcd", so a value may lack them.
var matcherRE = lazyre.New(`^\s*([a-zA-Z_]\w*)\s*(=~|!~|!=|=)\s*(?:("(?:[^"\\]|\\.)*")|'([^']*)'|([^\s"',{}=~]+))\s*(?:,|$)`)

// ParseMatch returns label matchers as PromQL has them between braces.
func ParseMatch(text string) (string, error) {
	invalid := errors.New(`expected label matchers with commas, such as job="etcd",namespace=~"prod.*"`)
	if text = strings.TrimSpace(text); strings.HasPrefix(text, "{") && strings.HasSuffix(text, "}") {
		text = strings.TrimSpace(text[1 : len(text)-1])
	}
	var matchers []string
	for text != "" {
		m := matcherRE.FindStringSubmatch(text)
		if m == nil || m[1] == "__name__" {
			return "", invalid
		}
		value, err := m[4]+m[5], error(nil)
		if m[3] != "" {
			value, err = strconv.Unquote(m[3])
		}
		if err == nil && strings.HasSuffix(m[2], "~") {
			_, err = regexp.Compile(value)
		}
		if err != nil {
			return "", invalid
		}
		matchers, text = append(matchers, m[1]+m[2]+strconv.Quote(value)), text[len(m[0]):]
	}
	return strings.Join(matchers, ","), nil
}
