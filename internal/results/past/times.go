package past

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/typed"
)

const (
	day     = 24 * time.Hour
	longest = 365 * day
)

var (
	errNoTime = errors.New("expected a time, such as 2h, 7d, 03:00, yesterday or 2026-05-17T03:00:00Z")

	// calendarRE matches a day, a time of day with an optional zone, or both.
	calendarRE = lazyre.New(`^(\d{4}-\d\d-\d\d|TODAY|YESTERDAY)?(?:(?:^|[T ])(\d\d?:\d\d)(:\d\d(?:\.\d+)?)? ?(Z|[A-Z]{3,5}|[+-]\d\d(?::?\d\d)?)?)?$`)
	unixRE     = lazyre.New(`^1\d{9}(\d{3})?$`)
	// compactRE matches the numbers that resemble a time of day or a date, such as 0300 and 20260517.
	// Others, such as 1800, are seconds, as in every duration.
	compactRE  = lazyre.New(`^(0\d+|20\d{6,})$`)
	monthsRE   = lazyre.New(`^[\d.]+ ?M$`)
	relativeRE = lazyre.New(`(?i)^now ?- ?| ago$`)
	weeksRE    = lazyre.New(`(?i)^(\d{1,3}(?:\.\d+)?) ?w(?:eeks?)? ?(\d.*\pL)?$`)
)

// Period returns the range that SINCE and UNTIL select. It ends no later than now, whose zone
// applies to times without one. SinceText may also be a whole period, as Period.String gives it.
func (q Query) Period(now time.Time) (p Period, err error) {
	since, until := singleSpaced(q.SinceText), singleSpaced(q.UntilText)
	sinceOption, untilOption := "SINCE="+since, "UNTIL="+until
	if from, to, whole := strings.Cut(since, " to "); whole {
		if until != "" {
			return p, fmt.Errorf("%s has an end already: remove UNTIL", sinceOption)
		}
		since, until, untilOption = from, to, sinceOption
	}
	start, startsAtDate := splitCalendar(since)
	end, endsAtDate := splitCalendar(until)
	if untilOption == sinceOption {
		start.zone = cmp.Or(start.zone, end.zone)
	}

	if startsAtDate {
		p.From, err = start.latest(now)
	} else {
		p.From, err = parseNumeric(since, now)
	}
	if err != nil {
		return p, fmt.Errorf("%s: %w", sinceOption, err)
	}
	switch {
	case !endsAtDate:
		p.To, err = parseNumeric(cmp.Or(until, "now"), now)
	case end.day == "" && (startsAtDate || unixRE.MatchString(since)):
		p.To, err = end.following(p.From, now)
	default:
		p.To, err = end.latest(now)
	}
	if err != nil {
		return p, fmt.Errorf("%s: %w", untilOption, err)
	}
	return p.limited(now, q.Unlimited)
}

// limited ends a requested period by now, and refuses one that cannot be searched.
func (p Period) limited(now time.Time, anyAge bool) (Period, error) {
	if p.To.After(now) {
		p.To = now
	}
	switch {
	case p.From.After(now):
		return p, fmt.Errorf("SINCE is %s, which is in the future: check its date and time zone", Clock(p.From))
	case p.Length() < time.Second:
		return p, fmt.Errorf("SINCE (%s) must be at least 1s before UNTIL (%s)", Clock(p.From), Clock(p.To))
	case now.Sub(p.From) > longest && !anyAge:
		return p, fmt.Errorf("SINCE: expected at most %dd ago", longest/day)
	}
	return p, nil
}

// parseNumeric reads a Unix time in seconds or milliseconds, or a duration before now.
func parseNumeric(text string, now time.Time) (time.Time, error) {
	ago := relativeRE.ReplaceAllString(text, "")
	switch {
	case strings.EqualFold(text, "now"):
		return now, nil
	case unixRE.MatchString(text):
		seconds, err := strconv.ParseInt(text[:10], 10, 64)
		return time.Unix(seconds, 0).In(now.Location()), err
	case compactRE.MatchString(text):
		return now, fmt.Errorf("this number is ambiguous: write a date as 2026-05-17, a time of day as 03:00, or seconds as %ss", text)
	case monthsRE.MatchString(ago):
		return now, errors.New("the unit M is ambiguous: write minutes as 1m, or a month as 30d")
	}
	if m := weeksRE.FindStringSubmatch(ago); m != nil {
		weeks, _ := strconv.ParseFloat(m[1], 64) // the pattern has checked it
		now, ago = now.Add(-time.Duration(weeks*float64(7*day))), cmp.Or(m[2], "0")
	}
	d, err := typed.Duration(ago)
	if err != nil {
		return now, errNoTime
	}
	return now.Add(-d), nil
}

// calendarTime is a time as it was written. Its day and its zone may be empty.
type calendarTime struct{ day, clock, zone string }

func splitCalendar(text string) (calendarTime, bool) {
	m := calendarRE.FindStringSubmatch(strings.ToUpper(text))
	if m == nil || text == "" {
		return calendarTime{}, false
	}
	return calendarTime{m[1], cmp.Or(m[2], "00:00") + cmp.Or(m[3], ":00"), m[4]}, true
}

// latest takes a time without a day for its last occurrence.
func (c calendarTime) latest(now time.Time) (time.Time, error) {
	t, err := c.on(now, 0)
	if c.day == "YESTERDAY" || c.day == "" && t.After(now) {
		return c.on(now, -1)
	}
	return t, err
}

// following puts a time without a day on the day of start, or on the next for a past period that spans midnight.
func (c calendarTime) following(start, now time.Time) (time.Time, error) {
	t, err := c.on(start, 0)
	if next, _ := c.on(start, 1); t.Before(start) && !next.After(now) {
		return next, err
	}
	return t, err
}

// on returns the time in the zone of base. Unless it has a date, it is some days after the day of base.
func (c calendarTime) on(base time.Time, days int) (time.Time, error) {
	zone, err := parseZone(c.zone, base)
	if err != nil {
		return base, err
	}
	date := c.day
	if !strings.Contains(date, "-") {
		y, m, d := base.In(zone).Date()
		date = time.Date(y, m, d+days, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	}
	t, err := time.ParseInLocation(time.DateTime, date+" "+c.clock, zone)
	if err != nil {
		return base, errors.New("there is no such date or time: expected year-month-day, and 00:00 to 23:59")
	}
	return t.In(base.Location()), nil
}

// parseZone accepts UTC, an offset, or an abbreviation that the local zone has had within a year.
// Other abbreviations are not unique, and package time would take them for UTC.
func parseZone(name string, local time.Time) (*time.Location, error) {
	switch name {
	case "":
		return local.Location(), nil
	case "Z", "UTC", "GMT":
		return time.UTC, nil
	}
	for _, layout := range []string{"-07:00", "-0700", "-07"} {
		if t, err := time.Parse(layout, name); err == nil {
			return time.FixedZone(t.Zone()), nil
		}
	}
	for months := range 13 {
		if known, offset := local.AddDate(0, -months, 0).Zone(); strings.EqualFold(known, name) {
			return time.FixedZone(known, offset), nil
		}
	}
	return nil, fmt.Errorf("%s is not this host's time zone: write UTC or an offset, such as +02:00", name)
}

func singleSpaced(text string) string { return strings.Join(strings.Fields(text), " ") }
