package option

import "raftrig/internal/host/hostlock"

// LockLimit returns LOCK_TIMEOUT.
func LockLimit(s Set) hostlock.Limit {
	return hostlock.Limit{Set: s.Has(LOCK_TIMEOUT), Longest: s.Duration(LOCK_TIMEOUT, 0)}
}
