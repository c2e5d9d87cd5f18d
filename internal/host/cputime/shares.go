package cputime

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"raftrig/record"
)

// minSpanS is the shortest time that readings can tell of: the kernel gives them in
// steps of 10 ms.
const minSpanS = 0.9

// With what another reading of the same host knows of the run there.
func (c Counters) With(other Counters) Counters {
	own := maps.Clone(other.Own)
	if own == nil {
		own = map[string]float64{}
	}
	maps.Copy(own, c.Own)
	c.Own, c.Allowed = own, append(c.Allowed, other.Allowed...)
	c.ThrottledS = max(c.ThrottledS, other.ThrottledS)
	c.Bursts = cmp.Or(c.Bursts, other.Bursts)
	c.Restrictions = slices.Concat(c.Restrictions, other.Restrictions)
	slices.SortStableFunc(c.Restrictions, func(a, b record.CPURestriction) int { return cmp.Compare(a.Node, b.Node) })
	c.Restrictions = slices.CompactFunc(c.Restrictions, func(a, b record.CPURestriction) bool { return a.Node == b.Node })
	return c
}

// Shares says where the time went on each host of a run. The readings are of the
// hosts of these members, 0 for the client; one without a Boot was not to be had.
// Readings of one host are put together.
func Shares(members []int, before, after []Counters) []record.HostShare {
	type span struct {
		before, after Counters
		members       []int
	}
	var hosts []span
	for i, m := range members {
		b, a := before[i], after[i]
		k := slices.IndexFunc(hosts, func(h span) bool { return a.Boot != "" && a.Boot == h.after.Boot })
		if k < 0 {
			hosts = append(hosts, span{b, a, []int{m}})
		} else {
			h := &hosts[k]
			h.before, h.after, h.members = h.before.With(b), h.after.With(a), append(h.members, m)
		}
	}
	var all []record.HostShare
	for _, h := range hosts {
		s := share(h.before, h.after)
		unknown := 0
		for _, m := range h.members {
			unknown += min(max(m, 0), 1)
		}
		for name := range h.after.Own {
			if strings.HasPrefix(name, node) {
				unknown--
			}
		}
		s.Members, s.Blind = h.members, unknown > 0
		for name := range h.before.Own { // what it used until its end is not known
			_, there := h.after.Own[name]
			s.Blind = s.Blind || strings.HasPrefix(name, node) && !there
		}
		all = append(all, s)
	}
	return all
}

// WithholdSampled is for a run whose clients had their hosts' idle CPUs poll. The kernel then samples
// idle time by its tick, so that a division of the CPU time that rests on it can be wrong by any
// amount. Steal and throttling are counted exactly, and are kept.
func WithholdSampled(hosts []record.HostShare) {
	for i := range hosts {
		if h := &hosts[i]; h.Accounting == record.ByIdleTime && h.HasClient() {
			h.Cores, h.Run, h.Kernel, h.Others, h.Idle, h.Bursts = 0, 0, 0, 0, 0, nil
		}
	}
}

// share divides the CPU time between two readings of one host. The shares add up to 1.
func share(before, after Counters) record.HostShare {
	if after.Boot == "" || after.Boot != before.Boot {
		return record.HostShare{}
	}
	s := record.HostShare{SpanS: after.AtS - before.AtS}
	s.NetworkThrottled = after.Network.throttledSince(before.Network)
	if s.SpanS < minSpanS {
		return s
	}
	s.NetworkBitsPerS, s.BaselineBitsPerS = after.Network.bitsSince(before.Network)/s.SpanS, after.Network.BaselineBitsPerS
	var busy, elsewhere, irq float64 // elsewhere: on cores that the run may not use
	perCore := false
	for i, c := range after.Cores {
		b, known := before.Cores[i]
		switch {
		case !known:
		case len(after.Allowed) > 0 && !slices.Contains(after.Allowed, i):
			elsewhere += max(0, busyBetween(b, c, s.SpanS))
		default:
			s.Cores++
			s.Stolen += c.StealS - b.StealS
			irq += c.IRQS - b.IRQS
			busy += busyBetween(b, c, s.SpanS)
			perCore = perCore || b.BusyS > 0 && c.BusyS > 0
		}
	}
	if s.Cores == 0 {
		return s
	}
	for name, used := range after.Own {
		if used -= before.Own[name]; strings.HasPrefix(name, kernel) {
			s.Kernel += max(0, used)
		} else {
			s.Run += max(0, used)
		}
	}
	// A total well below the run's own time has missed processes: it is not used.
	complete := func(total float64) bool { return total >= 0.9*s.Run }
	cgroups, tasks := grown(before.CgroupsS, after.CgroupsS), after.TasksS-before.TasksS
	switch {
	case perCore:
		s.Accounting = record.ByCgroups
	case before.CgroupsS != nil && after.CgroupsS != nil && complete(cgroups):
		s.Accounting, busy = record.ByCgroups, cgroups+s.Kernel-elsewhere
	case before.TasksS > 0 && after.TasksS > 0 && complete(tasks):
		s.Accounting, busy = record.ByProcesses, tasks+s.Kernel-elsewhere
	default:
		s.Accounting = record.ByIdleTime
	}
	// Kernel threads may have run on other cores.
	s.Kernel = min(s.Kernel, max(0, busy-s.Run))
	s.Others = max(0, busy-s.Run-s.Kernel)
	s.Kernel += max(0, irq)

	all := float64(s.Cores) * s.SpanS
	s.Throttled = after.ThrottledS - before.ThrottledS
	for _, x := range []*float64{&s.Run, &s.Kernel, &s.Others, &s.Stolen, &s.Throttled} {
		if *x = min(1, *x/all); !(*x > 0) {
			*x = 0
		}
	}
	// Without paravirtual time accounting, a task is charged for the steal that it suffered.
	if used := s.Run + s.Kernel + s.Others; used > 1-s.Stolen {
		for _, x := range []*float64{&s.Run, &s.Kernel, &s.Others} {
			*x *= (1 - s.Stolen) / used
		}
	}
	s.Idle = max(0, 1-s.Run-s.Kernel-s.Others-s.Stolen)

	if s.Restrictions = after.Restrictions; len(s.Restrictions) == 0 {
		s.Restrictions = before.Restrictions
	}
	// The sampler cannot tell kernel threads, or members of the run that it did not know, from
	// other processes. If these used less than the bursts would need, the bursts were not theirs.
	if b := after.Bursts; b != nil && s.Others*all >= b.CPUS/2 {
		s.Bursts = b
	}
	return s
}

// busyBetween is the time that tasks ran on a core: exact if the readings have it, and
// otherwise what /proc/stat leaves of the span.
func busyBetween(before, after Core, spanS float64) float64 {
	if before.BusyS > 0 && after.BusyS > 0 {
		return after.BusyS - before.BusyS
	}
	return spanS - (after.IdleS - before.IdleS) - (after.StealS - before.StealS) - (after.IRQS - before.IRQS)
}

// grown sums the increase of each counter. One that is new, or was reset, counts from 0.
func grown(before, after map[string]float64) (sum float64) {
	for name, now := range after {
		if was := before[name]; was <= now {
			now -= was
		}
		sum += now
	}
	return sum
}
