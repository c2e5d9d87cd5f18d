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
	if m := sideAsOption.FindStringSubmatch(value); m != nil {
		switch name := strings.ToUpper(m[1]); {
		case name == "PROFILE":
			return typed.Choice(m[2], record.Stock, record.Tuned)
		case name == "SERVER_VERSION" && !strings.ContainsAny(m[2], "@= "), name == "SERVER_FLAGS" && strings.HasPrefix(m[2], "-"):
			value = m[2]
		default:
			return "", errors.New("a side sets no options: give a version, a source folder, server flags with their dashes, stock or tuned")
		}
	}
	if imageTag.MatchString(value) {
		return "", errImageTag(value)
	}
	return value, nil
}}

var sideAsOption = regexp.MustCompile(`^(\w[\w-]*)=(.*)$`)
