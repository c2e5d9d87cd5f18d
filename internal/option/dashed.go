package option

import (
	"fmt"
	"strings"

	"raftrig/internal/option/knobs"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/typed"
)

// Dashed returns an option's name as a long flag: --max-inflight for MAX_INFLIGHT.
func Dashed(name string) string {
	if variable, ok := strings.CutPrefix(name, ServerEnv); ok {
		return dashedEnv + variable
	}
	return "--" + knobs.Flag(name)
}

// dashedEnv is ServerEnv as a flag. The variable's name after it keeps its case.
const dashedEnv = "--server-env."

var dashedRE = lazyre.New(`^--[A-Za-z][A-Za-z0-9_-]*$`)

// ParseDashed returns the NAME for a word such as --rate or --rate=1000, or "" for any other.
func ParseDashed(word string) string {
	flag, _, _ := strings.Cut(word, "=")
	if variable, ok := strings.CutPrefix(flag, dashedEnv); ok {
		return ServerEnv + variable
	}
	if !dashedRE.MatchString(flag) || word == "--help" || word == "--version" {
		return ""
	}
	return strings.ToUpper(strings.ReplaceAll(flag[2:], "-", "_"))
}

// IsBoolean reports whether the option needs no value after its dashed name.
func (o *Option) IsBoolean() bool { return o != nil && o.Type.Name == Boolean.Name }

// Undash rewrites --name value, --name=value and a boolean's --name as NAME=value. It also
// returns how each of these options was spelled, by NAME.
func Undash(args []string) (plain []string, spelled map[string]string, err error) {
	spelled = map[string]string{}
	for i := 0; i < len(args); i++ {
		name := ParseDashed(args[i])
		if name == "" {
			plain = append(plain, args[i])
			continue
		}
		flag, value, attached := strings.Cut(args[i], "=")
		o, next := Lookup(name), args[i+1:]
		switch {
		case attached:
		case o.IsBoolean() && (len(next) == 0 || !isBool(next[0])):
			value = "1"
		case len(next) > 0 && !isFlag(next[0]):
			value, i = next[0], i+1
		case o == nil:
			return nil, nil, fmt.Errorf("%s: unknown option, or its value is missing: %s", flag, suggestDashed(name))
		default:
			return nil, nil, fmt.Errorf("%s requires a value: write %[1]s VALUE or %[1]s=VALUE", flag)
		}
		plain, spelled[name] = append(plain, name+"="+value), flag
	}
	return plain, spelled, nil
}

func isBool(word string) bool {
	_, err := typed.Bool(word)
	return err == nil
}

// isFlag reports whether a word is one of raftrig's own flags. Other words with dashes are
// values, such as the flags of a server.
func isFlag(word string) bool {
	return word == "--help" || !strings.Contains(word, " ") && Lookup(ParseDashed(word)) != nil
}

func suggestDashed(name string) string {
	if near := nearest(name); near != "" {
		return "did you mean " + Dashed(near) + "?"
	}
	return listsOptions
}

// UnknownDashed is the error for an unknown option that was spelled as a flag.
func UnknownDashed(flag string) error {
	return fmt.Errorf("%s: unknown option: %s", flag, suggestDashed(ParseDashed(flag)))
}
