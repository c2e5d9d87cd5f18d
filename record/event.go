package record

import "fmt"

// Event is something that a lane's client noted of a connection or of who leads, or
// what a node said of its log.
type Event struct {
	// AtS is when, in seconds from the run's first instant.
	AtS  float64   `json:"at_s"`
	Lane int       `json:"lane"`
	Kind EventKind `json:"kind"`
	// Node that it is about, from 1, and the term in which it leads; 0 where that
	// is not known.
	Node int    `json:"node,omitempty"`
	Term uint64 `json:"term,omitempty"`
	// Text has what else there is to say, for people.
	Text string `json:"text,omitempty"`
}

// EventKind is what happened to Event.Node.
type EventKind string

const (
	// Leads: requests go to it from now on.
	Leads EventKind = "leads"
	// Lost: it led, and nobody is known to lead now.
	Lost EventKind = "lost"
	// Down: it cannot be reached, or a connection to it has ended. It is told
	// once, until the node is Up again.
	Down EventKind = "down"
	Up   EventKind = "up"
	// Silent: it leads and answers nothing.
	Silent EventKind = "silent"
	// Cut: it led, and has left requests without an answer since another leads;
	// they ended unknown.
	Cut EventKind = "cut"
	// Refused: it answered a request with an error, or took no connection.
	Refused EventKind = "refused"
	// Stray: it answered a request that it does not hold: twice, or nobody's.
	Stray EventKind = "stray"
	// Error: a request ended with one, by a client library that names no node. It is
	// told once a second at most.
	Error EventKind = "error"
	// Snapshot: it has made one, or taken the leader's. LogCut: it has dropped the
	// beginning of its log. Nodes are asked once a second.
	Snapshot EventKind = "snapshot"
	LogCut   EventKind = "log-cut"
	// Member: a step of the script has changed its membership, as Text describes.
	Member EventKind = "member"
)

// String is the event in a line, without its time.
func (e Event) String() string {
	if e.Kind == Error {
		return "a request ended with an error: " + e.Text
	}
	if e.Kind == Member {
		return fmt.Sprintf("node %d %s", e.Node, e.Text)
	}
	what := map[EventKind]string{
		Leads: "leads", Lost: "no longer leads", Down: "is down", Up: "is up again", Silent: "does not answer",
		Cut: "was abandoned by the client", Refused: "refuses", Stray: "sent a duplicate or unsolicited reply",
		Snapshot: "has a new snapshot", LogCut: "compacted its log",
	}[e.Kind]
	if what == "" { // of a record from before there were kinds
		return e.Text
	}
	line := fmt.Sprintf("node %d %s", e.Node, what)
	if e.Term > 0 {
		line += fmt.Sprintf(", term %d", e.Term)
	}
	if e.Text != "" {
		line += ": " + e.Text
	}
	return line
}

// RequestError counts the requests of a run, including its warm-up, that ended with one error.
type RequestError struct {
	Text string `json:"text"`
	// Outcome is "failed" if they were certainly not applied, and otherwise "unknown".
	Outcome string `json:"outcome"`
	Count   int64  `json:"count"`
	// FirstS and LastS count from the run's first instant.
	FirstS float64 `json:"first_s"`
	LastS  float64 `json:"last_s"`
}
