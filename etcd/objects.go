package etcd

import (
	"bytes"
	"strconv"

	"raftrig/loadgen"
)

// The keys of the Kubernetes workload. cleanup deletes everything under kubePrefix.
const (
	kubePrefix = loadgen.KeyPrefix + "k8s/"
	// registryPrefix is what the lanes write and watch.
	registryPrefix = kubePrefix + "registry/"
	// podPrefix is followed by an Operation's Key, padded so that pods sort by it.
	podPrefix = registryPrefix + "pods/"
	// eventPrefix is followed by the number of the only write to that key.
	eventPrefix = registryPrefix + "events/"
)

func appendPod(b []byte, key uint64) []byte {
	b = append(b, podPrefix...)
	for limit := uint64(1e7); limit > max(key, 1); limit /= 10 {
		b = append(b, '0')
	}
	return strconv.AppendUint(b, key, 10)
}

// podOf returns the Operation's Key for the name of a pod.
func podOf(name []byte) (key uint64, ok bool) {
	digits, ok := bytes.CutPrefix(name, []byte(podPrefix))
	if !ok {
		return 0, false
	}
	key, err := strconv.ParseUint(string(digits), 10, 64)
	return key, err == nil
}

// laneTap is told what one lane of the Kubernetes workload sees. Its methods run on the lane's
// thread, so they must not block, and their byte slices are valid only during the call.
type laneTap interface {
	// acked reports an acknowledged write. Its event may come before or after.
	acked(key []byte, number uint64, revision int64)
	// watching reports that the lane's watch of registryPrefix starts or resumes at a revision.
	// That skips revisions only if they were compacted.
	watching(node int, from int64)
	// delivered reports one response of the watch, which has no events if it notifies of progress.
	delivered(revision int64, events []laneEvent)
}

// laneEvent is one change of a key. The numbers are those of loadgen.ReadNumber.
type laneEvent struct {
	key                    []byte
	deleted                bool
	number, prevNumber     uint64
	revision, prevRevision int64 // prevRevision is 0 for a new key, or a compacted value
}
