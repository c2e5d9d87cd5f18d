package study

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/about"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// Read parses one of the command's own options, or returns otherwise if it is not set. The first
// error is kept, and ends the command before it uses a product.
func Read[T any](c *Command, k option.Key, parse func(string) (T, error), otherwise T) T {
	v := c.Options.Get(k)
	if v.Value == "" {
		return otherwise
	}
	value, err := parse(v.Value)
	if err != nil {
		c.invalid = cmp.Or(c.invalid, about.Option(v.Name, exit.Usagef("%s: %w", v.Var, err)))
		return otherwise
	}
	return value
}

// Invalid returns that error, or nil.
func (c *Command) Invalid() error { return c.invalid }

// Default returns the default of an option that has another with QUICK.
func Default[T any](c *Command, full, quick T) T {
	if c.Quick() {
		return quick
	}
	return full
}

// between extends a parser by a range. The error for any other value is the remedy.
func between[T cmp.Ordered](parse func(string) (T, error), low, high T, remedy string) func(string) (T, error) {
	return func(text string) (T, error) {
		value, err := parse(text)
		if err == nil && (value < low || value > high) {
			err = errors.New(remedy)
		}
		return value, err
	}
}

// Count reads a number from low to high.
func (c *Command) Count(k option.Key, otherwise, low, high int) int {
	parse := between(typed.Count, int64(low), int64(high), fmt.Sprintf("use %d to %d", low, high))
	return int(Read(c, k, parse, int64(otherwise)))
}

// Duration reads a time, which is never negative.
func (c *Command) Duration(k option.Key, otherwise time.Duration) time.Duration {
	return Read(c, k, between(typed.Duration, 0, math.MaxInt64, "use a time of 0 or more"), otherwise)
}

// Window reads WINDOW.
func (c *Command) Window(otherwise time.Duration) time.Duration {
	return Read(c, option.WINDOW, between(typed.Duration, time.Second, time.Hour, "use 1s to 1h"), otherwise)
}

// Only reads ONLY, which lists some of the command's parts. They keep the order in which they were typed.
func Only[T ~string](c *Command, parts, otherwise []T) []T {
	return Read(c, option.ONLY, func(text string) ([]T, error) {
		named := results.Map(typed.List(text), func(word string) T { return T(word) })
		if len(named) == 0 || slices.ContainsFunc(named, func(part T) bool { return !slices.Contains(parts, part) }) {
			return nil, fmt.Errorf("%s has the parts %s", c.Options.Command(), listing.Join(parts, ", "))
		}
		return named, nil
	}, otherwise)
}

// Rate reads requests per second, such as 25k.
func (c *Command) Rate(k option.Key, otherwise int64) int64 {
	return Read(c, k, record.ParseRate, otherwise)
}

// Seed reads SEED. It is 0 if the command is to draw one.
func (c *Command) Seed() uint64 {
	return Read(c, option.SEED, func(text string) (uint64, error) {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return 0, errors.New("expected a whole number, as an earlier run has printed it")
		}
		return seed, nil
	}, 0)
}
