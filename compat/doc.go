// Package compat holds the tests that pin what releases 5c05397, 3391215, d9af7b7 and aefe450 offered:
// the Go API, commands, flags, make targets, piped output, JSON keys, the common front
// end's protocol and stored formats. The listings and fixtures were written by the
// releases themselves, and the tests need neither git history nor the network.
// See docs/testing.md.
//
// apidiff compares the API with a snapshot of each release. To pin another release, check it out in a
// folder named after its commit, create compat/testdata/COMMIT, add it to releases, and run:
//
//	go test ./compat -run GoAPI -pin /path/to/COMMIT
package compat
