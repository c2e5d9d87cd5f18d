package record

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/typed"
	"raftrig/internal/workload"
)

var errSLOSyntax = errors.New("expected comma-separated percentile bounds, such as p99<5ms or p50<1ms,write.p99.9<20ms, or a throughput, such as rate>1000")

// ParseSLO reads bounds separated by commas or spaces, each at most once:
//
//	p99<5ms     a percentile from p50 to p99.99, below a time from 1us to 1h
//	rate>1000   acknowledged requests per second
//
// The prefix "read." or "write." restricts a bound to those requests, and one such as "list." or
// "watch." to an Operation. p99=5ms means p99<5ms, and p999 means p99.9.
func ParseSLO(text string) (SLO, error) {
	var s SLO
	for part := range strings.SplitSeq(spaceBeforeBound.ReplaceAllString(text, "$1,$2"), ",") {
		b, err := parseBound(part)
		if err == nil && slices.ContainsFunc(s, func(x Bound) bool { return x.name() == b.name() }) {
			err = fmt.Errorf("%s appears twice", b.name())
		}
		if err != nil {
			return nil, typed.BlameComma(text, fmt.Errorf("%q: %w", part, err))
		}
		s = append(s, b)
	}
	return s, nil
}

var (
	operators        = strings.NewReplacer("≤", "<", "≥", ">")
	spaceBeforeBound = lazyre.New(`(?i)([^\s,.])\s+((?:[a-z]+\.)?(?:p\d|rate))`)
	rankWithoutPoint = lazyre.New(`^99(\d\d?)$`)
)

func parseBound(text string) (b Bound, err error) {
	text = operators.Replace(strings.ToLower(text))
	at := strings.IndexAny(text, "<>")
	if at < 0 {
		at = strings.Index(text, "=")
	}
	if at < 0 {
		return b, fmt.Errorf("%w; a shell requires quotes around < and >", errSLOSyntax)
	}
	name, above, limit := strings.TrimSpace(text[:at]), text[at] == '>', strings.TrimPrefix(strings.TrimSpace(text[at+1:]), "=")
	if kind, rest, ok := strings.Cut(name, "."); ok {
		if kind = strings.TrimSuffix(kind, "s"); kind == OfReads || kind == OfWrites || workload.Named(kind) != 0 {
			b.Of, name = kind, rest
		} else if strings.HasPrefix(rest, "p") || rest == "rate" {
			return b, fmt.Errorf("%w; the prefixes are read, write, update, create, get, list and watch", errSLOSyntax)
		}
	}
	if name == "rate" {
		if !above {
			return b, errors.New("a throughput has a lower bound, as in rate>1000")
		}
		if b.Rate, err = typed.Rate(limit); err == nil && typed.Ambiguous(limit) != "" {
			err = errors.New("the number is ambiguous: omit thousands separators and leading zeros")
		}
		return b, err
	}
	rank, isPercentile := strings.CutPrefix(name, "p")
	var errRank error
	b.Rank, errRank = strconv.ParseFloat(rankWithoutPoint.ReplaceAllString(rank, "99.$1"), 64)
	b.Under, err = time.ParseDuration(strings.ReplaceAll(limit, " ", ""))
	if limit = typed.Ungroup(limit); err != nil || len(typed.Values(limit)) > 1 {
		b.Under, err = typed.Duration(limit) // 1s 500ms is one limit, and 5ms 10ms is not
	}
	_, notBare := strconv.ParseFloat(strings.TrimSpace(limit), 64)
	switch {
	case !isPercentile || errRank != nil || err != nil:
		return b, errSLOSyntax
	case above:
		return b, errors.New("a latency has an upper bound, as in p99<5ms")
	case notBare == nil:
		return b, errors.New("the latency has no unit: write it as in p99<5ms")
	case !(b.Rank >= 50 && b.Rank <= 99.99):
		return b, errors.New("expected a percentile from p50 to p99.99")
	case b.Under < time.Microsecond || b.Under > time.Hour:
		return b, errors.New("expected a duration from 1us to 1h")
	}
	return b, nil
}

func (s SLO) String() string { return listing.Join(s, ",") }

func (b Bound) String() string {
	if b.Rate > 0 {
		return fmt.Sprintf("%s>%d", b.name(), b.Rate)
	}
	return fmt.Sprintf("%s<%v", b.name(), b.Under)
}

// name is what the bound limits, such as write.p99.
func (b Bound) name() string {
	name := "rate"
	if b.Rate == 0 {
		name = fmt.Sprintf("p%g", b.Rank)
	}
	if b.Of != "" {
		return b.Of + "." + name
	}
	return name
}
