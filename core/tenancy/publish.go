package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Public is the access that a scope gives without a membership.
type Public struct {
	Read  Audience `json:"read" op:"required,enum=users|anyone" doc:"users: all active users and their agents read its objects; anyone: so do calls without a credential"`
	Share Audience `json:"share,omitempty" op:"enum=users" doc:"users: each user can share their own objects into it; only members can if absent"`
}

// Public returns the public access of the scope; nil if it has none.
func (h *Header) Public() *Public {
	if h.Readers == "" {
		return nil
	}
	return new(h.public())
}

func (h *Header) public() Public { return Public{Read: h.Readers, Share: h.Sharers} }

// narrower returns the one of two audiences that has fewer callers.
func narrower(a, b Audience) Audience {
	if a == "" || b == Anyone {
		return a
	}
	return b
}

// within returns the part of the access that limit gives too.
func (p Public) within(limit Public) Public {
	return Public{Read: narrower(p.Read, limit.Read), Share: narrower(p.Share, limit.Share)}
}

// IsLessPublicThan reports whether another state of the scope gives public access that this one does not.
func (h *Header) IsLessPublicThan(other *Header) bool {
	return other.public().within(h.public()) != other.public()
}

// checkPublisher returns an error unless the caller, an administrator of the scope, may give it this public access.
func (h *Header) checkPublisher(tx *op.Tx, to Public) error {
	const action = "scope_modify"
	c := &tx.Caller
	switch {
	case to == h.public():
		return nil
	case c.Impersonation != nil:
		d := op.Decision{Visible: true, DeniedByImpersonation: true, AuditAction: op.ImpersonationDenied}
		return &op.AccessDenied{Fault: d.Fault(op.None), Action: action, Target: op.Scope(h.ID), Decision: d}
	case to.within(h.public()) == to:
		return nil
	case c.OrgID == "" && (c.Host != "" || c.HoldsAny(op.ActAsHost, op.Administer)):
		return nil
	}
	return denied(h, action, fault.PermissionDenied,
		"only a host or a cluster administrator can make a scope public or widen its public access, with a key that is not restricted to an organization")
}

// setPublic changes the public access in a row that is not stored yet.
func (h *Header) setPublic(tx *op.Tx, to Public) *fault.Fault {
	if narrower(to.Read, h.Readers) != to.Read {
		if f := h.checkMoreReaders(tx); f != nil {
			return f
		}
		h.WasPublic = true
	}
	h.Readers, h.Sharers = to.Read, to.Share
	return nil
}

// checkMoreReaders returns a fault unless the scope can get a larger audience.
func (h *Header) checkMoreReaders(tx *op.Tx) *fault.Fault {
	switch {
	case h.Kind == KindOrg:
		return cannotPublish("an organization cannot be public; create a scope below it, and make that public")
	case h.ConnectorID() != "":
		return cannotPublish("the scopes of a connector cannot be public").With("connector_id", string(h.ConnectorID()))
	}

	if state.Wired[Wiring](tx).HasGranted(tx, h.ID) {
		return cannotPublish(hasGranted)
	}

	// The share of a deleted object counts, since a restore brings it back.
	for p := range state.ChargeLeftovers(tx, byType.Under(tx, h.ID)) {
		switch object, ok := objects.Find(tx, p.ObjectID); {
		case !ok || object.ErasedAt != 0:
		case object.Lifecycle == objects.Active:
			return cannotPublish("the scope has shares, whose owners made them for fewer readers; end them first, or make a new scope public")
		default:
			return cannotPublish("the scope has shares of deleted objects, which a restore would publish; " +
				"list them with scope.projections and active_only=false, and end them first")
		}
	}
	return nil
}

var hasGranted = fault.Reason("scope-has-granted", "a grant of a contract gives objects to the scope, which were "+
	"written for fewer readers; remove the grant first and add it again afterwards, or make a new scope public")

func cannotPublish(detail string) *fault.Fault {
	return fault.New(fault.PreconditionFailed, "%s", detail).At(fault.Item{Pointer: "/public", Code: string(fault.PreconditionFailed), Detail: detail})
}

var staysPrivate = fault.Reason("scope-public-not-restored", "a rollback never makes a scope public or widens its public access; use scope.update")
