package rig

import (
	"strings"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
)

// changesMembers returns an error if the product's members are known to be static.
func (c *call) changesMembers() error {
	if c.desc.Capabilities.FixedMembers {
		return exit.Usagef("%s cannot change its members: remove SPARES and the add, remove and replace steps", c.Name)
	}
	return nil
}

// Script returns the steps of FAULTS, whose file counts from the root. The client reports a script
// that is malformed.
func (w Workspace) Script(options option.Set) fault.Script {
	text := options.Text(option.FAULTS)
	if file, ok := strings.CutPrefix(text, "@"); ok {
		text = "@" + osfile.From(w.Root, osfile.ExpandHome(file))
	}
	script, _ := fault.Read(text, fault.AnyNode)
	return script
}

// withSpares returns the call with as many spares as its FAULTS use, unless SPARES is set.
func (c *call) withSpares() (*call, error) {
	script := c.Script(c.options)
	if !script.ChangesMembers() {
		return c, nil
	}
	if script.Has(fault.Return) && c.desc.Capabilities.NoReturn {
		return nil, exit.Usagef("%s does not allow a removed node to start again: remove the return step", c.Name)
	}
	if err := c.changesMembers(); err != nil || c.options.Has(option.SPARES) {
		return c, err
	}
	return c.with(option.SPARES.Is(script.Spares()))
}
