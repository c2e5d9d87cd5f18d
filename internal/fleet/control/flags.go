package control

import (
	"errors"
	"flag"
	"io"
	"regexp"
	"strings"
)

// ProductRE matches the name of a product.
var ProductRE = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]*$`)

// ParseFlags applies the flags of one of fleet's subcommands to the target, and returns the words
// after them. define adds the subcommand's own flags, and may be nil.
func (t *Target) ParseFlags(subcommand string, args []string, define func(*flag.FlagSet)) ([]string, error) {
	flags := flag.NewFlagSet(subcommand, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.StringVar(&t.Inventory, "env", t.Inventory, "")
	flags.StringVar(&t.Product, "product", t.Product, "")
	flags.StringVar(&t.RunDir, "dir", t.RunDir, "")
	flags.StringVar((*string)(&t.Nodes), "nodes", string(t.Nodes), "")
	if define != nil {
		define(flags)
	}
	switch err := flags.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		return nil, err
	case err != nil:
		return nil, Usagef("%s: %v", subcommand, err)
	case t.Product != "" && !ProductRE.MatchString(t.Product):
		return nil, Usagef("%s: -product %q: expected a-z, 0-9, '_' and '-'", subcommand, t.Product)
	}
	return flags.Args(), nil
}

// ParseFlags applies the flags of fleet start, which a product's START_FLAGS may give too, and
// returns the words after them.
func (r *StartRequest) ParseFlags(t *Target, args []string) ([]string, error) {
	rest, err := t.ParseFlags("start", args, func(flags *flag.FlagSet) {
		flags.Func("e", "", func(pair string) error {
			if name, _, ok := strings.Cut(pair, "="); !ok || name == "" {
				return errors.New("expected KEY=VALUE")
			}
			r.Env = append(r.Env, pair)
			return nil
		})
		flags.DurationVar(&r.Settle, "settle", r.Settle, "")
		flags.IntVar(&r.Port, "port", r.Port, "")
		flags.StringVar(&r.Data, "data", r.Data, "")
		flags.StringVar(&r.Claim, "claim", r.Claim, "")
		flags.StringVar(&r.Sidecar, "beside", r.Sidecar, "")
	})
	if err == nil && r.Settle < 0 {
		err = Usagef("start: a time must be more than 0")
	}
	return rest, err
}
