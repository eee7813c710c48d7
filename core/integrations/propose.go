package integrations

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CheckWrite runs the before-hooks for a stored version. An object that enters counts as a new one.
func CheckWrite(tx *op.Tx, c *objects.Mutation) error {
	p := objects.Proposal{Point: objects.PointWrite, Version: max(c.After.Version, 1) - 1, Effect: c.Effect.String()}
	switch c.Effect {
	case change.Enter:
		p.Version = 0
	case change.Delete: // a rollback to a deleted state with other data
		p.Effect = change.Update.String()
	default:
	}
	return proposeMutation(tx, c, p)
}

// CheckDelete runs the before-hooks for a deletion that is not stored yet.
func CheckDelete(tx *op.Tx, c *objects.Mutation) error {
	return proposeMutation(tx, c, objects.Proposal{Point: objects.PointDelete, Version: c.After.Version, Effect: change.Delete.String()})
}

func proposeMutation(tx *op.Tx, c *objects.Mutation, p objects.Proposal) error {
	p.Header, p.OrgID, p.Mutation = c.After, c.After.OrgID, c
	if c.After.IsDraft() { // hooks see the change as one of the original
		p.Header, _ = objects.Find(tx, c.After.OriginalID)
		p.Version = c.Before.Version
	}
	p.Reverts = c.Path == change.Rollback || c.Effect == change.Restore
	verdict, err := Propose(tx, p)
	c.Verdict.Add(verdict)
	return err
}

// Item is one change in the input of a before-hook.
type Item struct {
	ID       urn.ID  `json:"id,omitempty"`
	Type     string  `json:"type"`
	Data     op.JSON `json:"data,omitempty"`
	Previous op.JSON `json:"previous,omitempty"`
	ScopeID  urn.ID  `json:"scope_id,omitempty"`
	ParentID urn.ID  `json:"parent_id,omitempty"`
	// Effect and Rollback are only for hooks with rollbacks: true.
	Effect   string `json:"effect,omitempty"`
	Rollback bool   `json:"rollback,omitempty"`
}

// Propose asks the basis for the verdict of the before-hooks on a change. An empty answer allows it, and any other value lists the plugins
// that failed and may be skipped. Commands of the cluster itself have no hooks.
func Propose(tx *op.Tx, p objects.Proposal) (verdict objects.Verdict, _ error) {
	if tx.Caller.ID == op.System || (p.Reverts && !feature.Effects.Enabled(tx)) {
		return verdict, nil
	}

	steps := stepsFor(tx, p.Point, p.Header.Type, p.OrgID, p.Reverts)
	if len(steps) == 0 {
		return verdict, nil
	}

	in := newInput(tx, p)
	skipped, err := tx.AskLater(in.question(tx, steps), func(r *op.Rehearsal) (any, error) { return in.describe(tx, r, steps) })
	if f, ok := fault.Of(err); ok && f.Code == fault.HookRefused {
		return verdict, in.denial(tx, f)
	}

	for _, s := range steps {
		if bytes.Contains(skipped, []byte(s.ID)) {
			verdict.Skipped = append(verdict.Skipped, s.ID)
		} else {
			verdict.Allowed = append(verdict.Allowed, s.ID)
		}
	}

	return verdict, err
}

// input is a proposal as far as its hooks may see it. The reason of a refusal goes to the caller, which may have written the plugin.
type input struct {
	objects.Proposal
	// item omits the IDs that the command has created, since they differ in the rehearsal.
	item Item
	// writes reports whether the hooks get the content of Proposal.Mutation.
	writes bool
	// stored is the content of Proposal.Version; nil if the hooks do not get it.
	stored *op.Text
	mask   *redaction.Mask
	// withheld reports that the hooks get content which the caller cannot read, so that it must not get their reasons.
	withheld bool
}

func newInput(tx *op.Tx, p objects.Proposal) *input {
	known := func(id urn.ID) urn.ID {
		if id == "" || tx.CreatedID(id) {
			return ""
		}
		return id
	}
	in := &input{Proposal: p, item: Item{Type: p.Header.Type, ScopeID: known(p.ScopeID)}, writes: p.Point == objects.PointWrite}
	if feature.Effects.Enabled(tx) {
		in.item.ParentID = known(p.Header.ParentID)
	}
	if p.Version > 0 {
		in.item.ID = known(p.Header.ID)
	}
	if p.Effect != change.Create.String() { // the caller has sent all of a first version
		in.addStored(tx)
	}
	return in
}

// addStored decides which stored content the hooks get: all of it for a caller with the level write, so that they also restrain the
// least trusted writers, and otherwise as much as the caller can read.
func (in *input) addStored(tx *op.Tx) {
	v, id := tx.View(), in.Header.ID
	reads := v.Decide("read", op.Read, op.Object(id)).Allowed
	whole := feature.Effects.Enabled(tx) && in.callerWrites(v)
	if !reads && !whole {
		in.writes = in.writes && in.Mutation.Written()
		if in.writes {
			in.mask = v.MaskFor("update", id)
		}
		return
	}

	stored := id
	if c := in.Mutation; c != nil && c.After.IsDraft() {
		stored = c.Before.ID
	}

	if x, ok := objects.FindVersion(tx, stored, in.Version); ok {
		objects.HashWork.Charge(tx, x.Size)
		in.stored = new(x.UnmaskedText(tx))
	}

	if in.writes {
		in.Mutation.ChargeParse(tx)
	}

	in.mask = v.Mask(id)
	if feature.Effects.Enabled(tx) {
		in.withheld = !reads || !objects.HasReadScope(v, id) || whole && in.mask != nil
	}

	if whole {
		in.mask = nil
	}
}

// callerWrites reports whether the caller has the level write on the object, or had it until this change gave the object away.
func (in *input) callerWrites(v *op.View) bool {
	if c := in.Mutation; c != nil && c.Effects()&change.Transfer != 0 { // only the owner can do that
		return true
	}
	return state.Wired[Wiring](v).HasWriteLevel(v, in.Header.ID)
}

func (in *input) question(tx *op.Tx, steps []step) op.Question {
	item := &in.item
	about := []string{Entity, in.Point, item.Type, string(item.ID), string(item.ScopeID), strconv.FormatUint(in.Version, 10), strconv.FormatBool(in.stored != nil), in.mask.Encode()}
	for _, s := range steps {
		about = append(about, string(s.ID), strconv.FormatUint(s.Version, 10))
	}

	if in.stored != nil { // an earlier item of the command may have written the version
		name := in.stored.Subject()
		about = append(about, string(name[:]))
	}
	if feature.Effects.Enabled(tx) {
		about = append(about, string(item.ParentID), in.Effect, strconv.FormatBool(in.Reverts), strconv.FormatBool(in.withheld))
	}

	if len(tx.Promoted) > 0 && feature.ReviewedMerges.Enabled(tx) { // a merge can ask for its caller and for an author
		about = append(about, string(tx.Caller.ID))
	}

	var subject op.Subject
	if in.writes {
		subject = in.Mutation.Subject()
	}
	return subject.Question(about...)
}

// maxDescribed bounds the bytes of all items of a call.
const maxDescribed = 32 << 20

// describe returns the *pending for the change.
func (in *input) describe(tx *op.Tx, r *op.Rehearsal, steps []step) (_ any, err error) {
	item := in.item
	stored := &item.Data
	if in.Mutation != nil {
		stored = &item.Previous
	}
	if in.writes {
		item.Data, err = in.open(tx, r, in.Mutation.Content)
		if err != nil {
			return nil, err
		}
	}
	if in.stored != nil {
		if *stored, err = in.open(tx, r, *in.stored); err != nil {
			if _, erased := errors.AsType[op.Refusal](err); !erased {
				return nil, err
			}
		}
	}
	p := &pending{point: in.Point, caller: tx.Caller.ID, agent: tx.Caller.AgentOf(tx.Caller.ID), tenant: cmp.Or(in.OrgID, tx.Caller.ID), withheld: in.withheld}
	p.item, err = op.Marshal(item)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(steps, func(s step) bool { return s.rollbacks }) {
		item.Effect, item.Rollback = in.Effect, in.Reverts
		p.withEffect, err = op.Marshal(item)
		if err != nil {
			return nil, err
		}
	}
	if n := len(r.Deferred); n > 0 {
		last := r.Deferred[n-1].Item.(*pending)
		p.total, p.plugins = last.total, last.plugins
	} else {
		p.plugins = map[urn.ID]*Row{}
	}
	p.total += len(p.item)
	if p.total > maxDescribed {
		return nil, fault.New(fault.PayloadTooLarge, "plugins can check at most %d bytes of content in one call; split it", maxDescribed)
	}
	for _, s := range steps {
		if p.plugins[s.ID] == nil {
			p.plugins[s.ID], _ = Find(tx, s.ID)
		}
		p.runs = append(p.runs, run{plugin: p.plugins[s.ID], step: s})
	}
	return p, nil
}

func (in *input) open(tx *op.Tx, r *op.Rehearsal, t op.Text) (op.JSON, error) {
	content, err := t.Open(r)
	if err != nil {
		return nil, err
	}
	return tx.View().Redact(in.mask, content), nil
}

// denial turns a refusal into a rejection that enters the log and the audit trail.
func (in *input) denial(tx *op.Tx, f *fault.Fault) error {
	if tx.Rehearsal != nil {
		tx.Rehearsal.Refusal = nil
	}
	denied := &op.AccessDenied{Fault: f, Action: in.Point, Decision: op.Decision{Visible: true}}
	if id := in.Header.ID; in.Effect != change.Create.String() && !tx.CreatedID(id) {
		denied.Target = op.Object(id)
	}
	for _, m := range f.Members {
		if m.Name == memberPlugin {
			denied.Metadata = []fault.Member{{Name: "refused_by", Value: m.Value}}
		}
	}
	return denied
}
