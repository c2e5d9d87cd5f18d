package nats

import (
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"
	"time"
)

// maxParts bounds the streams and consumers that a census holds.
const maxParts = 100_000

// census is one reading of everything that the servers hold.
type census struct {
	servers  map[string]*serverState
	accounts map[string]*accountState
	own      string // the login's account; "" unless a monitoring page has named it
	meta     group
	streams  map[partID]*streamState
	consumer map[partID]*consumerState
	unread   map[string]int // by kind
	silent   []netip.AddrPort
	missing  []string
}

func newCensus() *census {
	return &census{servers: map[string]*serverState{}, accounts: map[string]*accountState{},
		streams: map[partID]*streamState{}, consumer: map[partID]*consumerState{}, unread: map[string]int{}}
}

// partID names an account, one of its streams, or a consumer of that.
type partID struct{ account, stream, consumer string }

// authority says how much a description of a Raft group is worth.
type authority int

const (
	unseen authority = iota
	ofLeaderless
	ofFollower // which knows neither the others' lag nor what a consumer has to deliver
	ofLeader
)

// group is a Raft group as the best-informed server describes it.
type group struct {
	Leader   string
	Replicas []follower
	from     authority
}

// seenBy is the group in the page of a server, or with "", in an answer of the API.
func (g group) seenBy(server string) group {
	switch {
	case g.Leader == "" && len(g.Replicas) > 0:
		g.from = ofLeaderless
	case g.Leader == "" || g.Leader == server || server == "": // one that is not replicated may name no leader
		g.from = ofLeader
	default:
		g.from = ofFollower
	}
	return g
}

// silent is the group of a part for which no server has answered.
func (g group) silent() group {
	if g.Leader != "" {
		g.Replicas = append(slices.Clip(g.Replicas), follower{Name: g.Leader})
	}
	return group{Replicas: g.Replicas, from: ofLeaderless}
}

type streamState struct {
	Name    string
	Created time.Time
	Cluster group
	Config  struct {
		Name, Discard string
		MaxBytes      float64 `json:"max_bytes"`
		MaxMessages   float64 `json:"max_msgs"`
		MaxConsumers  float64 `json:"max_consumers"`
		MaxPerSubject float64 `json:"max_msgs_per_subject"`
		PerSubject    bool    `json:"discard_new_per_subject"`
		Replicas      float64 `json:"num_replicas"`
		Storage       string
		Sealed        bool
	}
	State struct {
		Messages, Bytes float64
		Last            float64 `json:"last_seq"`
		Subjects        float64 `json:"num_subjects"`
		Consumers       int     `json:"consumer_count"`
	}
	Mirror    *origin
	Sources   []*origin
	Consumers []*consumerState `json:"consumer_detail"`
}

// messageSize is the average.
func (s *streamState) messageSize() float64 { return s.State.Bytes / max(1, s.State.Messages) }

// origin is a stream that another mirrors or sources.
type origin struct {
	Name   string
	Active time.Duration // since it was last heard; negative if never
	Error  *struct{}
}

type consumerState struct {
	Name    string
	Cluster group
	Config  struct {
		MaxAckPending float64 `json:"max_ack_pending"`
		MaxWaiting    float64 `json:"max_waiting"`
	}
	Delivered struct {
		Count    float64 `json:"consumer_seq"`
		Position float64 `json:"stream_seq"`
	}
	Unacknowledged float64 `json:"num_ack_pending"`
	Waiting        float64 `json:"num_waiting"`
	Backlog        float64 `json:"num_pending"`
	Bound          bool    `json:"push_bound"`
	Paused         bool
}

type apiCounts struct{ Total, Errors float64 }

// usage is that of a server, an account or a tier.
type usage struct {
	Memory, Storage float64
	ReservedMemory  float64 `json:"reserved_memory"`
	ReservedStorage float64 `json:"reserved_storage"`
	API             apiCounts
}

// storageLimits are negative if there are none.
type storageLimits struct {
	Memory  float64 `json:"max_memory"`
	Storage float64 `json:"max_storage"`
}

type accountState struct {
	usage
	Streams float64
	Limits  struct {
		storageLimits
		Streams   float64 `json:"max_streams"`
		Consumers float64 `json:"max_consumers"` // of each stream
	}
	Tiers map[string]*accountState
	// asked means that the account itself has answered, and not only a monitoring page.
	asked bool
}

// serverState has the fields of /varz, if monitored.
type serverState struct {
	ID               string `json:"server_id"`
	Name             string `json:"server_name"`
	Cluster          struct{ Name string }
	Connections      float64
	MaxConnections   float64 `json:"max_connections"`
	MaxSubscriptions float64 `json:"max_subscriptions"` // of each connection
	SlowConsumers    float64 `json:"slow_consumers"`
	// Slow has the part of them that are other servers, which the routes' backlogs show.
	Slow struct {
		Routes float64 `json:"routes"`
	} `json:"slow_consumer_stats"`
	StaleConnections float64 `json:"stale_connections"`
	JetStream        struct {
		Config storageLimits
		Stats  struct {
			usage
			Groups float64 `json:"ha_assets"`
		}
		Limits struct {
			Groups    float64 `json:"max_ha_assets"`
			Consumers float64 `json:"default_max_consumers"`
		}
		Meta *struct {
			group
			Pending float64
		}
	}

	subscriptions   float64 // of the connection that has the most
	monitored, full bool
}

func (c *census) full() bool { return len(c.streams)+len(c.consumer) >= maxParts }

// addStream keeps the better description, or else the later.
func (c *census) addStream(id partID, s *streamState) {
	if was := c.streams[id]; was == nil && c.full() {
		c.unread["stream"]++
	} else if was == nil || s.Cluster.from >= was.Cluster.from {
		c.streams[id] = s
	}
}

func (c *census) addConsumer(id partID, x *consumerState) {
	if was := c.consumer[id]; was == nil && c.full() {
		c.unread["consumer"]++
	} else if was == nil || x.Cluster.from >= was.Cluster.from {
		c.consumer[id] = x
	}
}

func (c *census) miss(format string, args ...any) {
	if line := fmt.Sprintf(format, args...); len(c.missing) < 4 && !slices.Contains(c.missing, line) {
		c.missing = append(c.missing, line)
	}
}

// quoted bounds a name that a user has chosen, and keeps long ones distinct.
func quoted(name string) string {
	if len(name) > 48 {
		h := fnv.New32a()
		h.Write([]byte(name))
		name = fmt.Sprintf("%.32s...%08x", name, h.Sum32())
	}
	return fmt.Sprintf("%q", name)
}
