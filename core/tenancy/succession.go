package tenancy

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// SucceedArchived passes on the scopes of an archived principal. The only owner of a scope can be archived only if another principal
// becomes its owner, unless the scope is archived. This includes frozen and suspended scopes, which need an owner to become active again.
// Suspending a principal does not require a successor, and an erasure chooses the successors itself.
func SucceedArchived(tx *op.Tx, in identity.ArchiveInput) error {
	if feature.ScopeErasure.Enabled(tx) && state.IsFinal(tx, in.ID) {
		return nil
	}
	return succeed(tx, in.ID, in.TransferTo, in.Successors, func(*Header) error { return nil })
}

// SucceedDisabled is SucceedArchived for users who disable their own account, since they do not return by themselves. Below feature level
// 11, they cannot give away a frozen or suspended scope, or one against a rule.
func SucceedDisabled(tx *op.Tx, in session.DisableInput) error {
	if !feature.OwnerSuccession.Enabled(tx) {
		return nil
	}
	return succeed(tx, tx.Caller.ID, in.TransferTo, in.Successors, func(h *Header) error {
		if feature.Leaving.Enabled(tx) {
			return nil
		}
		if f := h.CheckWritable(); f != nil {
			return f
		}
		return tx.CheckRules(actionTransfer, op.Scope(h.ID))
	})
}

// succeed makes the successors of a principal owners of each scope whose only active owner it is. It
// returns an error if a scope has no successor, or if may does for one of the scopes.
func succeed(tx *op.Tx, principal, transferTo urn.ID, named []identity.Successor, may func(h *Header) error) error {
	named, f := ParseSuccessors(tx, named)
	if f != nil {
		return f
	}
	if f := CheckSuccessors(tx, principal, named); f != nil {
		return f
	}
	successors := map[urn.ID]urn.ID{}
	for _, s := range named {
		successors[s.OrgID] = s.UsrID
	}
	var scopes, offered []*Header
	state.AsLeftovers(tx, func() { scopes, offered = SoleOwnerOf(tx, principal, tx.Time()) }) // strangers can offer any number of scopes
	for _, scope := range scopes {
		successors[scope.ID] = cmp.Or(successors[scope.ID], transferTo)
		if successors[scope.ID] == "" {
			return soleOwnerError(scopes, successors)
		}
	}
	if len(scopes) > maxSuccessions {
		return fault.New(fault.LimitExceeded, "this principal is the only active owner of more than %d scopes; give some of them other owners first", maxSuccessions).
			With("scopes", int64(len(scopes)))
	}
	for _, scope := range scopes {
		if err := may(scope); err != nil {
			return err
		}
		if err := scope.AddOwner(tx, successors[scope.ID]); err != nil {
			return err
		}
	}
	// Offered scopes need no successor. One that is named gets them as offers, as far as that is possible.
	tx.Offer = true
	defer func() { tx.Offer = false }()
	for _, scope := range offered[:min(len(offered), maxSuccessions-len(scopes))] {
		next := successors[scope.ID]
		// A new member could exceed the quota of a stranger's organization, and so keep a user from closing the account.
		if _, member := Current(tx, scope, transferTo, tx.Time()); next == "" && (member || scope.Kind != KindOrg || principal != tx.Caller.ID) {
			next = transferTo
		}
		if next != "" {
			err := tx.Attempt(func() error { return scope.AddOwner(tx, next) })
			if _, refused := fault.Of(err); err != nil && !refused {
				return err
			}
		}
	}
	return nil
}

// ParseSuccessors returns successors with the prefix for the digits of a user, and with the scope in place of an environment. Only
// users can succeed in organizations. Below feature.ScopeErasure, the input allows only organizations and users.
func ParseSuccessors(v state.View, named []identity.Successor) ([]identity.Successor, *fault.Fault) {
	if !feature.ScopeErasure.Enabled(v) {
		return named, nil
	}
	parsed := slices.Clone(named)
	for i, s := range named {
		user, f := urn.Normalize(urn.PrefixUser, string(s.UsrID))
		if f == nil {
			parsed[i].UsrID = user
		}
		at := "/successors/" + strconv.Itoa(i)
		switch isOrg := urn.IsValid(s.OrgID, urn.PrefixOrg); {
		case isOrg && f != nil:
			return nil, successorError(at+"/usr_id", f.Code, "must be the ID of a user; principals with a custom ID, such as alice, cannot own organizations")
		case !isOrg:
			parsed[i].OrgID = s.OrgID.WithPrefix(urn.PrefixScope)
		}
	}
	return parsed, nil
}

// CheckSuccessors returns a fault if a parsed successor names a scope that the principal does not own, since a mistyped ID would leave
// the intended scope without its successor. The fault is the same for a scope that does not exist. IDs of organizations are not checked.
func CheckSuccessors(tx *op.Tx, principal urn.ID, named []identity.Successor) *fault.Fault {
	if !feature.ScopeErasure.Enabled(tx) {
		return nil
	}
	for i, s := range named {
		owns := func(m *Membership) bool { return m.ScopeID == s.OrgID && m.Role == Owner && m.Live(tx.Time()) }
		if !urn.IsValid(s.OrgID, urn.PrefixOrg) && !slices.ContainsFunc(Held(tx, s.OrgID, principal), owns) {
			return fault.Invalid("/successors/"+strconv.Itoa(i)+"/org_id", "is not a scope or an environment that this principal owns; correct the ID, or omit the successor")
		}
	}
	return nil
}

func successorError(pointer string, code fault.Code, detail string) *fault.Fault {
	return fault.New(code, "%s", detail).At(fault.Item{Pointer: pointer, Code: string(code), Detail: detail})
}

// maxSuccessions limits the scopes that one command can give to another owner, because of the
// size of its audit records.
const maxSuccessions = 200

// maxListed limits the organizations that the error lists.
const maxListed = 100

var (
	ownsScopes = fault.Reason("this principal is the only active owner of %d scopes; name somebody in transfer_to, or give them other owners first", "this principal is the only active owner of %s scopes; name a new owner in transfer_to, or add other owners first")
	ownsOrgs   = fault.Reason("this principal is the only active owner of organizations; name who takes them over in successors or transfer_to, or give them other owners first", "this principal is the only active owner of organizations; name the new owners in successors or transfer_to, or add other owners first")
)

// soleOwnerError returns the error for ending the account of the only owner of scopes without
// naming a successor.
func soleOwnerError(scopes []*Header, successors map[urn.ID]urn.ID) *fault.Fault {
	orgs := []string{}
	for _, scope := range scopes {
		if scope.Kind == KindOrg && successors[scope.ID] == "" && len(orgs) < maxListed {
			orgs = append(orgs, string(scope.ID))
		}
	}
	if len(orgs) > 0 {
		return fault.New(fault.SoleOwner, "%s", ownsOrgs).
			With("org_ids", orgs).With("scopes", int64(len(scopes)))
	}
	return fault.New(fault.PreconditionFailed, ownsScopes, len(scopes)).
		With("scope_id", string(scopes[0].ID)).With("scopes", int64(len(scopes)))
}

// AddOwner makes the successor an owner of the scope.
func (h *Header) AddOwner(tx *op.Tx, successor urn.ID) error {
	if f := checkPrincipal(tx, h, successor); f != nil {
		return f
	}
	if h.Kind != KindOrg {
		if f := checkGroupRole(tx, Owner, successor); f != nil {
			return f
		}
		add(tx, h, AddInput{ID: h.ID, PrincipalID: successor, Role: Owner})
		return nil
	}
	if m, ok := Current(tx, h, successor, tx.Time()); ok {
		if m.Status != StatusActive {
			return m.notActiveError().With("membership_id", string(m.ID))
		}
		if f := checkOwnable(Owner, successor); f != nil {
			return f
		}

		next := m.replaceRole(tx, actionTransfer, Owner, 0)
		if feature.AcceptedOwners.Enabled(tx) && consent.OfferedBy(tx, successor, h.ID) == "" {
			next.Accept(tx) // like the membership that this caller would give a successor without one
		}

		return nil
	}
	_, f := offerStay(tx, h, successor, Owner, 0)
	return f.ErrorOrNil()
}

// SoleOwnerOf returns the scopes whose only active owner is the principal, by whether it has accepted them.
func SoleOwnerOf(v state.View, principal urn.ID, at state.Time) (accepted, offered []*Header) {
	EachHeld(v, principal, func(m *Membership) bool {
		if m.Role == Owner && m.Live(at) {
			if h, ok := Find(v, m.ScopeID); ok && !h.Archived && m.isLastOwner(v, h, at) {
				if m.IsAccepted(v, at) {
					accepted = append(accepted, h)
				} else {
					offered = append(offered, h)
				}
			}
		}
		return true
	})
	return accepted, offered
}
