package rig

import "slices"

// conformance tests the running cluster against the rules of the common front end.
func (c *call) conformance() error {
	if c.word("frontend") != "common" {
		return usagef("conformance tests the common front end of a library: give FRONTEND=common to up and to conformance")
	}
	return c.onClient(nil, slices.Concat([]string{"conformance", "-hosts", "{peers}"}, c.fields["client-flags"]))
}
