// Package follow is what the clients of clusters have in common: connections to
// every node, who leads, and what becomes of a request when that changes. What is
// said over a connection is a [Protocol]'s, and that is all that a product whose
// servers have a protocol of their own has to write. Say that they take lines,
// "WHO" and "SET SLOT KEY NUMBER", and answer by "LEADS NODE TERM", "OK SLOT" and,
// when they do not lead, "NO SLOT". Then their client is this:
//
//	type protocol struct{ follow.Basic }
//
//	func (protocol) Ask(l *follow.Link) bool { return l.Write([]byte("WHO\n")) }
//
//	func (protocol) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
//		return l.Write(fmt.Appendf(nil, "SET %d %d %d\n", id, op.Key, op.Number))
//	}
//
//	func (protocol) Read(l *follow.Link, in []byte) (used int, err error) {
//		for err == nil {
//			line, _, whole := bytes.Cut(in[used:], []byte("\n"))
//			if !whole {
//				break
//			}
//			used += len(line) + 1
//			var word string
//			var n, term uint64
//			fmt.Sscan(string(line), &word, &n, &term)
//			switch id := uint32(n); {
//			case word == "LEADS":
//				err = l.Leads(int(n), term)
//			case word == "OK" && l.Holds(id):
//				l.Done(id, loadgen.Completion{Outcome: loadgen.OK})
//			case word == "NO" && l.Holds(id):
//				l.Again(id)
//			default:
//				err = fmt.Errorf("it says %.40q", line)
//			}
//		}
//		return used, err
//	}
//
//	client, err := follow.New(wiring, addrs, protocol{}, follow.Options{Request: 100})
//
// A client for measurements does without package fmt, which allocates.
//
// # Who leads
//
// Requests go to the node that says that it leads, in the highest term that any
// node speaks of, or since the latest time. Nodes are asked, or tell by themselves, when they have been
// connected; they are asked again every 20 ms while nobody is known to lead, and
// while the leader is stalled (it has left its writes or its reads unanswered for
// 100 ms) or answers as no leader does. While it answers nobody is asked: a run is not
// disturbed.
//
// There is one connection to every node, for the sake of a quick change, and to
// the leader as many as [loadgen.Wiring] says. Each request belongs to one of
// them, by its id. A client is Ready when all of them are up, at first; later one
// that is lost is made again when a request needs it.
//
// # Reads at followers
//
// With [Options.FollowerReads], reads go to the nodes that [loadgen.Wiring] names. A node is
// passed over while it is down, for 100 ms after it has rejected a read, and while it has
// answered none for a second. A rejected read is sent to the leader.
//
// # Several Raft groups
//
// If a Protocol calls [Link.Hosts], each group has a leader of its own, which the nodes report with
// [Link.LeadsGroup] whenever it changes. There is one connection per node. Submit then never refuses:
// a request waits for its own node or group, and delays no other.
//
// # How requests end
//
//   - answered: as the Protocol says.
//   - certainly not applied, because the node does not lead or the connection was
//     lost before they had left: sent to the leader, three times in all; if none is
//     known for a second, Failed. The time that takes is the request's.
//   - the connection is lost: Unknown, for all that were sent over it.
//   - another node leads, and the old leader does not answer for a second: Unknown.
//     Not sooner, because an old leader that is alive knows more than we do. But a
//     stalled old leader that holds more than half of the slots is disconnected at
//     once: the wait would be counted as failover time.
//   - no answer for 10 s: Unknown, where the nodes are [Options.Forgetful]. Others
//     answer in the end, and their requests wait.
//
// Nothing is sent twice that may have been applied.
//
// All I/O is the lane's own (package sock), and nothing is allocated on the path
// of a request.
package follow
