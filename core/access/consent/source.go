package consent

import (
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Values of Offer.Kind.
const (
	KindMembership   = "membership"
	KindRelationship = "relationship"
	KindReference    = "reference"
	KindOwnership    = "ownership"
	KindInvitation   = "invitation"
	KindGrant        = "grant"
	KindBlock        = "block"
)

// Entity is the target in the audit entries about offers. It is the same for all kinds of grants.
const Entity = "offer"

// Offer is a grant that its receiver has not accepted, a pending invitation, or a block.
type Offer struct {
	ID             urn.ID     `json:"id" doc:"ID of the offered membership, relationship, relation tuple, reference, invitation, object, secret or grant; or of the block"`
	Kind           string     `json:"kind" doc:"membership, relationship, reference, ownership, invitation, grant or block; a relation tuple has the kind relationship"`
	ReceiverID     urn.ID     `json:"receiver_id" doc:"you, or a group that you administer"`
	TargetID       urn.ID     `json:"target_id" doc:"the organization, scope, group, object or secret that the offer is about; for a block, the giver"`
	TargetName     string     `json:"target_name,omitempty" doc:"its name, or the type of an object; the giver chose this text"`
	Role           string     `json:"role,omitempty" doc:"the role, the relation, or the name of the grant"`
	OrgID          urn.ID     `json:"org_id,omitempty" doc:"the organization that the target is or belongs to"`
	OfferedBy      urn.ID     `json:"offered_by" doc:"the principal that made the offer"`
	OfferedByActor urn.ID     `json:"offered_by_actor,omitempty" doc:"the agent or impersonator that acted for offered_by, if any"`
	OfferedByName  string     `json:"offered_by_name,omitempty" doc:"display name of offered_by; names are not unique"`
	OfferedAt      state.Time `json:"offered_at,omitzero" doc:"when the offer was made"`
	ExpiresAt      state.Time `json:"expires_at,omitzero" doc:"when it expires; never if absent"`
	Accepted       bool       `json:"accepted" doc:"true in the reply of offer.accept"`
}

// Columns implements op.Tabular.
func (Offer) Columns() []string {
	return []string{"id", "kind", "role", "target_name", "offered_by_name", "offered_by", "offered_at"}
}

// TableColumns implements op.Listed.
func (Offer) TableColumns() []string {
	return []string{"id", "kind", "role", "target_name!", "offered_by_name!", "offered_by", "offered_at"}
}

// Source declares the offers of one kind of grant. The operations of core/access/offer check that the caller may answer for
// the receiver.
type Source struct {
	// Prefix begins the IDs of the offers.
	Prefix string
	// Kind is the kind of each offer. It is needed only if another source has the same prefix.
	Kind string
	// Candidates returns IDs in ascending order, after a given one. Every offer to the receiver is among them.
	Candidates func(v state.View, receiver, after urn.ID) iter.Seq[urn.ID]
	// Find returns an offer that is still open: its grant has not ended and is not accepted. It leaves OfferedByName empty.
	// It may also return, with Accepted, a grant that was accepted through its organization. That is not listed, but
	// accepting it succeeds.
	Find func(v *op.View, id urn.ID) (Offer, bool)
	// Accept and Decline answer an offer that Find has returned, and add the audit records. No rule, freeze or login policy
	// may make Decline fail.
	Accept, Decline func(tx *op.Tx, o Offer) error
}

// Sources returns the sources that layers have declared with op.Declare, one for each prefix, in order.
func Sources(v state.View) (all []Source) {
	byPrefix := func(a, b Source) int { return strings.Compare(a.Prefix, b.Prefix) }
	for _, s := range slices.SortedStableFunc(op.Declared[Source](v), byPrefix) {
		if last := len(all) - 1; last >= 0 && all[last].Prefix == s.Prefix {
			all[last] = join(all[last], s)
		} else {
			all = append(all, s)
		}
	}

	return all
}

// mergedCandidates is the number of IDs that a joined source reads ahead.
const mergedCandidates = 100

func readAhead(ids iter.Seq[urn.ID]) (first []urn.ID) {
	for id := range ids {
		first = append(first, id)
		if len(first) == mergedCandidates {
			break
		}
	}

	return first
}

// join returns a source with the offers of two that have the same prefix.
func join(a, b Source) Source {
	find := func(v *op.View, id urn.ID) (Offer, bool) {
		if o, ok := a.Find(v, id); ok {
			return o, true
		}

		return b.Find(v, id)
	}

	owner := func(o Offer) *Source {
		if o.Kind == a.Kind {
			return &a
		}

		return &b
	}

	candidates := func(v state.View, receiver, after urn.ID) iter.Seq[urn.ID] {
		return func(yield func(urn.ID) bool) {
			for last := after; ; {
				some := readAhead(a.Candidates(v, receiver, last))
				some = append(some, readAhead(b.Candidates(v, receiver, last))...)
				slices.Sort(some)
				if len(some) == 0 {
					return
				}

				for _, last = range some[:min(len(some), mergedCandidates)] {
					if !yield(last) {
						return
					}
				}
			}
		}
	}

	return Source{
		Prefix: a.Prefix, Candidates: candidates, Find: find,
		Accept:  func(tx *op.Tx, o Offer) error { return owner(o).Accept(tx, o) },
		Decline: func(tx *op.Tx, o Offer) error { return owner(o).Decline(tx, o) },
	}
}

// Indexed returns Source.Candidates for an index whose keys consist of the receiver and the ID of the offer.
func Indexed[R any](index *state.Index[R], prefix string) func(v state.View, receiver, after urn.ID) iter.Seq[urn.ID] {
	return func(v state.View, receiver, after urn.ID) iter.Seq[urn.ID] {
		return func(yield func(urn.ID) bool) {
			rows := index.Open(v, state.After(after, index.Space, string(receiver)))
			defer rows.Close()
			for rows.Next() {
				if !yield(state.TailID(prefix, rows.Key())) {
					return
				}
			}
		}
	}
}
