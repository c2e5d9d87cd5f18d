package logline

import (
	"cmp"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

type role int

const (
	field role = iota
	messageKey
	errorKey
	levelKey
	timeKey
	// wrapperKey has a whole line of the server, in docker's files and in journalctl's JSON.
	wrapperKey
	hostKey
	unshownKey
)

func roleOf(key string) role {
	switch key {
	case "msg", "message", "@message":
		return messageKey
	case "error", "err":
		return errorKey
	case "level", "@level", "severity":
		return levelKey
	case "ts", "time", "timestamp", "@timestamp", "__REALTIME_TIMESTAMP":
		return timeKey
	case "log", "MESSAGE":
		return wrapperKey
	case "_HOSTNAME":
		return hostKey
	case "caller", "logger", "stacktrace":
		return unshownKey
	}
	return field
}

// isConstant reports whether a field's value is a name such as NOSPACE. It tells what happened, as a word of the message would.
func isConstant(value string) bool {
	for _, c := range []byte(value) {
		if (c < 'A' || c > 'Z') && c != '_' {
			return false
		}
	}
	return len(value) > 2
}

// readObject returns the first value of each role, and " key=VALUE" for each field that has a constant.
func readObject(text string) (values [unshownKey + 1]gjson.Result, constants string) {
	gjson.Parse(text).ForEach(func(key, value gjson.Result) bool {
		if r := roleOf(key.Str); r == field && isConstant(value.Str) {
			constants += " " + key.Str + "=" + value.Str
		} else if r != field && !values[r].Exists() {
			values[r] = value
		}
		return true
	})
	return values, constants
}

func withError(message, err string) string {
	if err == "" {
		return message
	}
	return message + ": " + err
}

// parseObject reads a line in JSON, which may be cut short. If it only wraps the server's line, that is returned.
func (p *Parser) parseObject(text string, l *Line) (rest string, at stamp, wrapped bool) {
	values, constants := readObject(text)
	if at, _ = p.cutTime(values[timeKey].Str); at.IsZero() {
		at = unixTime(values[timeKey].Float())
	}
	switch message := values[messageKey].Str; {
	case message != "":
		l.object, l.Level, l.Message = text, levelOf(values[levelKey].Str), withError(message, values[errorKey].Str)+constants
		return "", at, false
	case values[wrapperKey].Type == gjson.String:
		l.Source = cmp.Or(l.Source, values[hostKey].Str)
		return cleaned(values[wrapperKey].Str), at, true
	}
	return text, stamp{}, false
}

// unixTime accepts seconds, milliseconds, microseconds and nanoseconds since 2001.
func unixTime(n float64) stamp {
	for unit := 1.0; unit <= 1e9; unit *= 1000 {
		if seconds := n / unit; seconds >= 1e9 && seconds < 7e9 {
			return stamp{Time: time.UnixMicro(int64(seconds * 1e6)), zoned: true, dated: true}
		}
	}
	return stamp{}
}

// fieldsText returns " key=value" for each field that a Line has no other place for.
func fieldsText(object string) string {
	var b strings.Builder
	gjson.Parse(object).ForEach(func(key, value gjson.Result) bool {
		text := value.String()
		if value.Type == gjson.String && strings.Contains(text, " ") && !strings.Contains(text, `"`) { // so that a secret is masked whole
			text = `"` + text + `"`
		}
		if roleOf(key.Str) == field && text != "" && !isConstant(value.Str) {
			b.WriteString(" " + key.Str + "=" + text)
		}
		return true
	})
	return b.String()
}
