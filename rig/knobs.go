package rig

import (
	"context"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/about"
)

// knobReader selects the options that a product's client takes as its knobs.
type knobReader struct {
	product identity
	// program is the client, which knows its knobs.
	program string
	line    commandLine
	options option.Set
	names   *memo[[]string]
}

// supported returns the names of the client's knobs.
func (k knobReader) supported(ctx context.Context) ([]string, error) {
	return k.names.do(k.program, func() ([]string, error) {
		out, err := output(ctx, command{argv: []string{k.program, "knobs"}, dir: k.product.workspace.Root})
		return strings.Fields(out), err
	})
}

// values returns the knobs that are set, as NAME=value, without the excepted ones. A knob on the
// command line that the client lacks is an error.
func (k knobReader) values(ctx context.Context, except ...option.Key) ([]string, error) {
	names, err := k.supported(ctx)
	if err != nil {
		return nil, err
	}
	for _, v := range k.line.canonical {
		hasEffect := v.Value != "" && v.String() != option.READS.Is(0)
		if hasEffect && option.IsKnob(v.Name) && !slices.Contains(names, v.Name) && !k.product.refersTo(v.Name) {
			return nil, about.Option(v.Name, exit.Usagef("%s: the client of %s does not support this option", v.Name, k.product.name))
		}
	}
	var knobs []string
	for _, name := range names {
		value := k.options.Text(option.Named(name))
		if !option.IsKnob(name) { // a client's own knob may have any name
			value = k.options.From().Text(option.Named(name))
		}
		if o := option.Lookup(name); o != nil && o.Of(k.product.name) && !o.ForValue(value).Of(k.product.name) {
			continue // the value is for another product
		}
		if value != "" && !option.In(name, except...) {
			knobs = append(knobs, name+"="+value)
		}
	}
	return knobs, nil
}

// forPlan returns the values and FLAGS, which go to every run of a plan.
func (k knobReader) forPlan(ctx context.Context, except ...option.Key) ([]string, error) {
	knobs, err := k.values(ctx, except...)
	if flags := k.options.Text(option.FLAGS); flags != "" {
		knobs = append(knobs, option.FLAGS.Is(flags))
	}
	return knobs, err
}
