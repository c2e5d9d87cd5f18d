package inventory

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
	"raftrig/record"
)

// like gives a check by a pattern.
func like(re *lazyre.Regexp, want string) func(string) error {
	return func(s string) error {
		if !re.MatchString(s) {
			return errors.New("expected " + want)
		}
		return nil
	}
}

var (
	checkTransport = like(lazyre.New(`(?i)^(local|ssh)$`), "local or ssh")
	checkWord      = like(lazyre.New(`^[A-Za-z0-9_][A-Za-z0-9_.-]*$`), "letters, digits, '_', '.' and '-' only")
	checkPath      = like(lazyre.New(`^(~?/)?[A-Za-z0-9_][A-Za-z0-9_.-]*(/[A-Za-z0-9_][A-Za-z0-9_.-]*)*$`),
		"a path of letters, digits, '_', '.' and '-', without '..'")
	CheckNetns = like(lazyre.New(`^[a-z][a-z0-9]{0,31}$`), "up to 32 of a-z and 0-9, a letter first")
)

func checkTime(s string) error {
	if _, err := time.ParseDuration(s); err != nil {
		return errors.New("expected a time, as 390us")
	}
	return nil
}

func checkRTT(s string) error {
	if json.Unmarshal([]byte(s), new(record.RTT)) != nil {
		return errors.New("not what raftrig node-rtt wrote: remove the line")
	}
	return nil
}

// checkShell refuses what a shell would act on: Make hands these values to one.
func checkShell(s string) error {
	if i := strings.IndexAny(s, ";&|<>()`'\"*?![]{}$\\#\n"); i >= 0 {
		return fmt.Errorf("shell metacharacter %q", s[i])
	}
	return nil
}

// checkHost accepts an IP address without zone or a host name (RFC 1123).
func checkHost(s string) error {
	if ip, err := netip.ParseAddr(s); err == nil {
		if ip.Zone() != "" || ip.IsUnspecified() || ip.IsMulticast() {
			return errors.New("expected the address of one host, without zone")
		}
		return nil
	}
	labels := strings.Split(s, ".")
	ok := len(s) <= 253 && !allDigitRE.MatchString(labels[len(labels)-1])
	for _, l := range labels {
		ok = ok && labelRE.MatchString(l)
	}
	if !ok {
		return errors.New("expected an IP address or a host name")
	}
	return nil
}

// checkNode takes a port behind the host, too: that of a server which runs already.
func checkNode(s string) error {
	if host, port, err := net.SplitHostPort(s); err == nil {
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return errors.New("a port is 1 to 65535")
		}
		s = host
	}
	return checkHost(s)
}

var (
	labelRE    = lazyre.New(`^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$`)
	allDigitRE = lazyre.New(`^[0-9]+$`)
)
