package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// The two MTUs of the published rule: what fits an Ethernet frame of 1500, and
// the largest that a driver takes for all its channels.
const (
	SmallMTU = 1408
	LargeMTU = 8192
)

// Jumbo says whether frames of 9001 bytes pass on every hop between members.
type Jumbo string

const (
	JumboYes       Jumbo = "yes"       // known to, as in one VPC or placement group
	JumboUncertain Jumbo = "uncertain" // peering, gateways, VPN, somebody else's network
	JumboNo        Jumbo = "no"        // known not to
)

// Advice is an MTU and why, and what else to change where that is not enough.
type Advice struct {
	MTU     int      `json:"mtu_bytes"`
	Reasons []string `json:"reasons"`
	// Small and Large are what the load does to the sender thread at either.
	Small Prediction `json:"at_1408"`
	Large Prediction `json:"at_8192"`
	// Alone is the load at MTU with nothing else changed.
	Alone Option `json:"mtu_alone"`
	// Options are what brings more, the most first, and Changes how each is made,
	// the easiest first; none where the load is safe with MTU alone.
	Options []Option `json:"options,omitempty"`
	Changes []Change `json:"changes,omitempty"`
}

// lowRho is below what the published rule calls safe at 1408 without jumbo.
const lowRho = 0.5

// Advise chooses 1408 or 8192 by the published rule, whatever the path's own
// MTU: 8192 where jumbo frames are reliable or the load is near the knee at 1408;
// 1408 where utilisation is below 0.5 and jumbo frames are uncertain. Where the
// rule is silent, between 0.5 and 0.7 with uncertain jumbo frames, it is 1408, and
// where jumbo frames are known not to pass it is always 1408: 8192 would be
// fragmented or lost.
func Advise(p Path, l Load, limits Limits, jumbo Jumbo) (Advice, error) {
	if err := limits.Validate(); err != nil {
		return Advice{}, err
	}
	a := Advice{MTU: SmallMTU}
	small, large := p.With(SmallMTU), p.With(LargeMTU)
	var err error
	if a.Small, err = Predict(small, l); err != nil {
		return Advice{}, err
	}
	if a.Large, err = Predict(large, l); err != nil {
		return Advice{}, err
	}
	say := func(format string, args ...any) { a.Reasons = append(a.Reasons, fmt.Sprintf(format, args...)) }
	say("rho of the sender thread is %.2f at %d (%s) and %.2f at %d (%s)", a.Small.Rho, SmallMTU, a.Small.Regime, a.Large.Rho, LargeMTU, a.Large.Regime)
	const ping = "ping -M do -s 8972 from host to host"
	switch {
	case jumbo == JumboYes:
		a.MTU = LargeMTU
		say("jumbo frames pass on every hop: %d costs nothing at low load, because the driver does not wait for a full datagram", LargeMTU)
	case jumbo == JumboNo:
		say("jumbo frames do not pass: %d would be fragmented or dropped", LargeMTU)
	case jumbo != JumboUncertain:
		return Advice{}, fmt.Errorf("jumbo %q: expected yes, uncertain or no", jumbo)
	case a.Small.Rho >= kneeRho:
		a.MTU = LargeMTU
		say("%d is at or beyond its knee: %d lowers utilization", SmallMTU, LargeMTU)
		say("first check that 9001-byte frames pass on every hop (%s): a 1500-byte hop silently fragments or drops them", ping)
	case a.Small.Rho < lowRho:
		say("utilization is low and jumbo frames are uncertain: the gain is small, and a 1500-byte hop would silently fragment or drop them")
	default:
		say("the published rule has no answer between %.1f and %.1f with uncertain jumbo frames: find out whether they pass (%s), then %d", lowRho, kneeRho, ping, LargeMTU)
	}
	now := rig{small, limits, 1}
	if a.MTU == LargeMTU {
		now.Path = large
		say("a lost datagram loses %d messages instead of %d", max(1, large.PerDatagram()), max(1, small.PerDatagram()))
	}
	a.Alone = now.at(l.Rate)
	if a.Alone.Regime == Safe {
		say("%d is safe at this load; the next bottleneck is the %s, at %.0f/s (rho %.2f)", a.MTU, a.Alone.Bound, a.Alone.Peak, a.Alone.Rho)
		return a, nil
	}
	say("%d alone is not safe at this load: the %s saturates at %.0f/s (rho %.2f)", a.MTU, a.Alone.Bound, a.Alone.Peak, a.Alone.Rho)
	a.Changes = now.changes(l.Rate)
	a.Options = now.options(l.Rate, a.Changes)
	first := slices.IndexFunc(a.Options, func(o Option) bool { return o.Regime == Safe })
	if first >= 0 {
		say("the smallest change that makes it safe: %s", a.Options[first].Changes)
	}
	slices.SortStableFunc(a.Options, func(x, y Option) int { return cmp.Compare(y.Peak, x.Peak) })
	if best := a.Options[0]; first < 0 {
		safe := kneeRho * best.Peak
		say("no change makes it safe: with %s the %s saturates at %.0f/s, which is safe to %.0f/s; divide the load over %.0f such clusters",
			best.Changes, best.Bound, best.Peak, safe, math.Ceil(l.Rate/safe))
	}
	return a, nil
}
