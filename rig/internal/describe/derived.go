package describe

import (
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/option/derive"
)

// AddDerived completes the description with the settings that a product's rules have derived from
// the options. Like assignments in a Makefile, they override the environment. They yield to the
// Makefile's own values and to the user's.
func (d *Description) AddDerived(s derive.Settings, options option.Set) {
	d.Server.Command = replacePlaceholder(d.Server.Command, s.ServerFlags)
	d.Sidecar.Command = replacePlaceholder(d.Sidecar.Command, s.BesideFlags)

	replaceable := func(field, variable string) bool {
		source := options.Get(option.Named(variable)).Origin.Source
		return source == option.Environment || source == option.Unset && !d.printed[field]
	}
	if s.Unsupported != "" && replaceable("unsupported", "UNSUPPORTED") {
		d.Capabilities.Unsupported = s.Unsupported
	}
	if s.WindowWrites > 0 && replaceable("window-writes", "WINDOW_WRITES") {
		d.Client.Window.Writes = s.WindowWrites
	}
	if s.WindowSettings != "" && replaceable("window-settings", "WINDOW_SETTINGS") {
		d.Client.Window.Settings = s.WindowSettings
	}
	if s.ShmPerNodeMiB > 0 && replaceable("shm-mib", "SHM_MIB") {
		d.Server.SharedMemory = SharedMemory{PerNodeMiB: s.ShmPerNodeMiB}
	}
}

func replacePlaceholder(command, flags []string) []string {
	i := slices.Index(command, derive.Placeholder)
	if i < 0 {
		return command
	}
	return slices.Clip(slices.Concat(command[:i], flags, command[i+1:]))
}
