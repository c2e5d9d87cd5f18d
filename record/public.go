package record

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/secret"
)

// Public is a copy of the run for others: without the names and addresses of its hosts, the names
// of streams, consumers and accounts, what other programs have said, and addresses and paths in any text.
func (r *Run) Public() (*Run, error) {
	names := map[string]string{}
	p, err := r.withoutNames(names)
	if err != nil {
		return nil, err
	}
	inFlags, hidden := p.flagValues(), hider(names)
	clean(reflect.ValueOf(p).Elem(), hidden)
	clean(reflect.ValueOf(p.Knobs.Product), hidden) // of flags, and no product's name
	p.withholdSettings(inFlags)
	return p, nil
}

// Hider returns a function that does to a text about some runs what [Run.Public] does to their own texts.
// It also hides further hosts, and reduces further quotes of other programs to their known phrases.
func Hider(runs []*Run, hosts, quotes []string) (func(string) string, error) {
	names := map[string]string{}
	for _, addr := range hosts {
		names[addr], names[hostOf(addr)] = "a node", "a node"
	}
	for _, text := range quotes {
		names[text] = knownPhrases(text)
	}
	for _, r := range runs {
		if _, err := r.withoutNames(names); err != nil {
			return nil, err
		}
		for _, word := range r.flagValues() {
			names[word] = standIn(word)
		}
	}
	for _, r := range runs {
		delete(names, r.Product) // a host may be named after what it runs
	}
	return hider(names), nil
}

func hostOf(addr string) string {
	if at := strings.LastIndexByte(addr, ':'); at > 0 {
		return addr[:at]
	}
	return addr
}

// withoutNames returns a copy whose fields have no names or quotes, and adds these to names with
// their replacements. Its sentences may still have them.
func (r *Run) withoutNames(names map[string]string) (*Run, error) {
	// The series and signals are mostly numbers, and would take most of the time.
	texts := *r
	texts.Series, texts.Tenths = nil, nil
	if r.Observed != nil {
		texts.Observed = new(*r.Observed)
		texts.Observed.Signals = nil
	}
	var data bytes.Buffer
	if err := json.NewEncoder(&data).Encode(&texts); err != nil {
		return nil, err
	}
	p, err := decode(data.Bytes())
	if err != nil {
		return nil, err
	}
	p.Series, p.Tenths = slices.Clone(r.Series), slices.Clone(r.Tenths)
	if r.Observed != nil {
		p.Observed.Signals = slices.Clone(r.Observed.Signals)
		for i, s := range p.Observed.Signals {
			p.Observed.Signals[i].AtS, p.Observed.Signals[i].Values = slices.Clone(s.AtS), slices.Clone(s.Values)
		}
	}
	if fingerprint := p.Cluster.Fingerprint(); fingerprint != p.Cluster.ID { // guesses at the addresses could be tested against it
		p.Cluster.ID = secret.Pseudonym(fingerprint)
		names[fingerprint] = p.Cluster.ID
	}
	// hide an address, its host, and what that host calls itself.
	hide := func(addr *string, host *Environment, who string) {
		names[*addr], names[hostOf(*addr)] = who, who
		*addr = ""
		if host != nil {
			names[host.Hostname], host.Hostname = who+"'s host", ""
		}
	}
	for i := range p.Clients {
		hide(&p.Clients[i].Addr, p.Clients[i].Host, "a client")
	}
	for _, nodes := range [][]Node{p.Cluster.Nodes, p.Cluster.Joined} {
		for i := range nodes {
			n := &nodes[i]
			hide(&n.Addr, n.Host, "a node")
			if n.Disk != nil {
				names[n.Disk.Dir], n.Disk.Dir = "a folder", ""
			}
		}
	}
	names[p.Environment.Hostname], p.Environment.Hostname = "the client's host", ""
	if p.Observed != nil && p.Cluster.Existing() {
		// Their errors may quote names that the record lacks, such as those in a certificate.
		for _, line := range p.Observed.Missing {
			if at := detailRE.FindStringIndex(line); at != nil {
				names[line] = line[:at[0]] + ": not available"
			}
		}
	}
	if p.Diagnosis != nil { // no pattern finds all the names and data in a log
		p.Diagnosis.Log = nil
	}
	p.numberParts(names)
	p.withholdQuotes(names)
	return p, nil
}

// quotedRE is a name that a user has given to a stream or the like, as Signal.Of has it.
var quotedRE = lazyre.New(`"(\\.|[^"\\])*"`)

// numberParts adds a number in place of each such name. The diagnosis has them from the signals.
func (r *Run) numberParts(names map[string]string) {
	var parts []string
	if r.Observed != nil {
		for _, s := range r.Observed.Signals {
			parts = append(parts, quotedRE.FindAllString(s.Of, -1)...)
		}
	}
	slices.Sort(parts)
	for i, name := range slices.Compact(parts) {
		names[name] = "#" + strconv.Itoa(i+1)
	}
}

// tells are fields in whose texts a dot or a slash is no part of an address.
var tells = []string{"Product", "Histogram", "Kernel", "OS", "CPU", "GoVersion", "Commit", "Version", "Versions"}

// clean every text in v, which can be set.
func clean(v reflect.Value, hide func(string) string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(hide(v.String()))
	case reflect.Pointer:
		if !v.IsNil() {
			clean(v.Elem(), hide)
		}
	case reflect.Slice:
		for i := range v.Len() {
			clean(v.Index(i), hide)
		}
	case reflect.Map:
		for _, key := range v.MapKeys() {
			value := reflect.New(v.Type().Elem()).Elem()
			value.Set(v.MapIndex(key))
			clean(value, hide)
			v.SetMapIndex(key, value)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && !slices.Contains(tells, f.Name) && !isTerm(v.Type(), f.Name) {
				clean(v.Field(i), hide)
			}
		}
	}
}

// isTerm reports whether a field holds one of raftrig's own words, even if a host has that name.
func isTerm(of reflect.Type, field string) bool {
	return field == "Workload" || field == "Name" && (of == reflect.TypeFor[Operation]() || of == reflect.TypeFor[Signal]() || of == reflect.TypeFor[Cause]())
}

// detailRE ends the part of a line of Observed.Missing that says what is missing.
var detailRE = lazyre.New(`: | \(| at | "`)

var (
	urlRE  = lazyre.New(`\w+://[^\s"']+`)
	ipv4RE = lazyre.New(`\d{1,3}(\.\d{1,3}){3}(:\d+)?`)
	ipv6RE = lazyre.New(`[0-9a-fA-F]{0,4}(:[0-9a-fA-F]{0,4}){2,7}`)
	pathRE = lazyre.New(`(^|[^\w.)/])~?(/[\w.@%+~-]+)+/?`)
)

// hider replaces what names has, as words of their own, and all that looks like an
// address or a path.
func hider(names map[string]string) func(string) string {
	delete(names, "")
	delete(names, unknown)
	maps.DeleteFunc(names, func(name, by string) bool { return name == by })
	// The longest first: an address has its host in it.
	known := slices.SortedFunc(maps.Keys(names), func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return func(s string) string {
		for _, name := range known {
			if strings.Contains(s, name) {
				s = replaceWord(s, name, names[name])
			}
		}
		// Most texts lack the punctuation that a pattern requires, which saves its time.
		if strings.Contains(s, "://") {
			s = urlRE.ReplaceAllString(s, "an address")
		}
		if strings.Count(s, ".") >= 3 {
			s = ipv4RE.ReplaceAllString(s, "an address")
		}
		if strings.Count(s, ":") >= 2 {
			s = ipv6RE.ReplaceAllStringFunc(s, func(found string) string {
				if _, err := netip.ParseAddr(found); err != nil {
					return found
				}
				return "an address"
			})
		}
		if !strings.Contains(s, "/") {
			return s
		}
		return pathRE.ReplaceAllStringFunc(s, func(found string) string {
			if found == " /s" { // a unit
				return found
			}
			return pathRE.ReplaceAllString(found, "${1}a path")
		})
	}
}

// domainRE is what may follow a host's short name.
var domainRE = lazyre.New(`^(\.[\w-]+)+`)

// replaceWord where it is not a part of a longer one, and a domain behind it.
func replaceWord(s, word, by string) string {
	part := func(c byte) bool {
		return c == '_' || c == '-' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
	}
	var b strings.Builder
	for {
		i := strings.Index(s, word)
		if i < 0 {
			return b.String() + s
		}
		end := i + len(word)
		b.WriteString(s[:i])
		if i > 0 && part(s[i-1]) || end < len(s) && part(s[end]) {
			b.WriteString(word)
		} else {
			b.WriteString(by)
			end += len(domainRE.FindString(s[end:]))
		}
		s = s[end:]
	}
}
