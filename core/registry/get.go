package registry

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// mayRead reports whether the caller may see an entry: principals that can see the named record,
// the registrant, administrators and auditors. Entries without a record are visible to everyone.
func mayRead(v *op.View, e *Entry) bool {
	if !v.InOrg(op.Target{Entity: e.TargetEntity, ID: e.TargetID}) {
		return false
	}
	c := &v.Caller
	if e.TargetEntity == "" || e.RegisteredBy == c.ID || c.Holds(op.Administer) || c.Holds(op.ReadAudit) {
		return true
	}
	d := v.Decide("read", op.Read, op.Target{Entity: e.TargetEntity, ID: e.TargetID})
	return d.Allowed
}

// visible returns the entry if it exists and the caller may see it.
func visible(v *op.View, e *Entry, there bool) (*Entry, bool) {
	if !there || !mayRead(v, e) {
		return nil, false
	}
	s := e.shown()
	return &s, true
}

func answer(e *Entry, there bool) (Entry, error) {
	if !there {
		return Entry{}, op.NotFound()
	}
	return *e, nil
}

// Get returns an entry.
var Get = op.NewQuery(Ops, op.Spec[EntryInput, Entry]{
	Name:    "get",
	Summary: "Show a registry entry.",
	Route:   "GET /v1/registry/entries/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: EntryInput{ID: exampleID},
	Result:  example,
}, func(v *op.View, in EntryInput) (Entry, error) {
	e, ok := Find(v, in.ID)
	return answer(visible(v, e, ok))
})

// URNInput contains a URN.
type URNInput struct {
	URN string `json:"urn" op:"required,query,max=1024" doc:"the URN, weir:<kind>:<namespace>:<name>:<version>"`
}

func (in *URNInput) validate() *fault.Fault {
	_, f := urn.ParseURN(in.URN)
	if f != nil {
		f = f.At(fault.Item{Pointer: "/urn", Code: string(fault.ValidationFailed), Detail: f.Detail})
	}
	return f
}

// GetByURN returns the entry with a URN.
var GetByURN = op.NewQuery(Ops, op.Spec[URNInput, Entry]{
	Name:     "get_by_urn",
	Summary:  "Show the registry entry with a URN.",
	Route:    "GET /v1/registry/by-urn",
	Access:   op.Anyone("read"),
	Faults:   []fault.Code{fault.NotFound, fault.ValidationFailed},
	Example:  URNInput{URN: example.URN},
	Result:   example,
	Validate: func(in *URNInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in URNInput) (Entry, error) { return answer(byName(v, in)) })

func byName(v *op.View, in URNInput) (*Entry, bool) {
	name, f := urn.ParseURN(in.URN)
	if f != nil {
		return nil, false
	}
	e, ok := ByURN(v, name)
	return visible(v, e, ok)
}

// TargetInput identifies a record.
type TargetInput struct {
	Entity string `json:"target_entity" op:"required,query,min=1,max=64" doc:"the type of the record, such as principal, scope or rule"`
	ID     urn.ID `json:"target_id" op:"required,query,min=1,max=128" doc:"the ID of the record"`
}

// GetByTarget returns the newest entry for a record.
var GetByTarget = op.NewQuery(Ops, op.Spec[TargetInput, Entry]{
	Name:    "get_by_target",
	Summary: "Show the registry entry of a record, given the ID of the record.",
	Route:   "GET /v1/registry/by-target",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: TargetInput{Entity: op.EntityPrincipal, ID: "alice"},
	Result:  example,
}, func(v *op.View, in TargetInput) (Entry, error) {
	e, ok := ByTarget(v, in.Entity, in.ID)
	return answer(visible(v, e, ok))
})

// FindInput selects an entry by its URN or by the named record.
type FindInput struct {
	URN    string `json:"urn,omitempty" op:"query,max=1024" doc:"the URN; specify either this or a target"`
	Entity string `json:"target_entity,omitempty" op:"query,max=64" doc:"the type of the record"`
	ID     urn.ID `json:"target_id,omitempty" op:"query,max=128" doc:"the ID of the record"`
}

// Found contains an entry or null.
type Found struct {
	Entry *Entry `json:"entry" doc:"the entry; null if none is visible to you"`
}

// FindEntry is like Get, but returns null instead of an error if there is no entry.
var FindEntry = op.NewQuery(Ops, op.Spec[FindInput, Found]{
	Name:    "find",
	Schema:  2,
	Summary: "Find a registry entry by its URN or its record. Returns null if there is none.",
	Route:   "GET /v1/registry/find",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.ValidationFailed},
	Example: FindInput{URN: "weir:principal:identity:user:alice:1"},
	Result:  Found{Entry: &example},
	Validate: func(in *FindInput) *fault.Fault {
		switch {
		case (in.Entity == "") != (in.ID == ""):
			return incompleteTarget()
		case (in.URN == "") == (in.ID == ""):
			return fault.InvalidInput("/urn", "one-of", "specify either urn or a target, but not both")
		case in.URN != "":
			return (&URNInput{in.URN}).validate()
		}
		return nil
	},
}, func(v *op.View, in FindInput) (Found, error) {
	var e *Entry
	var there bool
	if in.URN != "" {
		e, there = byName(v, URNInput{in.URN})
	} else {
		e, there = ByTarget(v, in.Entity, in.ID)
		e, there = visible(v, e, there)
	}
	if !there {
		e = nil
	}
	return Found{Entry: e}, nil
})
