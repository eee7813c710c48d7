package lifecycle

import (
	"cmp"
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/retain"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// stepSize is the number of objects or versions in one command, and stepRows the number of rows that its plan reads.
	stepSize = 500
	stepRows = 5000
	// stepKeys is the number of written keys at which a step ends early. It leaves room for the audit entries.
	stepKeys = 2500
	// stepPacks bounds the writes to the file store for one step.
	stepPacks = 32
)

// StepInput is a part of a run.
type StepInput struct {
	RuleID urn.ID     `json:"rule_id" op:"required,id=rul" doc:"the rule"`
	DueAt  state.Time `json:"due_at" doc:"the time at which the run was due"`
	After  string     `json:"after,omitempty" doc:"the position at which the step begins"`
	Next   string     `json:"next,omitempty" doc:"the position at which it ends"`
	Last   bool       `json:"last,omitempty" doc:"whether the step ends the run"`
	Items  []Item     `json:"items,omitempty" op:"max=500" doc:"the objects for which the action was due"`
}

// Item is an object in a step.
type Item struct {
	ID   urn.ID `json:"id" op:"required,id=obj" doc:"the object"`
	Pack Pack   `json:"pack,omitzero" doc:"the versions to cool"`
}

// Plan returns the next step of a rule that is due.
func Plan(v *op.View, rule urn.ID) *StepInput {
	s, p := loadSchedule(v, rule), loadPolicy(v, v.Time, rule)
	in := &StepInput{RuleID: rule, DueAt: s.DueAt, After: s.Position, Next: s.Position}
	b, room := objects.Budget(stepRows), newRoom()
	if p.mayRun() {
		for at, h := range p.walk(s.Position) {
			if len(in.Items) == stepSize || p.action == retain.Cool && len(in.Items) == stepPacks || !b.Spend(1+p.takeLookups()) || h != nil && !in.add(p, h, room, &b) {
				return in
			}
			in.Next = at.String()
		}
	}
	in.Last = true
	return in
}

// mayRun reports whether the cluster supports the action.
func (p *policy) mayRun() bool {
	return p.action == retain.Delete || objects.RequireSealed(p.v) == nil
}

// add adds an object if the action is due for it. It returns false if the next step must visit the object again.
func (in *StepInput) add(p *policy, h *objects.Header, r *room, b *objects.Budget) bool {
	cutoff, due, held := p.judge(h)
	item, more := Item{ID: h.ID}, false
	if due && p.action == retain.Cool {
		if held {
			r = &room{versions: 1, bytes: 1}
		}
		item.Pack, more = r.pack(p.v, h, cutoff, b)
		due = len(item.Pack.Versions) > 0
		if held {
			item.Pack, more = Pack{}, false
		}
	}
	if due {
		in.Items = append(in.Items, item)
	}
	return !more
}

// Store writes the versions that the step cools to the file store.
func (in *StepInput) Store(ctx context.Context, cold objects.ColdStore) error {
	for i := range in.Items {
		if err := in.Items[i].Pack.store(ctx, cold); err != nil {
			return err
		}
	}
	return nil
}

// Step applies a rule to some objects, after it has checked each of them again. A step that does not continue the current run
// changes nothing.
var Step = op.NewCommand(Ops, op.Spec[StepInput, RunResult]{
	Name:    "step",
	Since:   feature.Retention,
	Summary: "Apply a retention rule to some objects.",
	Access:  op.Internal("delete"),
	Example: StepInput{RuleID: exampleRule, DueAt: sample.Time, Items: []Item{{ID: sample.Object}}},
	Undo:    op.Final(fault.Reason("retention-stepped", "a step may purge objects; object.restore returns those that it has only deleted")),
}, func(tx *op.Tx, in StepInput) (out RunResult, _ error) {
	tx.Rewrites = true
	s, p := loadSchedule(tx, in.RuleID), loadPolicy(tx, tx.Time(), in.RuleID)
	if _, paused := system.Paused(tx); paused || s.DueAt == 0 || s.DueAt != in.DueAt || s.DueAt > tx.Time() || s.Position != in.After {
		return out, nil
	}
	for i := 0; i < len(in.Items) && p.mayRun(); i++ {
		// The next plan omits the objects that are done and names the held ones again, so a step that has changed none continues.
		if tx.KeysWritten() >= stepKeys || out.Count > 0 && !state.HasRoom(tx) {
			in.Next, in.Last, out.Held = in.After, false, 0
			break
		}
		if err := p.apply(tx, &in.Items[i], int64(i), &out); err != nil {
			return out, err
		}
	}
	s.Current.StartedAt = cmp.Or(s.Current.StartedAt, tx.Time())
	s.Position, s.Current.Count, s.Current.Held = in.Next, s.Current.Count+out.Count, s.Current.Held+out.Held
	if in.Last {
		last := s.Current
		last.FinishedAt = tx.Time()
		s.DueAt, s.Position, s.Current, s.Last = last.StartedAt+state.Day, "", RunResult{}, &last
	}
	schedules.Put(tx.Tx, s)
	return out, nil
})

// apply runs the action on an object if it is still due, and counts it.
func (p *policy) apply(tx *op.Tx, item *Item, position int64, out *RunResult) error {
	state.Charge(tx, state.RecordWork)
	h, ok := objects.Find(tx, item.ID)
	if !ok {
		return nil
	}
	rule := ruleFact(p.targets[0].RuleID)
	switch cutoff, due, held := p.judge(h); {
	case !due:
	case held:
		out.Held++
	case p.action == retain.Delete:
		h.Delete(tx, "", rule)
		out.Count++
	case p.action == retain.Purge:
		Erase(tx, h, rule)
		out.Count++
	default:
		moved, err := item.Pack.cool(tx, h, cutoff, position, rule)
		out.Count += moved
		return err
	}
	return nil
}
