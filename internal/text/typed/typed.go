// Package typed parses option values as people type them: 10k, 1KiB, 90%, yes.
//
// Every parser ignores surrounding spaces. An error states what is allowed and
// leaves it to the caller to name the option and its value. Limits that depend on
// the option are also the caller's.
package typed

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
)

// MaxRate is the highest rate that Rate accepts, in requests per second.
const MaxRate = 100_000_000

// Bool parses 1/0, yes/no, true/false and on/off, in any case.
func Bool(s string) (bool, error) {
	switch fold(s) {
	case "1", "yes", "y", "true", "t", "on":
		return true, nil
	case "0", "no", "n", "false", "f", "off":
		return false, nil
	}
	return false, errors.New("expected 1 or 0, yes or no, true or false, on or off")
}

// Count parses an integer: 100, 10k, 2M, 150_000, 1e5. It may be negative. As in
// package flag, 0x10 is hexadecimal and 010 is octal.
func Count(s string) (int64, error) {
	if n, err := strconv.ParseInt(strings.TrimSpace(s), 0, 64); err == nil {
		return n, nil
	}
	if v := scaled(fold(s), decimalUnits); v != nil && v.IsInt() && v.Num().IsInt64() {
		return v.Num().Int64(), nil
	}
	return 0, expected(s, "an integer, such as 100, 10k or 2M")
}

// Rate parses a whole number of requests per second from 1 to MaxRate: 5000, 150k,
// 1.5M, 150_000, 1e5, 5000/s.
func Rate(s string) (int64, error) {
	if v := scaled(perSecond.ReplaceAllString(fold(s), ""), decimalUnits); v != nil {
		f, _ := v.Float64()
		f = math.Round(f*1e3) / 1e3 // a rate computed in floating point may be slightly off
		if f == math.Trunc(f) && f >= 1 && f <= MaxRate {
			return int64(f), nil
		}
	}
	return 0, expected(s, fmt.Sprintf("requests per second from 1 to %d, such as 5000, 150k or 2M", MaxRate))
}

// Size parses a number of bytes: 64, 64B, 16k, 1KiB, 1.5M. Every suffix is a power
// of 1024.
func Size(s string) (int64, error) {
	if v := scaled(fold(s), binaryUnits); v != nil && v.IsInt() && v.Num().IsInt64() && v.Sign() >= 0 {
		return v.Num().Int64(), nil
	}
	return 0, expected(s, "a size in bytes, such as 64, 16k or 1MiB")
}

// Share parses a fraction from 0 to 1: 0.9, 90%.
func Share(s string) (float64, error) {
	v, err := strconv.ParseFloat(strings.TrimSpace(s), 64)
	if percent, ok := strings.CutSuffix(fold(s), "%"); ok {
		if r := scaled(percent, nil); r != nil {
			v, _ = r.Quo(r, big.NewRat(100, 1)).Float64()
			err = nil
		}
	}
	if err != nil || !(v >= 0 && v <= 1) {
		return 0, expected(s, "a fraction from 0 to 1 or a percentage, such as 0.9 or 90%")
	}
	return v, nil
}

// Duration parses a duration that is not negative: 1.5s, 500ms, 1m30s, 2 min, 1d, or a
// number of seconds without a unit. Parts with spaces between them are added up only if
// their units decrease, as in 1m 30s: 2ms 60ms is a list.
func Duration(s string) (time.Duration, error) {
	m := leadingDays.FindStringSubmatch(fold(s))
	if m == nil {
		return clockDuration(s)
	}
	hourPerDay, tooLong := time.ParseDuration(m[1] + "h")
	rest, err := clockDuration(cmp.Or(m[2], "0"))
	if err != nil || tooLong != nil || hourPerDay > (math.MaxInt64-rest)/24 {
		return 0, expected(s, "a duration, such as 1d or 1d12h")
	}
	return 24*hourPerDay + rest, nil
}

// clockDuration is Duration without days, which package time lacks.
func clockDuration(s string) (time.Duration, error) {
	previous, decreasing := time.Duration(math.MaxInt64), true
	text := durationUnit.ReplaceAllStringFunc(fold(s), func(unit string) string {
		unit = strings.TrimSpace(unit)
		unit = cmp.Or(durationUnits[unit], unit)
		size, _ := time.ParseDuration("1" + unit)
		previous, decreasing = size, decreasing && size < previous
		return unit
	})
	d, err := time.ParseDuration(text)
	if n, bare := strconv.ParseFloat(strings.TrimSpace(s), 64); bare == nil && n >= 0 && n < 9e9 {
		d, err = time.Duration(math.Round(n*float64(time.Second))), nil
	}
	if err != nil || d < 0 {
		return 0, expected(s, "a duration, such as 10s or 500ms")
	}
	if !decreasing && len(Values(s)) > 1 {
		return 0, errors.New("expected one duration, not a list")
	}
	return d, nil
}

// List splits words that are separated by commas or spaces.
func List(s string) []string { return strings.Fields(strings.ReplaceAll(s, ",", " ")) }

// Values splits numbers that are separated by commas or spaces. A unit stays with its
// number, as in 2 ms 60 ms, and a missing value between commas is returned as "".
func Values(s string) (values []string) {
	for part := range strings.SplitSeq(s, ",") {
		value := ""
		for word := range strings.FieldsSeq(part) {
			if valueEnd.MatchString(value) && valueStart.MatchString(word) {
				values, value = append(values, value), ""
			}
			value = strings.TrimSpace(value + " " + word)
		}
		values = append(values, value)
	}
	return values
}

// Ungroup removes the spaces that may separate thousands, as in 10 000.
func Ungroup(s string) string {
	return spaceGroup.ReplaceAllStringFunc(s, func(n string) string { return strings.ReplaceAll(n, " ", "") })
}

// BlameComma returns the error for a list that could not be read. That is err, unless a comma
// seems to have split a number, as in 3,000.
func BlameComma(list string, err error) error {
	// Only an error needs these, so they are not compiled when a client starts.
	commaNumber := regexp.MustCompile(`(?:^|[^\pL\d.])(\d+(?:,\d+)+)`)
	commaGroups := regexp.MustCompile(`^[1-9]\d{0,2}(,\d{3})+$`)
	m := commaNumber.FindStringSubmatch(list)
	switch {
	case m == nil:
		return err
	case commaGroups.MatchString(m[1]):
		return fmt.Errorf("a comma separates items: write %s without a thousands separator, as %s", m[1], strings.ReplaceAll(m[1], ",", ""))
	case strings.Count(m[1], ",") == 1:
		return fmt.Errorf("a comma separates items: write %s with a decimal point, as %s", m[1], strings.ReplaceAll(m[1], ",", "."))
	}
	return err
}

// Choice returns the word of among that equals s or that s abbreviates by convention, ignoring case.
func Choice(s string, among ...string) (string, error) {
	s = strings.TrimSpace(s)
	for _, word := range among {
		if strings.EqualFold(word, s) || word != "" && word == abbreviations[fold(s)] {
			return word, nil
		}
	}
	list := strings.Join(among, "")
	if n := len(among); n > 1 {
		list = strings.Join(among[:n-1], ", ") + " or " + among[n-1]
	}
	if near := Nearest(s, among); near != "" {
		return "", fmt.Errorf("expected %s; did you mean %s?", list, near)
	}
	return "", fmt.Errorf("expected %s", list)
}

// Ambiguous returns a warning if the number s is accepted but may have been meant
// otherwise, such as 150.000. It returns "" for every other text.
func Ambiguous(s string) string {
	s = strings.TrimSpace(s)
	switch number := perSecond.ReplaceAllString(fold(s), ""); {
	case pointGroup.MatchString(number):
		read := strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
		return fmt.Sprintf("%s is read as %s because the point is a decimal point; write %s if it separates thousands", s, read, strings.Replace(number, ".", "", 1))
	case octal.MatchString(number):
		return fmt.Sprintf("%s has a leading zero, which makes a count octal; write %s for the decimal number", s, strings.TrimLeft(number, "0"))
	case siBytes.MatchString(number):
		return fmt.Sprintf("%s is read in powers of 1024; write KiB, MiB, GiB or the number of bytes", s)
	}
	return ""
}

var (
	decimal      = lazyre.New(`^([+-]?(?:\d+(?:_\d+)*\.?\d*|\.\d+)(?:e[+-]?\d{1,3})?) ?([a-z]*)$`)
	perSecond    = lazyre.New(` ?(req)?/s$| ?[rq]ps$`)
	durationUnit = lazyre.New(` ?[a-zµμ]+ ?`)
	valueStart   = lazyre.New(`^\.?\d`)
	valueEnd     = lazyre.New(`[\d\pL%]$`)
	comma        = lazyre.New(`\d,\d`)
	leadingDays  = lazyre.New(`^([\d.]+) ?d(?:ays?)? ?(\d.*\pL)?$`)
	pointGroup   = lazyre.New(`^[1-9]\d{0,2}\.\d{3}$`)
	spaceGroup   = lazyre.New(`\b\d{1,3}( \d{3})+(\b|\pL)`)
	octal        = lazyre.New(`^0+[1-7][0-7]+$`)
	siBytes      = lazyre.New(`^[\d._]+ ?[kmg]b$`)

	abbreviations = map[string]string{"k8s": "kubernetes"}

	decimalUnits = map[string]int64{"k": 1e3, "m": 1e6, "g": 1e9}
	binaryUnits  = map[string]int64{
		"b": 1,
		"k": 1 << 10, "kb": 1 << 10, "ki": 1 << 10, "kib": 1 << 10,
		"m": 1 << 20, "mb": 1 << 20, "mi": 1 << 20, "mib": 1 << 20,
		"g": 1 << 30, "gb": 1 << 30, "gi": 1 << 30, "gib": 1 << 30,
	}
	durationUnits = map[string]string{
		"usec": "us", "usecs": "us", "microsecond": "us", "microseconds": "us",
		"msec": "ms", "msecs": "ms", "millisecond": "ms", "milliseconds": "ms",
		"sec": "s", "secs": "s", "second": "s", "seconds": "s",
		"min": "m", "mins": "m", "minute": "m", "minutes": "m",
		"hr": "h", "hrs": "h", "hour": "h", "hours": "h",
	}
)

// fold returns s in lower case, with single spaces between its words.
func fold(s string) string { return strings.ToLower(strings.Join(strings.Fields(s), " ")) }

// scaled returns the exact value of a decimal number with an optional suffix from
// units, or nil.
func scaled(s string, units map[string]int64) *big.Rat {
	m := decimal.FindStringSubmatch(s)
	if m == nil {
		return nil
	}
	v, ok := new(big.Rat).SetString(strings.ReplaceAll(m[1], "_", ""))
	if !ok || m[2] == "" {
		return v
	}
	if factor, ok := units[m[2]]; ok {
		return v.Mul(v, big.NewRat(factor, 1))
	}
	return nil
}

func expected(s, what string) error {
	if comma.MatchString(s) {
		return fmt.Errorf("a comma is ambiguous (decimal mark or thousands separator): expected %s", what)
	}
	return errors.New("expected " + what)
}
