package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// CheckGrants stores the access that the data of an object give after a change. A change that gives new access is also
// a projection.
func CheckGrants(tx *op.Tx, c *objects.Mutation) error {
	x, err := grants.Evaluate(tx, c)
	if x == nil {
		return err
	}

	w := &granting{tx: tx, change: c, opened: x.Opened}
	if err := w.assumeHidden(x.Policy); err != nil {
		return err
	}

	if err := w.check(); err != nil {
		return err
	}

	x.Store(tx)

	if err := w.checkPublic(); err != nil {
		return err
	}

	if x.Misplaced && !w.testsHidden {
		return c.WarnOf(tx, notPersonal)
	}

	return nil
}

var notPersonal = fault.Reason("grant-not-personal",
	"a grant to a scope of the model does not apply, since the object belongs to an organization; "+
		"to give it to that scope, create it with the header Weir-Org: none")

// granting checks the new access that one change gives. Until it is stored, decisions show the caller's earlier rights.
type granting struct {
	tx     *op.Tx
	change *objects.Mutation
	opened []grants.Opened
	// testsHidden reports that a declaration reads content which is hidden from the caller.
	testsHidden bool
	// assumed has the names of the declarations that count as opened for that reason.
	assumed []string
}

// writesStored reports whether the caller has sent new content for a stored object.
func (w *granting) writesStored() bool { return w.change.Before != nil && w.change.Written() }

// assumeHidden counts each declaration as opened that depends on hidden content, if the write can change one of its
// paths. A refusal would otherwise confirm a guess about that content.
func (w *granting) assumeHidden(p *grants.Policy) error {
	if !w.writesStored() || w.change.After.HomeID != "" {
		return nil
	}

	v := w.tx.View()
	id := w.change.After.ID
	if !rules.AnyDenies(w.tx) && !rules.Redacts(w.tx) && !v.Caller.AllData && objects.HasReadScope(v, id) {
		return nil // a writer reads all of it
	}

	blind := !objects.MayRead(v, id)
	mask := v.MaskFor("update", id)
	for i := range p.Declarations {
		d := &p.Declarations[i]
		paths := d.Paths()
		if !slices.ContainsFunc(paths, func(path rename.Path) bool { return blind || mask.Affects(path) }) {
			continue
		}

		changed, err := w.change.ChangedPaths(w.tx, slicesx.Map(paths, formatPath), false)
		if err != nil {
			return err
		}

		w.testsHidden = true
		if len(changed) > 0 && (!d.IsToScope() || d.ScopeFor(w.change.After.OrgID) != "") {
			w.assumeOpened(d)
		}
	}

	// The first refusal must not depend on which of them the write really opens.
	slices.SortStableFunc(w.opened, func(a, b grants.Opened) int { return cmp.Compare(a.Name, b.Name) })

	return nil
}

func formatPath(names rename.Path) string {
	return datapath.Data + "." + datapath.Portable.Format(datapath.Of(names...))
}

func (w *granting) assumeOpened(d *grants.Declaration) {
	assumed := grants.Opened{Declaration: d, Unknown: true}
	if d.IsToScope() {
		assumed = grants.Opened{Declaration: d, IDs: []urn.ID{d.ScopeFor(w.change.After.OrgID)}}
	}

	w.opened = append(w.opened, assumed)
	w.assumed = append(w.assumed, d.Name)
}

// check returns an error unless the caller may give the new access.
func (w *granting) check() error {
	if len(w.opened) == 0 {
		return nil
	}

	v := w.tx.View()
	object := op.Object(w.change.After.ID)
	if !v.Caller.Permits(tenancy.Project.Operation) {
		return w.denied(op.Decision{MissingScope: "scope.project"}, nil, &w.opened[0])
	}

	if err := v.CheckEffect("projection", op.Write, object); err != nil {
		return w.onTarget(err)
	}

	for i := range w.opened {
		if o := &w.opened[i]; o.IsToScope() {
			if err := w.checkScope(o); err != nil {
				return err
			}
		}
	}

	if err := w.checkHiddenPaths(); err != nil {
		return err
	}

	if err := w.checkDependents(); err != nil {
		return err
	}

	return w.checkOwnAccess()
}

// checkScope applies the rules of a scope that gets the object, and for the scope of a model its other guards.
func (w *granting) checkScope(o *grants.Opened) error {
	scope := o.IDs[0]
	if w.tx.Caller.Agent != nil && tenancy.PublicOf(w.tx, scope) != nil {
		return w.denied(op.Decision{Published: true}, nil, o)
	}

	if err := w.tx.View().CheckEffect("projection", op.None, op.Scope(scope)); err != nil || o.ScopeID == "" {
		return err
	}

	verdict, err := tenancy.CheckGranted(w.tx, scope, w.change.After)
	w.change.Verdict.Add(verdict)

	return err
}

// checkPublic applies the restrictions of public scopes to the object as it is after the change.
func (w *granting) checkPublic() error {
	if err := tenancy.CheckAgentChange(w.tx, w.change); err != nil || len(w.opened) == 0 {
		return w.onTarget(err)
	}

	for _, o := range w.opened {
		if o.ScopeID == "" {
			continue
		}

		if err := quota.CheckGranted(w.tx, o.ScopeID, w.change.After.Type); err != nil {
			return err
		}
	}

	return tenancy.CheckPublishing(w.tx, w.change.After)
}

// target returns the target for the audit entry of a denial. The ID of a new object is not kept.
func (w *granting) target() op.Target {
	if w.change.Before == nil {
		return op.NewObject(w.change.After.Type)
	}

	return op.Object(w.change.After.ID)
}

// onTarget gives a denial about the object the right target. err can be nil.
func (w *granting) onTarget(err error) error {
	if denied, ok := err.(*op.AccessDenied); ok { //nolint:errorlint // the checks return it unwrapped
		denied.Target = w.target()
	}

	return err
}

// denied returns the denial for a decision, with its own fault unless that is nil.
func (w *granting) denied(d op.Decision, f *fault.Fault, o *grants.Opened) error {
	d.Visible = true
	if f == nil {
		f = d.Fault(op.None)
	}

	if !o.Inherits() && !w.testsHidden { // the name can show which condition the hidden content meets
		f = f.With("grant", o.Name)
	}

	return &op.AccessDenied{Fault: f, Action: "projection", Target: w.target(), Decision: d}
}

var showsHidden = fault.Reason("grant-shows-hidden", "the change can give new access to the object, which would show "+
	"content that is hidden from you; ask a principal that reads all of it")

// checkHiddenPaths returns an error if a new way of access shows a path that is hidden from the caller.
func (w *granting) checkHiddenPaths() error {
	if w.change.Before == nil { // the caller has sent the content
		return nil
	}

	v := w.tx.View()
	h := w.change.After
	if w.writesStored() && !v.Decide("read", op.Read, op.Object(h.ID)).Allowed {
		return w.denied(op.Decision{}, fault.New(fault.PermissionDenied, "%s", showsHidden), &w.opened[0])
	}

	own := v.MaskFor("update", h.ID)
	if own == nil {
		return nil
	}

	for i := range w.opened {
		o := &w.opened[i]
		if slices.ContainsFunc(w.masksOf(o), func(mask *redaction.Mask) bool { return !mask.HidesAllOf(own) }) {
			f := fault.New(fault.PermissionDenied, "%s", showsHidden).With("redacted", own.Paths())
			return w.denied(op.Decision{}, f, o)
		}
	}

	return nil
}

// masksOf returns the masks of the readers that an opened declaration adds.
func (w *granting) masksOf(o *grants.Opened) (masks []*redaction.Mask) {
	switch {
	case o.Inherits():
		return w.masksOfAny(op.Reason{})
	case o.IsToScope():
		return w.masksOfAny(op.Reason{ScopeID: o.IDs[0]})
	}

	unknown := o.Unknown
	for _, id := range o.IDs {
		p, _ := identity.Find(w.tx, id) // the row of the object has only such IDs
		switch {
		case p.Lifecycle != identity.Active || orgCut(w.tx, w.change.After.OrgID, id, w.tx.Time()) != "":
			unknown = true
		case relation.IsGroup(w.tx, id):
			masks = append(masks, w.masksOfAny(op.Reason{GroupID: id})...)
		default:
			masks = append(masks, w.masker(p).mask(w.change.After, []op.Reason{{}}))
		}
	}

	if unknown {
		masks = append(masks, w.maskOfColleague())
	}

	return masks
}

// masksOfAny returns the masks of a way for readers that are not known yet: one of each kind, without a role.
func (w *granting) masksOfAny(way op.Reason) []*redaction.Mask {
	return slicesx.Map([]string{identity.KindUser, "service"}, func(kind string) *redaction.Mask {
		return w.masker(&identity.Principal{ID: op.AnyUser, Kind: kind}).mask(w.change.After, []op.Reason{way})
	})
}

// maskOfColleague returns the mask of a user that has the caller's roles. It stands for an ID that does not count, so
// that the caller gets the same answer as for an ordinary one that does.
func (w *granting) maskOfColleague() *redaction.Mask {
	m := w.masker(&identity.Principal{ID: op.AnyUser, Kind: identity.KindUser})
	if org := w.change.After.OrgID; org != "" {
		caller := &evaluator{view: w.tx, at: w.tx.Time(), principal: &identity.Principal{ID: w.tx.Caller.ID}}
		m.knownRoles = map[urn.ID][]string{org: caller.distinctRoles(org)}
	}

	return m.mask(w.change.After, []op.Reason{{}})
}

func (w *granting) masker(p *identity.Principal) *masker {
	state.Charge(w.tx, decisionWork)

	return &masker{
		evaluator: newEvaluator(w.tx, p, "", w.tx.Time(), ""), redactions: rules.LoadRedactions(w.tx), action: "read",
	}
}
