package references

import (
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	// stepKeys is the number of written keys at which a step ends. It leaves room for the audit entries.
	stepKeys = 2000
	// readAhead is the number of referrers that a step reads at once.
	readAhead = 32
	// maxPasses limits the passes over the referrers of one target.
	maxPasses = 8
	// stepSearch is the number of referrers that a step examines to find one that restricts a deletion.
	stepSearch = 1000
	// linkWork is the price of linking an audit entry to its parent.
	linkWork = 6 * state.RecordWork
)

// StepInput selects the cascades of a step.
type StepInput struct {
	TenantID urn.ID    `json:"tenant_id" op:"required" doc:"the organization, or the owner of personal objects"`
	Verdicts []Verdict `json:"verdicts,omitempty" op:"max=256,schema=2,since=13" doc:"the results of the rules with when for the next referrers"`
}

// Step continues the oldest cascades of a tenant.
var Step = op.NewCommand(objects.Ops, op.Spec[StepInput, op.Nothing]{
	Name:    "cascade",
	Schema:  2,
	Since:   feature.ObjectReferences,
	Summary: "Delete some objects whose references have lost their target.",
	Access:  op.Internal("delete"),
	Example: StepInput{TenantID: sample.Org},
	Undo:    op.Reversible("object.restore"),
}, func(tx *op.Tx, in StepInput) (op.Nothing, error) {
	s := &step{tx: tx, isHeld: state.Wired[Wiring](tx).Holds(tx), verdicts: map[urn.ID]Verdict{}}
	for _, verdict := range slices.Backward(in.Verdicts) { // of two for one referrer, the step needs the first
		s.verdicts[verdict.ObjectID] = verdict
	}

	for s.hasRoom() {
		p, ok := state.First(queue.Under(tx, string(in.TenantID)))
		if !ok {
			break
		}
		s.advance(p)
	}
	return op.Nothing{}, nil
})

// step is one call of Step.
type step struct {
	tx     *op.Tx
	isHeld func(h *objects.Header) bool
	// progressed is set once the step has examined a referrer or ended a pass.
	progressed bool
	// verdicts come from the input. waits is set once a referrer lacks one, which ends the step.
	verdicts map[urn.ID]Verdict
	waits    bool
}

func (s *step) hasRoom() bool {
	return !s.waits && (!s.progressed || (s.tx.KeysWritten() < stepKeys && state.HasRoom(s.tx)))
}

// advance examines further referrers of a target, and removes it from the queue after the last one.
func (s *step) advance(p *pending) {
	tx := s.tx
	state.Charge(tx, 4*state.RecordWork)
	c := state.OrZero(cascades.Find(tx, p.RootID, p.Revision))
	restored := objects.DeletedAt(tx, p.RootID) != c.DeletedAt || objects.DeletedAt(tx, p.TargetID) != p.DeletedAt
	if restored || p.After == "" && c.Deleted < p.RetryAt {
		queue.Delete(tx.Tx, p.key())
		s.progressed = true
		return
	}

	if p.After == "" {
		p.RetryAt = 0
	}

	if s.examine(c, p) {
		queue.Delete(tx.Tx, p.key())
		s.progressed = true
		if p.RetryAt != 0 && p.Pass+1 < maxPasses {
			c.enqueue(tx, &pending{TargetID: p.TargetID, DeletedAt: p.DeletedAt, Pass: p.Pass + 1, RetryAt: p.RetryAt})
		}
	} else if p.After != "" || s.waits {
		queue.Put(tx.Tx, p)
	}
	cascades.Put(tx.Tx, c)
}

// examine deletes the referrers of a target for which there is room, and reports whether it has reached the last one.
func (s *step) examine(c *cascade, p *pending) (done bool) {
	target, _ := objects.Find(s.tx, p.TargetID)
	root := c.rootEntry(s.tx)

	for {
		some := state.Take(byTarget.After(s.tx, p.After, p.TargetID, contract.Cascade), readAhead)
		for _, r := range some {
			if !s.hasRoom() {
				return false
			}

			s.progressed = true
			switch h, declared := r.binding(s.tx, target, contract.Cascade); {
			case r.LinkedLate > p.Revision:
			case len(declared) == 0 || s.stays(h) || c.ByAgent && tenancy.IsPublished(s.tx, h):
			case c.ByAgent && tenancy.AgentRefusalOf(s.tx, h) != nil:
			case s.deniedByData(p, h):
			case !s.isRestricted(h):
				s.delete(c, root, h)
			case p.RetryAt == 0:
				p.RetryAt = c.Deleted + 1
			}

			if s.waits {
				return false
			}

			p.After = r.ID
			p.Waits = 0
		}
		if len(some) < readAhead {
			return true
		}
	}
}

// stays reports whether a referrer is held or frozen, or a rule denies its owner the deletion. While it is only offered, the rules for
// its previous owner count too.
func (s *step) stays(h *objects.Header) bool {
	v := s.tx.View()
	if s.isHeld(h) || s.isFrozen(h) || v.CheckEffectOf(h.OwnerID, "delete", op.None, op.Object(h.ID)) != nil {
		return true
	}
	return !h.Accepted(v, v.Time) && h.ReturnsTo(v) != ""
}

// isFrozen reports whether the organization of an object accepts no changes, or a frozen scope has the object.
func (s *step) isFrozen(h *objects.Header) bool {
	if tenancy.CheckAllWritable(s.tx, h.OrgID) != nil {
		return true
	}

	frozen := func(id urn.ID) bool {
		scope, ok := tenancy.Find(s.tx, id)
		return ok && scope.Status() == tenancy.StatusFrozen
	}
	if slices.ContainsFunc(grants.Scopes(s.tx, h), frozen) {
		return true
	}

	return state.Any(tenancy.Shares(s.tx, h.ID).Each, func(p *tenancy.Projection) bool {
		state.Charge(s.tx, state.RecordWork)
		return p.Live() && frozen(p.ScopeID)
	})
}

// isRestricted reports whether a reference would keep the owner of an object from deleting it.
func (s *step) isRestricted(h *objects.Header) bool {
	state.Charge(s.tx, state.RecordWork)
	if !byTarget.Open(s.tx, state.After("", targetSpace, h.ID, contract.Restrict)).Exists() {
		return false
	}
	owner := s.tx.View()
	owner.Caller = op.Caller{ID: h.OwnerID}
	found, _ := restricting(owner, h, stepSearch)
	return len(found) > 0
}

// delete deletes a referrer as a part of the request of the root, and queues its own referrers.
func (s *step) delete(c *cascade, root *chain.Entry, h *objects.Header) {
	tx := s.tx
	h.DeleteByCascade(tx)
	state.Charge(tx, linkWork)
	r := &tx.Records()[len(tx.Records())-1]
	r.Metadata = append(r.Metadata, fault.Member{Name: FactCascade, Value: true})
	r.By = &op.Actor{Caller: op.Caller{ID: op.System}, RequestID: root.RequestID, Trace: op.Trace{ParentID: root.ID}}
	c.Deleted++
	if hasCascading(tx, h.ID) {
		c.enqueue(tx, &pending{TargetID: h.ID, DeletedAt: tx.Time()})
	}
}
