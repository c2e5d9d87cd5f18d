package terminal

// These begin lines that several packages print or wait for.
const (
	// RecordLabel precedes the path of a run's record.
	RecordLabel = "record:  "
	// WatchingLabel begins the notice that diagnose has started to watch.
	WatchingLabel = "watching for"
)
