package signals

import "context"

// Survey reads, until ctx ends, a system with more parts than can be read every second, such as
// streams and consumers. A diagnosis calls it before its window opens, and the function that it
// returns after the window has closed. That function reads the parts again, and returns both
// readings of the troubled and the fullest ones, and what it could not read.
type Survey = func(ctx context.Context) func(context.Context) (first, last []Sample, missing []string)

// The signals of a survey. Of names a part, with each name that a user chose in double quotes,
// such as `consumer "A" of stream "B"`. A part that is not mentioned showed no trouble.

// What a survey covers. Of is a kind of part, such as "stream".
const (
	PartsRead   = "parts_read"
	PartsUnread = "parts_unread" // at least so many
)

// Limits. Of is the server's name for one, LimitOf, and the part. The limit's own signal says what
// it prevents.
const (
	LimitOf = " of "

	WriteLimit      = "write_limit"
	DeliveryLimit   = "delivery_limit"
	ConnectionLimit = "connection_limit" // also of a client's subscriptions and requests
	CreationLimit   = "creation_limit"   // of further streams and the like
	LimitUsed       = "limit_used"
	LimitReached    = "limit_reached" // 1 if it leaves no room for one more
)

// Raft groups, and the servers that hold them.
const (
	GroupHasLeader = "group_has_leader"
	GroupReplicas  = "group_replicas"
	GroupOnline    = "group_online" // replicas
	// GroupsAffected are those that have an offline replica on a server. Its Node is set if the server is one.
	GroupsAffected = "groups_affected"
	// Of these two, Of is a replica.
	ReplicaLag    = "replica_lag_entries"
	ReplicaWrites = "replica_writes_total" // that its group has accepted
	// SourceLost is 1 while a stream has no contact with one that it copies.
	SourceLost = "source_lost"
	// Leaderless counts the groups of a kind that have no leader or no quorum, including those that are not mentioned.
	Leaderless = "groups_leaderless"
)

// Consumers.
const (
	Backlog        = "backlog"          // messages that were never delivered
	Position       = "position_total"   // in the stream, of the newest message that was delivered
	Deliveries     = "deliveries_total" // including repeated ones
	Readers        = "readers"          // that wait for a message
	DeliveryPaused = "delivery_paused"
)

// Servers, or an account.
const (
	Disabled         = "disabled"             // 1 while a server answers, but has turned off the service that Raft replicates
	SlowConsumers    = "slow_consumers_total" // connections that did not take their data in time
	StaleConnections = "stale_connections_total"
	APIRequests      = "api_requests_total"
	APIErrors        = "api_errors_total"
	APIQueue         = "api_queue"
)
