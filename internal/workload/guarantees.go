package workload

// WatchGuarantees are the parts of the property "watches", as a record's code names them.
var WatchGuarantees = []string{"ordered", "unique", "reliable", "atomic", "resumable", "bookmarkable", "start revision",
	"progress before start", "same event", "prev_kv", "increasing revisions"}
