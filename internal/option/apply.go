package option

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/text/typed"
	"raftrig/record"
)

// applyCost is the type of APPLY.
var applyCost = Type{"duration", func(s string) (string, error) {
	d, err := typed.Duration(s)
	if err != nil || d < 0 || d > record.MaxApply || d%time.Microsecond != 0 {
		return "", fmt.Errorf("expected whole microseconds up to %v, such as 50us or 1ms", record.MaxApply)
	}
	return record.ApplyText(d), nil
}}

// CheckApply refuses APPLY where it cannot have an effect.
func CheckApply(s Set) error {
	switch command := s.Command(); {
	case s.Duration(APPLY, 0) == 0:
	case s.Has(ENDPOINTS):
		return errors.New("APPLY: an existing cluster has its own state machine: omit APPLY")
	case slices.Contains(ofPublished, command):
		return fmt.Errorf("APPLY: %s is about the published figures, which have no cost per write: omit APPLY, or use compare", command)
	}
	return nil
}

// RateForApply lowers a default rate until APPLY takes at most a fifth of a node's time. Nodes that share
// a host then still have CPU to spare, and one that was down catches up soon.
func RateForApply(s Set, usual int64) int64 {
	if apply := s.Duration(APPLY, 0); apply > 0 {
		return min(usual, max(1, int64(time.Second/5/apply)))
	}
	return usual
}

// ofPublished are the commands that make or repeat the published figures.
var ofPublished = []string{"reproduce", "figures", "predict", "recheck"}
