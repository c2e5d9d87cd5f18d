package evidence

import (
	"slices"

	"raftrig/record"
)

// Hosts is who used the CPUs of the machines that the nodes and the client ran on. A host with 0
// cores was not measured.
type Hosts struct {
	All []record.HostShare
	// ColdJIT is the record's note that the servers' JIT compilers were still at work, or "".
	ColdJIT string

	path WritePath
}

// HostFull reports whether a host has no CPU time to spare.
func HostFull(h record.HostShare) bool { return h.Idle < 1-Saturation }

// Of returns the host of a node, or for 0 the client's. It has no members if it is unknown.
func (hs Hosts) Of(member int) record.HostShare {
	for _, h := range hs.All {
		if slices.Contains(h.Members, member) {
			return h
		}
	}
	return record.HostShare{}
}

// withLeader reports whether a node or the client runs on the host of a leader, which is 0 if unknown.
func (hs Hosts) withLeader(member, leader int) bool {
	return leader != 0 && slices.Contains(hs.Of(member).Members, leader)
}

// FindOnPath returns the first measured host that matches, and whose stall would delay the requests.
func (hs Hosts) FindOnPath(matches func(record.HostShare) bool) (record.HostShare, bool) {
	for _, h := range hs.All {
		if h.Cores > 0 && matches(h) && hs.path.PassedOn(h.Members, Stall) > 0 {
			return h, true
		}
	}
	return record.HostShare{}, false
}

// AnyFull reports whether the requests depend on a host that is full.
func (hs Hosts) AnyFull() bool {
	_, full := hs.FindOnPath(HostFull)
	return full
}
