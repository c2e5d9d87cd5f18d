package loadgen

import (
	"cmp"
	"context"
	"reflect"
	"strings"
)

// Declare returns s with exactly the given capabilities, whatever other methods it has.
// Product.Open returns the result, and [Underlying] recovers s from it.
func Declare(s System, can Capabilities) System { return &declaredSystem{s, can} }

// DeclareClient is [Declare] for the result of System.Dial.
func DeclareClient(c Client, can ClientCapabilities) Client { return &declaredClient{c, can} }

type declaredSystem struct {
	System
	can Capabilities
}

type declaredClient struct {
	Client
	can ClientCapabilities
}

func (d *declaredSystem) underlying() System { return d.System }
func (d *declaredClient) underlying() Client { return d.Client }

// Underlying returns the System or Client that was passed to [Declare] or [DeclareClient], and any
// other value as it is. A product's Form, Cleanup and Purge use it to get at their own type.
func Underlying[T any](v T) T {
	if declared, ok := any(v).(interface{ underlying() T }); ok {
		return declared.underlying()
	}
	return v
}

// CapabilitiesOf returns what s has declared. A system without a declaration declares by its
// methods: an interface field is set if s implements it, and any other field comes from the method
// of the same name. [Product.Connect] has refused a system with a wrong signature there.
func CapabilitiesOf(s System) Capabilities {
	can, _ := capabilitiesOf(s)
	return can
}

func capabilitiesOf(s System) (can Capabilities, err error) {
	if declared, ok := s.(*declaredSystem); ok {
		return declared.can, nil
	}
	err = fillFromMethods(reflect.ValueOf(&can).Elem(), reflect.ValueOf(s))
	return can, err
}

// ClientCapabilitiesOf is [CapabilitiesOf] for a client. It returns a usage error for a client
// without a declaration that has a method of the contract with another signature.
func ClientCapabilitiesOf(c Client) (can ClientCapabilities, err error) {
	if declared, ok := c.(*declaredClient); ok {
		return declared.can, nil
	}
	err = fillFromMethods(reflect.ValueOf(&can).Elem(), reflect.ValueOf(c))
	return can, err
}

// Connect calls Open. It returns a usage error for a system without a declaration that has a method
// of the contract with another signature, because a run would silently go without that method.
func (p Product) Connect(ctx context.Context, hosts []string) (System, error) {
	s, err := p.Open(ctx, hosts)
	if err != nil {
		return nil, err
	}
	if _, err := capabilitiesOf(s); err != nil {
		_ = s.Close()
		return nil, err
	}
	return s, nil
}

// factMethods has the method for each field that states a fact. A method without a result states
// that the fact is true.
type factMethods interface {
	AnyThread() bool
	IgnoresKeys()
	PreVote() bool
	ObservesStatus()
	VoterLimiter
	Library
}

// fillFromMethods sets the fields of a struct of capabilities, and of its groups, from the methods
// of owner. It fills in all that it can, and returns the first wrong signature.
func fillFromMethods(capabilities, owner reflect.Value) (first error) {
	if !owner.IsValid() {
		return nil
	}
	for field, value := range capabilities.Fields() {
		switch field.Type.Kind() {
		case reflect.Struct:
			first = cmp.Or(first, fillFromMethods(value, owner))
		case reflect.Interface:
			for want := range field.Type.Methods() {
				_, err := findMethod(owner, want.Name, want.Type)
				first = cmp.Or(first, err)
			}
			if owner.Type().Implements(field.Type) {
				value.Set(owner)
			}
		case reflect.Func:
			method, err := findMethod(owner, field.Name, field.Type)
			first = cmp.Or(first, err)
			if method.IsValid() {
				value.Set(method)
			}
		default:
			want, _ := reflect.TypeFor[factMethods]().MethodByName(field.Name)
			method, err := findMethod(owner, field.Name, want.Type)
			first = cmp.Or(first, err)
			if method.IsValid() {
				setFact(value, method.Call(nil))
			}
		}
	}
	return first
}

// setFact stores the results of one of the factMethods in its field.
func setFact(field reflect.Value, results []reflect.Value) {
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	}
	if len(results) == 0 {
		field.SetBool(true)
	} else {
		field.Set(results[0])
	}
}

// findMethod returns the method of owner with that name and signature, or else the zero Value.
func findMethod(owner reflect.Value, name string, want reflect.Type) (reflect.Value, error) {
	method := owner.MethodByName(name)
	if !method.IsValid() || method.Type().AssignableTo(want) {
		return method, nil
	}
	// One type may be both the System and its Client, and Client.Poll is no failed Poller.Poll.
	client := reflect.TypeFor[Client]()
	if _, required := client.MethodByName(name); required && owner.Type().Implements(client) {
		return reflect.Value{}, nil
	}
	return reflect.Value{}, Usagef("%v has the method %s%s, but raftrig requires %s%s: correct its signature, or rename it",
		owner.Type(), name, signature(method.Type()), name, signature(want))
}

// signature returns a function type as it is written after a method's name.
func signature(function reflect.Type) string { return strings.TrimPrefix(function.String(), "func") }
