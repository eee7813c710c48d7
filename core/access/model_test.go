package access_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// facts is a simple model of the store, based on maps.
type facts struct {
	lifecycle map[urn.ID]string
	owner     map[urn.ID]urn.ID // of objects
	deleted   map[urn.ID]bool
	parent    map[urn.ID]urn.ID // of scopes
	frozen    map[urn.ID]bool
	archived  map[urn.ID]bool
	members   map[belonging]state.Time // the expiry, 0 for never
	shares    map[share]op.Level
	tuples    map[tupleFact]urn.ID
	inGroup   map[inGroup]urn.ID          // the relationship
	readers   map[urn.ID]tenancy.Audience // of public scopes
}

// inGroup is a direct member of a group.
type inGroup struct{ member, group urn.ID }

// tupleFact is a tuple for an object.
type tupleFact struct {
	principal, object urn.ID
	relation          string
}

type belonging struct {
	scope, principal urn.ID
	role             tenancy.Role
}

type share struct{ scope, object urn.ID }

func (f *facts) clone() facts {
	return facts{
		maps.Clone(f.lifecycle), maps.Clone(f.owner), maps.Clone(f.deleted), maps.Clone(f.parent),
		maps.Clone(f.frozen), maps.Clone(f.archived), maps.Clone(f.members), maps.Clone(f.shares), maps.Clone(f.tuples),
		maps.Clone(f.inGroup), maps.Clone(f.readers),
	}
}

var caps = map[tenancy.Role]op.Level{
	tenancy.Owner: op.Admin, tenancy.Admin: op.Admin, tenancy.Editor: op.Write,
	tenancy.Member: op.Read, tenancy.Viewer: op.Read, tenancy.Guest: op.None,
}

// has reports whether a principal has the access of a membership: its own, or one of a group that it
// is in, directly or through at most four other groups.
func (f *facts) has(principal urn.ID, m belonging) bool {
	if m.principal == principal {
		return true
	}
	reached := []urn.ID{principal}
	for range 5 {
		for _, member := range slices.Clone(reached) {
			for in := range f.inGroup {
				if in.member == member && f.lifecycle[in.group] == identity.Active {
					reached = append(reached, in.group)
				}
			}
		}
		slices.Sort(reached)
		reached = slices.Compact(reached)
	}
	return slices.Contains(reached, m.principal) && m.role != tenancy.Owner
}

// level computes the access level step by step.
func (f *facts) level(principal, object urn.ID, at state.Time) op.Level {
	switch {
	case f.lifecycle[principal] != identity.Active:
		return op.None
	case f.owner[object] == principal:
		return op.Own
	case f.deleted[object]:
		return op.None
	}
	best := op.None
	for s := range f.tuples {
		if s.principal == principal && s.object == object {
			best = max(best, caps[tenancy.Role(s.relation)])
		}
	}
	for m, expires := range f.members {
		if !f.has(principal, m) || (expires != 0 && at >= expires) || f.archived[m.scope] || caps[m.role] == op.None {
			continue
		}
		direct := min(f.shares[share{m.scope, object}], caps[m.role])
		if f.frozen[m.scope] {
			direct = min(direct, op.Read)
		}
		best = max(best, direct)
		for s := f.parent[m.scope]; s != "" && !f.archived[s]; s = f.parent[s] {
			best = max(best, min(f.shares[share{s, object}], op.Read))
		}
	}
	return best
}

// modelTest runs random operations on a store and updates the model.
type modelTest struct {
	*stage.Stage
	facts
	principals, objects, scopes []urn.ID
	// groups are the principals that are groups.
	groups []urn.ID
	types  map[urn.ID]string // of objects
	// past contains the model at earlier revisions.
	past []memory
}

type memory struct {
	revision uint64
	time     state.Time
	facts    facts
}

func newModelTest(t *testing.T) *modelTest {
	t.Helper()
	w := &modelTest{
		Stage: stage.New(t),
		types: map[urn.ID]string{},
		facts: facts{
			lifecycle: map[urn.ID]string{}, owner: map[urn.ID]urn.ID{}, deleted: map[urn.ID]bool{}, parent: map[urn.ID]urn.ID{},
			frozen: map[urn.ID]bool{}, archived: map[urn.ID]bool{}, members: map[belonging]state.Time{}, shares: map[share]op.Level{}, tuples: map[tupleFact]urn.ID{},
			inGroup: map[inGroup]urn.ID{}, readers: map[urn.ID]tenancy.Audience{},
		},
	}
	for i := range 4 {
		id := urn.ID(fmt.Sprintf("usr_01890a5d0c1e7000a0000000000000e%d", i))
		w.Principal(id)
		w.lifecycle[id] = identity.Active
		w.principals = append(w.principals, id)
	}
	w.Principal("root", op.Permissions()...)
	w.Change(func(tx *op.Tx) {
		if _, f := system.Initialize(tx, "01890a5d0c1e4000a000000000000000", system.Level); f != nil {
			t.Fatal(f)
		}
	})
	for i := range 2 {
		id := stage.Must(w.Stage, "root", identity.Create.Call, identity.CreateInput{ID: urn.ID(fmt.Sprintf("group%d", i)), Kind: relation.KindGroup}).ID
		w.lifecycle[id] = identity.Active
		w.principals, w.groups = append(w.principals, id), append(w.groups, id)
	}
	return w
}

// run runs an operation and reports whether it succeeded. Only faults that callers can cause are
// accepted.
func run[In, Out any](w *modelTest, r *rapid.T, as urn.ID, call func(context.Context, op.Runner, In) (Out, error), in In) (Out, bool) {
	out, err := call(context.Background(), w.As(as), in)
	if err == nil {
		return out, true
	}
	if f, ok := fault.Of(err); !ok || f.Code == fault.Internal {
		r.Fatalf("%+v as %s: %v", in, as, err)
	}
	return out, false
}

// ownerOf returns the first owner of a scope.
func (w *modelTest) ownerOf(scope urn.ID) urn.ID {
	i := slices.IndexFunc(w.principals, func(p urn.ID) bool {
		_, owns := w.members[belonging{scope, p, tenancy.Owner}]
		return owns
	})
	return w.principals[max(i, 0)] // a scope that its last owner has declined has none
}

func pick(r *rapid.T, from []urn.ID, label string) urn.ID {
	if len(from) == 0 {
		r.Skip("none yet")
	}
	return rapid.SampledFrom(from).Draw(r, label)
}

// actions returns the steps of a random history: changes of objects, principals and scopes, and a
// comparison after each step.
func (w *modelTest) actions() map[string]func(*rapid.T) {
	all := w.changesOfObjects()
	maps.Copy(all, w.changesOfScopes())
	maps.Copy(all, w.changesOfTuples())
	all["set public access"] = w.setPublic
	all[""] = func(r *rapid.T) {
		now := memory{w.Revision(), w.Now, w.clone()}
		w.past = append(w.past, now)
		w.compare(r, now)
		w.compare(r, w.past[rapid.IntRange(0, len(w.past)-1).Draw(r, "earlier")])
	}
	return all
}

func (w *modelTest) changesOfObjects() map[string]func(*rapid.T) {
	who := func(r *rapid.T) urn.ID { return pick(r, w.principals, "who") }
	return map[string]func(*rapid.T){
		"create object": func(r *rapid.T) {
			as := who(r)
			typ := rapid.SampledFrom([]string{"note", "memo", "no", "note2"}).Draw(r, "type")
			if o, ok := run(w, r, as, objects.Create.Call, objects.CreateInput{Type: typ, Data: op.JSON(`{}`)}); ok {
				w.objects, w.owner[o.ID], w.types[o.ID] = append(w.objects, o.ID), as, typ
			}
		},
		"delete object": func(r *rapid.T) {
			id := pick(r, w.objects, "object")
			if _, ok := run(w, r, who(r), objects.Delete.Call, objects.DeleteInput{ID: id}); ok {
				w.deleted[id] = true
			}
		},
		"restore object": func(r *rapid.T) {
			id := pick(r, w.objects, "object")
			if _, ok := run(w, r, w.owner[id], objects.Restore.Call, objects.RestoreInput{ID: id}); ok {
				w.deleted[id] = false
			}
		},
		"project": func(r *rapid.T) {
			level := rapid.SampledFrom([]op.Level{op.Read, op.Write, op.Admin}).Draw(r, "level")
			in := tenancy.ProjectInput{ID: pick(r, w.scopes, "scope"), ObjectID: pick(r, w.objects, "object"), Level: level.String()}
			if _, ok := run(w, r, w.owner[in.ObjectID], tenancy.Project.Call, in); ok {
				w.shares[share{in.ID, in.ObjectID}] = level
			}
		},
		"unproject": func(r *rapid.T) {
			in := tenancy.UnprojectInput{ID: pick(r, w.scopes, "scope"), ObjectID: pick(r, w.objects, "object")}
			if _, ok := run(w, r, who(r), tenancy.Unproject.Call, in); ok {
				delete(w.shares, share{in.ID, in.ObjectID})
			}
		},
		"suspend or reactivate": func(r *rapid.T) {
			id := who(r)
			next := identity.Suspended
			if w.lifecycle[id] == identity.Suspended {
				next = identity.Active
			}
			w.SetLifecycle(id, next)
			w.lifecycle[id] = next
		},
		"add to group": func(r *rapid.T) {
			in := inGroup{who(r), pick(r, w.groups, "group")}
			if row, ok := run(w, r, "root", relation.Add.Call, relation.AddInput{ParentID: in.group, ChildID: in.member}); ok {
				w.inGroup[in] = row.ID
			}
		},
		"remove from group": func(r *rapid.T) {
			in := inGroup{who(r), pick(r, w.groups, "group")}
			if row, ok := w.inGroup[in]; ok {
				run(w, r, "root", relation.Remove.Call, relation.RemoveInput{ID: row})
				delete(w.inGroup, in)
			}
		},
		"an hour passes": func(*rapid.T) { w.Now += state.Hour },
	}
}

func (w *modelTest) changesOfTuples() map[string]func(*rapid.T) {
	relations := []string{"owner", "admin", "editor", "member", "viewer", "guest", "reviewer"}
	return map[string]func(*rapid.T){
		"write tuple": func(r *rapid.T) {
			s := tupleFact{pick(r, w.principals, "subject"), pick(r, w.objects, "object"), rapid.SampledFrom(relations).Draw(r, "relation")}
			as := w.owner[s.object]
			if rapid.Bool().Draw(r, "as anybody") {
				as = pick(r, w.principals, "who")
			}
			in := tuple.KeyInput{SubjectType: "usr", SubjectID: s.principal, Relation: s.relation, ObjectType: "obj", ObjectID: s.object}
			if written, ok := run(w, r, as, tuple.Create.Call, tuple.CreateInput{KeyInput: in}); ok {
				if w.level(as, s.object, w.Now) < op.Admin {
					r.Fatalf("%s may do %s on %s and writes a tuple", as, w.level(as, s.object, w.Now), s.object)
				}
				w.tuples[s] = written.ID
			}
		},
		"delete tuple": func(r *rapid.T) {
			if len(w.tuples) == 0 {
				r.Skip("none yet")
			}
			all := slices.SortedFunc(maps.Keys(w.tuples), func(a, b tupleFact) int { return strings.Compare(string(w.tuples[a]), string(w.tuples[b])) })
			s := rapid.SampledFrom(all).Draw(r, "tuple")
			if _, ok := run(w, r, pick(r, w.principals, "who"), tuple.Delete.Call, tuple.DeleteInput{ID: w.tuples[s]}); ok {
				delete(w.tuples, s)
			}
		},
	}
}

func (w *modelTest) changesOfScopes() map[string]func(*rapid.T) {
	who := func(r *rapid.T) urn.ID { return pick(r, w.principals, "who") }
	roles := []tenancy.Role{tenancy.Owner, tenancy.Admin, tenancy.Editor, tenancy.Member, tenancy.Viewer, tenancy.Guest}
	return map[string]func(*rapid.T){
		"create scope": func(r *rapid.T) {
			as, parent := who(r), urn.ID("")
			if len(w.scopes) > 0 && rapid.Bool().Draw(r, "below") {
				parent = pick(r, w.scopes, "parent")
				as = w.ownerOf(parent)
			}
			if s, ok := run(w, r, as, tenancy.Create.Call, tenancy.CreateInput{Name: "s", ParentID: parent}); ok {
				w.scopes, w.parent[s.ID] = append(w.scopes, s.ID), parent
				w.members[belonging{s.ID, as, tenancy.Owner}] = 0
			}
		},
		"add member": func(r *rapid.T) {
			in := tenancy.AddInput{ID: pick(r, w.scopes, "scope"), PrincipalID: pick(r, w.principals, "member"), Role: rapid.SampledFrom(roles).Draw(r, "role")}
			if in.Role != tenancy.Owner && rapid.Bool().Draw(r, "expires") {
				in.ExpiresAt = w.Now + state.Hour*state.Time(rapid.IntRange(1, 3).Draw(r, "hours"))
			}
			as := w.ownerOf(in.ID)
			if rapid.IntRange(0, 3).Draw(r, "as anybody") == 0 {
				as = who(r)
			}
			if _, ok := run(w, r, as, tenancy.Add.Call, in); ok {
				w.members[belonging{in.ID, in.PrincipalID, in.Role}] = in.ExpiresAt
			}
		},
		"remove member": func(r *rapid.T) {
			in := tenancy.RemoveInput{ID: pick(r, w.scopes, "scope"), PrincipalID: pick(r, w.principals, "member"), WhileFrozen: rapid.Bool().Draw(r, "while frozen")}
			if _, ok := run(w, r, who(r), tenancy.Remove.Call, in); ok {
				maps.DeleteFunc(w.members, func(m belonging, _ state.Time) bool { return m.scope == in.ID && m.principal == in.PrincipalID })
				isOwner := func(m belonging) bool { return m.scope == in.ID && m.role == tenancy.Owner }
				if !slices.ContainsFunc(slices.Collect(maps.Keys(w.members)), isOwner) { // its last owner has declined it
					w.archived[in.ID] = true
				}
			}
		},
		"freeze": func(r *rapid.T) {
			id := pick(r, w.scopes, "scope")
			if _, ok := run(w, r, who(r), tenancy.Freeze.Call, tenancy.ScopeInput{ID: id}); ok {
				w.frozen[id] = true
			}
		},
		"unfreeze": func(r *rapid.T) {
			id := pick(r, w.scopes, "scope")
			if _, ok := run(w, r, who(r), tenancy.Unfreeze.Call, tenancy.ScopeInput{ID: id}); ok {
				w.frozen[id] = false
			}
		},
		"archive": func(r *rapid.T) {
			id := pick(r, w.scopes, "scope")
			if rapid.IntRange(0, 2).Draw(r, "really") > 0 {
				return
			}
			if _, ok := run(w, r, who(r), tenancy.Archive.Call, tenancy.ScopeInput{ID: id}); ok {
				w.archived[id] = true
			}
		},
	}
}

// compare compares decisions and lists with the model.
func (w *modelTest) compare(r *rapid.T, m memory) {
	sight := access.Authorizer{}
	w.comparePublic(r, m)
	for _, p := range w.principals {
		var want []access.Seen
		w.LookAt(m.revision, func(v state.View) {
			for _, o := range w.objects {
				level := op.None
				if _, known := m.facts.owner[o]; known {
					level = m.facts.level(p, o, m.time)
				}
				if level > op.None {
					want = append(want, access.Seen{ObjectID: o, Level: level})
				}
				for _, closed := range []bool{false, true} {
					d := sight.Decide(v, op.Request{Principal: p, Action: "read", Target: op.Object(o), Need: op.Read, Time: m.time, Explain: closed})
					if d.Level != level || d.Allowed != (level > op.None) || d.Visible != d.Allowed {
						r.Fatalf("revision %d: %s has %s on %s, decided was %+v", m.revision, p, level, o, d)
					}
				}
			}
			w.compareWalks(r, v, p, m, want)
		})
		if m.revision == w.Revision() && m.time == w.Now {
			w.compareLists(r, p, want)
		}
	}
}

// compareWalks compares lists in every order and with every filter, from the beginning and from a
// cursor.
func (w *modelTest) compareWalks(r *rapid.T, v state.View, p urn.ID, m memory, seen []access.Seen) {
	for _, g := range []op.ObjectQuery{
		{},
		{Reverse: true},
		{ByType: true},
		{ByType: true, Reverse: true},
		{Owned: true},
		{Owned: true, ByType: true, Reverse: true},
		{Type: "note"},
		{Type: "note", Reverse: true, ByType: true},
		{Type: "none"},
	} {
		want := slices.DeleteFunc(slices.Clone(seen), func(s access.Seen) bool {
			return g.Type != "" && w.types[s.ObjectID] != g.Type || g.Owned && m.facts.owner[s.ObjectID] != p
		})
		if g.ByType {
			slices.SortStableFunc(want, func(a, b access.Seen) int { return strings.Compare(w.types[a.ObjectID], w.types[b.ObjectID]) })
		}
		if g.Reverse {
			slices.Reverse(want)
		}
		if len(want) > 1 && rapid.Bool().Draw(r, "from within") {
			g.After = want[0].ObjectID
			want = want[1:]
		}
		g.Principal, g.Time = p, m.time
		walk := access.Authorizer{}.Visible(v, g)
		var got []access.Seen
		for walk.Next() {
			got = append(got, access.Seen{ObjectID: walk.ID(), Level: walk.Level()})
		}
		walk.Close()
		if !slices.Equal(got, want) {
			r.Fatalf("revision %d: %+v of %s is %v, the walk gave %v", m.revision, g, p, want, got)
		}
	}
}

// compareLists compares the results of the public operations.
func (w *modelTest) compareLists(r *rapid.T, p urn.ID, want []access.Seen) {
	var listed, seen []access.Seen
	in := access.VisibleInput{PrincipalID: p, Paging: op.Paging{Limit: 2}}
	for {
		page, ok := run(w, r, "root", access.Visible.Call, in)
		if !ok {
			r.Fatal("the administrator may not ask")
		}
		seen = append(seen, page.Items...)
		in.Cursor = string(page.NextCursor)
		if !page.HasMore {
			break
		}
	}
	if !slices.Equal(seen, want) {
		r.Fatalf("%s sees %v, visible gave %v", p, want, seen)
	}
	if w.lifecycle[p] != identity.Active {
		return
	}
	page, _ := run(w, r, p, objects.List.Call, objects.ListInput{Include: objects.Tombstoned})
	for _, o := range page.Items {
		verdict, _ := run(w, r, p, access.Check.Call, access.Question{Action: "read", ObjectID: o.ID})
		listed = append(listed, access.Seen{ObjectID: o.ID, Level: verdict.Level})
	}
	if !slices.Equal(listed, want) {
		r.Fatalf("%s sees %v, list and check gave %v", p, want, listed)
	}
}

// grow creates enough scopes, members and shares for the later steps to be relevant.
func (w *modelTest) grow(r *rapid.T) {
	all := w.actions()
	for _, step := range []string{"create object", "create scope", "set public access", "add member", "add member", "add to group", "project", "write tuple"} {
		do := all[step]
		for range rapid.IntRange(4, 6).Draw(r, step) {
			do(r)
		}
	}
}

// TestDecideAgreesWithModel compares decisions, lists and checks with the model on random
// histories, for the current and for earlier revisions.
func TestDecideAgreesWithModel(t *testing.T) {
	size.Checks(t, 8)
	rapid.Check(t, func(r *rapid.T) {
		w := newModelTest(t)
		w.grow(r)
		r.Repeat(w.actions())
	})
}
