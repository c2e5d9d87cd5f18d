package loadgen

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"raftrig/internal/results/past"
	"raftrig/record"
	"raftrig/record/requests"
)

// Product is what a product's client program hands to the rig: a name, its own
// flags, and how to reach a cluster. The rig knows nothing else of it.
type Product struct {
	// Name as printed and as the folder under results/ is called.
	Name string
	// MaxInflight lowers the default in-flight cap where the transport needs
	// it; 0 leaves the rig's default.
	MaxInflight int
	// Size is the payload of a request in bytes where the product's protocol
	// fixes it; 0 leaves it to -size.
	Size int
	// MixedSizes means that the client takes each write's payload from Wiring.Value, as those of
	// package calls do. Otherwise a mix of sizes is refused.
	MixedSizes bool
	// OneRequest says that a connection carries one request at a time: -conns is
	// then as many as may be outstanding, where it is one a lane with others.
	OneRequest bool
	// MaxConns lowers the default of -conns with OneRequest, for servers that limit their connections.
	MaxConns int
	// Keyless says that the protocol has no use for Operation.Key: there is no
	// flag -keys then.
	Keyless bool
	// NumberLen is how many bytes of a value its write's number takes where that is not
	// NumberLen, as with values that are text.
	NumberLen int
	// Reads are the levels of consistency that the servers can read with; none where
	// they cannot read. Another level is refused, never replaced.
	Reads []Consistency
	// Workloads are those that the client can send besides plain reads and writes.
	Workloads []string
	// Writes says in words what a run writes to, behind their number, where that is
	// not keys that begin with KeyPrefix: "counters from 7 on".
	Writes string
	// Flags registers the product's own flags; it may be nil.
	Flags func(*flag.FlagSet)
	// Check says what is wrong with a run for this product, and may set those of
	// its own flags that were not given and depend on it. It may be nil.
	Check func(Config) error
	// Open reaches the cluster at the given hosts (no ports; node i is
	// hosts[i-1]). It does not wait for a leader.
	Open func(ctx context.Context, hosts []string) (System, error)
	// Form makes one cluster of nodes that have been started, where that is a step of
	// its own, tells did of what it does, and returns what there is then. It may be
	// run again at any time. It is nil with products whose nodes find each other.
	Form func(ctx context.Context, s System, did func(string)) (string, error)
	// FormExtra is the time that Form gets beyond -wait for what the product's flags ask of it,
	// such as many Raft groups. It may be nil.
	FormExtra func() time.Duration
	// Discover returns the hosts for Open, given the endpoints of some members of an
	// existing cluster. It may be nil; then there is no flag -endpoints.
	Discover func(ctx context.Context, endpoints []string, note func(string)) (hosts []string, err error)
	// Cleanup removes what runs have written and nothing else, and reports what it did.
	// It may be nil.
	Cleanup func(ctx context.Context, s System) (string, error)
	// Purge discards the writes that a Keyless product retains as its state. If it is set,
	// a preload replaces them with as many writes as there would be keys.
	Purge func(ctx context.Context, s System) error
	// Recall diagnoses a past period from a Prometheus server. It is nil except in built-in products.
	Recall func(context.Context, past.Query) (*record.Run, *past.Search, error)
}

// System is a running cluster.
type System interface {
	// Dial makes the client of one lane. It may return before a leader is
	// known; Ready tells.
	Dial(Wiring) (Client, error)

	// Status asks every node at once, bounded by ctx. There is one entry a
	// node, in order; a node that did not answer has Err set.
	Status(ctx context.Context) []NodeStatus

	// TransferLeader makes node lead (counted from 1) and returns when the
	// request has been taken; Status tells when it holds. A product that
	// cannot returns an error that wraps errors.ErrUnsupported.
	TransferLeader(ctx context.Context, node int) error

	// Close frees what Open took.
	Close() error
}

// Pinner is a Client that can address one node instead of following the leader, as the
// probe of a fault run requires. The clients of package follow and of calls.PerNode implement it.
type Pinner interface {
	// Pin sends all requests to node, whether or not it leads. A request that the node
	// redirects ends as Failed. Pin must be the first call on the client.
	Pin(node int)
}

// Poller is a System whose Status is too expensive to call every second of a run.
type Poller interface {
	// Poll is like Status, but need only fill in Node, Leads, Term, Applied and Err.
	Poll(ctx context.Context) []NodeStatus
}

type pollingKey struct{}

// Polling marks ctx as that of a status request which is repeated throughout a run.
// A System may then keep its connections from one request to the next, and omit Settings,
// Build and Digest.
func Polling(ctx context.Context) context.Context { return context.WithValue(ctx, pollingKey{}, true) }

// IsPolling reports whether ctx comes from [Polling].
func IsPolling(ctx context.Context) bool { return ctx.Value(pollingKey{}) != nil }

// Hasher is an Inspector that downloads a node's data in Writes, and can therefore
// compare replicas more thoroughly than by NodeStatus.Digest.
type Hasher interface {
	// Hash covers, in order, the writes that the last call of Writes found on node.
	// Replicas that report the same position must report the same hash.
	Hash(node int) (hash, position uint64)
}

// Inspector is a System whose nodes can be asked what they hold, for the safety
// check. All nodes answer from their own state machines, which may be behind.
type Inspector interface {
	// Values are what node holds of the keys, as ReadNumber has them, and applied is
	// the index of the last entry before that. With a product that is Keyless the error
	// wraps errors.ErrUnsupported, and only the writes are checked.
	Values(ctx context.Context, node int, keys []uint64) (values []uint64, applied uint64, err error)
	// Writes are the numbers of the writes from first to last that node has applied,
	// and twice counts those that it applied a second time.
	Writes(ctx context.Context, node int, first, last uint64) (applied *requests.Set, twice uint64, err error)
}

// AppliedWrites is what Inspector.Writes returns for one node.
type AppliedWrites struct {
	Numbers *requests.Set
	Twice   uint64
}

// NodeStatus is what a node says of itself.
type NodeStatus struct {
	// Node counts from 1.
	Node int
	// Addr is where it was asked, host:port.
	Addr string
	// Leads says whether the node is the leader.
	Leads bool
	// Leader is the node it follows or is; 0 when it knows none. If a server cannot tell, leave
	// it 0 on all nodes: they are then taken to follow the one that Leads.
	Leader int
	Term   uint64
	// Applied is the index of the last entry that its state machine holds.
	Applied uint64
	// Count is how many requests its state machine has applied since the
	// cluster began.
	Count uint64
	// Digest is of the state at Applied: equal states have equal digests.
	Digest string
	// Version names the product's library and its version.
	Version string
	// Log says where the log is kept and whether it is synced to disk.
	Log string
	// Snapshot is the last entry that the newest snapshot has, and First the first one that
	// the log still has; 0 where the node has none, or does not tell.
	Snapshot, First uint64
	// Durable is what an acknowledged write survives, as record.Cluster has it.
	Durable string
	// Settings are those of the server that can change a figure, with the values
	// in force, by the names of its flags. Who and where the node is (number,
	// addresses, ports, folders) is not among them.
	Settings map[string]string
	// Build is what the server was built from: versions by component and, as
	// "program", a hash that changes only when the server's code does.
	Build map[string]string
	// Foreign says that the node is not one of raftrig's servers, or of any that
	// answers such questions: who leads in which term, Applied, Count and some Settings
	// may be known, all else is not. A run writes there only when it is told to (-foreign).
	Foreign bool `json:",omitempty"`
	// ClusterID is what the node calls its cluster, if it does. It must not change while the cluster
	// exists. The records of an existing cluster are told from those of others by it and the addresses.
	ClusterID string `json:",omitempty"`
	// Learner reports that the node replicates the log but does not vote.
	Learner bool `json:",omitempty"`
	// Voters and Learners are the members in the node's newest configuration. Both are
	// empty on a spare node that has not joined, and where the server does not report them.
	Voters, Learners []int `json:",omitempty"`
	// SnapshotsInstalled counts the snapshots that the node's process has received from a
	// leader and installed.
	SnapshotsInstalled uint64 `json:",omitempty"`
	// Groups has an entry for each Raft group, if there are several. The rig then derives Leads,
	// Leader, Term, Applied, Count and Digest from them.
	Groups []GroupStatus `json:",omitempty"`
	// Apply is the work that the node's process has done for APPLY.
	Apply record.ApplyCost `json:",omitzero"`
	// JIT is nil unless the server compiles its code while it runs.
	JIT *JITStatus `json:",omitempty"`
	// Elapsed is how long the node took to answer a request that is [Polling]; 0 if unknown.
	Elapsed time.Duration `json:"-"`
	// Err is why the node did not answer.
	Err error
}

// JITStatus has the counters of a node's JIT compiler since its process started.
type JITStatus struct {
	// Optimizing reports that the optimizing compiler is enabled.
	Optimizing bool
	// CompileMS is the elapsed time of all finished compilations.
	CompileMS uint64
	// RunnableMS is how long the compiler's threads have run or waited for a CPU, which includes
	// unfinished compilations. It is 0 if the kernel does not report it.
	RunnableMS uint64
	// WarmupWrites reports that the node spares the writes of a JIT warm-up most of APPLY.
	WarmupWrites bool
}

// AskNodes asks all nodes at once: node i is at addrs[i-1]. An error, also that it is
// another node which answers there, goes into its status with who and where it is.
func AskNodes(addrs []netip.AddrPort, ask func(addr netip.AddrPort) (NodeStatus, error)) []NodeStatus {
	nodes := make([]NodeStatus, len(addrs))
	var wg sync.WaitGroup
	for i, addr := range addrs {
		wg.Go(func() {
			n, err := ask(addr)
			if err == nil && n.Node != i+1 {
				err = fmt.Errorf("it reports that it is node %d: list the hosts in node order, and check the port", n.Node)
			}
			if err != nil {
				n = NodeStatus{Err: fmt.Errorf("node %d at %s: %w", i+1, addr, err)}
			}
			n.Node, n.Addr = i+1, addr.String()
			nodes[i] = n
		})
	}
	wg.Wait()
	return nodes
}

// Foreign is the first node that is Foreign; nil when none is.
func Foreign(nodes []NodeStatus) *NodeStatus {
	if i := slices.IndexFunc(nodes, func(n NodeStatus) bool { return n.Foreign }); i >= 0 {
		return &nodes[i]
	}
	return nil
}

// Leading is the node that leads by the highest term; nil when none does. Among equal terms, or
// without terms, it is the one that most nodes follow, and then the one that has applied most.
func Leading(nodes []NodeStatus) *NodeStatus {
	followers := func(leader *NodeStatus) (count int) {
		for _, n := range nodes {
			if n.Err == nil && n.Leader == leader.Node {
				count++
			}
		}
		return count
	}
	outranks := func(a, b *NodeStatus) bool {
		return cmp.Or(cmp.Compare(a.Term, b.Term), followers(a)-followers(b), cmp.Compare(a.Applied, b.Applied)) > 0
	}
	var best *NodeStatus
	for i := range nodes {
		if n := &nodes[i]; n.Err == nil && n.Leads && (best == nil || outranks(n, best)) {
			best = n
		}
	}
	return best
}

// HandsOver is the node to ask for a transfer of the leadership to another: the
// leader, or 0 when that is the other already.
func HandsOver(nodes []NodeStatus, to int) (leader int, err error) {
	if to < 1 || to > len(nodes) {
		return 0, fmt.Errorf("transfer to node %d: the cluster has nodes 1 to %d", to, len(nodes))
	}
	if l := Leading(nodes); l != nil {
		if l.Node == to {
			return 0, nil
		}
		return l.Node, nil
	}
	for _, n := range nodes {
		if n.Err != nil {
			return 0, fmt.Errorf("transfer to node %d: no leader; %w", to, n.Err)
		}
	}
	return 0, fmt.Errorf("transfer to node %d: no leader", to)
}
