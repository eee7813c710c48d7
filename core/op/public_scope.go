package op

import (
	"reflect"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// A public scope lets principals read its objects without a grant. That counts only in a view that asks for it, so every operation
// is closed to the public unless it is declared with Publicly.

const (
	// AnyScope is the value of Request.PublicIn for which all public scopes count.
	AnyScope urn.ID = "*"
	// Visitor is the ID of the caller of a public read without a credential. No principal can have it.
	Visitor urn.ID = "(visitor)"
	// AnyUser stands for all users in a review. It makes no calls, and no principal can have its ID.
	AnyUser urn.ID = "(user)"
)

// PublicRead describes what a call reads through public scopes. In the zero value, public access does not count.
type PublicRead struct {
	// In is Request.PublicIn.
	In urn.ID
	// Target must be readable for a Visitor to be admitted. A Target without an ID stands for the objects of its type in the scope.
	Target Target
	// ModelKey is the filter of a call that names its scopes by their keys. One of them then replaces In for a Visitor.
	ModelKey string
	// Through is the parameter of a call that reads through some objects. One of them then replaces Target.
	Through string
}

// PublicThrough returns the PublicRead of a call with the parameter through.
func PublicThrough(targets string) PublicRead { return PublicRead{In: AnyScope, Through: targets} }

// PublicObject returns the PublicRead of a call that names an object.
func PublicObject(id urn.ID) PublicRead { return PublicRead{In: AnyScope, Target: Object(id)} }

// Publicly lets public access count for the calls of a query for which read returns a scope. These calls need no credential if
// the scope is open to anyone.
func Publicly[In any](a Access, read func(in In) PublicRead) Access {
	a.public = func(in any) PublicRead { return read(in.(In)) }
	return a.taking(reflect.TypeFor[In]())
}

// PubliclyWithCredential is Publicly for a query that no Visitor can call.
func PubliclyWithCredential[In any](a Access, read func(in In) PublicRead) Access {
	a.needsCredential = true
	return Publicly(a, read)
}

// PublicReadOf returns what a call of a client reads through public scopes. The runner sets View.PublicIn from it, so queries that other
// operations run never use public access.
//
// The public reads only the newest state, and a stale one could be from before the access ended. A link has only its creator's own rights.
func PublicReadOf(o *Operation, call *Call, in any) PublicRead {
	if o.rule.public == nil || call.At != "" || call.Stale || call.Link != "" {
		return PublicRead{}
	}
	return o.rule.public(in)
}

// PublicReadIn returns the object or the scope that the input of a Public operation names, which need not be valid otherwise.
func PublicReadIn(input canon.Value) PublicRead {
	for _, name := range [...]string{"id", "object_id"} {
		if id, _ := input.Get(name); id.Text != "" {
			return PublicObject(urn.ID(id.Text))
		}
	}
	if filter, _ := input.Get("model_key"); filter.Text != "" {
		return PublicRead{In: AnyScope, ModelKey: filter.Text}
	}
	if targets, _ := input.Get("through"); targets.Text != "" {
		return PublicThrough(targets.Text)
	}
	scope, _ := input.Get("scope_id")
	return PublicRead{In: urn.ID(scope.Text), Target: NewObject("")}
}

// WithPublicIn returns a copy of the view in which public access counts in a scope, in AnyScope, or in none for an empty ID. A command asks
// whether its caller can read an object, public access included, with:
//
//	tx.View().WithPublicIn(op.AnyScope).Decide("read", op.Read, op.Object(id)).Allowed
func (v *View) WithPublicIn(scope urn.ID) *View {
	public := *v
	public.PublicIn = scope
	return &public
}

// CredentialRequired returns the fault for a call without a credential that public access does not admit.
func CredentialRequired() *fault.Fault {
	return fault.New(fault.Unauthenticated, "authentication is required; send Authorization: Bearer <key>").
		At(fault.Item{Header: "Authorization", Code: "required", Detail: "is required"})
}

// ForVisitor replaces each error that denies access, or reports that something is missing, by CredentialRequired.
func ForVisitor(err error) error {
	for _, code := range [...]fault.Code{fault.NotFound, fault.PermissionDenied, fault.Erased} {
		if fault.Is(err, code) {
			return CredentialRequired()
		}
	}
	return err
}
