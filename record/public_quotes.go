package record

import (
	"cmp"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/secret"
)

// knownPhraseRE is the allowlist for the text of an error or a log line. No pattern tells a host's
// name from another word, so a public record keeps only these phrases.
var knownPhraseRE = lazyre.New(`(?i)\b(` + strings.Join([]string{
	`^not made|there is no follower left|unsupported operation`, // parseLegacyFault reads these
	`no reply by the end of the run|no reason was given|no reply|got [1-5]\d\d|exit status \d+`,
	`connection (refused|reset|closed|lost)|broken pipe|no route to host|no such host|network is unreachable|EOF`,
	`timed out|timeout|deadline exceeded|canceled|unavailable|too many requests|overloaded`,
	`not (the )?leader|no leader|leader changed|leadership lost|proposal dropped|compacted`,
	`permission denied|unauthorized|forbidden|certificate|no space left|out of memory|panic|fatal`,
}, "|") + `)\b`)

// phraseHints spare most lines of a log that pattern. Each of its matches has one.
var phraseHints = strings.Split("no |not |unsupported|got |exit status|connection |broken|unreachable|eof|timed out|timeout|deadline|canceled|unavailable|"+
	"too many|overloaded|leader changed|leadership|dropped|compacted|denied|unauthorized|forbidden|certificate|out of memory|panic|fatal", "|")

// withholdQuotes reduces what servers and other programs have said to its known phrases. It adds
// the replacements to names, because raftrig's own sentences repeat such texts.
func (r *Run) withholdQuotes(names map[string]string) {
	reduce := func(text *string) {
		if *text == "" {
			return
		}
		public := knownPhrases(*text)
		if strings.Contains(strings.TrimSpace(*text), " ") { // a single word may also be one of raftrig's
			names[*text] = public
		}
		*text = public
	}
	// reduceCause is for a sentence of raftrig's that may end with such a text.
	reduceCause := func(text *string) {
		if own, cause, ok := strings.Cut(*text, ": "); ok {
			reduce(&cause)
			*text = own + ": " + cause
		}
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
	for i := range r.Faults {
		f := &r.Faults[i]
		if status := f.Status(); !f.Skipped && (status == FaultNotInjected || status == FaultNotUndone) { // otherwise no program is quoted
			reduce(&f.Err)
		}
		reduce(&f.Abandoned)
		if f.Membership != nil {
			reduceCause(&f.Membership.Failure)
		}
		for j, n := range f.Unrecovered {
			reduceCause(&f.Unrecovered[j].Reason)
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

func knownPhrases(text string) string {
	if lower := strings.ToLower(text); !slices.ContainsFunc(phraseHints, func(hint string) bool { return strings.Contains(lower, hint) }) {
		return withheld
	}
	return cmp.Or(strings.Join(slices.Compact(knownPhraseRE.FindAllString(text, -1)), ", "), withheld)
}

// flagValues returns the words in the servers' flags that are not plain. Any may be a host's name.
func (r *Run) flagValues() (words []string) {
	for _, option := range r.Cluster.Options {
		if flags, ok := strings.CutPrefix(option, serverFlags); ok {
			// A name before a colon or an equals sign may be a host's too, unless it is a flag.
			words = append(words, secret.Values(strings.NewReplacer(":", " ", "=", " ").Replace(flags))...)
		}
	}
	return words
}

const serverFlags = "SERVER_FLAGS="

// withholdSettings replaces those words in the flags and in the settings that the servers report,
// and all that is not plain in those of an existing cluster.
func (r *Run) withholdSettings(words []string) {
	hide := func(text string) string {
		for _, word := range words {
			if strings.Contains(text, word) {
				text = replaceWord(text, word, standIn(word))
			}
		}
		return text
	}
	for i, option := range r.Cluster.Options {
		if flags, ok := strings.CutPrefix(option, serverFlags); ok {
			r.Cluster.Options[i] = serverFlags + hide(flags)
		}
	}
	for _, n := range slices.Concat(r.Cluster.Nodes, r.Cluster.Joined) {
		for name, value := range n.Settings {
			if r.Cluster.Foreign && !secret.Plain(value) && !slices.Contains(placeholders, value) {
				n.Settings[name] = standIn(value)
			} else {
				n.Settings[name] = hide(value)
			}
		}
	}
}

// placeholders are what Public has put in place of a whole value.
var placeholders = []string{"an address", "a path", "a folder", "a node", "a node's host", "the client's host"}

// standIn differs for each text, so that runs with different settings are not pooled.
func standIn(text string) string {
	if strings.HasPrefix(text, secret.Mask) {
		return text
	}
	digest := secret.Digest(text)
	return secret.Mask + "-" + digest[len(digest)-8:]
}
