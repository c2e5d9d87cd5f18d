package record

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// knownPhraseRE is the allowlist for the text of an error or a log line. No pattern tells a host's
// name from another word, so a public record keeps only these phrases.
var knownPhraseRE = regexp.MustCompile(`(?i)\b(` + strings.Join([]string{
	`no reply by the end of the run|no reason was given|no reply|got [1-5]\d\d|exit status \d+`,
	`connection (refused|reset|closed|lost)|broken pipe|no route to host|no such host|network is unreachable|EOF`,
	`timed out|timeout|deadline exceeded|canceled|unavailable|too many requests|overloaded`,
	`not (the )?leader|no leader|leader changed|leadership lost|proposal dropped|compacted`,
	`permission denied|unauthorized|forbidden|certificate|no space left|out of memory|panic|fatal`,
}, "|") + `)\b`)

// withholdQuotes reduces what servers and other programs have said to its known phrases. It adds
// the replacements to names, because raftrig's own sentences repeat such texts.
func (r *Run) withholdQuotes(names map[string]string) {
	reduce := func(text *string) {
		if *text == "" {
			return
		}
		public := cmp.Or(strings.Join(slices.Compact(knownPhraseRE.FindAllString(*text, -1)), ", "), withheld)
		if strings.Contains(strings.TrimSpace(*text), " ") { // a single word may also be one of raftrig's
			names[*text] = public
		}
		*text = public
	}
	for i := range r.Errors {
		reduce(&r.Errors[i].Text)
	}
	for i := range r.Events {
		if r.Events[i].Kind == Error {
			reduce(&r.Events[i].Text)
		}
	}
	for i := range r.Clients {
		reduce(&r.Clients[i].Err)
	}
	for _, nodes := range [][]Node{r.Cluster.Nodes, r.Cluster.Joined} {
		for i := range nodes {
			reduce(&nodes[i].Err)
		}
	}
	var logs [][]string
	for _, e := range r.Exits {
		logs = append(logs, e.Log)
	}
	for _, f := range r.Faults {
		for _, n := range f.Unrecovered {
			logs = append(logs, n.Log)
		}
	}
	for _, log := range logs {
		for i := range log {
			reduce(&log[i])
		}
	}
}

const withheld = "(text withheld)"

// hostRE matches a name in a setting that has a domain or a port.
var hostRE = regexp.MustCompile(`(?:^|[=@]|//)([A-Za-z][\w-]*(?:\.[\w-]+)*\.[a-z]{2,}|[A-Za-z][\w.-]*:\d{2,5})(?:$|[:/])`)

// nameFurtherHosts adds those to names that the user has given to the servers, or that an existing cluster reports.
func (r *Run) nameFurtherHosts(names map[string]string) {
	values := slices.DeleteFunc(slices.Clone(r.Cluster.Options), func(s string) bool {
		return !strings.HasPrefix(s, "SERVER_FLAGS=") && !strings.HasPrefix(s, "-")
	})
	if r.Cluster.Foreign {
		for _, n := range r.Cluster.Nodes {
			values = slices.AppendSeq(values, maps.Values(n.Settings))
		}
	}
	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(values, " "), ",", " ")) {
		if m := hostRE.FindStringSubmatch(word); m != nil {
			host, _, _ := strings.Cut(m[1], ":")
			names[host] = cmp.Or(names[host], "an address")
		}
	}
}
