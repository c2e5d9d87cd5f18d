package rig

import (
	"slices"
	"strings"

	"raftrig/internal/option"
)

// comparisonStep returns the command for a comparison of one product.
func comparisonStep(x *option.Comparison) step {
	s := step{build: "measurer", run: func(c *call) error { return c.compare(x) }}
	if x.Scope == option.AnyCluster {
		s.build = "" // the command that wraps it has built the product
	}
	return s
}

func (c *call) compare(x *option.Comparison) error {
	flags := c.planFlags()
	if err := c.checkLogin(); err != nil {
		return err
	}
	if x.Scope == option.RunningCluster {
		if err := c.current(); err != nil {
			return err
		}
		if err := c.adopt(); err != nil {
			return err
		}
	}
	if x.Scope == option.AnyCluster && c.searches() {
		names, err := c.variable()
		if err != nil {
			return err
		}
		flags = append(flags, "-vary", strings.Join(names, ","), "-shared", c.sharedByRounds())
		if c.supported("CLUSTER=1") == nil {
			flags = append(flags, "-min-nodes", "3")
		}
		if c.supported("CLUSTER=5") == nil {
			flags = append(flags, "-max-nodes", "3")
		}
	}
	if x.Scope != option.FreshClusters {
		return c.plan(x.Verb, flags, option.PerRun()...)
	}
	if x.Name == "tune" {
		if err := c.checkTuning(); err != nil {
			return err
		}
	}
	knobs, err := c.runKnobs(option.OUT)
	if err != nil {
		return err
	}
	for _, v := range c.given {
		o := option.Lookup(v.Name)
		own := o == nil || o.Shared && slices.Contains(c.uses, v.Name)
		if v.Value != "" && v.Name != "RAFTRIG_ROOT" && (own || !o.Group.PerCall || o.Group == option.Fleet) {
			knobs = append(knobs, v.String())
		}
	}
	for _, k := range c.extended() {
		if !c.options.Given(k) && c.options.Has(k) {
			knobs = append(knobs, k.Is(c.options.Text(k)))
		}
	}
	return c.engine("sweep", []string{x.Verb}, flags, knobs)
}
