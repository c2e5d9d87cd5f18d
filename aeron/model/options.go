package model

import (
	"fmt"
	"math"
	"strings"
)

// Limits bind beside the sender thread. The published model names them and has
// not measured them, so give those of your hosts. Not among them, because no
// figure is known: packets a second of a network, what an archive can record, and
// the receivers' windows; an Option says what its load asks of these. A
// follower's receiver gets one datagram where the sender sends D.
type Limits struct {
	// Append is how many messages a second the leader's consensus module can
	// append to the log, with its one thread, whatever their size.
	Append float64 `json:"append_per_s"`
	// Network is what the leader's network interface sends, in Gbit/s.
	Network float64 `json:"network_gbit_per_s"`
}

// DefaultLimits are a guess and an assumption: of the 1 to 2 million messages a
// second at which the published model expects the next limit the upper end, for
// it saw 800,000 pass without a queue; and an interface of 10 Gbit/s.
var DefaultLimits = Limits{Append: 2e6, Network: 10}

// Validate says what cannot be computed.
func (l Limits) Validate() error {
	switch {
	case !(l.Append >= 1 && l.Append <= maxRate):
		return fmt.Errorf("append thread %g: expected messages per second, from 1 to %g", l.Append, maxRate)
	case !(l.Network >= 1e-3 && l.Network <= 1e6):
		return fmt.Errorf("network %g: expected Gbit/s, from 0.001 to 1e6", l.Network)
	}
	return nil
}

// Option is a load after some changes.
type Option struct {
	// Changes by name, joined by " + "; empty for none.
	Changes string `json:"changes"`
	// Peak is the requests a second that the lowest limit allows, Bound which
	// one that is: sender thread, append thread or network.
	Peak   float64 `json:"peak_per_s"`
	Bound  string  `json:"bound_by"`
	Rho    float64 `json:"rho"`
	Regime Regime  `json:"regime"`
	// Packets a second and Gbit/s leave the leader at this load with full
	// datagrams, for the followers and, as replies are as long as requests here,
	// for the clients.
	Packets float64 `json:"packets_per_s"`
	Gbit    float64 `json:"gbit_per_s"`
	// Recorded is the bytes of log a second that each archive writes. A
	// receiver's window has to hold as much as comes in a round trip.
	Recorded float64 `json:"recorded_bytes_per_s"`
}

// packetBytes are around each datagram on an Ethernet: 8 of UDP, 20 of IPv4, and
// 38 of Ethernet with preamble and gap.
const packetBytes = 66

// rig is a path with all its limits.
type rig struct {
	Path
	Limits
	// requests that the application packs into a message.
	requests int
}

// at a rate of requests a second.
func (r rig) at(rate float64) Option {
	n := float64(r.requests)
	messages := rate / n
	packets := float64(r.D+1) / r.messages()
	gbit := 8e-9 * (float64((r.D+1)*r.Framed()) + packetBytes*packets)
	o := Option{Peak: math.Inf(1), Packets: messages * packets, Gbit: messages * gbit, Recorded: messages * float64(r.Framed())}
	for _, limit := range []struct {
		name string
		peak float64
	}{{"sender thread", r.Path.Peak()}, {"append thread", r.Append}, {"network", r.Network / gbit}} {
		if limit.peak*n < o.Peak {
			o.Peak, o.Bound = limit.peak*n, limit.name
		}
	}
	o.Rho = rate / o.Peak
	o.Regime = RegimeAt(o.Rho)
	return o
}

// Change raises a limit.
type Change struct {
	Name string `json:"name"`
	// How it is made in this rig, and where its figure comes from.
	How   string `json:"how"`
	apply func(*rig)
}

const (
	// sleepC is C when consensus module and archive sleep without work, as published.
	sleepC = 75_000
	// bypassS is by how much a kernel-bypass driver raises S: the low end of the
	// published 10 to 30, which follow from the time of a call and were not measured.
	bypassS = 10
	// maxNetwork in Gbit/s is what one network card is taken to have at most.
	maxNetwork = 100
)

// changes that are left at a rate, the easiest first.
func (r rig) changes(rate float64) (all []Change) {
	add := func(name, how string, apply func(*rig)) { all = append(all, Change{name, how, apply}) }
	if r.C > sleepC {
		add("sleep when idle",
			fmt.Sprintf("SPIN_IDLE=0 THREADING=dedicated DRIVER_PROFILE=low-latency; C falls to %d, as published, and a hop may wait for a sleep of 50 us", sleepC),
			func(r *rig) { r.C = sleepC })
	}
	// As many requests as fit a datagram under one header.
	room := (r.MTU-r.OverheadBytes)/frameAlignment*frameAlignment - r.HeaderBytes
	if n := room / max(r.Payload, 1); n > 1 && r.Payload > 0 {
		add(fmt.Sprintf("%d requests per message", n),
			fmt.Sprintf("the application packs them; here SIZE=%d and 1/%d of the RATE approximate that (BURST does not help: at the peak datagrams are full without it)", n*r.Payload, n),
			func(r *rig) { r.Payload, r.requests = n*r.Payload, n })
	}
	if need := min(math.Floor(r.at(rate).Gbit/kneeRho)+1, maxNetwork); need > r.Network {
		add(fmt.Sprintf("network of %.0f Gbit/s", need),
			"another NODE_TYPE for make deploy, or another network card",
			func(r *rig) { r.Network = need })
	}
	add("kernel-bypass driver",
		fmt.Sprintf("not part of this rig: it requires a separate media driver and network card on every host; S rises to %.0f, %d times, the low end of what is published", bypassS*r.S, bypassS),
		func(r *rig) { r.S *= bypassS })
	return all
}

// options are the changes, alone, and together where that brings more than any
// part of them and none of these is safe already. Easier ones come first.
func (r rig) options(rate float64, changes []Change) (all []Option) {
	sets := make([]Option, 1<<len(changes))
next:
	for set := 1; set < len(sets); set++ {
		changed := r
		var names []string
		for i, c := range changes {
			if set>>i&1 == 1 {
				c.apply(&changed)
				names = append(names, c.Name)
			}
		}
		sets[set] = changed.at(rate)
		sets[set].Changes = strings.Join(names, " + ")
		for part := 1; part < set; part++ {
			if part&set == part && (sets[part].Regime == Safe || sets[part].Peak >= sets[set].Peak) {
				continue next
			}
		}
		all = append(all, sets[set])
	}
	return all
}
