// Package endpoint reads lists of addresses as they are pasted from manifests, command lines
// and the output of other tools. Its errors quote nothing, because a paste may hold a password.
package endpoint

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/lazyre"
)

const ipv6 = `\[[[:xdigit:]]*:[[:xdigit:]]*:[[:xdigit:]:.]*(?:%[\w.-]+)?\]`

var (
	// word keeps brackets only around an IPv6 address.
	word = lazyre.New(`(?:` + ipv6 + `|[^\s\pZ\x{feff},;"'“”‘’\\\[\]])+`)
	// listName is a flag, variable or key that introduces addresses, such as --etcd-servers=.
	listName = lazyre.New(`(?i)^(?:-[\w-]*(?:endpoint|server|url|cluster)s?(?:=|$)|\w*(?:endpoint|server|url)s?(?:=|:$))`)
	// memberName precedes a URL, as in etcd's --initial-cluster.
	memberName = lazyre.New(`^\w[\w.-]*=(\w+://)`)
	address    = lazyre.New(`^(?:(\w+)://)?(\w[\w.-]*|` + ipv6 + `|)(?::(\d+))?/?$`)
)

// Split returns the entries of a list, without quotes, brackets, bullets and names.
func Split(text string) (entries []string) {
	for _, w := range word.FindAllString(text, -1) {
		if w = memberName.ReplaceAllString(listName.ReplaceAllString(w, ""), "$1"); w != "" && w != "-" {
			entries = append(entries, w)
		}
	}
	return entries
}

// Parse returns each entry as [scheme://]host[:port], with its scheme in lower case. If schemes
// are given, no other is accepted.
func Parse(text string, schemes ...string) ([]string, error) {
	entries := Split(text)
	if entries == nil {
		return nil, errors.New("expected host:port of one or more members, separated by commas")
	}
	for i, entry := range entries {
		var err error
		if entries[i], err = parseEntry(entry, schemes); err != nil {
			return nil, fmt.Errorf("entry %d %w", i+1, err)
		}
	}
	return entries, nil
}

// Hosts returns the hosts of a list's entries, without scheme, port or brackets. It skips what is no address.
func Hosts(text string) (hosts []string) {
	for _, entry := range Split(text) {
		if m := address.FindStringSubmatch(entry); m != nil {
			hosts = append(hosts, strings.Trim(m[2], "[]"))
		}
	}
	return hosts
}

func parseEntry(entry string, schemes []string) (string, error) {
	bare := entry
	if scheme, rest, ok := strings.Cut(entry, "://"); ok {
		bare = rest
		entry = strings.ToLower(scheme) + "://" + rest
	}
	if ip, err := netip.ParseAddr(bare); err == nil && ip.Is6() {
		entry = strings.TrimSuffix(entry, bare) + "[" + bare + "]"
	}
	m := address.FindStringSubmatch(entry)
	if m == nil {
		return "", errors.New("is no address: write host:port or its URL, without a path, a login or other flags")
	}
	scheme, host, port := m[1], m[2], m[3]
	_, badIP := netip.ParseAddr(strings.Trim(host, "[]"))
	switch n, err := strconv.ParseUint(port, 10, 16); {
	case scheme != "" && schemes != nil && !slices.Contains(schemes, scheme):
		return "", fmt.Errorf("has another system's scheme: use %s:// or none", strings.Join(schemes, "://, "))
	case port != "" && (err != nil || n == 0):
		return "", errors.New("has no valid port: use 1 to 65535")
	case host == "" || port == "" && strings.Trim(host, "0123456789") == "":
		// It may come from an unset variable, so this host is not assumed.
		return "", errors.New("has no host: write host:port, with 127.0.0.1 for this host")
	case host[0] == '[' && badIP != nil:
		return "", errors.New("is no valid IPv6 address: write it as in [fd00::1]:2379")
	case port == "":
		entry = strings.NewReplacer("[", "", "]", "").Replace(entry)
	}
	return strings.TrimSuffix(entry, "/"), nil
}
