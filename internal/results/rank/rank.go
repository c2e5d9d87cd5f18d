package rank

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/workload"
	"raftrig/record"
)

// What runs must have in common to share a table, a chart or a median.
const (
	SameTable  = record.SplitsHosts | record.SplitsTables
	SameChart  = SameTable | record.SplitsCharts
	SameMedian = SameChart | record.SplitsRanks | record.SplitsRows | record.SplitsRepeats
)

var pathRE = regexp.MustCompile(`([ =:])/\S*`)

// Key is equal for identities that differ at most in the excepted names, and in paths, which
// change with each fresh cluster.
func Key(id record.Identity, except ...string) string {
	var lines []string
	for name, value := range id {
		if strings.Contains(value, "/") {
			value = pathRE.ReplaceAllString(" "+value, "$1/")
		}
		if !slices.Contains(except, name) {
			lines = append(lines, name+"="+value+"\n")
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// GroupBy groups rows that have the same key, and keeps their order.
func GroupBy[T any, K comparable](rows []T, key func(T) K) (groups [][]T) {
	index := map[K]int{}
	for _, row := range rows {
		k := key(row)
		if _, ok := index[k]; !ok {
			index[k], groups = len(groups), append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], row)
	}
	return groups
}

// A Division is the kind of front end through which a run reached its product.
type Division int

const (
	CommonFront  Division = iota // a library behind the common front end
	WholeSystem                  // a server with its own protocol
	GatewayFront                 // a Go library behind the gRPC gateway
	OwnFront                     // any other product; these share no front end
)

// Class is what results of one table must have in common to be ranked together. Stored results
// keep the part that Title names.
type Class struct {
	Frontend string `json:"frontend,omitempty"`
	// Library is false for a whole system.
	Library bool `json:"library,omitempty"`
	// Conns is a number of connections, or PerRequest.
	Conns int `json:"conns,omitempty"`
	// Size is the payload in bytes, or the largest one of SizeMix.
	Size     int    `json:"size,omitempty"`
	SizeMix  string `json:"size_mix,omitempty"`
	Division `json:"-"`
	// Cold runs are those of record.Run.Cold.
	Cold bool `json:"-"`
	// Pooled means that the heading covers Unpipelined runs. It splits no ranks, so Of leaves it unset.
	Pooled bool `json:"-"`
	// others names the further settings that split ranks and are not at their default.
	profile, others string
}

// PerRequest is one connection for each outstanding request.
const PerRequest = -1

// Named are the settings that have a field in a Class.
var Named = []string{"size", "server." + record.Profile, "server." + record.Frontend}

// defaults are the values that a class's label leaves out, by setting.
var defaults = map[string]string{"keys": strconv.Itoa(workload.PlainKeys), "key_dist": "uniform"}

// Of returns the class of a run. declared is empty if the kind of product is not known.
func Of(declared catalog.Class, id record.Identity, outstanding string) Class {
	c := Class{Frontend: id.Frontend(), Library: declared != catalog.System, Division: OwnFront, profile: id.Profile()}
	switch {
	case c.Frontend == record.Common:
		c.Division, c.Library = CommonFront, true
	case declared == catalog.System:
		c.Division = WholeSystem
	case declared == catalog.Gateway:
		c.Division = GatewayFront
	}
	if c.Conns = Connections(id, outstanding); c.Division == WholeSystem && Unpipelined(id) {
		c.Conns, _ = strconv.Atoi(id["lanes"]) // as the other systems have by default
	}
	if c.Size, _ = strconv.Atoi(id["size"]); strings.Contains(id["size"], ":") {
		c.SizeMix = id["size"]
	}
	for _, d := range (record.Identity{}).Differences(id.In(record.SplitsRanks)) {
		// Some whole systems have no keys.
		if !slices.Contains(Named, d.Name) && d.B != defaults[d.Name] && (c.Library || d.Name != "keys") {
			c.others += ", " + SettingText(d.Name, d.B)
		}
	}
	return c
}

// Connections returns those of a run. As many as outstanding requests count as PerRequest.
func Connections(id record.Identity, outstanding string) int {
	n, _ := strconv.Atoi(id["conns"])
	if n > 1 && id["conns"] == outstanding {
		return PerRequest
	}
	return n
}

// Unpipelined reports whether the server's protocol leaves the client no choice but a connection
// for each request in flight.
func Unpipelined(id record.Identity) bool { return id["server.protocol"] == "http/1.1" }

// SettingText names a setting and its value in a label.
func SettingText(name, value string) string {
	if value = cmp.Or(value, "unknown"); name == "version" {
		return value
	} else if name == "client.preload" {
		return map[bool]string{true: "keys written beforehand", false: "no keys written beforehand"}[value == "1"]
	}
	return strings.ReplaceAll(name[strings.Index(name, ".")+1:], "_", " ") + " " + value
}

// Ranked reports whether the results of the class may be ordered and share a scale.
func (c Class) Ranked() bool { return c.Division != OwnFront && !c.Cold }

// Heading names the class on the report page, without its profile.
func (c Class) Heading() string {
	if c.Pooled {
		c.others += "; a connection pool for HTTP/1.1"
	}
	return [...]string{titles[0], "Whole systems", "Libraries on the gRPC gateway", "Own front ends, not ranked"}[c.Division] + ": " + c.Load()
}

// Shape describes the client's connections.
func (c Class) Shape() string {
	return cmp.Or(map[int]string{PerRequest: "connection per request", 0: "connections unknown", 1: "1 connection"}[c.Conns], fmt.Sprint(c.Conns, " connections"))
}

// Load describes the client's shape and requests.
func (c Class) Load() string {
	if c.Cold {
		c.others += ", cold JVM"
	}
	if size := cmp.Or(c.SizeMix, strconv.Itoa(c.Size)); size != "0" {
		return c.Shape() + ", " + size + "\u00a0B" + c.others
	}
	return c.Shape() + c.others
}

// Split groups rows by class, and keeps their order within each.
func Split[T any](rows []T, of func(T) Class) [][]T {
	return slices.SortedStableFunc(slices.Values(GroupBy(rows, of)), func(x, y []T) int {
		a, b := of(x[0]), of(y[0])
		return cmp.Or(cmp.Compare(a.Division, b.Division), cmp.Compare(a.Load(), b.Load()), cmp.Compare(a.profile, b.profile))
	})
}

var titles = []string{"Libraries on the common front end", "Libraries on their native front end", "Whole systems, each with its own protocol",
	"Each with its own client protocol and connection count; not comparable"}

// title is an index of titles.
func (c Class) title() int {
	return slices.Index([]bool{c.Frontend == record.Common, c.Frontend != "" && c.Library, c.Frontend != "", true}, true)
}

// Title names the printed table that has the class.
func (c Class) Title() string {
	name := titles[c.title()]
	if c.Conns > 1 {
		name += ", " + c.Shape()
	}
	if c.SizeMix != "" {
		name += ", sizes " + c.SizeMix
	} else if c.Size > 0 {
		name += fmt.Sprintf(", %d B", c.Size)
	}
	return name
}

// Tables groups rows by Title, libraries first, and keeps their order within each.
func Tables[T any](rows []T, of func(T) Class) [][]T {
	tables := GroupBy(rows, func(row T) string { return of(row).Title() })
	slices.SortStableFunc(tables, func(a, b []T) int { return cmp.Compare(of(a[0]).title(), of(b[0]).title()) })
	return tables
}
