package org

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Steps are the members of commands that change many objects in steps of limited size.
type Steps struct {
	Limit  int    `json:"limit,omitempty" op:"min=1,max=500" doc:"objects to change in this call: 1 to 500, default 500"`
	Cursor string `json:"cursor,omitempty" doc:"next_cursor of the previous call; absent in the first"`
}

func (s Steps) size() int {
	return cmp.Or(s.Limit, maxChanged)
}

// TransferObjectsInput is the input of TransferObjects.
type TransferObjectsInput struct {
	PreviousOwnerID urn.ID `json:"previous_owner_id" op:"required,id=principal,selects" doc:"the current owner of the objects"`
	OwnerID         urn.ID `json:"owner_id" op:"required,id=principal" doc:"the new owner, an active principal"`
	OrgID           urn.ID `json:"org_id,omitempty" op:"id=org" doc:"only objects of this organization; all objects if absent"`
	Offer           bool   `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the receiver has to accept, as other callers do"`
	Steps
}

// ObjectOutcome reports what a command in steps did with one object.
type ObjectOutcome struct {
	ObjectID   urn.ID     `json:"object_id" doc:"the object"`
	Changed    bool       `json:"changed" doc:"whether the object was changed"`
	Reason     string     `json:"reason,omitempty" doc:"why it was not changed"`
	Code       string     `json:"code,omitempty" doc:"if a contract or a plugin has refused its adoption, the error code that a create would get"`
	HookReason *op.Sealed `json:"hook_reason,omitempty" doc:"if a plugin has refused its adoption, the reasons of the plugin; reason contains them too"`
}

// TransferObjects gives the objects of one principal to another, in steps. It changes exactly the
// objects that the caller can transfer one by one.
var TransferObjects = op.NewCommand(objects.Ops, op.Spec[TransferObjectsInput, op.Page[ObjectOutcome]]{
	Name:    "transfer_all",
	Schema:  2,
	Since:   feature.OrgObjects,
	Summary: "Transfer all objects of a principal to another owner, in steps.",
	Doc: "For the owner and cluster administrators, and for the owners of an organization if the previous owner is not an active member any more. " +
		"Repeat the call with next_cursor until has_more is false; the command line does so itself. Deleted objects are included. Objects that you " +
		"cannot transfer are listed with the reason.",
	Route:  "POST /v1/objects/transfer",
	Access: op.Anyone(actionTransfer),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.PrincipalInactive, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen, fault.InvalidCursor,
		fault.StepUpRequired, fault.PreconditionFailed,
	},
	Example:  TransferObjectsInput{PreviousOwnerID: exampleNext.UsrID, OwnerID: sample.User, OrgID: sample.Org},
	Result:   op.NewPage([]ObjectOutcome{{ObjectID: sample.Object, Changed: true}}, ""),
	Undo:     op.Reversible("object.transfer_all"),
	Explain:  explainOutcomes,
	Validate: func(in *TransferObjectsInput) *fault.Fault { _, f := parsePosition(in.Cursor); return f },
	Frozen:   op.ByOperator.ForHolders(op.Administer),
	Options:  []op.Option{op.Changes(orgOfTransfer)},
}, func(tx *op.Tx, in TransferObjectsInput) (op.Page[ObjectOutcome], error) {
	if named := tx.View().OrgID(); named != "" {
		if in.OrgID != "" && in.OrgID != named {
			return op.Page[ObjectOutcome]{}, op.NotFound()
		}
		in.OrgID = named
	}
	covered, err := mayTransfer(tx, in)
	if err != nil {
		return op.Page[ObjectOutcome]{}, err
	}
	if f := identity.CheckReceiver(tx, in.PreviousOwnerID); f != nil {
		return op.Page[ObjectOutcome]{}, f // the cursor would name its imports
	}
	op.EndProbe(tx)
	if f := checkRecipient(tx, in.OwnerID, in.OrgID); f != nil {
		return op.Page[ObjectOutcome]{}, f
	}
	if in.OwnerID == in.PreviousOwnerID {
		return op.NewPage[ObjectOutcome](nil, ""), nil
	}
	after, f := parsePosition(in.Cursor)
	if f != nil {
		return op.Page[ObjectOutcome]{}, f
	}
	found, next := owned(tx, in.PreviousOwnerID, in.OrgID, after, in.size())
	var out []ObjectOutcome
	for i, h := range found {
		if i > 0 && tx.ManyKeys && tx.KeysWritten() >= maxWritten {
			return op.NewPage(out, cursorAfter(found[i-1])), nil
		}
		out = addOutcome(out, h.ID, transferOne(tx, h, in.OwnerID, covered))
	}
	return op.NewPage(out, next), nil
})

func orgOfTransfer(v *op.View, in TransferObjectsInput) op.Target {
	return op.Scope(cmp.Or(in.OrgID, v.OrgID()))
}

// mayTransfer returns an error unless the caller is the previous owner, a cluster administrator, or an
// owner of the organization that the previous owner has left. It reports whether the right covers all
// selected objects. A previous owner has to have the right to each of them.
func mayTransfer(tx *op.Tx, in TransferObjectsInput) (covered bool, err error) {
	inOrg := in.OrgID != "" && in.OrgID != op.Personal
	switch {
	case in.PreviousOwnerID == tx.Caller.ID && (!inOrg || tx.Belongs(tx.Caller.ID, in.OrgID)):
		return false, nil
	case tx.Caller.Holds(op.Administer):
		if err := session.StepUp(tx); err != nil {
			return false, err
		}
		return true, tx.RequireGrantable(actionTransfer, op.Principal(in.PreviousOwnerID), op.Administer)
	case !inOrg:
		return false, tx.RequireLevel(actionTransfer, op.Own, op.Principal(in.PreviousOwnerID))
	}
	if err := tx.RequireLevel(actionTransfer, op.Own, op.Scope(in.OrgID)); err != nil {
		return false, err
	}
	if h, ok := find(tx, in.OrgID); ok && tenancy.Belongs(tx, h, in.PreviousOwnerID, tx.Time()) {
		return false, fault.New(fault.PreconditionFailed, "the previous owner is an active member of the organization; remove the member first, or let them transfer the objects")
	}
	return true, nil
}

// transferOne gives an object to another principal. If the caller's right does not cover all objects,
// it checks the right to this one.
func transferOne(tx *op.Tx, h *objects.Header, owner urn.ID, covered bool) error {
	var err error
	if covered && !h.IsImport() {
		err = tx.CheckRules(actionTransfer, op.Object(h.ID))
	} else {
		err = tx.RequireLevel(actionTransfer, op.Own, op.Object(h.ID))
	}
	if err := cmp.Or(err, tx.View().RequireUnredacted(actionTransfer, h.ID)); err != nil {
		return err
	}
	if f := tenancy.CheckOwnership(tx, h.OrgID, owner, tx.Time()); f != nil {
		return f
	}
	return tx.Attempt(func() error { return h.PassOn(tx, owner) })
}

// addOutcome appends the result for one object; err is the reason why it was not changed. It omits
// objects that the caller cannot see.
func addOutcome(out []ObjectOutcome, object urn.ID, err error) []ObjectOutcome {
	f, failed := fault.Of(err)
	switch {
	case !failed:
		return append(out, ObjectOutcome{ObjectID: object, Changed: true})
	case f.Code == fault.NotFound:
		return out
	}
	return append(out, ObjectOutcome{ObjectID: object, Reason: f.Detail})
}

// cursorAfter returns the position of an object as ORG:TYPE:ID.
func cursorAfter(h *objects.Header) op.Cursor {
	return op.Cursor(string(h.Position().OrgID) + ":" + h.Type + ":" + string(h.ID))
}

func parsePosition(cursor string) (p objects.Position, f *fault.Fault) {
	if cursor == "" {
		return p, nil
	}
	org, rest, _ := strings.Cut(cursor, ":")
	p.OrgID = urn.ID(org)
	if i := strings.LastIndexByte(rest, ':'); i >= 0 {
		p.Type, p.ID = rest[:i], urn.ID(rest[i+1:])
	}
	if org != "" && !urn.IsValid(p.OrgID, urn.PrefixOrg) || !urn.IsValid(p.ID, urn.PrefixObject) {
		return p, fault.New(fault.InvalidCursor, "the cursor does not belong to this command; start again without a cursor")
	}
	return p, nil
}
