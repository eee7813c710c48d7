package fuzz

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
)

// mutant is an access decision with a defect.
type mutant struct {
	access.Authorizer
	decide   func(d *op.Decision, r op.Request)
	decideIn func(v state.View, d *op.Decision, r op.Request)
	effect   func(r *op.Request)
	query    func(g *op.ObjectQuery)
	time     func(t state.Time) state.Time
	visible  func(w op.ObjectIterator) op.ObjectIterator
}

func (m mutant) Decide(v state.View, r op.Request) op.Decision {
	if m.time != nil {
		r.Time = m.time(r.Time)
	}
	d := m.Authorizer.Decide(v, r)
	if m.decide != nil {
		m.decide(&d, r)
	}
	if m.decideIn != nil {
		m.decideIn(v, &d, r)
	}
	return d
}

func (m mutant) DeniedByRule(v state.View, r op.Request) (urn.ID, bool) {
	if m.effect != nil && r.Effect {
		m.effect(&r)
	}
	return m.Authorizer.DeniedByRule(v, r)
}

func (m mutant) Visible(v state.View, g op.ObjectQuery) op.ObjectIterator {
	if m.time != nil {
		g.Time = m.time(g.Time)
	}
	if m.query != nil {
		m.query(&g)
	}
	w := m.Authorizer.Visible(v, g)
	if m.visible != nil {
		return m.visible(w)
	}
	return w
}

// early is an iterator that omits the last item of lists with more than two.
type early struct {
	op.ObjectIterator
	given int
}

func (e *early) Next() bool {
	e.given++
	return e.given <= 2 && e.ObjectIterator.Next()
}

func withoutBlocks(v state.View, d *op.Decision, r op.Request) {
	r.Blocks = false
	*d = access.Authorizer{}.Decide(v, r)
}

func hasCut(d *op.Decision, cut string) bool {
	return slices.ContainsFunc(d.Reasons, func(w op.Reason) bool { return w.Cut == cut })
}

// TestMutants injects defects into access decisions. Each must be detected.
func TestMutants(t *testing.T) {
	mutants := []struct {
		name string
		mutant
	}{
		{"expiry is ignored", mutant{time: func(state.Time) state.Time { return 1 }}},
		{"expiry counts a microsecond too long", mutant{time: func(t state.Time) state.Time { return t - 1 }}},
		{"effects: false is ignored", mutant{effect: func(r *op.Request) { r.Effect = false }}},
		{"the rules of scopes do not apply to effects", mutant{effect: func(r *op.Request) { r.Need = op.None }}},
		{"blocks are ignored", mutant{decideIn: withoutBlocks}},
		{"inherited objects are writable", mutant{decide: func(d *op.Decision, _ op.Request) {
			if d.Level == op.Read && hasCut(d, "inherited") {
				d.Level = op.Write
			}
		}}},
		{"a frozen scope is written through", mutant{decide: func(d *op.Decision, r op.Request) {
			if d.Level == op.Read && hasCut(d, "frozen") {
				d.Level, d.Allowed = op.Write, r.Need <= op.Write
			}
		}}},
		{"a role does not cap", mutant{decide: func(d *op.Decision, r op.Request) {
			if d.Level == op.Read && hasCut(d, "role") {
				d.Level, d.Allowed = op.Write, r.Need <= op.Write
			}
		}}},
		{"a tuple gives more than its relation", mutant{decide: func(d *op.Decision, r op.Request) {
			if d.Level == op.Read && slices.ContainsFunc(d.Reasons, func(w op.Reason) bool { return w.Via == op.ViaTuple && w.Level == op.Read }) {
				d.Level, d.Allowed = op.Write, r.Need <= op.Write
			}
		}}},
		{"groups give nothing", mutant{decide: func(d *op.Decision, _ op.Request) {
			if len(d.Reasons) == 1 && d.Reasons[0].GroupID != "" {
				*d = op.Decision{}
			}
		}}},
		{"an owner that left the organization keeps the object", mutant{decide: func(d *op.Decision, _ op.Request) {
			if slices.ContainsFunc(d.Reasons, func(w op.Reason) bool { return w.Via == op.ViaOwnership && w.Cut == "not in the organization" }) {
				d.Level = op.Own
			}
		}}},
		{"a relationship outlasts the membership", mutant{decide: func(d *op.Decision, _ op.Request) {
			if d.Level == op.None && slices.ContainsFunc(d.Reasons, func(w op.Reason) bool { return w.Via == op.ViaTuple && w.Cut == "not in the organization" }) {
				d.Level = op.Read
			}
		}}},
		{"relationships of groups give nothing", mutant{decide: func(d *op.Decision, _ op.Request) {
			if len(d.Reasons) == 1 && d.Reasons[0].GroupID != "" && d.Reasons[0].Via == op.ViaTuple {
				*d = op.Decision{}
			}
		}}},
		{"readers by groups are not listed", mutant{decide: func(d *op.Decision, _ op.Request) {
			d.Reasons = slices.DeleteFunc(slices.Clone(d.Reasons), func(w op.Reason) bool { return w.GroupID != "" })
		}}},
		{"the creator keeps an object of an environment", mutant{decideIn: func(v state.View, d *op.Decision, r op.Request) {
			if h, ok := objects.Find(v, r.Target.ID); ok && h.HomeID != "" && h.OwnerID == r.Principal && len(d.Reasons) == 0 {
				d.Level = op.Read
			}
		}}},
		{"an editor administers all objects of an environment", mutant{decideIn: func(v state.View, d *op.Decision, r op.Request) {
			if h, ok := objects.Find(v, r.Target.ID); ok && h.HomeID != "" && d.Level == op.Write {
				d.Level = op.Admin
			}
		}}},
		{"plain lists contain the objects of environments", mutant{query: func(g *op.ObjectQuery) {
			if g.HomeID == "" {
				g.Homed = op.IncludeHomed
			}
		}}},
		{"lists end after two", mutant{visible: func(w op.ObjectIterator) op.ObjectIterator { return &early{ObjectIterator: w} }}},
	}
	for _, m := range size.Sample(6, mutants) {
		t.Run(m.name, func(t *testing.T) {
			r := run(t, Config{Seed: 1, Graphs: 200, Mutations: 60, Authorizer: m.mutant, Workers: 1, Enough: 1, unreduced: true})
			if len(r.Violations) == 0 {
				t.Fatal("not found")
			}
			t.Logf("after %d graphs: %s", r.Graphs, r.Violations[0].What)
		})
	}
}

// A violation is reduced to few steps, and its seed and graph find it again.
func TestViolationIsReduced(t *testing.T) {
	defect := mutant{visible: func(w op.ObjectIterator) op.ObjectIterator { return &early{ObjectIterator: w} }}
	c := Config{Seed: 1, Graphs: 20, Mutations: 60, Authorizer: defect, Workers: 1, Enough: 1}
	found := run(t, c).Violations
	if len(found) != 1 || len(found[0].Script) > 15 {
		t.Fatalf("found %v", found)
	}
	c.First, c.Graphs = found[0].Graph, 1
	if again := run(t, c).Violations; len(again) != 1 || !slices.Equal(again[0].Script, found[0].Script) {
		t.Errorf("the same seed finds %v", again)
	}
}

// TestRollbackMutants injects defects into rollbacks.
func TestRollbackMutants(t *testing.T) {
	catalog := core.NewCatalog()
	for _, x := range []struct {
		name, entity string
		revert       func(actual func(*op.Tx, urn.ID, state.View) error) func(*op.Tx, urn.ID, state.View) error
	}{
		{"nothing comes back", tenancy.EntityMembership, func(func(*op.Tx, urn.ID, state.View) error) func(*op.Tx, urn.ID, state.View) error {
			return func(*op.Tx, urn.ID, state.View) error { return nil }
		}},
		{"another object is touched", op.EntityObject, func(actual func(*op.Tx, urn.ID, state.View) error) func(*op.Tx, urn.ID, state.View) error {
			return func(tx *op.Tx, id urn.ID, past state.View) error {
				if h, ok := objects.Find(tx, id); ok {
					var other urn.ID
					for _, rows := range objects.Owned(tx, op.ObjectQuery{Principal: h.OwnerID}) {
						for o := range rows.Each {
							if o.ID != id && o.Lifecycle == objects.Active {
								other = o.ID
							}
							if other != "" {
								break
							}
						}
					}
					if other != "" {
						if _, err := op.Execute(objects.Delete.Operation, tx, objects.DeleteInput{ID: other}); err != nil {
							return err
						}
					}
				}
				return actual(tx, id, past)
			}
		}},
	} {
		t.Run(x.name, func(t *testing.T) {
			e, ok := catalog.Entity(x.entity)
			if !ok {
				t.Fatalf("there is no entity %s", x.entity)
			}
			actual := e.Revert
			e.Revert = x.revert(actual)
			defer func() { e.Revert = actual }()
			r := run(t, Config{Seed: 1, Graphs: 60, Mutations: 40, Workers: 1, Enough: 1, unreduced: true})
			if len(r.Violations) == 0 {
				t.Fatal("not found")
			}
			t.Log(r.Violations[0].What)
		})
	}
}
