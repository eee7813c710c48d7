package erasure

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// wait is how long users can cancel their own request.
const wait = 7 * state.Day

// CreateInput names the subject of an erasure.
type CreateInput struct {
	SubjectID  urn.ID               `json:"subject_id" op:"required,compared=principal,min=1,max=128" doc:"ID of the principal or of the revoked organization"`
	Reason     string               `json:"reason" op:"required,min=1,max=1024" doc:"for example a ticket number; an administrator's reason is kept permanently, so it must not contain personal data"`
	Successors []identity.Successor `json:"successors,omitempty" op:"max=100" doc:"new owners for the organizations and the shared scopes whose only owner the subject is"`
	DryRun     bool                 `json:"dry_run,omitempty" doc:"only count what would be erased, and list what needs a successor"`
	Preview    *Preview             `json:"preview,omitempty" op:"prepared" doc:"the counts of a dry run"`
	HeldScopes *uint64              `json:"held_scopes,omitempty" op:"prepared,schema=2,since=12" doc:"in a dry run: the number of private scopes that holds protect"`
	Cascades   *bool                `json:"cascades,omitempty" op:"prepared,schema=3,since=12" doc:"in a dry run: whether objects of others would be deleted"`
}

// Destroys implements op.Destructive.
func (CreateInput) Destroys(string) bool { return true }

// isSelf reports whether the caller is the user with an ID, and its credential is not restricted to an organization.
func isSelf(v *op.View, id urn.ID) bool {
	return v.Caller.ID == id && v.Caller.Kind == identity.KindUser && v.Caller.OrgID == ""
}

// A dry run reads about this many rows, for a user and for an administrator.
const (
	previewOwn   = 100_000
	previewAdmin = 2_000_000
)

// Create requests an erasure.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Erasure]{
	Name:    "create",
	Since:   feature.Erasures,
	Schema:  3,
	Summary: "Permanently erase the data of a principal or of a revoked organization.",
	Doc: "A user's own request waits for 7 days, in which it can be cancelled. Objects of an organization are not erased with a member. " +
		"It requires sealed content, and a recent login if you use a session. A repeated request returns the first one. If that has not " +
		"begun, an administrator's request starts it at once, and adds its successors.",
	Route:  "POST /v1/erasures",
	Status: 201,
	Access: op.Or(op.Holding("create", op.Administer), "users for themselves", func(v *op.View, in CreateInput) *op.Decision {
		if !isSelf(v, in.SubjectID) {
			return nil
		}
		return &op.Decision{Allowed: true, Visible: true, Level: op.Own}
	}),
	Faults: []fault.Code{
		fault.NotFound, fault.StepUpRequired, fault.InvalidTransition, fault.PreconditionFailed, fault.SoleOwner, fault.MembershipNotActive,
		fault.PrincipalInactive,
	},
	Example: CreateInput{SubjectID: example.SubjectID, Reason: example.Reason},
	Result:  example,
	Undo:    final,
	Cost:    10,
	Alone:   true,
	Explain: (*Erasure).explain,
	Prepare: func(env op.Env, in *CreateInput) (string, error) {
		if !in.DryRun {
			return "", nil
		}
		return "", env.Look(func(v *op.View) {
			if v.Caller.Holds(op.Administer) {
				in.preview(v, previewAdmin)
			} else if isSelf(v, in.SubjectID) && v.Caller.OnBehalfOf() == "" {
				in.preview(v, previewOwn)
			}
		})
	},
	Frozen: op.ByOperator,
}, create)

func create(tx *op.Tx, in CreateInput) (none Erasure, _ error) {
	if err := session.StepUp(tx); err != nil {
		return none, err
	}
	if f := objects.RequireSealed(tx); f != nil {
		return none, f
	}
	if !exists(tx, in.SubjectID) {
		return none, op.NotFound()
	}
	successors, f := tenancy.ParseSuccessors(tx, in.Successors)
	if f != nil {
		return none, f
	}
	in.Successors = successors
	e := newRow(tx, &in)
	earlier, repeated := bySubject.Find(tx, string(in.SubjectID))
	if repeated && earlier.Status != Cancelled && !earlier.Absent {
		switch {
		case e.continues(tx, earlier):
			e.takeOver(tx, earlier)
		case !in.DryRun:
			return earlier.repeat(tx, e)
		}
	}
	if f := tenancy.CheckSuccessors(tx, in.SubjectID, in.Successors); f != nil {
		return none, f
	}
	missing, err := e.check(tx, in.DryRun)
	if err != nil {
		return none, err
	}
	if in.DryRun {
		return e.showDryRun(tx, &in, missing)
	}
	if urn.ContainsToken([]byte(in.Reason)) {
		return none, fault.Invalid("/reason", "must not contain a token or an API key")
	}
	if e.ID != "" {
		rows.Put(tx.Tx, e)
		if earlier.Step == StepWait {
			earlier.record(tx, "erasure_"+StepWait)
		} else {
			e.record(tx, "update")
		}
		return e.show(tx.View()), nil
	}
	if repeated {
		rows.Delete(tx.Tx, rows.Key(earlier.ID))
	}
	e.ID = tx.NewID(prefix)
	rows.Insert(tx.Tx, e)
	e.record(tx, "create")
	if e.Step == StepWait {
		mail.Notify(tx, e.SubjectID, mail.Erasure, e.ID)
	}
	return e.show(tx.View()), nil
}

// newRow returns the erasure that a request asks for, without an ID.
func newRow(tx *op.Tx, in *CreateInput) *Row {
	e := &Row{
		SubjectID: in.SubjectID, Status: Running, Step: StepArchive, Reason: in.Reason, Successors: in.Successors,
		RequestedBy: tx.Caller.ID, CreatedAt: tx.Time(), StartsAt: tx.Time(),
	}
	if e.isOwnRequest() {
		e.Step, e.StartsAt = StepWait, tx.Time()+wait
	}
	return e
}

// continues reports whether a request changes an earlier erasure that has not begun. An administrator's request does so if the
// earlier one is the user's own, or if it adds successors.
func (e *Row) continues(tx *op.Tx, earlier *Row) bool {
	if !feature.ScopeErasure.Enabled(tx) || e.isOwnRequest() || earlier.begun() || earlier.Restored {
		return false
	}
	return earlier.isOwnRequest() || len(e.Successors) > 0
}

// takeOver gives a request the ID of an earlier erasure, and the successors in it that still apply and are not replaced.
func (e *Row) takeOver(tx *op.Tx, earlier *Row) {
	e.ID, e.CreatedAt = earlier.ID, earlier.CreatedAt
	inherited := slices.DeleteFunc(earlier.succession(tx, tx.Time()).named, func(old identity.Successor) bool {
		return slices.ContainsFunc(e.Successors, func(s identity.Successor) bool { return s.OrgID == old.OrgID })
	})
	e.Successors = slices.Concat(inherited[:min(len(inherited), maxSuccessors-len(e.Successors))], e.Successors)
}

// repeat answers a request for an erasure that exists already.
func (e *Row) repeat(tx *op.Tx, request *Row) (Erasure, error) {
	if e.Restored && e.begun() && !request.isOwnRequest() {
		if err := e.replaceLostOwners(tx, request.Successors); err != nil {
			return Erasure{}, err
		}
	}
	return e.show(tx.View()), nil
}

func (e *Row) showDryRun(tx *op.Tx, in *CreateInput, missing []urn.ID) (Erasure, error) {
	p := in.Preview
	if p == nil {
		return Erasure{}, op.OutdatedBasis()
	}
	e.ID, e.Counts, e.HeldObjects = "", p.Counts, p.Held
	e.HeldScopes = optional.Or(in.HeldScopes, 0)
	out := e.show(tx.View())
	out.DryRun, out.Incomplete, out.Cascades, out.NeedsSuccessor = true, p.Incomplete, optional.Or(in.Cascades, false), missing
	return out, nil
}

func exists(v state.View, subject urn.ID) (found bool) {
	if isOrg(subject) {
		h, ok := tenancy.Find(v, subject)
		return ok && h.ID == subject
	}
	_, found = identity.Find(v, subject)
	return found
}
