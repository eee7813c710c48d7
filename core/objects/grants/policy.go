// Package grants stores the access that the data of objects give, by the grants of contracts and by references with
// inherit. Data are evaluated when they are written, so a decision reads rows and no content.
package grants

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Policy has the declarations that are in effect for a type. Decisions read it instead of the much larger contract.
type Policy struct {
	Type       string `cbor:"1,keyasint"`
	ContractID urn.ID `cbor:"2,keyasint"`
	// Version is the last version of the contract that has changed the results for some data.
	Version      uint64        `cbor:"3,keyasint"`
	Declarations []Declaration `cbor:"4,keyasint,omitempty"`
	// Scopes are all scopes that a grant of the type has ever named.
	Scopes []urn.ID `cbor:"5,keyasint,omitempty"`
}

// Declaration is a grant or a reference with inherit, from one version of its contract until it is changed or removed.
type Declaration struct {
	contract.Opening `cbor:"20,keyasint"`
	// Since is that version. The entries of objects name it, so they all end with the declaration.
	Since uint64 `cbor:"21,keyasint"`
	// Evaluated is the last version that can have changed its results: Since, or one that has renamed its fields.
	Evaluated uint64 `cbor:"22,keyasint"`
}

// Inherits reports whether the declaration is a reference with inherit.
func (d *Declaration) Inherits() bool { return d.TargetType != "" }

// IsToScope reports whether the receiver is a scope or an organization.
func (d *Declaration) IsToScope() bool { return d.ToScope != "" }

// IsToPrincipals reports whether the data name the receivers.
func (d *Declaration) IsToPrincipals() bool { return !d.Inherits() && !d.IsToScope() }

// Gives returns the highest level that a receiver gets.
func (d *Declaration) Gives() op.Level {
	if d.Level == op.Write.String() {
		return op.Write
	}

	return op.Read
}

// ScopeFor returns the scope that gets the objects of an organization, or personal ones; empty if none does.
func (d *Declaration) ScopeFor(org urn.ID) urn.ID {
	switch {
	case d.ToScope == contract.ToOrganization:
		return org
	case org == "":
		return d.ScopeID
	}

	return ""
}

func space(id uint16, name string, hot bool) key.Space {
	return key.Declare(key.Space{ID: id, Layer: "contracts", Name: name, Hot: hot})
}

var policySpace = space(0xE3E0, "grant_policy", true)

var policies = state.NewTable(state.Spec[Policy]{
	Space:     policySpace,
	Key:       func(p *Policy) key.Key { return policyKey(p.Type) },
	Cacheable: state.AlwaysCacheable[Policy],
})

func policyKey(typ string) key.Key { return key.New(policySpace).String(typ) }

// PolicyOf returns the policy of a type, if that has or had a declaration. Callers must not change it.
func PolicyOf(v state.View, typ string) (*Policy, bool) { return policies.Peek(v, policyKey(typ)) }

// Policies returns those with a declaration among some types. An empty type stands for all.
func Policies(v state.View, types ...string) iter.Seq[*Policy] {
	all := func(yield func(*Policy) bool) {
		for _, typ := range types {
			if p, ok := PolicyOf(v, typ); ok && !yield(p) {
				return
			}
		}
	}
	if slices.Contains(types, "") {
		all = policies.Under(v)
	}

	return state.Where(all, func(p *Policy) bool { return len(p.Declarations) > 0 })
}

// Applies reports whether a type has a declaration. It is an objects.Check.Applies.
func Applies(v state.View, typ string, _ urn.ID) bool {
	p, ok := PolicyOf(v, typ)

	return ok && len(p.Declarations) > 0
}

// Inherited returns the reference with inherit of a type, if it has one.
func Inherited(v state.View, typ string) (*Declaration, bool) {
	if p, ok := PolicyOf(v, typ); ok {
		return p.named("")
	}

	return nil, false
}

// Inherits reports whether a type has a reference with inherit.
func Inherits(v state.View, typ string) bool {
	_, ok := Inherited(v, typ)

	return ok
}

// Inheriting returns the types whose reference with inherit has a target type.
func Inheriting(v state.View, target string) (types []string) {
	for p := range Policies(v, "") {
		state.Charge(v, state.RecordWork)
		if d, ok := p.named(""); ok && d.TargetType == target {
			types = append(types, p.Type)
		}
	}

	return types
}

func (p *Policy) named(name string) (*Declaration, bool) {
	at := slices.IndexFunc(p.Declarations, func(d Declaration) bool { return d.Name == name })
	if at < 0 {
		return nil, false
	}

	return &p.Declarations[at], true
}

// find returns a declaration unless it has ended.
func (p *Policy) find(name string, since uint64) (*Declaration, bool) {
	d, ok := p.named(name)

	return d, ok && d.Since == since
}

// Follow is contract.Wiring.FollowOpenings. A change starts a build, which also removes the entries that have ended.
func Follow(tx *op.Tx, before, after *contract.Contract) {
	openings := after.Openings()
	if len(openings) == 0 && len(before.Openings()) == 0 {
		return
	}

	state.Charge(tx, (2+len(openings))*state.RecordWork)
	was := state.OrZero(PolicyOf(tx, after.Type))
	next := &Policy{Type: after.Type, ContractID: after.ID, Version: was.Version, Scopes: slices.Clone(was.Scopes)}

	changed := len(openings) != len(was.Declarations)
	for _, o := range openings {
		d := Declaration{Opening: o, Since: after.Version, Evaluated: after.Version}
		old, ok := was.named(o.Name)
		if ok && o.Continues(&old.Opening, before.RenamedFields, after.RenamedFields) {
			d.Since = old.Since
			if !o.ReadsOtherPaths(before.RenamedFields, after.RenamedFields) {
				d.Evaluated = old.Evaluated
			}
		}

		changed = changed || d.Evaluated == after.Version
		next.Declarations = append(next.Declarations, d)
		if o.ScopeID != "" && !slices.Contains(next.Scopes, o.ScopeID) {
			next.Scopes = append(next.Scopes, o.ScopeID)
		}
	}

	if changed {
		next.Version = after.Version
		startBuild(tx, next)
	}

	policies.Put(tx.Tx, next)
}

// ChainedType is contract.Wiring.ChainedType.
func ChainedType(v state.View, typ, target string) string {
	if target == typ {
		return typ
	}

	for p := range Policies(v, "") {
		state.Charge(v, state.RecordWork)
		if d, ok := p.named(""); ok && p.Type != typ && (p.Type == target || d.TargetType == typ) {
			return p.Type
		}
	}

	return ""
}
