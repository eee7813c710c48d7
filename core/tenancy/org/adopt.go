package org

import (
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// AdoptInput is the input of Adopt.
type AdoptInput struct {
	ID        urn.ID   `json:"id" op:"path,id=org" doc:"ID of the organization"`
	ObjectIDs []urn.ID `json:"object_ids,omitempty" op:"max=500,id=obj" doc:"objects that you own; specify either these or scope_id"`
	ScopeID   urn.ID   `json:"scope_id,omitempty" op:"id=scp|org" doc:"the organization or a scope below it: all objects of members that are shared into it"`
	Steps
}

// Adopt gives objects that belong to no organization to one. Each object needs the consent of its
// owner: their call, or, for the owners of the organization, that they share it into the organization
// for writing, as a member that has accepted. Objects of other principals are never taken.
var Adopt = op.NewCommand(Ops, op.Spec[AdoptInput, op.Page[ObjectOutcome]]{
	Name:    "adopt",
	Since:   feature.OrgObjects,
	Summary: "Give existing objects to an organization permanently.",
	Doc: "Members can give objects that they own. With scope_id, owners of the organization can take over the objects that accepted members have shared " +
		"into a scope with the level write or admin, in steps: repeat the call with next_cursor until has_more is false; the command line does so itself. An object keeps its " +
		"owner, but stays with the organization if the owner leaves. Objects that are also shared outside the organization, or belong to " +
		"principals outside it, are listed with the reason and not changed. So are objects that a contract or a plugin would refuse as new ones, unless you own the organization.",
	Route:  "POST /v1/orgs/{id}/adopt",
	Access: op.May(actionTransfer, op.Read, func(in AdoptInput) op.Target { return op.Scope(in.ID) }),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen, fault.InvalidCursor, fault.ValidationFailed, fault.ImportedObject,
		fault.AlreadyExists, fault.PreconditionFailed, fault.HookFailed,
	},
	Example:  AdoptInput{ID: sample.Org, ObjectIDs: []urn.ID{sample.Object}},
	Result:   op.NewPage([]ObjectOutcome{{ObjectID: sample.Object, Changed: true}}, ""),
	Undo:     op.Final("the organization of an object never changes"),
	Explain:  explainOutcomes,
	Validate: func(in *AdoptInput) *fault.Fault { return in.validate() },
	Options:  []op.Option{op.WithTested(testedByAdoption)},
}, func(tx *op.Tx, in AdoptInput) (op.Page[ObjectOutcome], error) {
	none := op.Page[ObjectOutcome]{}
	h, ok := find(tx, in.ID)
	if !ok {
		return none, op.NotFound()
	}

	if f := h.CheckOpen(tx); f != nil {
		return none, f
	}

	a := &adoption{tx: tx, org: h}
	if in.ScopeID != "" {
		return a.shared(in)
	}

	out := make([]ObjectOutcome, len(in.ObjectIDs))
	for i, id := range in.ObjectIDs {
		changed, err := a.own(id)
		if err == nil {
			out[i] = ObjectOutcome{ObjectID: id, Changed: changed}
		} else if out[i], err = a.listRefused(id, err); err != nil {
			return none, op.AtItem(err, "object_ids", i)
		}
	}

	return op.NewPage(out, ""), nil
})

func (in *AdoptInput) validate() *fault.Fault {
	if (len(in.ObjectIDs) == 0) == (in.ScopeID == "") {
		return fault.InvalidInput("/object_ids", "one-of", "specify either object_ids or scope_id, but not both")
	}
	if in.Cursor != "" && !urn.IsValid(urn.ID(in.Cursor), urn.PrefixObject) {
		return fault.New(fault.InvalidCursor, "the cursor does not belong to this command; start again without a cursor")
	}
	return nil
}

// adoption is one call of Adopt. read counts the rows that it reads, up to maxRead.
type adoption struct {
	tx   *op.Tx
	org  *tenancy.Header
	read int
}

// own gives an object of the caller to the organization, and reports whether it belonged to none.
func (a *adoption) own(id urn.ID) (changed bool, err error) {
	v := a.tx.View()
	object, ok := objects.Find(v, id)
	if changed = ok && object.OrgID == ""; changed {
		v.Trace.OrgID = "" // the header would hide every object that can be adopted
	}
	if ok && object.HomeID != "" { // it keeps the organization of its environment
		return false, v.RequireLevel("read", op.Read, op.Object(id))
	}
	if err := v.RequireLevel(actionTransfer, op.Own, op.Object(id)); err != nil {
		return false, err
	}
	if !ok {
		return false, op.NotFound()
	}
	return changed, a.adopt(object)
}

// listRefused returns the outcome for an object that a contract or a plugin has refused. It returns any other error.
func (a *adoption) listRefused(id urn.ID, err error) (ObjectOutcome, error) {
	f, ok := fault.Of(err)
	if !ok || !new(op.ItemErrorOf(f)).IsVerdict() {
		return ObjectOutcome{}, err
	}
	if d, ok := errors.AsType[*op.AccessDenied](err); ok {
		r := op.DeniedRecord(d.Action, "", d.Target, &d.Decision)
		r.Metadata = append(r.Metadata, d.Metadata...)
		a.tx.Record(r)
	}
	return ObjectOutcome{ObjectID: id, Reason: f.Detail, Code: string(f.Code), HookReason: op.HookReason(err)}, nil
}

func explainOutcomes(page *op.Page[ObjectOutcome]) {
	for i := range page.Items {
		page.Items[i].explain()
	}
}

// explain completes the reason on the node that replies.
func (o *ObjectOutcome) explain() {
	if o.Code == "" {
		o.Reason = fault.Explain(o.Reason)
	}
	if o.HookReason != nil {
		f := fault.New(fault.HookRefused, "%s", o.Reason)
		*o.HookReason = op.Sealed(f.SetReason(string(*o.HookReason)))
		o.Reason = f.Detail
	}
}

// AdoptsAsOwner reports whether a change is an adoption by an owner of the organization, or by a host. They can remove its contracts and
// plugins anyway, and must be able to take over the objects that exist.
func AdoptsAsOwner(tx *op.Tx, c *objects.Mutation) bool {
	return c.Path == change.Adoption && tx.Decide(actionTransfer, op.Own, op.Scope(c.After.OrgID)).Allowed
}

// shared gives the objects that are shared into a scope to the organization.
func (a *adoption) shared(in AdoptInput) (op.Page[ObjectOutcome], error) {
	none := op.Page[ObjectOutcome]{}
	if err := a.tx.RequireLevel(actionTransfer, op.Own, op.Scope(in.ID)); err != nil {
		return none, err
	}

	if err := a.tx.RequireLevel("list", op.Read, op.Scope(in.ScopeID)); err != nil {
		return none, err
	}

	if in.ID != orgOf(a.tx, in.ScopeID) {
		return none, fault.New(fault.OrgMismatch, "the scope does not belong to this organization").With("scope_id", string(in.ScopeID))
	}

	var out []ObjectOutcome
	var last urn.ID
	for p := range tenancy.Shown(a.tx, in.ScopeID, urn.ID(in.Cursor)) {
		state.Charge(a.tx, 2*state.RecordWork)
		a.read++
		if object, ok := objects.Find(a.tx, p.ObjectID); ok && p.Live() && object.OrgID == "" {
			err := a.take(object, p)
			if a.read > maxRead && last != "" { // the next call checks it again
				return op.NewPage(out, op.Cursor(last)), nil
			}
			out = addOutcome(out, object.ID, err)
		}

		large := feature.WorkBudget.Enabled(a.tx) && a.tx.Work() > state.Budget/2 // unique constraints parse the content
		if len(out) == in.size() || a.read >= maxRead || large {
			return op.NewPage(out, op.Cursor(p.ObjectID)), nil
		}

		last = p.ObjectID
	}

	return op.NewPage(out, ""), nil
}

// take is adopt for an object of another principal, whose consent is the share.
func (a *adoption) take(object *objects.Header, p *tenancy.Projection) error {
	at := a.tx.Time()
	if object.OwnerID != a.tx.Caller.ID && feature.Offers.Enabled(a.tx) &&
		tenancy.Belongs(a.tx, a.org, object.OwnerID, at) {
		if !tenancy.Joined(a.tx, a.org.ID, object.OwnerID, at) {
			return fault.New(fault.PermissionDenied, "the owner of the object has not accepted the membership in the organization")
		}
		if p.Moderated {
			return fault.New(fault.PermissionDenied, "the object is shared by the public right to share; only its owner can adopt it")
		}
		if p.Level < op.Write {
			return fault.New(fault.PermissionDenied, "the object is shared for reading only; its owner can adopt it, or share it with the level write")
		}
	}
	return a.adopt(object)
}

// adopt gives an object to the organization. If it belongs to the organization already, nothing
// changes.
func (a *adoption) adopt(object *objects.Header) error {
	switch {
	case object.OrgID == a.org.ID:
		return nil
	case object.OrgID != "":
		return fault.New(fault.OrgMismatch, "the object belongs to another organization, which never changes")
	case !tenancy.Belongs(a.tx, a.org, object.OwnerID, a.tx.Time()):
		return fault.New(fault.OrgMismatch, "the owner of the object is not an active member of the organization")
	}
	if f := a.checkShares(object.ID); f != nil {
		return f
	}
	if err := a.tx.CheckRules(actionTransfer, op.Object(object.ID)); err != nil {
		return err
	}
	return object.SetOrg(a.tx, a.org.ID)
}

// checkShares returns an error if an object is shared into a scope outside the organization, whose
// members would lose their access.
func (a *adoption) checkShares(object urn.ID) *fault.Fault {
	for p := range tenancy.Shares(a.tx, object).Each {
		state.Charge(a.tx, 3*state.RecordWork)
		scope, ok := tenancy.Find(a.tx, p.ScopeID)
		a.read++
		switch {
		case a.read > maxRead:
			return fault.New(fault.LimitExceeded, "the objects are shared into too many scopes to check them in one call; send fewer").With("max_shares", int64(maxRead))
		case p.Live() && ok && !scope.Archived && orgOf(a.tx, p.ScopeID) != a.org.ID:
			return fault.New(fault.OrgMismatch, "the object is also shared into a scope outside the organization; its owner has to end that share first")
		}
	}
	return nil
}

func orgOf(v state.View, scope urn.ID) urn.ID {
	org, _ := tenancy.OrgOf(v, scope)
	return org
}

// testedByAdoption returns the objects that were not adopted, perhaps because of a contract or a unique value.
func testedByAdoption(in AdoptInput, out op.Page[ObjectOutcome]) (tested []op.Target) {
	for _, item := range out.Items {
		if in.ScopeID != "" && !item.Changed {
			tested = append(tested, op.Object(item.ObjectID))
		}
	}

	return tested
}
