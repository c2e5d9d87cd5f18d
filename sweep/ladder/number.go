package ladder

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/typed"
)

// notation tells which decimal marks the numbers of a file are known to use. It decides
// what 10,000 and 10.000 mean.
type notation struct{ point, comma bool }

var (
	// A number in each notation, with optional thousands separators.
	withPoint = lazyre.New(`^(\d*|[1-9]\d{0,2}(,\d{3})+)(\.\d+)?$`)
	withComma = lazyre.New(`^(\d*|[1-9]\d{0,2}(\.\d{3})+)(,\d+)?$`)
	// Thousands separators that are never decimal marks.
	spaced = lazyre.New(`^\d{1,3}([ '’_\x{a0}\x{202f}]\d{3})+([.,]\d+)?$`)
	// A unit after a number.
	unit = lazyre.New(`[ \x{a0}]?[\pL/]+$`)
)

// split separates a cell into its number, without spaces between thousands, and its unit.
func split(s string) (number, suffix string) {
	suffix = unit.FindString(s)
	number = strings.TrimSuffix(s, suffix)
	if spaced.MatchString(number) {
		number = strings.Map(func(r rune) rune {
			if r > '9' || r < ',' {
				return -1
			}
			return r
		}, number)
	}
	return number, strings.TrimSpace(suffix)
}

// learn notes the decimal mark of a number that can be read in only one way.
func (n *notation) learn(s string) {
	if !strings.ContainsAny(s, ".,") {
		return
	}
	s, _ = split(s)
	point, comma := withPoint.MatchString(s), withComma.MatchString(s)
	n.point = n.point || point && !comma
	n.comma = n.comma || comma && !point
}

// plain rewrites a number with a decimal point and no thousands separators.
func (n notation) plain(s string, delimiter rune) (string, error) {
	point, comma := withPoint.MatchString(s), withComma.MatchString(s)
	if point && comma && strings.ContainsAny(s, ".,") {
		switch {
		// In a comma-separated file the points may be those of rows that a plan appended.
		case n.point && !n.comma, n.comma && !n.point && (delimiter != ',' || !strings.Contains(s, ".")):
			point, comma = n.point, n.comma
		case strings.Contains(s, ","):
			return "", errors.New("the comma may be a decimal mark or a thousands separator: write the numbers without thousands separators and with a decimal point")
		case delimiter != ',' || n.comma && !n.point:
			return "", errors.New("the point may be a decimal mark or a thousands separator: use decimal points, no thousands separators, and commas between the columns")
		}
	}
	switch {
	case point:
		return strings.ReplaceAll(s, ",", ""), nil
	case comma:
		return strings.ReplaceAll(strings.ReplaceAll(s, ".", ""), ",", "."), nil
	}
	return s, nil
}

var errNumber = errors.New("expected a number of 0 or more")

// parse returns the value of a cell in the unit of its column. A time may carry its own
// unit, and a rate a suffix as in 150k.
func (n notation) parse(column, s string, delimiter rune) (float64, error) {
	number, suffix := s, ""
	if strings.Trim(s, "0123456789") != "" {
		var err error
		number, suffix = split(s)
		if number, err = n.plain(number, delimiter); err != nil {
			return 0, err
		}
	}
	v, err := strconv.ParseFloat(number, 64)
	switch {
	case suffix == "" || err != nil:
	case strings.HasSuffix(column, "_us"), strings.HasSuffix(column, "_s"):
		var d time.Duration
		d, err = typed.Duration(number + suffix)
		if v = d.Seconds(); strings.HasSuffix(column, "_us") {
			v = float64(d) / 1e3
		}
	case column == "offered" || column == "achieved":
		if suffix = strings.TrimSuffix(strings.TrimSuffix(suffix, "/s"), "req"); suffix != "" {
			var rate int64
			rate, err = typed.Count(strconv.FormatFloat(v, 'f', -1, 64) + suffix)
			v = float64(rate)
		}
	default:
		return 0, errNumber
	}
	if err != nil || !(v >= 0 && v <= 1e15) {
		return 0, errNumber
	}
	return v, nil
}
