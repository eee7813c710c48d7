package connector

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Agreement is a stored version of the agreement. Both sides can propose a version at once, so its key is the digest.
type Agreement struct {
	ConnectorID urn.ID     `cbor:"1,keyasint"`
	Digest      string     `cbor:"2,keyasint"`
	Version     uint64     `cbor:"3,keyasint"`
	Text        string     `cbor:"4,keyasint"`
	Terms       wire.Terms `cbor:"5,keyasint"`
	// AuthorID is the principal that invited, accepted or changed the terms; empty for a proposal of the partner.
	AuthorID urn.ID `cbor:"6,keyasint,omitempty"`
	// Local is the audit entry of the own approval. Remote is the approval of the partner, and RemoteEntry the entry that recorded it.
	Local       uint64          `cbor:"7,keyasint,omitempty"`
	Remote      *wire.Statement `cbor:"8,keyasint,omitempty"`
	RemoteEntry uint64          `cbor:"11,keyasint,omitempty"`
	// LocalRestriction and RemoteRestriction are the newest restriction of each side. Each version in force passes them to the next.
	LocalRestriction  *Restriction `cbor:"9,keyasint,omitempty"`
	RemoteRestriction *Restriction `cbor:"10,keyasint,omitempty"`
}

// Restriction narrows all versions that its side has approved before. Any of them may already be in force on the other side.
type Restriction struct {
	Terms wire.Terms `cbor:"1,keyasint"`
	// Entry is the audit entry that stated or recorded it.
	Entry uint64 `cbor:"2,keyasint"`
}

// narrows reports whether the restriction applies to a version that its side has approved with an entry.
func (r *Restriction) narrows(approval uint64) bool {
	return r != nil && approval != 0 && approval < r.Entry
}

var agreements = state.NewTable(state.Spec[Agreement]{
	Space:      key.ConnectorAgreement,
	Parts:      func(a *Agreement) []any { return []any{a.ConnectorID, a.Digest} },
	References: func(a *Agreement, to func(key.Key)) { to(state.Key(key.Connector, a.ConnectorID)) },
})

// Agreement returns the version with a digest.
func (c *Row) Agreement(v state.View, digest string) (*Agreement, bool) {
	if len(digest) != 64 {
		return nil, false
	}
	return agreements.Find(v, c.ID, digest)
}

// agreementOf returns the stored version with a text, or a new one.
func (c *Row) agreementOf(v state.View, text string, parsed *wire.Agreement, author urn.ID) *Agreement {
	digest := wire.Digest(text)
	if a, ok := c.Agreement(v, digest); ok {
		return a
	}
	return &Agreement{ConnectorID: c.ID, Digest: digest, Version: parsed.Version, Text: text, Terms: parsed.Terms, AuthorID: author}
}

// keep stores a version. With both approvals it comes into force, unless a higher one is, or one of the same number with a smaller
// digest. The caller saves the connector.
func (c *Row) keep(tx *op.Tx, a *Agreement) {
	current, agreed := c.Agreement(tx, c.InForce)
	next := !agreed || a.Version > current.Version
	was := c.InForce
	sent := c.Terms(tx)

	switch {
	case a.Local == 0 && next:
		c.Offered = a.Digest
	case a.Local == 0:
	case a.Remote == nil && next:
		c.Proposed = a.Digest
		if c.Offered == a.Digest {
			c.Offered = ""
		}
	case a.Remote == nil:
	case next || a.Version == current.Version && a.Digest < current.Digest:
		c.InForce = a.Digest
		if next {
			c.Offered, c.Proposed = "", ""
		}
		if agreed {
			a.LocalRestriction, a.RemoteRestriction = current.LocalRestriction, current.RemoteRestriction
		}
	}

	agreements.Put(tx.Tx, a)
	if c.InForce != was {
		compareTerms(tx, c, sent)
	}
}

// compareTerms starts the comparison after a change of the terms, or the first epoch. sent has the earlier terms.
func compareTerms(tx *op.Tx, c *Row, sent Terms) {
	now := c.Terms(tx)
	tenancy.SetRouting(tx, c.IncomingScopeID, bool(now.Receive.Routing))

	isDropped := func(t wire.Type) bool {
		_, kept := now.Send.Find(t.Type)
		return !kept
	}

	updateFlow(tx, c.ID, func(f *Flow) {
		if slices.ContainsFunc(sent.Send.Types, isDropped) || (sent.Files && !now.Files) {
			f.Out.Withdraw(tx, tx.Time(), true)
		}

		f.Out.Compare()
		if f.Out.Last.Epoch == 0 && c.InForce != "" {
			f.Out.StartEpoch(tx, 0)
		}
	})
}

// restrict replaces the restriction of one side. The next entry states or records it.
func restrict(tx *op.Tx, c *Row, side string, terms *wire.Terms) {
	a, _ := c.Agreement(tx, cmp.Or(c.InForce, c.awaited()))
	sent := c.Terms(tx)
	r := &Restriction{Terms: *terms, Entry: nextEntry(tx)}
	if side == Local {
		a.LocalRestriction = r
	} else {
		a.RemoteRestriction = r
	}
	agreements.Put(tx.Tx, a)
	compareTerms(tx, c, sent)
}

// own returns the terms without the restriction of the partner.
func (a *Agreement) own() wire.Terms {
	if !a.LocalRestriction.narrows(a.Local) {
		return a.Terms
	}
	return a.Terms.Intersect(&a.LocalRestriction.Terms)
}

// keptRestriction returns the terms of a proposal of the partner without what this side has taken out of the agreement in force, and
// whether that narrows them. The partner proposes without regard to that restriction, so approving must not lift it.
func (c *Row) keptRestriction(v state.View, proposal *Agreement) (wire.Terms, bool) {
	current, agreed := c.Agreement(v, c.InForce)
	if !agreed || proposal.Local != 0 || proposal.Remote == nil || !feature.ConnectorNotices.Enabled(v) {
		return wire.Terms{}, false
	}

	// A number that the proposal raises above the agreement is its subject.
	number := func(agreed, own, next uint64) uint64 {
		if own < agreed && next <= agreed {
			return min(own, next)
		}
		return next
	}

	flag := func(agreed, own, next wire.Flag) wire.Flag { return next && (own || !agreed) }

	direction := func(agreed, own, next *wire.Direction) wire.Direction {
		return wire.Direction{
			BytesPerMinute:   number(agreed.BytesPerMinute, own.BytesPerMinute, next.BytesPerMinute),
			ObjectsPerMinute: number(agreed.ObjectsPerMinute, own.ObjectsPerMinute, next.ObjectsPerMinute),
			Types: slices.DeleteFunc(append([]wire.Type{}, next.Types...), func(t wire.Type) bool {
				_, was := agreed.Find(t.Type)
				_, is := own.Find(t.Type)
				return was && !is
			}),
			Routing: flag(agreed.Routing, own.Routing, next.Routing),
		}
	}

	was, own, next := &current.Terms, current.own(), &proposal.Terms
	kept := wire.Terms{
		AcceptorSends: direction(&was.AcceptorSends, &own.AcceptorSends, &next.AcceptorSends),
		InviterSends:  direction(&was.InviterSends, &own.InviterSends, &next.InviterSends),
		LeaseSeconds:  number(was.LeaseSeconds, own.LeaseSeconds, next.LeaseSeconds),
		Files:         flag(was.Files, own.Files, next.Files),
	}

	return kept, !kept.Equal(next)
}

// Terms are terms as one side sees them.
type Terms struct {
	Send, Receive wire.Direction
	LeaseSeconds  uint64
	Files         bool
}

// directions returns the parts of terms that a role sends and receives.
func directions(role string, t *wire.Terms) (send, receive *wire.Direction) {
	if role == Inviter {
		return &t.InviterSends, &t.AcceptorSends
	}
	return &t.AcceptorSends, &t.InviterSends
}

func (c *Row) oriented(t wire.Terms) Terms {
	send, receive := directions(c.Role, &t)
	return Terms{Send: *send, Receive: *receive, LeaseSeconds: t.LeaseSeconds, Files: bool(t.Files)}
}

// Terms returns what the agreement in force and both restrictions allow; nothing without an agreement.
func (c *Row) Terms(v state.View) Terms {
	a, ok := c.Agreement(v, c.InForce)
	if !ok {
		return Terms{}
	}
	t := a.own()
	if a.RemoteRestriction.narrows(a.RemoteEntry) {
		t = t.Intersect(&a.RemoteRestriction.Terms)
	}
	return c.oriented(t)
}

// ExpectedTerms returns the terms in force, or the terms of a first agreement that is not yet approved.
func (c *Row) ExpectedTerms(v state.View) Terms {
	if a, known := c.Agreement(v, c.awaited()); known && c.InForce == "" {
		return c.oriented(a.Terms)
	}

	return c.Terms(v)
}

// EverSent reports whether an agreement with both approvals has let this side send a type, and its files if withFiles
// is set.
func (c *Row) EverSent(v state.View, typ string, withFiles bool) bool {
	for a := range agreements.Under(v, c.ID) {
		state.Charge(v, state.RecordWork)

		terms := c.oriented(a.Terms)
		if _, sent := terms.Send.Find(typ); sent && a.Local != 0 && a.Remote != nil && (terms.Files || !withFiles) {
			return true
		}
	}

	return false
}

// SendsFiles reports whether the terms of a connector include files.
func SendsFiles(v state.View, id urn.ID) bool {
	c, ok := Find(v, id)

	return ok && c.Terms(v).Files
}
