package loadgen_test

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"raftrig/internal/results/membership"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/record/history"
)

// methodsOnly is a system without a declaration that has every method of the contract.
type methodsOnly struct {
	loadgen.System
	loadgen.Inspector
	loadgen.Hasher
	loadgen.Poller
	loadgen.Reserver
	loadgen.LogGrower
	loadgen.Reconfigurer
	loadgen.MemberSetter
	loadgen.NonVoterSetter
	loadgen.GroupTransferrer
	funcMethods
}

type funcMethods interface {
	WritesOfNodes(context.Context, []int, uint64, uint64) ([]loadgen.AppliedWrites, error)
	ArchiveWrites(uint64)
	InspectWorkload(string, int64)
	Audit(loadgen.Config, bool) (proof.Audit, error)
	SelfTest(context.Context, loadgen.Config) error
	FailedWriteRead() error
	Transcribe(history.Op, loadgen.Consistency, int) (string, string)
	ProbeMembers(context.Context, time.Duration) (membership.Report, error)
	Observe(context.Context) ([]signals.Sample, []string)
	Survey(context.Context) func(context.Context) (first, last []signals.Sample, missing []string)
	Ping(context.Context, int) time.Duration
	Campaign(context.Context, int) error
	CampaignGroups(context.Context, int, []int) error
	RequestTransfer(context.Context, int, int) error
	Compact(context.Context) error
	Defragment(context.Context, int) error
}

func (methodsOnly) AnyThread() bool                { return true }
func (methodsOnly) IgnoresKeys()                   {}
func (methodsOnly) PreVote() bool                  { return false }
func (methodsOnly) ObservesStatus()                {}
func (methodsOnly) MaxVoters() int                 { return 5 }
func (methodsOnly) PrimingRequests(size int) int64 { return int64(2 * size) }

type clientMethodsOnly struct {
	loadgen.Client
	loadgen.Pinner
	loadgen.Connector
	loadgen.GroupRouter
	loadgen.LeaderlessReader
}

func (clientMethodsOnly) Library() {}

func connect(t *testing.T, s loadgen.System) (loadgen.System, error) {
	p := loadgen.Product{Open: func(context.Context, []string) (loadgen.System, error) { return s, nil }}
	return p.Connect(t.Context(), nil)
}

func unsetFields(capabilities reflect.Value) (names []string) {
	for field, value := range capabilities.Fields() {
		if value.Kind() == reflect.Struct {
			names = append(names, unsetFields(value)...)
		} else if value.IsZero() {
			names = append(names, field.Name)
		}
	}
	return names
}

func TestMethodsCountWithoutADeclaration(t *testing.T) {
	s, err := connect(t, methodsOnly{})
	if err != nil {
		t.Fatal(err)
	}
	can := loadgen.CapabilitiesOf(s)
	if unset := unsetFields(reflect.ValueOf(can)); unset != nil {
		t.Fatalf("the system lacks %v, want nothing", unset)
	}
	if *can.PreVote || can.Membership.MaxVoters != 5 || can.PrimingRequests(3) != 6 {
		t.Errorf("PreVote, MaxVoters and PrimingRequests(3) are %v, %d and %d, want false, 5 and 6", *can.PreVote, can.Membership.MaxVoters, can.PrimingRequests(3))
	}
	client, err := loadgen.ClientCapabilitiesOf(clientMethodsOnly{})
	if unset := unsetFields(reflect.ValueOf(client)); unset != nil || err != nil {
		t.Errorf("the client lacks %v (%v), want nothing", unset, err)
	}
}

type threadBound struct{ loadgen.System }

func (threadBound) AnyThread() bool { return false }

func TestAFactMayBeFalse(t *testing.T) {
	if can := loadgen.CapabilitiesOf(threadBound{}); !reflect.ValueOf(can).IsZero() {
		t.Errorf("got %+v, want no capability", can)
	}
}

func TestADeclarationReplacesTheMethods(t *testing.T) {
	own := &methodsOnly{}
	s := loadgen.Declare(own, loadgen.Capabilities{Safety: loadgen.Safety{Hasher: own}})
	if can := loadgen.CapabilitiesOf(s); can.Safety.Hasher != own || can.Safety.Inspector != nil || can.AnyThread {
		t.Errorf("got %+v, want only a Hasher", can)
	}
	if got := loadgen.Underlying(s); got != own {
		t.Errorf("Underlying is a %T, want the declared system", got)
	}
}

type closable struct{ loadgen.System }

func (closable) Close() error { return nil }

type (
	wrongHash       struct{ closable }
	wrongDefragment struct{ closable }
	wrongFact       struct{ closable }
	alsoAClient     struct {
		closable
		clientMethods
	}
	clientMethods interface {
		Ready() bool
		Submit(uint32, loadgen.Operation) bool
		Flush()
		Poll() int
		Wait(int64) int
	}
)

func (wrongHash) Hash(int) uint64                        { return 0 }
func (wrongDefragment) Defragment(context.Context) error { return nil }
func (wrongFact) AnyThread()                             {}

func TestWrongSignatureOfASystemIsRefused(t *testing.T) {
	for want, s := range map[string]loadgen.System{
		"loadgen_test.wrongHash has the method Hash(int) uint64, but raftrig requires Hash(int) (uint64, uint64): correct its signature, or rename it": wrongHash{},
		"requires Defragment(context.Context, int) error": wrongDefragment{},
		"requires AnyThread() bool":                       wrongFact{},
	} {
		if _, err := connect(t, s); !errors.As(err, new(*loadgen.UsageError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a usage error with %q", err, want)
		}
	}
	for _, s := range []loadgen.System{loadgen.Declare(wrongHash{}, loadgen.Capabilities{}), alsoAClient{}} {
		if _, err := connect(t, s); err != nil {
			t.Errorf("%T: got %v, want no error", loadgen.Underlying(s), err)
		}
	}
}

type wrongPin struct {
	loadgen.Client
	closed bool
}

func (*wrongPin) Pin(int) error  { return nil }
func (c *wrongPin) Close() error { c.closed = true; return nil }

func TestWrongSignatureOfAClientIsRefused(t *testing.T) {
	client := new(wrongPin)
	config := loadgen.Config{Mode: loadgen.Closed, Threads: 1, Lanes: 1, Size: 64, Keys: 10, Measure: time.Second, DrainTimeout: time.Second}
	rig, err := loadgen.New(config, func(loadgen.Wiring) (loadgen.Client, error) { return client, nil }, loadgen.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const want = "*loadgen_test.wrongPin has the method Pin(int) error, but raftrig requires Pin(int):"
	if _, err := rig.Run(); err == nil || !strings.Contains(err.Error(), want) || !client.closed {
		t.Errorf("got %v and closed %v, want %q and a closed client", err, client.closed, want)
	}
}
