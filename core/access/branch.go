package access

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// entityBranch is the target of the decision whether a principal can make calls in a branch. Its ID is the scope.
const entityBranch = "branch"

var (
	noBranch = fault.Reason("branch-unavailable",
		"the branch of this call has ended, or you have no access to its objects; check the header Weir-Environment, or the environment of the agent")
	notInBranch = fault.Reason("branch-command",
		"a call in a branch can only create, change, delete and restore objects, and roll that back; make this call outside of the branch, "+
			"or name the scope_id of a new object when you create it")
	partlyRead = fault.Reason("branch-redacted",
		"a redaction rule hides fields of the object from you, and only a caller that reads all of it can write its draft; ask the author of the rule")
	otherOrg = fault.Reason("branch-other-organization", "the object and the branch must belong to the same organization, or both to none; use another branch")
)

// DecideInBranch implements op.Wiring.DecideInBranch.
func DecideInBranch(v *op.View, isCommand bool, use op.BranchUse, target op.Target) *op.Decision {
	home := objects.HomeOf(v.Branch())
	switch {
	case !v.Decide("read", op.Read, op.Target{Entity: entityBranch, ID: home}).Allowed:
		return &op.Decision{Refusal: fault.New(fault.NotFound, "%s", noBranch)}
	case !isCommand:
		return nil
	case use == op.NotInBranches:
		return &op.Decision{Visible: true, Refusal: fault.New(fault.PermissionDenied, "%s", notInBranch)}
	case target.Entity != op.EntityObject || target.ID == "":
		return nil
	}
	h, ok := objects.Find(v.Now, target.ID)
	if ok && h.HomeID == home {
		return nil
	}
	// Reading is enough to propose a change. CheckDraft has the other conditions.
	d := v.Decide("read", op.Read, target)
	if !d.Allowed {
		return &d
	}
	f := h.CheckDraftable()
	if f == nil && use != op.Drafts {
		f = objects.FilesOutsideError()
	}
	d.Allowed, d.Refusal = f == nil, f
	return &d
}

// decideBranch allows a principal whose role lets it read the objects of a branch. Rules apply to the calls that it makes there.
func (j *evaluator) decideBranch(r *op.Request) op.Decision {
	scope, ok := tenancy.Find(j.view, r.Target.ID)
	if !ok || scope.Kind != tenancy.KindEnvironment || !inOrg(j.view, op.Scope(scope.ID), r.OrgID) {
		return op.Decision{}
	}
	why := homeReasons(j.view, *r, &objects.Header{HomeID: scope.ID, OrgID: scope.ParentID})
	level := highest(why)
	return op.Decision{Allowed: level >= op.Read, Visible: level >= op.Read, Level: level}
}

// draftReasons returns the reasons for access to a draft: the roles in its branch, if the principal reads the original. The history of
// an ended draft stays readable.
func draftReasons(v state.View, r op.Request, draft *objects.Header) []op.Reason {
	read := r
	read.Action, read.Need, read.Target, read.Environment = "read", op.Read, op.Object(draft.OriginalID), draft.EnvironmentID()
	read.Brief, read.Explain, read.Effect = true, false, false
	if r.Need > op.Read {
		read.PublicIn = ""
	}
	state.Charge(v, decisionWork)
	if objects.HasHome(v, draft.OriginalID) || !decide(v, read).Allowed { // a rollback can return the original to an environment
		return nil
	}
	if r.Action == "read" {
		active := *draft
		active.Lifecycle, draft = objects.Active, &active
	}
	return homeReasons(v, r, draft)
}

// IsNotDraft is the objects.Check.Unless of CheckDraft.
func IsNotDraft(_ *op.Tx, c *objects.Mutation) bool { return !c.After.IsDraft() }

// CheckDraft returns an error unless the caller may propose a change: it writes in the branch, reads the original,
// and no rule would deny it that change of the original.
func CheckDraft(tx *op.Tx, c *objects.Mutation) error {
	draft, v := c.After, tx.View()
	original, _ := objects.Find(tx, draft.OriginalID)
	scope, _ := tenancy.Find(tx, draft.HomeID)
	principal, _ := identity.Find(tx, tx.Caller.ID)
	state.Charge(tx, 2*decisionWork)
	if err := v.RequireLevel("read", op.Read, op.Object(original.ID)); err != nil {
		return err
	}

	if original.OrgID != scope.ParentID {
		return fault.New(fault.OrgMismatch, "%s", otherOrg)
	}

	if f := cmp.Or(scope.CheckWritable(), tenancy.CheckAllWritable(tx, scope.ParentID)); f != nil {
		return f
	}

	j := newEvaluator(tx, principal, tx.Caller.AgentOf(principal.ID), tx.Time(), draft.EnvironmentID())
	r := op.Request{
		Principal: principal.ID, Agent: j.agent, Action: "update", Need: op.Write, Time: j.at, Environment: j.environment,
		Brief: true, Blocks: true, Effect: c.Path != change.Request,
	}

	if draft.Deletes && !c.Before.Deletes {
		r.Action = "delete"
	}

	if err := j.requireInBranch(r, draft); err != nil {
		return err
	}

	if err := j.requireOnOriginal(r, original); err != nil {
		return err
	}

	if feature.DraftUpdates.Enabled(tx) { // each write refuses hidden paths itself, as for the original
		return nil
	}

	if mask := v.MaskFor(r.Action, c.Before.ID); mask != nil { // the original, until the draft is stored
		f := fault.New(fault.PermissionDenied, "%s", partlyRead).With("redacted", mask.Paths())
		return &op.AccessDenied{Fault: f, Action: r.Action, Target: op.Object(original.ID), Decision: op.Decision{Visible: true}}
	}

	return nil
}

// requireInBranch returns an error unless the principal has the level write on a draft, which may not be stored yet.
func (j *evaluator) requireInBranch(r op.Request, draft *objects.Header) error {
	r.Target = op.Target{Entity: op.EntityObject, Type: draft.Type, HomeID: draft.HomeID}
	d := j.decide(&r, homeReasons(j.view, r, &objects.Header{HomeID: draft.HomeID, OrgID: draft.OrgID}))
	if d.Allowed {
		return nil
	}
	d.Visible = true
	if d.DeniedBy == "" && !d.Offered {
		d.Refusal = fault.New(fault.PermissionDenied, "%s", readsBranch).With("required_level", op.Write.String())
	}
	return &op.AccessDenied{Fault: d.Fault(r.Need), Action: r.Action, Target: op.Scope(draft.HomeID), Decision: d}
}

var readsBranch = fault.Reason("branch-read-only", "you can read this branch, but not propose changes in it; ask one of its administrators for the role editor")

// requireOnOriginal applies the rules to the change of an original. They deny it if they close the last way to the level that the change
// needs, or to the highest level of the principal if that is lower.
func (j *evaluator) requireOnOriginal(r op.Request, original *objects.Header) error {
	r.Target = op.Object(original.ID)
	r.Need = (&Question{Action: r.Action, ObjectID: original.ID}).need()
	why := j.reasons(r)
	if needsAccepted(j.view, &r) {
		why = j.withoutOffered(why, r.Target)
		if highest(why) == op.None {
			return op.OnlyOffered(r.Action, r.Target)
		}
	}
	r.Need = min(r.Need, highest(why))
	d := j.decide(&r, why)
	if d.Allowed {
		return nil
	}
	d.Visible = true
	return &op.AccessDenied{Fault: d.Fault(op.None), Action: r.Action, Target: r.Target, Decision: d}
}

// draftProtections returns the protections for an update of a draft, which come from its original and its branch.
func (j *evaluator) draftProtections(r op.Request, draft *objects.Header) protections {
	original, _ := objects.Find(j.view, draft.OriginalID)
	j.environment, r.Target, r.Brief = draft.EnvironmentID(), op.Object(original.ID), true
	r.Need = max(op.Read, min(r.Need, highest(j.reasons(r))))
	return j.protectionsIn(r, original, draft.HomeID)
}

// addBranch adds the new objects of the branch that the query is in.
func (s *selection) addBranch() {
	home := s.query.BranchID
	held := s.subject.Held(s.view, home)
	for _, scope := range reachableScopes(s.view, s.query.Time, false, held).readable(held, home).scopes {
		s.addIn(home, objects.OwnedPrefix(home, ""), objects.Source{Tenant: scope.tenant}, scope.ways)
	}
}

// yieldDrafts yields the open drafts in the environment of the query, if it lists them.
func (s *selection) yieldDrafts(yield func(urn.ID) bool) {
	if s.query.HomeID == "" || !s.query.Drafts || s.reached == nil {
		return
	}
	for d := range objects.OpenDrafts(s.view, s.query.HomeID, "") {
		if !yield(d.ID) {
			return
		}
	}
}

// addDrafts adds the drafts in the environment of the query.
func (w *objectIterator) addDrafts() {
	g := w.query
	g.Principal, g.OrgID = objects.DraftHolder(g.HomeID), ""
	for _, g.Type = range w.types {
		for _, rows := range objects.Owned(w.view, g) {
			w.add(&source{rows: rows})
		}
	}
}

// decideListed decides whether a list has a draft.
func (w *reader) decideListed(draft *objects.Header) op.Decision {
	if !w.query.Drafts || draft.HomeID != w.query.HomeID || draft.Lifecycle != objects.Active || !w.selects(draft.OrgID) || w.query.Owned && !w.owns(draft) {
		return op.Decision{}
	}
	return Authorizer{}.Decide(w.view, w.request(op.Object(draft.ID)))
}
