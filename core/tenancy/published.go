package tenancy

import (
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// byPublished lists the active shares of an object that were made into a public scope. A scope becomes public only without
// shares, so the index has every share that the public reads.
var byPublished = state.IndexOn(key.ProjectionPublished, func(p *Projection) []any {
	return state.If(p.Published && p.Live(), p.ObjectID, p.ScopeID)
})

// Published returns the active shares of an object that were made into a public scope. The public access may have ended since.
func Published(v state.View, object urn.ID) iter.Seq[*Projection] {
	return state.ChargeLeftovers(v, byPublished.Under(v, object))
}

// IsPublished reports whether an object, or the object of a file, is in a public scope by a share or by its data. It
// may be deleted.
func IsPublished(v state.View, h *objects.Header) bool {
	shared := state.Any(Published(v, cmp.Or(h.ParentID, h.ID)), func(p *Projection) bool {
		scope, ok := Find(v, p.ScopeID)
		return ok && scope.Readers != ""
	})

	return shared || state.Wired[Wiring](v).PublishedByData(v, h.Granting(v))
}

// Moderates reports whether a principal other than the owner of an object is a member of a scope in which its share is Moderated.
// It skips the scopes in except.
func Moderates(v state.View, principal, object urn.ID, at state.Time, except op.ScopeSet) (moderates bool) {
	if h, ok := objects.Find(v, object); !ok || h.OwnerID == principal {
		return false
	}
	state.AsLeftovers(v, func() { // the owner chooses the number of shares
		moderates = state.Any(Published(v, object), func(p *Projection) bool {
			return p.Moderated && !except.Has(p.ScopeID) && IsMemberOf(v, p.ScopeID, principal, at)
		})
	})
	return moderates
}

// AcceptsSharesOf reports whether the public access of the scope lets a principal share its objects into it.
func (h *Header) AcceptsSharesOf(v state.View, p *identity.Principal) bool {
	if h.Sharers == "" || p.Kind != identity.KindUser || !h.IsPublic() {
		return false
	}
	root, ok := h.Root(v)
	return ok && (root.Kind != KindOrg || root.Shares())
}

// shareTerms are the properties of a share that follow from its scope and from the principal that makes it.
type shareTerms struct {
	level                op.Level
	published, moderated bool
}

// termsOfShare returns the terms on which the caller shares an object into the scope, if it asks for a level.
func (h *Header) termsOfShare(tx *op.Tx, level op.Level) (shareTerms, error) {
	terms := shareTerms{level: level, published: h.Readers != ""}
	if terms.published && tx.Caller.Agent != nil {
		return terms, denied(h, "projection", fault.PermissionDenied, agentPublishes)
	}
	if h.Sharers == "" {
		return terms, nil
	}
	subject := SubjectOf(tx, tx.Caller.ID)
	held := subject.inScope(tx, h, tx.Time())
	terms.moderated = true
	for _, m := range held {
		if m.Role.OnScope() >= op.Write {
			terms.moderated = false
		}
	}
	if len(held) == 0 {
		terms.level = op.Admin
	}
	return terms, nil
}

func (p *Projection) terms() shareTerms {
	return shareTerms{level: p.Level, published: p.Published, moderated: p.Moderated}
}

func (p *Projection) setTerms(t shareTerms) {
	p.Level, p.Published, p.Moderated = t.level, t.published, t.moderated
}

var agentPublishes = fault.Reason("agent-public-scope", "an agent cannot share into a public scope; ask the agent's user to do it")

// CheckAgentChange refuses an agent's change of an object that is shared into a public scope, and of its files. An agent that
// a text has misled could otherwise publish whatever its user reads.
func CheckAgentChange(tx *op.Tx, c *objects.Mutation) error {
	if tx.Caller.Agent == nil || !IsPublished(tx, c.After) {
		return nil
	}
	d := op.Decision{Visible: true, Published: true}
	return &op.AccessDenied{Fault: d.Fault(op.None), Action: "update", Target: op.Object(cmp.Or(c.After.ParentID, c.After.ID)), Decision: d}
}

var offeredInPublic = fault.Reason("object-offered-in-public", "an object in a public scope cannot be offered to "+
	"another owner; unshare it there first, or change the data by which it is public")

// CheckPublicOffer refuses the offer of a public object, which the public would see under the name of a receiver that has not accepted it.
func CheckPublicOffer(tx *op.Tx, c *objects.Mutation) error {
	if h := c.After; h.OwnerID != c.Before.OwnerID && IsPublished(tx, h) && !h.Accepted(tx, tx.Time()) {
		return fault.New(fault.PreconditionFailed, "%s", offeredInPublic).With("object_id", string(h.ID))
	}
	return nil
}

var publishesOffered = fault.Reason("object-offered-not-published",
	"this would publish an object that its new owner has not accepted; wait until the offer is answered")

// CheckPublishing refuses a write whose data have published an object that is only offered to its owner.
func CheckPublishing(tx *op.Tx, h *objects.Header) error {
	if !h.Accepted(tx, tx.Time()) && IsPublished(tx, h) {
		return fault.New(fault.PreconditionFailed, "%s", publishesOffered)
	}

	return nil
}

var removedByModerator = fault.Reason("object-moderated",
	"a moderator has deleted the object, and you can no longer share into their scope; end that share with scope.unproject, and then restore the object")

// CheckModeratedRestore lets an owner undo a moderator's deletion only if it could make the moderated shares again. A restore would
// otherwise publish the object of a user that the scope has excluded.
func CheckModeratedRestore(tx *op.Tx, c *objects.Mutation) error {
	h := c.Before
	if h.OwnerID != tx.Caller.ID {
		return nil
	}
	for p := range Published(tx, h.ID) {
		if !p.Moderated {
			continue
		}
		d := tx.Decide("projection", op.Write, op.Scope(p.ScopeID))
		if d.Allowed {
			continue
		}
		if objects.DeletedBy(tx, h.ID, h.OwnerID) || objects.DeletedBy(tx, h.ID, op.System) {
			return nil
		}
		f := fault.New(fault.PermissionDenied, "%s", removedByModerator).With("scope_id", string(p.ScopeID))
		return &op.AccessDenied{Fault: f, Action: "restore", Target: op.Object(h.ID), Decision: op.Decision{Visible: true, DeniedBy: d.DeniedBy}}
	}
	return nil
}

// PublicOf returns the public access of a scope, for the reply to a share into it; nil if it has none.
func PublicOf(v state.View, scope urn.ID) *Public {
	if h, ok := Find(v, scope); ok {
		return h.Public()
	}
	return nil
}
