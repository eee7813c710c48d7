package temporal

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Selection contains the audit entries of a request or an actor that one call rolls back. The node
// that receives the call finds them with its index, because applying the log must not search the
// audit trail. The command checks them again.
type Selection struct {
	Sequences  []uint64 `json:"sequences" doc:"the sequence numbers of the entries, newest first"`
	NextCursor string   `json:"next_cursor,omitempty" doc:"cursor for the next changes"`
	Remaining  uint64   `json:"remaining,omitempty" doc:"the number of entries that are left"`
}

// Limits of one call that rolls back the changes of a request or an actor.
const (
	// maxSelected is the number of selected entries that a call reads, and maxPages limits the pages
	// of the audit trail, which also contain other entries. Entries about one entity are rolled back
	// together, unless there are more others than this in between.
	maxSelected = 10_000
	maxPages    = 50
	// maxContent limits the restored content in bytes, so that the call fits into one log entry.
	maxContent = 2 << 20
	// maxReversals limits the earlier rollbacks that the call reads, so that it fits into the budget of work.
	maxReversals = 1000
)

// selects reports whether the input selects the changes of a request, an actor or a scope.
func (in *CreateInput) selects() bool {
	return in.RequestID != "" || in.ActorID != "" || in.selectsScope()
}

// selectsScope reports whether the input selects all changes of the objects in a scope or an organization.
func (in *CreateInput) selectsScope() bool {
	return in.ScopeID != "" && in.Since != 0 && in.RequestID == "" && in.ActorID == "" && in.EntryID == "" &&
		in.Target == ""
}

// isStep reports whether the call is one of several that roll back a selection.
func (in *CreateInput) isStep() bool {
	return in.Cursor != "" || in.Selected != nil && in.Selected.NextCursor != ""
}

// prepare finds the audit entries that the call selects.
func (in *CreateInput) prepare(env op.Env) error {
	return op.Inspect(env, func(v *op.View) (err error) {
		if in.selectsScope() && !feature.FieldUndo.Enabled(v) {
			return fault.InvalidInput("/scope_id", "one-of", "scope_id needs request_id or actor_id below feature level 13")
		}

		if len(in.Ranges) > maxEntries && !feature.FieldUndo.Enabled(v) { // other nodes may refuse the entry
			return fault.InvalidInput("/ranges", "max", "must have at most 500 items below feature level 13")
		}

		if in.Target != "" {
			return nil
		}

		if in.Mode == Fields && in.selects() {
			in.Commands = &SelectedCommands{}
		}

		if in.AllData {
			return in.prepareAllData(v)
		}
		if in.selects() {
			in.Selected, err = request{CreateInput: *in}.find(v)
		}
		if in.Mode != Fields {
			in.OwnChanges = in.findOwnChanges(v)
		}
		return err
	})
}

// request is the input of a rollback, or of the restore of an environment.
type request struct {
	CreateInput
	// restores is the revision to which the objects with the home ScopeID return; 0 for other rollbacks.
	restores uint64
}

// selects reports whether the receiving node selects the entries.
func (in *request) selects() bool { return in.CreateInput.selects() || in.restores != 0 }

// base returns the revision that the rollback of an entry restores. A restore has only one, so that an object gets one
// version even if its changes are in several steps.
func (in *request) base(e *chain.Entry) uint64 { return cmp.Or(in.restores, e.Revision-1) }

// find returns the entries that the next step rolls back.
func (in request) find(v *op.View) (*Selection, error) {
	next, left, f := cutReferrers(in.Cursor)
	if f != nil {
		return nil, f
	}

	at, f := parsePosition(next)
	if f != nil {
		return nil, f
	}

	if left.root != 0 && !feature.ObjectReferences.Enabled(v) {
		return nil, foreignCursor()
	}

	s := newSelector(v, &in)
	// The result must not reveal what is shared into a scope that the caller cannot see.
	if scope, f := find(v.Catalog, op.EntityScope, string(in.ScopeID)); in.ScopeID != "" && (f != nil || !s.mayRead(scope)) {
		return s.next(at), nil
	}

	if left.root != 0 {
		return &Selection{Sequences: s.findRoots(left), NextCursor: next}, nil
	}

	if in.Mode == Fields {
		return s.nextCommands(at), nil
	}

	s.walk(at.before, func(e *chain.Entry) bool {
		s.add(e)
		return s.count < in.lookahead()
	})

	return s.next(at), nil
}

// position is the position between two calls. The next call continues with the entities whose newest
// selected entry is up to upto, among the entries before before.
type position struct{ before, upto uint64 }

func (p position) String() string { return fmt.Sprintf("%d-%d", p.before, p.upto) }

func parsePosition(cursor string) (p position, f *fault.Fault) {
	if cursor == "" {
		return position{upto: newestEntry}, nil
	}
	_, err := fmt.Sscanf(cursor, "%d-%d", &p.before, &p.upto)
	if err != nil || p.String() != cursor || p.before == 0 || p.before > newestEntry || p.upto >= p.before {
		return p, foreignCursor()
	}
	return p, nil
}

func foreignCursor() *fault.Fault {
	return fault.New(fault.InvalidCursor, "the cursor is not from a rollback; start again without a cursor")
}

// selector finds the selected audit entries.
type selector struct {
	view    *op.View
	in      *request
	visible func(e *chain.Entry) bool
	// readable caches whether the caller may see the history of an entity.
	readable map[target]bool
	// found are the selected changes by entity, ordered by their newest entry. newest contains the
	// element of found that further entries about an entity belong to.
	found  []*changes
	newest map[target]*changes
	count  int
	// rest is the last entry that was read; 0 if no others are left.
	rest uint64
	// seenRoots caches whether the caller sees the audit entry that has started a cascade.
	seenRoots map[urn.ID]bool
}

func newSelector(v *op.View, in *request) *selector {
	return &selector{
		view: v, in: in, visible: audit.Visible(v),
		readable: map[target]bool{}, newest: map[target]*changes{}, seenRoots: map[urn.ID]bool{},
	}
}

// changes are the selected entries about one entity, newest first.
type changes struct {
	target
	sequences []uint64
	// base is the revision before the oldest entry.
	base uint64
	// hasCascade reports whether one of the entries has started a cascade.
	hasCascade bool
	// merge is the revision of the merge that the newest entry is a part of; 0 if there is none. isFollower reports whether it is a follower.
	merge      uint64
	isFollower bool
}

// walk visits the entries of the request, the actor or the environment before a sequence, until visit returns false. 0 starts at the newest one.
func (s *selector) walk(before uint64, visit func(e *chain.Entry) (on bool)) {
	f := s.filter()
	s.rest = before
	on := true
	for more, pages := true, 0; more && on && pages < maxPages; pages++ {
		s.rest, more = audit.Walk(s.view, f, s.rest, true, func(e *chain.Entry) bool {
			on = visit(e)
			return on
		})
	}
}

// filter returns the conditions of the selection that the index can test.
func (s *selector) filter() audit.Filter {
	f := audit.Filter{
		RequestID: s.in.RequestID, ActorID: s.in.ActorID, Outcome: chain.OK, Since: s.in.Since, Until: s.in.Until,
	}
	if s.in.selectsScope() {
		f.Entity = op.EntityObject
	}

	if s.in.restores != 0 {
		f.ScopeID = s.in.ScopeID
		f.Entity = op.EntityObject
		f.Since = audit.TimeAt(s.view.Now, s.in.restores)
	}

	return f
}

// sees reports whether an entry exists for the caller of a rollback.
func (s *selector) sees(e *chain.Entry) bool {
	if s.visible(e) {
		return true
	}
	t, f := find(s.view.Catalog, e.Entity, string(e.TargetID))
	return f == nil && (s.mayRead(t) || s.in.RequestID != "" && partOf(e) != "" && t.asOrgOwner(s.view).Visible)
}

// matches reports whether an entry is selected, and the caller may see it.
func (s *selector) matches(e *chain.Entry) bool {
	return s.in.selected(s.view, e) && isChange(s.view.Catalog, e) && !s.followsRoot(e) && s.inScope(e) && s.sees(e)
}

// targetOf returns the entity that a rollback of an entry restores.
func (s *selector) targetOf(e *chain.Entry) target {
	t, f := find(s.view.Catalog, e.Entity, string(e.TargetID))
	if f != nil {
		return target{id: e.ID} // it cannot be rolled back, so it has no other entries
	}

	return t.rollbackTarget(s.view.Now)
}

// add adds an entry if it is selected and the caller may see it.
func (s *selector) add(e *chain.Entry) {
	if !s.matches(e) {
		return
	}

	t := s.targetOf(e)
	c := s.newest[t]
	if c != nil && len(c.sequences) == maxLooked {
		if s.in.DryRun {
			return // the older ones conflict with the newer ones as long as these are in effect
		}
		c = nil
	}
	if c == nil {
		c = &changes{target: t}
		if part := partOf(e); part != "" && s.in.RequestID != "" {
			c.merge, c.isFollower = e.Revision, part == follower
		}
		s.newest[t], s.found = c, append(s.found, c)
	}
	c.sequences, c.base = append(c.sequences, e.Sequence), s.in.base(e)
	c.hasCascade = c.hasCascade || references.HasCascade(s.view.Now, e)
	s.count++
}

func (s *selector) mayRead(t target) bool {
	may, known := s.readable[t]
	if !known {
		v := *s.view
		v.Now = state.ForSingleUse(v.Now)
		if s.in.RequestID == "" && v.OrgID() != op.Personal {
			v.Caller.OrgID = v.OrgID() // like its key, the header of an organization selects nothing cluster-wide
		}
		may = t.maySelect(&v, s.in.ContentOnly)
		s.readable[t] = may
	}
	return may
}

// selected reports whether a change belongs to the environment, request or actor of the input. Rollbacks of the same
// request or actor are not part of it, so that repeating one does not undo it.
func (in *request) selected(v *op.View, e *chain.Entry) bool {
	switch {
	case in.restores != 0:
		return in.inHome(v, e)
	case in.selectsScope():
		// The work in an environment is not a part of the organization's data until it is promoted.
		isLive := e.ScopeID == "" || e.ScopeID == in.ScopeID || e.Action == objects.ActionPromote ||
			partOf(e) == mergedObject

		return e.Entity == op.EntityObject && isLive && fact(e, factPeriod) != in.period()
	case in.RequestID != "":
		return pseudonym.Matches(v.Now, e.RequestID, in.RequestID) && !undoesRequest(v.Now, e, in.RequestID)
	}
	return e.ActorID == in.ActorID && fact(e, factActor) != string(in.ActorID)
}

// Facts in the audit entries of rollbacks that name the selected request or actor.
const (
	FactRequest = audit.FactRequest
	factActor   = "rolled_back_actor_id"
	// factPeriod has the result of CreateInput.period.
	factPeriod = "rolled_back_period"
)

// period identifies a selection by scope. A rollback to another time is a change like any other.
func (in *CreateInput) period() string {
	return fmt.Sprintf("%s-%d-%d", in.ScopeID, in.Since, in.Until)
}

// undoesRequest reports whether an entry belongs to a rollback of a request.
func undoesRequest(v state.View, e *chain.Entry, requestID string) bool {
	return pseudonym.Matches(v, fact(e, FactRequest), requestID)
}

// fact returns an id or name from the metadata of an audit entry.
func fact(e *chain.Entry, name string) string {
	return strings.Trim(string(canon.Peek(e.Metadata, name)), `"`)
}

// numberFact is fact for a number; 0 if the entry lacks it.
func numberFact(e *chain.Entry, name string) uint64 {
	n, _ := strconv.ParseUint(fact(e, name), 10, 64)
	return n
}

// inScope reports whether an entry is about the selected scope, or about an object that was shared
// into it, or one of its files. An organization includes its scopes and objects.
func (s *selector) inScope(e *chain.Entry) bool {
	scope := s.in.ScopeID
	if scope == "" || e.ScopeID == scope {
		return true
	}
	if e.Entity != op.EntityObject || !urn.IsValid(e.TargetID, urn.PrefixObject) {
		return e.ScopeID != "" && s.inOrg(op.Scope(e.ScopeID))
	}
	p, ok := tenancy.Projected(s.view.Now, scope, cmp.Or(urn.ID(fact(e, objects.FactParent)), e.TargetID))
	if ok && (p.Live() || p.RevokedAt.String() >= e.Timestamp) {
		return true
	}

	return s.inOrg(op.Object(e.TargetID)) || s.isGranted(e)
}

// isGranted reports whether a grant gives the object of an entry to the selected scope, or did so just before or
// after that entry.
func (s *selector) isGranted(e *chain.Entry) (granted bool) {
	h := state.OrZero(objects.Find(s.view.Now, cmp.Or(urn.ID(fact(e, objects.FactParent)), e.TargetID)))
	if !grants.HasNamed(s.view.Now, h.Type, s.in.ScopeID) {
		return false
	}

	for _, revision := range [...]uint64{s.view.Now.Revision(), e.Revision, e.Revision - 1} {
		s.view.AtRevision(revision, func(past state.View) { granted = grants.Gives(past, h.ID, s.in.ScopeID) })
		if granted {
			return true
		}
	}

	return false
}

// inOrg reports whether the selected scope is the organization of a target.
func (s *selector) inOrg(t op.Target) bool {
	return s.view.Authorizer.InOrg(s.view.Now, t, s.in.ScopeID)
}

// next returns the changes to roll back in this call.
func (s *selector) next(at position) *Selection {
	left := s.found
	for len(left) > 0 && left[0].sequences[0] > at.upto {
		left = left[1:]
	}
	all := left
	out, content, reversals, keys := &Selection{Sequences: []uint64{}}, 0, 0, 0
	hasRoot := false
	var first uint64 // the merge that the call begins with
	for entities := 0; len(left) > 0; left = left[1:] {
		c := left[0]
		if c.isFollower && len(out.Sequences)+len(c.sequences) <= maxLooked { // the command takes as many as it has room for
			out.Sequences = append(out.Sequences, c.sequences...)
			continue
		}
		if entities == maxEntries {
			break
		}
		if s.in.restores != 0 && s.in.restored(s.view, c.target) {
			continue
		}
		if hasRoot && s.isCascaded(c) { // its earlier changes can be undone only once this call has restored it
			break
		}

		hasRoot = hasRoot || c.hasCascade
		content += s.size(c)
		reversals += s.reversals(c)
		keys += s.referenceKeys(c) + grants.Keys(s.view.Now, c.id)
		isFull := content > maxContent || reversals > maxReversals || keys > maxReferenceKeys
		if entities == 0 || c.merge != 0 && c.merge == first { // the limits of a merge leave room for its rollback
			isFull = false
		}
		if n := len(out.Sequences); n > 0 && (n+len(c.sequences) > maxLooked || isFull) {
			break
		}
		if entities == 0 {
			first = c.merge
		}
		out.Sequences, entities = append(out.Sequences, c.sequences...), entities+1
	}
	left = out.keepMergeWhole(all, len(all)-len(left))
	for _, c := range left {
		out.Remaining += uint64(len(c.sequences))
	}
	switch {
	case len(left) > 0 && s.in.restores != 0 && !s.in.DryRun: // the next call skips restored objects, so it need not read their entries again
		at = position{before: left[0].sequences[0] + 1, upto: left[0].sequences[0]}
	case len(left) > 0:
		at = position{before: at.before, upto: left[0].sequences[0]}
		if at.before == 0 {
			at.before = s.found[0].sequences[0] + 1
		}
	case s.rest > 1:
		at = position{before: s.rest, upto: s.rest - 1}
	default:
		return out
	}
	out.NextCursor = at.String()
	return out
}

// sizeOf returns the size of the content of a state, which for an object may be sealed.
func sizeOf(k *op.EntityState) int {
	if c, ok := k.Content.(sized); ok {
		return c.Size()
	}
	return 2 * len(contentOf(k)) // a contract is stored twice: as the newest row and as a version
}

// reversals returns the number of rollbacks that are in effect since the oldest of the changes.
func (s *selector) reversals(c *changes) (n int) {
	if c.entity == nil {
		return 0
	}
	_ = c.eachInEffect(s.view.Now, newestEntry, func(r *reversal) bool { // the command reports too many
		if r.Revision > c.base {
			n++
		}
		return r.Revision > c.base
	})
	return n
}

// size returns the size of the content that a rollback of the changes would restore, or of the
// current one if that is larger: the command compares both.
func (s *selector) size(c *changes) (n int) {
	if c.entity == nil || c.base == 0 {
		return 0
	}
	if c.entity.Name == op.EntityObject && s.view.Mask(c.id) != nil {
		return canon.MaxContent // so that the end of a step does not reveal the size of hidden values
	}
	if now, ok := c.entity.Load(s.view.Now, c.id); ok {
		n = sizeOf(&now)
	}
	s.view.AtRevision(c.base, func(past state.View) {
		if was, existed := c.entity.Load(past, c.id); existed {
			n = max(n, sizeOf(&was))
		}
	})
	return n
}
