package option

import (
	"errors"
	"os"
	"strings"

	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/quoted"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// side is what ab compares. It may also be written as the option that selects it, as in A=PROFILE=stock.
// Flags and settings keep their quotes, because a value is parsed more than once on its way.
var side = Type{Text.Name, func(value string) (string, error) {
	if _, err := os.Stat(value); err == nil {
		return value, nil
	}
	if flags, settings, err := parseSide(value); flags != "" || settings != nil || err != nil {
		return value, err
	}
	if m := sideAsOption.FindStringSubmatch(value); m != nil {
		switch name, bare := strings.ToUpper(m[1]), strings.Trim(m[2], `'"`); {
		case name == "PROFILE":
			return typed.Choice(bare, record.Stock, record.Tuned)
		case name == "SERVER_VERSION" && !strings.ContainsAny(bare, "@= "):
			value = bare
		case name == "SERVER_FLAGS" && flagsRE.MatchString(m[2]):
			value = m[2]
		default:
			return "", errors.New("a side sets no options but the servers' settings: give those, a version, a source folder, server flags with their dashes, stock or tuned")
		}
	}
	if imageTag.MatchString(value) {
		return "", errImageTag(value)
	}
	return value, nil
}}

var (
	sideAsOption = lazyre.New(`^(\w[\w.+-]*)=(.*)$`)
	flagsRE      = lazyre.New(`^['"]?-`)
	settingRE    = lazyre.New(`^([A-Z][A-Z0-9_]*(?:\.\w+)?\+?)=`)
)

// parseSide is ParseSide. It is set late, because the table refers to side.
var parseSide func(side string) (string, []Var, error)

func init() { parseSide = ParseSide }

// ParseSide returns the server flags of a side such as "-max-append 64", or the options of one such as
// "PIPELINE=16 CACHE=1", and neither for anything else. It removes quotes as TRY does. A value
// ends where the next option begins. A profile or flags alone have a shorter form.
func ParseSide(side string) (flags string, settings []Var, err error) {
	isFlags := flagsRE.MatchString(side)
	if side = strings.TrimSpace(side); !isFlags && !settingRE.MatchString(side) {
		return "", nil, nil
	}
	words, err := quoted.Split(side)
	if err != nil {
		return "", nil, err
	}
	for _, w := range words {
		switch m := settingRE.FindStringSubmatch(w.Unquoted()); {
		case isFlags:
			flags += " " + w.String()
		case m == nil:
			settings[len(settings)-1].Value += " " + w.String()
		case IsRuntimeVariable(m[1]):
			settings = append(settings, Var{ServerEnv + m[1], w.String()[len(m[0]):]})
		default:
			settings = append(settings, Var{m[1], w.String()[len(m[0]):]})
		}
	}
	for _, v := range settings {
		o := Lookup(v.Name)
		if o == nil || !o.IsSetting() || strings.HasSuffix(v.Name, "+") || len(settings) == 1 && In(v.Name, PROFILE, SERVER_FLAGS) {
			return "", nil, nil
		}
		if _, err := o.Parse(v.Value); err != nil {
			return "", nil, err
		}
	}
	return strings.TrimSpace(flags), settings, nil
}
