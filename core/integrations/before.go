package integrations

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// hookTable has the before-hooks that are in effect in an organization or the cluster, in the order in which they run. Each write of an
// object reads at most two of these rows, and the row cache also keeps their absence.
type hookTable struct {
	OrgID   urn.ID      `cbor:"1,keyasint,omitempty"`
	Plugins []hookedRow `cbor:"2,keyasint"`
}

// hookedRow is a version of a plugin with its granted before-hooks.
type hookedRow struct {
	ID       urn.ID    `cbor:"1,keyasint"`
	Version  uint64    `cbor:"2,keyasint"`
	Priority int       `cbor:"3,keyasint,omitempty"`
	Bindings []Binding `cbor:"4,keyasint"`
}

var (
	hookSpace  = key.Declare(key.Space{ID: 0xE325, Layer: "integrations", Name: "plugin_hooks", Volatile: true, Hot: true})
	hookTables = state.NewTable(state.Spec[hookTable]{Space: hookSpace, Key: func(t *hookTable) key.Key { return hookKey(t.OrgID) }, Cacheable: state.AlwaysCacheable[hookTable]})
	clusterKey = hookKey("")
	// changes has the plugin with before-hooks that was changed last.
	changes = state.SingleRow[hookedRow](key.Declare(key.Space{ID: 0xE326, Layer: "integrations", Name: "plugin_changed", Volatile: true, Hot: true}))
)

func hookKey(org urn.ID) key.Key { return state.Key(hookSpace, string(org)) }

// LastHooked returns the plugin whose before-hooks came into effect or were changed last, so that nodes can compile it in advance.
func LastHooked(v state.View) (id urn.ID, version uint64) {
	last := state.OrZero(changes.Find(v))
	return last.ID, last.Version
}

func (p *Row) hooked() (hookedRow, bool) {
	h := hookedRow{p.ID, p.Version, p.Priority, p.Bindings(false)}
	return h, p.Status == Active && len(h.Bindings) > 0
}

// indexHooks updates the hookTable for a plugin.
func indexHooks(tx *op.Tx, p *Row) {
	t := &hookTable{OrgID: p.OrgID}
	if stored, ok := hookTables.Get(tx, hookKey(p.OrgID)); ok {
		t.Plugins = slices.DeleteFunc(slices.Clone(stored.Plugins), func(h hookedRow) bool { return h.ID == p.ID })
	}
	if h, ok := p.hooked(); ok {
		t.Plugins = append(t.Plugins, h)
		slices.SortFunc(t.Plugins, func(a, b hookedRow) int { return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.ID, b.ID)) })
		changes.Put(tx.Tx, &hookedRow{ID: h.ID, Version: h.Version})
	}
	if len(t.Plugins) == 0 {
		hookTables.Delete(tx.Tx, hookKey(p.OrgID))
	} else {
		hookTables.Put(tx.Tx, t)
	}
}

// step is the before-hook of one plugin for a change.
type step struct {
	*hookedRow
	// optional is set if all its hooks that cover the change have on_error: allow.
	optional bool
}

// stepsFor returns the before-hooks for a change in order.
func stepsFor(v state.View, point, typ string, org urn.ID) []step {
	steps := appendSteps(nil, v, clusterKey, point, typ)
	if org != "" {
		steps = appendSteps(steps, v, hookKey(org), point, typ)
	}
	return steps
}

func appendSteps(steps []step, v state.View, table key.Key, point, typ string) []step {
	t, ok := hookTables.Get(v, table)
	for i := 0; ok && i < len(t.Plugins); i++ {
		s, covered := step{&t.Plugins[i], true}, false
		state.Charge(v, state.StepWork+len(s.Bindings))
		for _, b := range s.Bindings {
			if b.Name == point && b.Covers(typ) {
				covered, s.optional = true, s.optional && b.Optional
			}
		}
		if covered {
			steps = append(steps, s)
		}
	}
	return steps
}

// HooksWrites reports whether a before-hook covers the writes of a type in an organization.
func HooksWrites(v state.View, typ string, org urn.ID) bool {
	return len(stepsFor(v, objects.PointWrite, typ, org)) > 0
}

// CheckWrite runs the before-hooks for a stored version.
func CheckWrite(tx *op.Tx, c *objects.Mutation) (err error) {
	h := c.After
	c.Verdict, err = Propose(tx, objects.Proposal{Point: objects.PointWrite, Header: h, OrgID: h.OrgID, Version: max(h.Version, 1) - 1, Written: c})
	return err
}

// CheckDelete runs the before-hooks for a deletion that is not stored yet.
func CheckDelete(tx *op.Tx, c *objects.Mutation) (err error) {
	h := c.After
	c.Verdict, err = Propose(tx, objects.Proposal{Point: objects.PointDelete, Header: h, OrgID: h.OrgID, Version: h.Version})
	return err
}

// Item is one change in the input of a before-hook.
type Item struct {
	ID       urn.ID  `json:"id,omitempty"`
	Type     string  `json:"type"`
	Data     op.JSON `json:"data,omitempty"`
	Previous op.JSON `json:"previous,omitempty"`
	ScopeID  urn.ID  `json:"scope_id,omitempty"`
}

// Propose asks the basis for the verdict of the before-hooks on a change. An empty answer allows it, and any other value lists the plugins
// that failed and may be skipped. Commands of the cluster itself have no hooks.
func Propose(tx *op.Tx, p objects.Proposal) (verdict objects.Verdict, _ error) {
	if tx.Caller.ID == op.System {
		return verdict, nil
	}
	steps := stepsFor(tx, p.Point, p.Header.Type, p.OrgID)
	if len(steps) == 0 {
		return verdict, nil
	}
	c := newChange(tx, p)
	skipped, err := tx.AskLater(c.question(steps), func(r *op.Rehearsal) (any, error) { return c.describe(tx, r, steps) })
	if f, ok := fault.Of(err); ok && f.Code == fault.HookRefused {
		return verdict, c.denial(tx, f)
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

// change is a proposal as far as its caller may see it. The reason of a refusal goes to the caller, which may have written the plugin.
type change struct {
	objects.Proposal
	// item omits the IDs that the command has created, since they differ in the rehearsal.
	item Item
	// stored is the content of Proposal.Version; nil if the caller cannot read it.
	stored *op.Text
	mask   *redaction.Mask
}

func newChange(tx *op.Tx, p objects.Proposal) *change {
	c, id := &change{Proposal: p, item: Item{Type: p.Header.Type}}, p.Header.ID
	if p.ScopeID != "" && !tx.CreatedID(p.ScopeID) {
		c.item.ScopeID = p.ScopeID
	}
	if p.Version == 0 {
		return c
	}
	if !tx.CreatedID(id) {
		c.item.ID = id
	}
	v := tx.View()
	if x, ok := objects.FindVersion(tx, id, p.Version); ok && v.Decide("read", op.Read, op.Object(id)).Allowed {
		objects.HashWork.Charge(tx, x.Size)
		c.stored, c.mask = new(x.UnmaskedText(tx)), v.Mask(id)
	} else if p.Written != nil {
		c.mask = v.MaskFor("update", id)
	}
	return c
}

func (c *change) question(steps []step) op.Question {
	about := []string{Entity, c.Point, c.item.Type, string(c.item.ID), string(c.item.ScopeID), strconv.FormatUint(c.Version, 10), strconv.FormatBool(c.stored != nil), c.mask.Encode()}
	for _, s := range steps {
		about = append(about, string(s.ID), strconv.FormatUint(s.Version, 10))
	}
	if c.stored != nil { // an earlier item of the command may have written the version
		name := c.stored.Subject()
		about = append(about, string(name[:]))
	}
	var subject op.Subject
	if c.Written != nil {
		subject = c.Written.Subject()
	}
	return subject.Question(about...)
}

// maxDescribed bounds the bytes of all items of a call.
const maxDescribed = 32 << 20

// describe returns the *pending for the change.
func (c *change) describe(tx *op.Tx, r *op.Rehearsal, steps []step) (_ any, err error) {
	item := c.item
	stored := &item.Data
	if c.Point == objects.PointWrite || c.Point == objects.PointDelete {
		stored = &item.Previous
	}
	if c.Written != nil {
		if item.Data, err = c.open(tx, r, c.Written.Content); err != nil {
			return nil, err
		}
	}
	if c.stored != nil {
		if *stored, err = c.open(tx, r, *c.stored); err != nil {
			if _, erased := errors.AsType[op.Refusal](err); !erased {
				return nil, err
			}
		}
	}
	p := &pending{point: c.Point, caller: tx.Caller.ID, tenant: cmp.Or(c.OrgID, tx.Caller.ID)}
	if p.item, err = op.Marshal(item); err != nil {
		return nil, err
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
		p.runs = append(p.runs, run{p.plugins[s.ID], s.optional})
	}
	return p, nil
}

func (c *change) open(tx *op.Tx, r *op.Rehearsal, t op.Text) (op.JSON, error) {
	content, err := t.Open(r)
	if err != nil || c.Version == 0 { // the caller has sent all of a first version
		return content, err
	}
	return tx.View().Redact(c.mask, content), nil
}

// denial turns a refusal into a rejection that enters the log and the audit trail.
func (c *change) denial(tx *op.Tx, f *fault.Fault) error {
	if tx.Rehearsal != nil {
		tx.Rehearsal.Refusal = nil
	}
	denied := &op.AccessDenied{Fault: f, Action: c.Point, Decision: op.Decision{Visible: true}}
	if c.item.ID != "" {
		denied.Target = op.Object(c.item.ID)
	}
	for _, m := range f.Members {
		if m.Name == memberPlugin {
			denied.Metadata = []fault.Member{{Name: "refused_by", Value: m.Value}}
		}
	}
	return denied
}
