package raftrigcmd

import (
	"cmp"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/capability"
	"raftrig/rig"
)

type needs = []capability.Need

// features are what raftrig can do only where the host has certain things.
var features = []struct {
	name  string
	needs needs
}{
	{"network faults", needs{capability.Namespaces, capability.IP, capability.NFT, capability.Filter}},
	{"delay faults", needs{capability.Namespaces, capability.IP, capability.NFT, capability.Filter, capability.TUN}},
	{"disk faults", needs{capability.Namespaces, capability.Trace}},
	{"power", needs{capability.Namespaces, capability.FUSE, capability.IP}},
	{"IDLE=poll", needs{capability.CPULatency}},
	{"TOPOLOGY=netns", needs{capability.Root, capability.Namespaces, capability.IP, capability.Network}},
	{"RTT", needs{capability.Namespaces, capability.IP, capability.Network}},
	{"ssh fleets", needs{capability.SSH}},
	{"node-rtt", needs{capability.Ping}},
	{"deploy", needs{capability.Terraform, capability.SSH}},
}

// checkup is the result of doctor: what is missing, by name. An empty list means nothing.
type checkup struct {
	Required []string            `json:"required"`
	Products map[string][]string `json:"products"`
	Features map[string][]string `json:"features"`
	// OrdinaryUser is what a user without root also lacks.
	OrdinaryUser map[string][]string `json:"ordinary_user,omitempty"`
}

// doctor fails only if something that every command requires is missing.
func (s *session) doctor() error {
	basics := needs{capability.Debian("make", "make")}
	if !s.Installed() {
		basics = append(basics, capability.Program("go", "install Go 1.26 or newer from https://go.dev/dl"))
	}
	result := checkup{Products: map[string][]string{}, Features: map[string][]string{}, OrdinaryUser: map[string][]string{}}
	s.printf("raftrig:\n")
	if result.Required = s.diagnosis("all commands", capability.Self.Missing(basics...)...); len(result.Required) > 0 {
		return cmp.Or(s.writeResult(result), error(rig.ExitError(exitFailure)))
	}
	products, err := s.products(s.passed(option.PRODUCTS)...)
	if err != nil {
		return err
	}
	s.printf("\nProducts:\n")
	for _, p := range products {
		missing, err := p.Missing(s.ctx)
		if err != nil {
			missing = err.Error()
		}
		result.Products[p.Name] = s.diagnosis(p.Name, strings.TrimPrefix(missing, "no "+p.Name+" server: "), p.LacksMemory(s.ctx))
	}
	s.printf("\nFeatures:\n")
	for _, f := range features {
		result.Features[f.name] = s.diagnosis(f.name, capability.Self.Missing(f.needs...)...)
	}
	if capability.Ordinary.Credential() == nil {
		return s.writeResult(result)
	}
	s.printf("\nWhat an ordinary user also lacks:\n")
	for _, f := range features {
		more := slices.DeleteFunc(capability.Ordinary.Missing(f.needs...), func(why string) bool { return slices.Contains(result.Features[f.name], why) })
		if len(more) > 0 {
			result.OrdinaryUser[f.name] = s.diagnosis(f.name, more...)
		}
	}
	return s.writeResult(result)
}

// diagnosis prints a row with what is missing, and returns that as a list that is never nil.
func (s *session) diagnosis(name string, missing ...string) []string {
	missing = slices.DeleteFunc(append([]string{}, missing...), func(why string) bool { return why == "" })
	s.printf("  %-16s %s\n", name, cmp.Or(strings.Join(missing, "\n"+strings.Repeat(" ", 19)), "ok"))
	return missing
}
