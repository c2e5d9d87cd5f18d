package hashiraft

import (
	"reflect"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// This file has what older releases of the library lack. It uses reflection instead of build tags,
// so that a source folder of any version builds too.

// termReader returns CurrentTerm. Before 1.7.2 it reads the same field, because Stats would slow
// down every read.
func termReader(r *raft.Raft) func() uint64 {
	if r, ok := any(r).(interface{ CurrentTerm() uint64 }); ok {
		return r.CurrentTerm
	}
	term := (*uint64)(reflect.ValueOf(r).Elem().FieldByName("currentTerm").Addr().UnsafePointer())
	return func() uint64 { return atomic.LoadUint64(term) }
}

// disableLegacyTelemetry has an effect from 1.7.2.
func disableLegacyTelemetry(conf *raft.Config) {
	if field := reflect.ValueOf(conf).Elem().FieldByName("NoLegacyTelemetry"); field.IsValid() {
		field.SetBool(true)
	}
}

// preVoteRequest is the type *raft.RequestPreVoteRequest, or nil before 1.7.0.
var preVoteRequest = func() reflect.Type {
	if method, ok := reflect.TypeFor[*raft.NetworkTransport]().MethodByName("RequestPreVote"); ok {
		return method.Type.In(3)
	}
	return nil
}()

// newPreVote returns nil if the library has no pre-vote.
func newPreVote() any {
	if preVoteRequest == nil {
		return nil
	}
	return reflect.New(preVoteRequest.Elem()).Interface()
}

// preVoteTerm is 0 for any other request.
func preVoteTerm(command any) uint64 {
	if reflect.TypeOf(command) != preVoteRequest {
		return 0
	}
	return reflect.ValueOf(command).Elem().FieldByName("Term").Uint()
}

// preVoteMethod has the method RequestPreVote with any release: that of the library if there is one,
// because the shallower method wins. Type inference then finds types that this package cannot name.
type preVoteMethod struct {
	*raft.NetworkTransport
	olderRelease //lint:ignore U1000 its method is used with releases before 1.7.0
}

//lint:ignore U1000 as above
type olderRelease struct{ withoutPreVote }

//lint:ignore U1000 as above
type withoutPreVote interface {
	RequestPreVote(raft.ServerID, raft.ServerAddress, *struct{}, *struct{}) error
}

// preVoter is a group's transport that implements raft.WithPreVote, from 1.7.0.
type preVoter[Request, Response any] struct{ *groupTransport }

// RequestPreVote implements raft.WithPreVote.
func (t preVoter[Request, Response]) RequestPreVote(id raft.ServerID, _ raft.ServerAddress, req *Request, resp *Response) error {
	return roundTrip(t.groupTransport, id, kindPreVote, req, resp)
}

func withPreVote(t *groupTransport) network { return newPreVoter(t, preVoteMethod.RequestPreVote) }

func newPreVoter[Request, Response any](t *groupTransport, _ func(preVoteMethod, raft.ServerID, raft.ServerAddress, *Request, *Response) error) network {
	return preVoter[Request, Response]{t}
}
