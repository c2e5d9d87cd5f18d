package spec

import (
	"reflect"
	"slices"
	"testing"

	"raftrig/internal/option"
)

func TestZeroDiffersFromInheritedAndCleared(t *testing.T) {
	var cleared Value[int]
	cleared.Clear()
	user := option.Set{}.With("LEADER=2")
	for _, c := range []struct {
		leader Value[int]
		want   string
	}{{Value[int]{}, "2"}, {Is(0), "0"}, {cleared, ""}} {
		vars := Run{Load: Load{Leader: c.leader}}.Vars(user)
		if got := user.Add(option.CommandLine, vars...).Text(option.LEADER); got != c.want {
			t.Errorf("%+v: got LEADER=%s, want LEADER=%s", c.leader, got, c.want)
		}
	}
}

// A field that Vars omits would compile, and its runs would silently have the user's value.
func TestEveryFieldBecomesAnOptionOfItsOwn(t *testing.T) {
	fieldOf := map[string]string{}
	for _, part := range reflect.VisibleFields(reflect.TypeFor[Run]()) {
		for _, field := range reflect.VisibleFields(part.Type) {
			var run Run
			value, ok := reflect.ValueOf(&run).Elem().FieldByIndex(part.Index).FieldByIndex(field.Index).Addr().Interface().(interface{ Clear() })
			if !ok {
				continue
			}
			value.Clear()
			vars := run.Vars(option.Set{})
			if len(vars) != 1 || option.Lookup(vars[0].Name) == nil || fieldOf[vars[0].Name] != "" {
				t.Fatalf("%s: got %v, want one option of the table that no other field has", field.Name, vars)
			}
			fieldOf[vars[0].Name] = field.Name
		}
	}
}

func TestFlagsAreAddedToTheUsers(t *testing.T) {
	run := Run{Load: Load{InstantSyncs: true, EndMissed: true, StillWarm: true}}
	got := run.Vars(option.Set{}.With("FLAGS=-min-sync 1ms"))
	if want := []option.Var{option.FLAGS.To("-min-sync 0 -min-sync 1ms -end-missed -still-warm")}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
