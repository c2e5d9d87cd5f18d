package spec

import (
	"fmt"

	"raftrig/internal/option"
)

// Value is one setting of a run. It is in one of three states:
//
//   - Inherited, the zero Value: the user's option applies, or else the default.
//   - Set, also to a zero: it replaces the user's option.
//   - Cleared: the user's option is ignored, and the default applies.
type Value[T any] struct {
	state state
	value T
}

type state uint8

const (
	inherited state = iota
	set
	cleared
)

// Is returns a Value that is set.
func Is[T any](value T) Value[T] { return Value[T]{set, value} }

// Set replaces the user's option.
func (v *Value[T]) Set(value T) { *v = Is(value) }

// Clear makes the default apply, whatever the user has given.
func (v *Value[T]) Clear() { *v = Value[T]{state: cleared} }

// Get returns the value, and whether it is set.
func (v Value[T]) Get() (T, bool) { return v.value, v.state == set }

// Inherited reports whether the value is neither set nor cleared.
func (v Value[T]) Inherited() bool { return v.state == inherited }

// Or returns the value if it is set, and otherwise the argument.
func (v Value[T]) Or(otherwise T) T {
	if v.state == set {
		return v.value
	}
	return otherwise
}

// Resolve returns the value that a run gets, given the user's. The result is zero if it is cleared.
func (v Value[T]) Resolve(user T) T {
	if v.state == inherited {
		return user
	}
	return v.value
}

// as returns the value as the option k. An inherited one yields nothing, and a cleared one an empty option.
func (v Value[T]) as(k option.Key) []option.Var {
	switch v.state {
	case inherited:
		return nil
	case cleared:
		return []option.Var{k.Cleared()}
	}
	if on, ok := any(v.value).(bool); ok {
		return []option.Var{option.BoolKey{TextKey: option.Named(k.String())}.To(on)}
	}
	return []option.Var{option.Named(k.String()).To(fmt.Sprint(v.value))}
}
