package diagnosis

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/record"
)

// The topics of a product's advice, beside the causes.
const (
	adviceLog           = "log"     // the setting that places the log
	adviceBuffers       = "buffers" // the settings that size socket buffers
	adviceElection      = "election"
	adviceAppendTimeout = "append-timeout"
)

// remedy is the advice for any product. A product's own follows always, and replaces otherwise.
type remedy struct {
	always, otherwise string
	options           string // raftrig's, for always
}

var remedies = map[string]remedy{
	DiskLatency:       {always: "put {log} on a disk with faster syncs, such as local NVMe", options: "DATA_DIR"},
	DiskThroughput:    {always: "put {log} on a disk with more throughput and IOPS, or write fewer bytes", options: "DATA_DIR, SIZE"},
	DiskStalls:        {always: "give {log} a disk that nothing else uses, and check its burst credits and health", options: "DATA_DIR"},
	RoundTrip:         {always: "place a majority of the voters closer together, because every write waits for one"},
	Placement:         {always: "keep the leader near the clients and a majority", options: "LEADER"},
	TCPWindow:         {always: "if packets are lost, repair the link or send fewer bytes; otherwise raise {buffers}"},
	Bandwidth:         {always: "use a faster link or write fewer bytes, because the leader sends each write to every replica"},
	ReplicationWindow: {otherwise: "raise the entries per append, or the appends in flight per follower"},
	Concurrency:       {always: "keep more requests outstanding", options: "THREADS, MAX_INFLIGHT"},
	ServerCPU:         {always: "give the server more cores or a higher CPU quota"},
	Pauses:            {always: "find what stops the process, such as swapping, a frozen container or a VM migration", otherwise: "check its garbage collector, if it has one"},
	Snapshots:         {otherwise: "take snapshots less often, and save them without blocking the state machine"},
	SlowApply:         {otherwise: "profile the state machine, and apply entries in batches"},
	LaggingReplica:    {always: "check that replica's disk, CPU and link", otherwise: "widen the replication window if it is distant"},
	LoadGenerator:     {always: "give the load generator more cores", options: "LANES, CLIENTS"},
}

// advise says in one line what to change for a cause. raftrig's options configure no existing
// cluster, so they are omitted for one. setting returns what the nodes report.
func advise(product, cause string, existing bool, setting func(name string) string) string {
	r, own := remedies[cause], catalog.Find(product).Advice
	r.always = strings.NewReplacer(
		"{log}", cmp.Or(own[adviceLog].Text, "the log"),
		"{buffers}", cmp.Or(own[adviceBuffers].Text, "net.ipv4.tcp_rmem and net.ipv4.tcp_wmem"),
	).Replace(r.always)
	var parts []string
	for _, a := range []catalog.Advice{{Text: r.always, Options: r.options}, cmp.Or(own[cause], catalog.Advice{Text: r.otherwise})} {
		if setting(record.Profile) == record.Tuned {
			a.Options = strings.TrimPrefix(a.Options, "PROFILE=tuned, or ")
		}
		if a.Text != "" {
			parts = append(parts, adviceText(a, existing))
		}
	}
	return strings.Join(parts, "; ")
}

// adviseTimeout says how to raise the election timeout to ms.
func adviseTimeout(product string, existing bool, ms float64) string {
	generic := catalog.Advice{Text: "raise the election timeout to {ms} ms", Options: "ELECTION_TIMEOUT={ms}ms"}
	return adviceWithTime(adviceText(cmp.Or(catalog.Find(product).Advice[adviceElection], generic), existing), ms)
}

// adviseAppendTimeout is "" unless the product's appends time out after its heartbeat interval.
func adviseAppendTimeout(product string, ms float64) string {
	return adviceWithTime(adviceText(catalog.Find(product).Advice[adviceAppendTimeout], false), ms)
}

func adviceText(a catalog.Advice, existing bool) string {
	if existing || a.Options == "" {
		return a.Text
	}
	return a.Text + " (" + a.Options + ")"
}

func adviceWithTime(text string, ms float64) string {
	return strings.ReplaceAll(text, "{ms}", strconv.FormatFloat(math.Ceil(ms), 'f', 0, 64))
}
