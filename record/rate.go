package record

import "raftrig/internal/text/typed"

// MaxRate is the highest rate that the rig offers, in requests per second.
const MaxRate = typed.MaxRate

// ParseRate parses a whole number of requests per second from 1 to MaxRate, such as
// 5000, 150k, 1.5M or 150_000.
func ParseRate(s string) (int64, error) { return typed.Rate(s) }
