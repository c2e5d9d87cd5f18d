package logline

import (
	"strings"
	"time"
)

// stamp is a time as it was written.
type stamp struct {
	time.Time
	zoned, dated, syslog bool
	// level is the letter with which glog begins a time.
	level Level
}

// longestPrefix is how far into a line its time or its JSON may begin.
const longestPrefix = 64

// findTime finds a time that begins in the first word of a text, or with its second.
func (p *Parser) findTime(text string) (before string, at stamp, rest string) {
	for i, second := 0, false; i < min(len(text), longestPrefix); i++ {
		if c := text[i]; i == 0 || isDigit(c) && !isDigit(text[i-1]) || isLetter(c) && !isLetter(text[i-1]) {
			if at, rest = p.cutTime(text[i:]); !at.IsZero() {
				return text[:i], at, rest
			}
		}
		if second && text[i] != '[' {
			break
		}
		second = second || text[i] == ' '
	}
	return "", stamp{}, text
}

func (p *Parser) beginsWithTime(text string) bool {
	_, at, _ := p.findTime(text)
	return !at.IsZero()
}

// cutTime reads a time in the form of ISO 8601, Go's package log, syslog or glog.
func (p *Parser) cutTime(text string) (at stamp, rest string) {
	if len(text) < len("I0102 15:04:05") {
		return stamp{}, text
	}
	var year, month, day int
	switch {
	case fits(text, "dddd-dd-dd") || fits(text, "dddd/dd/dd"):
		year, month, day, rest, at.dated = number(text[:4]), number(text[5:7]), number(text[8:10]), text[11:], true
	case fits(text[1:], "dddd ") && letters[text[0]] != Unknown:
		month, day, rest, at.level = number(text[1:3]), number(text[3:5]), text[6:], letters[text[0]]
	case text[3] == ' ' && monthOf(text[:3]) > 0:
		digits, after, _ := strings.Cut(strings.TrimLeft(text[4:], " "), " ")
		month, day, rest, at.syslog = monthOf(text[:3]), number(digits), after, true
	}
	if !fits(rest, "dd:dd:dd") || month < 1 || month > 12 || day < 1 || day > 31 || at.dated && (year < 1970 || year > 2200) {
		return stamp{}, text
	}
	hour, minute, second := number(rest[:2]), number(rest[3:5]), number(rest[6:8])
	nanoseconds, rest := cutFraction(rest[8:])
	offset, rest, zoned := cutZone(rest)
	zone := p.Now.Location()
	if at.zoned = zoned; zoned {
		zone = time.UTC
	}
	if !at.dated {
		year = leapYear
	}
	at.Time = time.Date(year, time.Month(month), day, hour, minute, second, nanoseconds, zone).Add(-offset)
	return at, rest
}

// leapYear stands for a missing year.
const leapYear = 2000

// withYear gives a time the year that is nearest to the log's other times, or else the latest that is not in the future.
func (p *Parser) withYear(at stamp) stamp {
	if at.dated || at.IsZero() {
		return at
	}
	latest := p.Now.AddDate(0, 0, 2)
	if !p.dated.IsZero() {
		latest = p.dated.AddDate(0, 6, 0)
	}
	years := latest.Year() - at.Year()
	if at.AddDate(years, 0, 0).After(latest) {
		years--
	}
	at.Time = at.AddDate(years, 0, 0)
	return at
}

// inOrder places a time without a zone in the hour that is repeated when daylight saving time ends. It
// is in the first unless the log has passed it there.
func (p *Parser) inOrder(at stamp) stamp {
	const disorder = time.Minute // of concurrent writers
	if at.IsZero() {
		return at
	}
	if step := at.Unix() - p.previous.Unix(); !at.zoned && (step < 0 || step > 60) { // most lines follow closely
		for _, t := range [...]time.Time{at.Add(-time.Hour), at.Time, at.Add(time.Hour)} {
			if p.previous.Sub(t) < disorder && t.Hour() == at.Hour() {
				at.Time = t
				break
			}
		}
	}
	p.previous = at.Time
	return at
}

func monthOf(name string) int {
	if i := strings.Index("JanFebMarAprMayJunJulAugSepOctNovDec", name); i%3 == 0 {
		return i/3 + 1
	}
	return 0
}

func cutFraction(text string) (nanoseconds int, rest string) {
	if !fits(text, ".d") && !fits(text, ",d") {
		return 0, text
	}
	i := 1
	for unit := int(1e8); i < len(text) && isDigit(text[i]); i, unit = i+1, unit/10 {
		nanoseconds += unit * int(text[i]-'0')
	}
	return nanoseconds, text[i:]
}

func cutZone(text string) (offset time.Duration, rest string, ok bool) {
	if rest, ok = strings.CutPrefix(text, "Z"); ok {
		return 0, rest, true
	}
	if rest, ok = strings.CutPrefix(text, " UTC"); ok {
		return 0, rest, true
	}
	rest = strings.TrimPrefix(text, " ")
	for _, form := range []string{"+dd:dd", "-dd:dd", "+dddd", "-dddd"} {
		if fits(rest, form) {
			offset = time.Duration(60*number(rest[1:3])+number(rest[len(form)-2:len(form)])) * time.Minute
			if form[0] == '-' {
				offset = -offset
			}
			return offset, rest[len(form):], true
		}
	}
	return 0, text, false
}

// fits reports whether a text begins with a form, in which d stands for a digit.
func fits(text, form string) bool {
	for i := range len(form) {
		if i == len(text) || form[i] == 'd' && !isDigit(text[i]) || form[i] != 'd' && form[i] != text[i] {
			return false
		}
	}
	return true
}

// number is -1 unless the text has up to four digits and nothing else.
func number(digits string) (n int) {
	for i := range len(digits) {
		if i == 4 || !isDigit(digits[i]) {
			return -1
		}
		n = 10*n + int(digits[i]-'0')
	}
	return n
}
