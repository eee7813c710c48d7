// Package identifier stores the verified identifiers of users, such as e-mail addresses.
// They are encrypted, so that only nodes of the cluster can read them, and are found by
// keyed digests.
package identifier

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on identifiers.
var Ops = &op.Set{Noun: "identifier", Group: "Authentication", Short: "Manage verified e-mail addresses and other identifiers", Doc: "An " +
	"identifier, such as an e-mail address, identifies a user outside of Weir. It is stored after it was verified."}

// Entity is the entity name of a principal's identifiers in audit entries.
const Entity = "identifier"

// binding is an identifier of a principal. Rows are not deleted: an identifier that a
// principal no longer has is marked as released.
type binding struct {
	// Login is the digest by which identifiers are compared at login.
	Login       op.Digest  `cbor:"1,keyasint"`
	PrincipalID urn.ID     `cbor:"2,keyasint"`
	Text        op.Sealed  `cbor:"3,keyasint"`
	Since       state.Time `cbor:"4,keyasint"`
	// Released is set if the principal no longer has the identifier.
	Released bool `cbor:"5,keyasint,omitempty"`
	// Unverified is set until the principal has proved that the identifier is its own.
	Unverified bool `cbor:"6,keyasint,omitempty"`
}

var byPrincipal = state.IndexOn(key.IdentifierPrincipal, func(b *binding) []any { return []any{string(b.PrincipalID), string(b.Login[:])} })

var bindings = state.NewTable(state.Spec[binding]{
	Space:      key.Identifier,
	Key:        (*binding).key,
	References: func(b *binding, to func(key.Key)) { to(state.Key(key.Principal, string(b.PrincipalID))) },
	Indexes:    []*state.Index[binding]{byPrincipal},
})

func (b *binding) key() key.Key {
	return state.Key(key.Identifier, string(b.Login[:]), string(b.PrincipalID))
}

// Identifier is the representation of an identifier in responses. Text is encrypted
// everywhere else.
type Identifier struct {
	Text  *op.Sealed `json:"identifier" doc:"the identifier; null if it can no longer be decrypted"`
	Since state.Time `json:"since" doc:"time at which it was assigned to the user"`
}

func (b *binding) shown() Identifier { return Identifier{&b.Text, b.Since} }

// Holder returns the user who has an identifier. Archived users have none.
func Holder(v state.View, id op.Identifier) (holder urn.ID, ok bool) {
	holder, _, ok = Verified(v, id)
	return holder, ok
}

// Verified returns the user who has an identifier, with the stored text. Messages must be
// sent to this text: another text that compares equal may be the address of another person.
func Verified(v state.View, id op.Identifier) (holder urn.ID, text op.Sealed, ok bool) {
	each(v, id.Login, func(b *binding) {
		if p, known := identity.Find(v, b.PrincipalID); known && p.Lifecycle != identity.Archived {
			holder, text, ok = p.ID, b.Text, true
		}
	})
	return holder, text, ok
}

// IsVerified reports whether a user has an identifier and has proved that it is their own.
// An unverified identifier is taken over by the first user who proves it.
func IsVerified(v state.View, id op.Identifier) (proved bool) {
	holder, ok := Holder(v, id)
	each(v, id.Login, func(b *binding) { proved = proved || ok && b.PrincipalID == holder && !b.Unverified })
	return proved
}

// Has reports whether a user has an identifier.
func Has(v state.View, principal urn.ID, id op.Identifier) bool {
	holder, ok := Holder(v, id)
	return ok && holder == principal
}

// Each calls fn for the identifiers of a principal, with the digest for the login and the
// text, until fn returns false.
func Each(v state.View, principal urn.ID, fn func(id op.Identifier) bool) {
	for b := range state.ChargeLeftovers(v, byPrincipal.Under(v, string(principal))) {
		if !b.Released && !fn(op.Identifier{Login: b.Login, Sealed: b.Text}) {
			break
		}
	}
}

// First returns one identifier of a principal. It is always the same while the principal
// has it.
func First(v state.View, principal urn.ID) (id op.Identifier, ok bool) {
	Each(v, principal, func(found op.Identifier) bool {
		id, ok = found, true
		return false
	})
	return id, ok
}

// each calls fn for the bindings of an identifier that are not released. At most one of
// them belongs to a principal that is not archived.
func each(v state.View, login op.Digest, fn func(b *binding)) {
	for b := range state.ChargeLeftovers(v, bindings.Under(v, string(login[:]))) {
		if !b.Released {
			fn(b)
		}
	}
}

// Bind assigns a verified identifier to a user. It returns the fault identifier-in-use if
// another user has it; an archived user loses it permanently.
func Bind(tx *op.Tx, principal urn.ID, id op.Identifier) *fault.Fault {
	f := bind(tx, principal, id, false)
	if f == nil {
		state.Wired[Wiring](tx).Proved(tx, id.Login)
	}
	return f
}

// BindUnverified assigns an identifier that the user has not proved yet.
func BindUnverified(tx *op.Tx, principal urn.ID, id op.Identifier) *fault.Fault {
	return bind(tx, principal, id, true)
}

// MarkVerified records that the user has proved that an identifier is their own.
func MarkVerified(tx *op.Tx, id op.Identifier) {
	holder, _ := Holder(tx, id)
	if b, ok := bindings.Get(tx, (&binding{Login: id.Login, PrincipalID: holder}).key()); ok && b.Unverified {
		b.Unverified = false
		put(tx, "update", b)
	}
	state.Wired[Wiring](tx).Proved(tx, id.Login)
}

func bind(tx *op.Tx, principal urn.ID, id op.Identifier, assumed bool) *fault.Fault {
	if Has(tx, principal, id) {
		return nil
	}
	if _, taken := Holder(tx, id); taken && (assumed || IsVerified(tx, id)) {
		return fault.New(fault.IdentifierInUse, "another user has this identifier; act as that user, or use another identifier")
	}
	var former []*binding
	each(tx, id.Login, func(b *binding) { former = append(former, b) })
	put(tx, "create", &binding{Login: id.Login, PrincipalID: principal, Text: id.Sealed, Since: tx.Time(), Unverified: assumed})
	for _, b := range former {
		if b.PrincipalID != principal {
			b.Released = true
			put(tx, "revoke", b)
		}
	}
	return nil
}

// put stores a binding and records the change.
func put(tx *op.Tx, action string, b *binding) {
	r := op.Record{Action: action, Entity: Entity, TargetID: b.PrincipalID}
	if before, had := identifiersOf(tx, b.PrincipalID); had {
		r.Before = before
	}
	bindings.Put(tx.Tx, b)
	r.After, _ = identifiersOf(tx, b.PrincipalID)
	tx.Record(r)
}

// identifiersOf returns the identifiers of a principal, and reports whether it ever had
// one.
func identifiersOf(v state.View, principal urn.ID) (found []Identifier, had bool) {
	found = []Identifier{}
	for b := range byPrincipal.Under(v, string(principal)) {
		had = true
		if !b.Released {
			found = append(found, b.shown())
		}
	}
	return found, had
}

func example() Identifier {
	text := op.Sealed("alice@example.com")
	return Identifier{&text, sample.Time}
}
