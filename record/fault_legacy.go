package record

import (
	"slices"
	"strings"
)

// The beginnings of Fault.Err in records without Fault.StoredStatus, for FaultDuringOutage and
// FaultClientStalled. Use Fault.Status instead of matching them.
const (
	AlreadyUnavailable = "the system had already been unavailable"
	ClientStalled      = "the client itself stalled"
)

// faultUnmeasured is what release 5c05397 recorded, in other words, in place of FaultDuringOutage
// or FaultClientStalled. Such a step counts as failed, not as doubtful.
const faultUnmeasured FaultStatus = "unmeasured"

// legacyStatuses are the beginnings of Fault.Err in the releases that stored no status. They
// describe stored files, so they stay as they are when a message is reworded.
var legacyStatuses = []struct {
	prefix string
	status FaultStatus
}{
	{"not made", FaultNotInjected},
	{"the fault had no effect", FaultNoEffect},
	{"nothing met the fault", FaultNoEffect},
	{AlreadyUnavailable, FaultDuringOutage},
	{ClientStalled, FaultClientStalled},
	{"nobody had been served", faultUnmeasured},
	{"the client itself was away", faultUnmeasured},
}

// legacyKinds are the kinds of step of those releases.
var legacyKinds = strings.Fields(`kill restart pause cut lose delay slow slow-disk stall-disk fill-disk
	power-off corrupt transfer rate add remove replace compact defragment`)

// legacyFault is what the text of a step says.
type legacyFault struct {
	kind         string
	status       FaultStatus
	inapplicable bool // to the product or cluster, so that the default script skips the step
}

// parseLegacyFault derives what older records do not store from a step's Line and Err. Only
// tests interpret Err elsewhere.
func parseLegacyFault(f Fault) legacyFault {
	l := legacyFault{status: FaultInjected}
	words := strings.Fields(strings.ToLower(f.Line))
	if i := slices.IndexFunc(words, func(w string) bool { return slices.Contains(legacyKinds, w) }); i >= 0 {
		l.kind = words[i]
	}
	if f.Err == "" {
		return l
	}
	l.status = FaultNotUndone // the only error that was stored without a prefix
	for _, s := range legacyStatuses {
		if strings.HasPrefix(f.Err, s.prefix) {
			l.status = s.status
		}
	}
	l.inapplicable = strings.Contains(f.Err, "there is no follower left") ||
		l.kind == "transfer" && strings.Contains(f.Err, "unsupported operation") ||
		l.kind == "fill-disk" && l.status == FaultNoEffect
	return l
}
