// Package contracttest checks the declarations of raftrig's own products. A capability that is
// missing from one still compiles, and a run then goes without a check.
package contracttest

import (
	"flag"
	"reflect"
	"slices"
	"strings"
	"testing"

	"raftrig/loadgen"
	"raftrig/record"
)

// Follower names the capabilities of a client from package follow.
const Follower = "Pinner Connector GroupRouter LeaderlessReader"

// System fails the test unless s is declared, with each of its methods that the contract names, and
// has exactly the capabilities in want: field names separated by spaces, in any order.
func System(t testing.TB, s loadgen.System, want string) {
	t.Helper()
	own := loadgen.Underlying(s)
	check(t, s, own, loadgen.CapabilitiesOf(s), loadgen.CapabilitiesOf(own), want)
}

// Client is [System] for a lane's client.
func Client(t testing.TB, c loadgen.Client, want string) {
	t.Helper()
	own := loadgen.Underlying(c)
	declared, _ := loadgen.ClientCapabilitiesOf(c)
	byMethods, err := loadgen.ClientCapabilitiesOf(own)
	if err != nil {
		t.Error(err)
	}
	check(t, c, own, declared, byMethods, want)
}

func check(t testing.TB, returned, own, declared, byMethods any, want string) {
	t.Helper()
	if reflect.TypeOf(returned) == reflect.TypeOf(own) {
		t.Errorf("%T has no declaration: pass it to loadgen.Declare or loadgen.DeclareClient", own)
	}
	got := Names(declared)
	for _, name := range Names(byMethods) {
		if !slices.Contains(got, name) {
			t.Errorf("%T has the methods for %s, but does not declare it", own, name)
		}
	}
	if want := slices.Sorted(strings.FieldsSeq(want)); !slices.Equal(got, want) {
		t.Errorf("%T declares %v, want %v", own, got, want)
	}
}

// Names returns the sorted names of the fields that are set in a struct of capabilities and its groups.
func Names(capabilities any) (names []string) {
	for field, value := range reflect.ValueOf(capabilities).Fields() {
		if value.Kind() == reflect.Struct {
			names = append(names, Names(value.Interface())...)
		} else if !value.IsZero() {
			names = append(names, field.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Open returns the product's system for three hosts on loopback, which need not run. args are the
// product's own flags.
func Open(t testing.TB, p loadgen.Product, args ...string) loadgen.System {
	t.Helper()
	flags := flag.NewFlagSet(p.Name, flag.ContinueOnError)
	p.Flags(flags)
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	s, err := p.Connect(t.Context(), []string{"127.0.0.241", "127.0.0.242", "127.0.0.243"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// Wiring is enough to dial a client that sends no request.
func Wiring() loadgen.Wiring {
	return loadgen.Wiring{
		Lanes: 1, Slots: 1, Size: 64, Keys: 1, Clock: loadgen.NewSystemClock(),
		Complete: func(uint32, loadgen.Completion) {}, Event: func(record.Event) {}, Fail: func(error) {},
	}
}

// Dial returns a client of s, which is closed when the test ends.
func Dial(t testing.TB, s loadgen.System) loadgen.Client {
	t.Helper()
	c, err := s.Dial(Wiring())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}
