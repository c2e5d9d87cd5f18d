package option

import (
	"cmp"

	"raftrig/internal/option/knobs"
)

// flag returns the name of the flag by which a client or fleet gets the option.
func (o *Option) flag() string { return cmp.Or(o.Flag, knobs.Flag(o.Name)) }

// Args returns the flags of those options that are set.
func (s Set) Args(keys ...Key) (args []string) {
	for _, k := range keys {
		switch o := k.Row(); {
		case o.IsBoolean() && s.On(BoolKey{Named(o.Name)}):
			args = append(args, "-"+o.flag())
		case !o.IsBoolean() && s.Has(k):
			args = append(args, "-"+o.flag(), s.Text(k))
		}
	}
	return args
}

// Expected returns the server options that a client gets too, so that it can refuse a cluster with other values.
func Expected() (keys []Key) {
	for o := range rows {
		if o.Group == Server && o.Flag != "" {
			keys = append(keys, Named(o.Name))
		}
	}
	return keys
}
