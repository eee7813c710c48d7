// Package offer has the operations by which a principal sees and answers the grants that it has not accepted. The layers
// that store grants declare them as a consent.Source.
package offer

import (
	"cmp"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on offers.
var Ops = &op.Set{Noun: "offer", Group: "Access", Short: "Accept or decline grants from others", InOrgs: true, Doc: "An offer is a membership, " +
	"relationship, relation tuple, grant, reference or ownership that another principal gave you without asking. " +
	"It gives access and nothing else until you accept it."}

// Input names an offer.
type Input struct {
	ID    urn.ID `json:"id" op:"path,id=inv|mem|obj|rel|sec|sref|tup" doc:"ID of the offer, from offer.list"`
	Block bool   `json:"block,omitempty" op:"only=decline,schema=2,since=12" doc:"also refuse all other offers of this giver, which does not learn of it"`
}

// Accept makes an offer an accepted grant.
var Accept = op.NewCommand(Ops, op.Spec[Input, consent.Offer]{
	Name:    "accept",
	Since:   feature.Offers,
	Summary: "Accept an offer, or lift a block.",
	Doc: "A membership in an organization also accepts the grants within it, except the ownership of secrets. Accepting an ownership ends all " +
		"references, relation tuples, share links and shares of the object or secret, and clears the scope and the rotation of a secret. In an " +
		"organization, accept the membership first. With the ID of a block, the giver can make offers again, and its open ones reappear.",
	Route:  "POST /v1/offers/{id}/accept",
	Access: op.Anyone("accept").RulesInHandler(),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.AlreadyExists, fault.LimitExceeded, fault.OrgNotActive, fault.ScopeFrozen,
		fault.DuplicateMembership, fault.InvalidIDType,
	},
	Example: Input{ID: example.ID},
	Result:  example,
	Undo:    op.Final("end the grant instead, for example with scope.leave"),
}, func(tx *op.Tx, in Input) (consent.Offer, error) {
	s, o, err := findOwn(tx, "accept", in.ID)
	if err != nil {
		return o, err
	}
	if isBlocked(tx.View(), &o) {
		return consent.Offer{}, notFound("accept", in.ID)
	}
	err = s.Accept(tx, o)
	o.Accepted = true
	return o, err
})

// Decline ends an offered grant.
var Decline = op.NewCommand(Ops, op.Spec[Input, consent.Offer]{
	Name:    "decline",
	Schema:  2,
	Since:   feature.Offers,
	Summary: "Decline an offer, which ends the access that it gives.",
	Doc: "Declining an ownership deletes the object, archives the secret, or archives the scope if it has no other owner. " +
		"An object returns to its previous owner instead if a rule denies that owner to delete it. " +
		"No rule, freeze or login policy prevents this.",
	Route:   "POST /v1/offers/{id}/decline",
	Access:  op.Always(op.Anyone("revoke"), func(*op.View, Input) bool { return true }),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed, fault.LimitExceeded},
	Example: Input{ID: example.ID},
	Result:  example,
	Undo:    op.Reversible("the giver makes the offer again"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in Input) (consent.Offer, error) {
	s, o, err := findOwn(tx, "revoke", in.ID)
	if err != nil {
		return o, err
	}
	if o.Accepted {
		return o, fault.New(fault.PreconditionFailed, "this is accepted through the membership in its organization; leave the scope or delete the object instead")
	}
	if err := s.Decline(tx, o); err != nil || !in.Block {
		return o, err
	}
	if err := tx.View().RequireClusterWide("revoke"); err != nil { // a block applies in all organizations
		return o, err
	}
	return o, consent.Block(tx, o.ReceiverID, o.OfferedBy)
})

// isBlocked reports whether an offer is from a giver that its receiver or the caller has blocked.
func isBlocked(v *op.View, o *consent.Offer) bool {
	if o.Kind == consent.KindBlock || o.Accepted {
		return false
	}
	return consent.Blocks(v, o.ReceiverID, o.OfferedBy) || consent.Blocks(v, v.Caller.ID, o.OfferedBy)
}

// findOwn returns an offer or a block that the caller may answer, with its source.
func findOwn(tx *op.Tx, action string, id urn.ID) (*consent.Source, consent.Offer, error) {
	for _, s := range append(consent.Sources(tx), consent.BlockSource) {
		if !urn.IsValid(id, s.Prefix) {
			continue
		}
		o, ok := find(tx.View(), &s, id)
		if ok && (o.ReceiverID == tx.Caller.ID || administers(tx.View(), o.ReceiverID)) {
			return &s, o, nil
		}
	}
	return nil, consent.Offer{}, notFound(action, id)
}

func notFound(action string, id urn.ID) error {
	return op.DeniedAsNotFound(action, op.Target{Entity: consent.Entity, ID: id}, op.Decision{})
}

// find returns an open offer in the organization to which the call is restricted.
func find(v *op.View, s *consent.Source, id urn.ID) (consent.Offer, bool) {
	o, ok := s.Find(v, id)
	if !ok || !inOrg(v, &o) {
		return consent.Offer{}, false
	}
	o.OfferedByName = state.OrZero(identity.Find(v, o.OfferedBy)).DisplayName
	if o.Kind == consent.KindBlock {
		o.TargetName = o.OfferedByName
	}
	return o, true
}

// inOrg reports whether the restriction of a call admits an offer. A block is in no organization, so only a key of one hides it.
func inOrg(v *op.View, o *consent.Offer) bool {
	if o.Kind == consent.KindBlock {
		return v.Caller.OrgID == ""
	}
	return v.OrgID() == "" || v.OrgID() == cmp.Or(o.OrgID, op.Personal)
}

// administers reports whether the caller answers the offers to a group. A key of an organization changes no group.
func administers(v *op.View, group urn.ID) bool {
	return v.Caller.OrgID == "" && relation.IsGroup(v.Now, group) && relation.IsAccepted(v.Now, group, relation.Administers, v.Caller.ID)
}

var example = consent.Offer{
	ID: "mem_01890a5d0c1e7000a000000000000009", Kind: consent.KindMembership, ReceiverID: "usr_01890a5d0c1e7000a00000000000000a",
	TargetID: "org_01890a5d0c1e7000a000000000000050", TargetName: "Acme", Role: "member", OrgID: "org_01890a5d0c1e7000a000000000000050",
	OfferedBy: "usr_01890a5d0c1e7000a000000000000001", OfferedByName: "Ann", OfferedAt: sample.Time,
}
