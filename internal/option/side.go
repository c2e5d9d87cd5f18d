package option

import (
	"errors"
	"os"
	"regexp"
	"strings"

	"raftrig/internal/text/typed"
	"raftrig/record"
)

// side is what ab compares. It may also be written as the option that selects it, as in A=PROFILE=stock.
var side = Type{Text.Name, func(value string) (string, error) {
	if _, err := os.Stat(value); err == nil {
		return value, nil
	}
	if isSettings(value) {
		return value, nil
	}
	if m := sideAsOption.FindStringSubmatch(value); m != nil {
		switch name := strings.ToUpper(m[1]); {
		case name == "PROFILE":
			return typed.Choice(m[2], record.Stock, record.Tuned)
		case name == "SERVER_VERSION" && !strings.ContainsAny(m[2], "@= "), name == "SERVER_FLAGS" && strings.HasPrefix(m[2], "-"):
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

var sideAsOption = regexp.MustCompile(`^(\w[\w-]*)=(.*)$`)

// isSettings reports whether SideSettings accepts a side. It is set late, because the table refers to side.
var isSettings func(side string) bool

func init() { isSettings = func(side string) bool { return SideSettings(side) != nil } }

var settingRE = regexp.MustCompile(`(?:^|\s+)([A-Z][A-Z0-9_]*(?:\.\w+)?)=`)

// SideSettings returns the options of a side such as "PIPELINE=16 CACHE=1", or nil if it is anything
// else. A value ends where the next option begins. A profile or flags alone have a shorter form.
func SideSettings(side string) (settings []Var) {
	marks := settingRE.FindAllStringSubmatchIndex(side, -1)
	for i, m := range marks {
		end := len(side)
		if i+1 < len(marks) {
			end = marks[i+1][0]
		}
		v := Var{side[m[2]:m[3]], side[m[1]:end]}
		if o := Reserved(v.Name); o == nil || !o.IsSetting() || marks[0][0] > 0 || len(marks) == 1 && In(v.Name, PROFILE, SERVER_FLAGS) {
			return nil
		}
		settings = append(settings, v)
	}
	return settings
}
