package study

import (
	"context"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// offer is the durabilities of a product, with its default first.
type offer struct {
	product      string
	durabilities []string
}

func (o offer) String() string {
	return o.product + " offers only " + strings.Join(o.durabilities, " or ")
}

// usual reports whether the product has what comparisons select by themselves.
func (o offer) usual() bool {
	return o.durabilities[0] == record.Memory && slices.Contains(o.durabilities, record.Written)
}

// sharedDurability returns one that all products offer, and the offers that made it necessary.
// It prefers a log on disk, which crashes require, and is empty if the usual ones do.
func sharedDurability(offers []offer) (durable, why string, err error) {
	var candidates, reasons []string
	for _, o := range offers {
		if !o.usual() {
			candidates, reasons = append(candidates, o.durabilities...), append(reasons, o.String())
		}
	}
	if why = strings.Join(reasons, ", "); why == "" {
		return "", "", nil
	}
	for _, durable := range append(slices.DeleteFunc(candidates, func(d string) bool { return d == record.Memory }), record.Memory) {
		if !slices.ContainsFunc(offers, func(o offer) bool { return !slices.Contains(o.durabilities, durable) }) {
			return durable, why, nil
		}
	}
	return "", "", option.About(option.PRODUCTS, exit.Usagef("PRODUCTS share no durability (%s): measure them separately", why))
}

// shareDurability gives all subjects the same DURABLE, unless the user has selected one.
func (c *Command) shareDurability(ctx context.Context, subjects []*Subject) error {
	outside := func(s *Subject) bool { return catalog.Find(s.Product).Class == "" }
	if !slices.ContainsFunc(subjects, outside) || subjects[0].Options().Has(option.DURABLE) {
		return nil
	}
	var offers []offer
	var known []*Subject
	for _, s := range subjects {
		if offered := s.Durabilities(ctx); len(offered) > 0 {
			offers, known = append(offers, offer{s.Name, offered}), append(known, s)
		}
	}
	durable, why, err := sharedDurability(offers)
	if durable == "" {
		return err
	}
	c.Notef("measuring with DURABLE=%s, because %s", durable, why)
	for _, s := range known {
		s.Fix(spec.Run{Servers: spec.Servers{Durable: spec.Is(spec.Durability(durable))}})
	}
	return nil
}
