package record

// Operation is the result of one operation of a workload in the measured window.
type Operation struct {
	// Name is update, create, get, list or watch. A watch lasts from a write's scheduled time (in
	// closed loop, its send) to its event; a write without an event is Unserved or Dropped.
	Name string `json:"name"`
	OK   int64  `json:"ok"`
	// Unserved and Dropped rank above all others in Latency.
	Unserved int64 `json:"unserved"`
	Dropped  int64 `json:"dropped"`
	// Conflicts are those of OK whose condition failed, so that they wrote nothing.
	Conflicts int64 `json:"conflicts,omitempty"`
	// Missing are those of Unserved whose write was acknowledged; watch only.
	Missing int64        `json:"missing,omitempty"`
	Latency Distribution `json:"latency"`
}
