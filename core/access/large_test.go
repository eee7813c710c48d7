package access_test

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// largeGraph adds 80 scopes with random members, shares and rules, and returns the objects. Changes
// that are not allowed are skipped.
func (s *grouped) largeGraph(r *rand.Rand) []urn.ID {
	company := must(s.shared, boss, org.Create.Call, org.CreateInput{}).Org.ID
	members := []urn.ID{kim, sales, north}
	roles := []tenancy.Role{tenancy.Admin, tenancy.Editor, tenancy.Viewer, tenancy.Guest}
	for _, member := range members {
		s.addAs(company, member, roles[2+r.IntN(2)])
	}
	scopes, all := []urn.ID{company, s.scope}, []urn.ID{s.note}
	scope := func() urn.ID { return scopes[r.IntN(min(len(scopes), []int{2, 10, 100, 100}[r.IntN(4)]))] }
	for range 80 {
		scopes = append(scopes, must(s.shared, boss, tenancy.Create.Call, tenancy.CreateInput{Name: "s", ParentID: []urn.ID{"", scope(), scope()}[r.IntN(3)]}).ID)
	}
	for _, member := range members {
		for range []int{3, 20, 120}[r.IntN(3)] {
			expires := []state.Time{0, 0, s.Now + state.Hour}[r.IntN(3)]
			ask(s.shared, boss, tenancy.Add.Call, tenancy.AddInput{ID: scopes[2+r.IntN(80)], PrincipalID: member, Role: roles[r.IntN(4)], ExpiresAt: expires})
		}
	}
	for range 40 {
		owner := []urn.ID{boss, boss, boss, kim}[r.IntN(4)]
		id := must(s.shared, owner, objects.Create.Call, objects.CreateInput{Type: []string{"note", "memo"}[r.IntN(2)], Data: op.JSON(`{}`)}).ID
		for range []int{0, 1, 1, 1, 2, 3, 25}[r.IntN(7)] {
			ask(s.shared, owner, tenancy.Project.Call, tenancy.ProjectInput{ID: scope(), ObjectID: id, Level: []string{"read", "admin"}[r.IntN(2)]})
		}
		ask(s.shared, owner, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: scope(), ObjectID: id})
		all = append(all, id)
	}
	for range r.IntN(2) * 25 {
		when := []string{`{"action":"read"}`, `{"action":"update"}`, `{}`}[r.IntN(3)]
		rule := must(s.shared, "root", rules.Create.Call, rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny, Conditions: op.JSON(when)})
		must(s.shared, "root", rules.Bind.Call, rules.BindInput{ID: rule.ID, TargetType: rules.TargetScope, TargetID: string(scopes[2+r.IntN(40)])})
	}
	for range 3 {
		ask(s.shared, boss, tenancy.Remove.Call, tenancy.RemoveInput{ID: scope(), PrincipalID: members[r.IntN(3)]})
		ask(s.shared, boss, tenancy.Freeze.Call, tenancy.ScopeInput{ID: scope()})
		ask(s.shared, boss, tenancy.Archive.Call, tenancy.ScopeInput{ID: scopes[2+r.IntN(80)]})
		ask(s.shared, boss, objects.Delete.Call, objects.DeleteInput{ID: all[r.IntN(len(all))]})
	}
	s.Now += 2 * state.Hour
	return all
}

// The graphs of the model are too small for the lookups that depend on sizes. On larger ones, these
// must give the same memberships, decisions and lists as reading everything.
func TestLargeGraphs(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			s, r := groupsAt(t, system.Level), rand.New(rand.NewPCG(seed, 0))
			all := s.largeGraph(r)
			s.Look(func(v state.View) {
				for _, id := range all {
					s.compareReaching(v, id)
					s.compareBrief(v, id)
				}
				for i := range 8 {
					s.compareList(v, all, op.ObjectQuery{
						Principal: kim, Time: s.Now, Reverse: i&1 > 0, Type: []string{"", "memo"}[i/2%2], After: []urn.ID{"", all[r.IntN(len(all))]}[i/4],
					})
				}
			})
		})
	}
}

func (s *grouped) compareReaching(v state.View, object urn.ID) {
	var into []urn.ID
	for p := range tenancy.Shares(v, object).Each {
		into = append(into, p.ScopeID)
	}
	relevant := func(held []tenancy.Holding) (ids []urn.ID) {
		for _, m := range held {
			if slices.ContainsFunc(into, m.Reaches) {
				ids = append(ids, m.ID, m.Group.ID)
			}
		}
		return ids
	}
	subject := tenancy.SubjectOf(v, kim)
	held, _ := subject.Reaching(v, tenancy.SharedInto(v, object), nil)
	if got, want := relevant(held), relevant(subject.AllHeld(v)); !slices.Equal(got, want) {
		s.t.Errorf("%s is reached by %v, want %v", object, got, want)
	}
}

func (s *grouped) compareBrief(v state.View, object urn.ID) {
	for action, need := range map[string]op.Level{"read": op.Read, "update": op.Write} {
		decide := func(brief bool) op.Decision {
			d := access.Authorizer{}.Decide(v, op.Request{Principal: kim, Action: action, Target: op.Object(object), Need: need, Time: s.Now, Brief: brief})
			d.Reasons = nil
			return d
		}
		if d := cmp.Diff(decide(false), decide(true)); d != "" {
			s.t.Errorf("%s of %s (-full +brief):\n%s", action, object, d)
		}
	}
}

func (s *grouped) compareList(v state.View, all []urn.ID, g op.ObjectQuery) {
	all = slices.Clone(all)
	if g.Reverse {
		slices.Reverse(all)
	}
	var got, want []access.Seen
	for _, id := range all[slices.Index(all, g.After)+1:] {
		if h, _ := objects.Find(v, id); g.Type != "" && h.Type != g.Type {
			continue
		}
		if d := (access.Authorizer{}).Decide(v, op.Request{Principal: kim, Action: "read", Target: op.Object(id), Need: op.Read, Time: s.Now, Brief: true}); d.Allowed {
			want = append(want, access.Seen{ObjectID: id, Level: d.Level})
		}
	}
	walk := access.Authorizer{}.Visible(v, g)
	defer walk.Close()
	for walk.Next() {
		got = append(got, access.Seen{ObjectID: walk.ID(), Level: walk.Level()})
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("%+v lists %v, want %v", g, got, want)
	}
}

// Rules deny access through all but the last of many scopes below a share.
func TestListThroughLastScope(t *testing.T) {
	s := groupsAt(t, system.Level)
	rule := must(s.shared, "root", rules.Create.Call, rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny})
	for left := 40; left > 0; left-- {
		below := must(s.shared, boss, tenancy.Create.Call, tenancy.CreateInput{Name: "s", ParentID: s.scope}).ID
		s.addAs(below, kim, tenancy.Viewer)
		if left > 1 {
			must(s.shared, "root", rules.Bind.Call, rules.BindInput{ID: rule.ID, TargetType: rules.TargetScope, TargetID: string(below)})
		}
		if got := must(s.shared, kim, objects.List.Call, objects.ListInput{}).Items; (len(got) == 1) != (left == 1) {
			t.Errorf("with %d scopes left, the list has %d objects", left, len(got))
		}
	}
}
