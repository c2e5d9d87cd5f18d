package rig

import (
	"cmp"
	"slices"
	"strings"

	"raftrig/fault"
)

func (c *call) client() error {
	knobs, err := c.knobs()
	asJSON, err2 := c.on("JSON")
	details, err3 := c.on("DETAILS")
	untimed, err4 := c.on("UNTIMED")
	if err = cmp.Or(err, err2, err3, err4); err != nil {
		return err
	}
	var files []string
	if script, ok := strings.CutPrefix(c.value("FAULTS"), "@"); ok {
		files = append(files, script)
	}
	pushing := c.aside()
	if asJSON {
		pushing = c.quiet()
	}
	if err := c.pushTo(pushing, "client", slices.Concat(c.fields["client-files"], files)...); err != nil {
		return err
	}
	_ = c.current() // it only warns: a single run may well be of the old build
	if c.value("REPEATS") != "" {
		flags := c.flags("repeats", "REPEATS")
		if asJSON && c.Result == nil {
			flags = append(flags, "-json")
		}
		return c.plan("repeat", flags, "OUT")
	}
	args := slices.Concat(c.fields["cluster-flags"], c.fields["window-flags"], []string{"-machines", "{machines}", "-clients", "{clients}"})
	if asJSON {
		args = append(args, "-json")
	}
	if untimed && c.value("FAULTS") != "" {
		args = append(args, "-untimed")
	}
	if details {
		args = append(args, "-full-summary")
	}
	if durable := c.value("DURABLE"); durable != "" {
		args = append(args, "-want-durable", strings.ToLower(durable))
	}
	pull := append([]string{"-pull", c.out()}, c.flags("pull", "HDR_OUT")...)
	if c.value(fresh) != "" {
		pull = append(pull, "-leased")
	}
	return c.onClient(pull, slices.Concat(args, c.IfJSON(resultFlag), strings.Fields(c.value("FLAGS")), knobs))
}

// current fails if a node runs a program that has been rebuilt since its start.
func (c *call) current() error {
	if c.existing() {
		return nil
	}
	return c.fleet(c.aside(), "status", "-current", "-product", c.Name)
}

func (c *call) verify() error {
	args := append([]string{"-uptime", "{uptime}", "-out", c.out()}, c.flags("record", "RECORD")...)
	if v := c.value("INSPECT"); v != "" {
		args = append(args, "-inspect="+v)
	}
	return c.answer("verify", args...)
}

func (c *call) lacks() error {
	kinds := strings.Fields(c.value("KINDS"))
	if i := slices.Index(kinds, string(fault.Transfer)); i >= 0 { // no host takes part in it
		if kinds = slices.Delete(kinds, i, i+1); c.word("no-transfer") != "" {
			c.printf("%s: a product that can transfer its leadership\n", fault.Transfer)
		}
	}
	if i := slices.Index(kinds, string(fault.Return)); i >= 0 && c.forbidsReturn() {
		kinds = slices.Delete(kinds, i, i+1)
		c.printf("%s: a product that allows a removed node to start again\n", fault.Return)
	}
	return c.query("lacks", kinds...)
}
