package relation_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// groupsModel is a graph of principals with the relationships between them.
type groupsModel struct {
	*stage.Stage
	kinds  map[urn.ID]string
	active map[urn.ID]bool
	// added contains the active relationships member_of, with the time at which they were added.
	added map[[2]urn.ID]state.Time // by child and parent
	ids   map[[2]urn.ID]urn.ID
}

func newGroupsModel(tb testing.TB, kinds map[urn.ID]string) *groupsModel {
	tb.Helper()
	m := &groupsModel{stage.New(tb), kinds, map[urn.ID]bool{}, map[[2]urn.ID]state.Time{}, map[[2]urn.ID]urn.ID{}}
	m.Principal("root", op.Permissions()...)
	m.Change(func(tx *op.Tx) {
		if _, f := system.Initialize(tx, "01890a5d0c1e4000a000000000000000", system.Level); f != nil {
			tb.Fatal(f)
		}
	})
	for id, kind := range kinds {
		stage.Must(m.Stage, "root", identity.Create.Call, identity.CreateInput{ID: id, Kind: kind})
		m.active[id] = true
	}
	return m
}

// groups returns the distance of each group that a principal belongs to, and the time since when. It
// follows all ways of at most five relationships.
func (m *groupsModel) groups(of urn.ID) (distance map[urn.ID]int, since map[urn.ID]state.Time) {
	distance, since = map[urn.ID]int{}, map[urn.ID]state.Time{}
	type end struct {
		id    urn.ID
		since state.Time
	}
	ends := []end{{of, 0}}
	if !m.active[of] {
		ends = nil
	}
	for d := 1; d <= 5; d++ {
		var next []end
		for _, from := range ends {
			for edge, added := range m.added {
				if edge[0] != from.id || !m.active[edge[1]] || m.kinds[edge[1]] != "group" && m.kinds[edge[1]] != "team" {
					continue
				}
				to := end{edge[1], max(from.since, added)}
				next = append(next, to)
				if to.id == of {
					continue
				}
				if old, known := since[to.id]; !known || to.since < old {
					since[to.id] = to.since
				}
				if _, known := distance[to.id]; !known {
					distance[to.id] = d
				}
			}
		}
		slices.SortFunc(next, func(a, b end) int { return int(a.since - b.since) })
		ends = slices.Compact(next)
	}
	return distance, since
}

func (m *groupsModel) compare(r *rapid.T) {
	below := map[urn.ID][]urn.ID{}
	m.Look(func(v state.View) {
		for id := range m.kinds {
			distance, since := m.groups(id)
			found, last := relation.Groups(v, id), 0
			if len(found) != len(distance) {
				r.Fatalf("%s is in %v, found %+v", id, distance, found)
			}
			for _, g := range found {
				own, _ := relation.Find(v, g.RelationshipID)
				if distance[g.ID] < max(last, 1) || since[g.ID] != g.Since || own == nil || own.ChildID != id {
					r.Fatalf("%s is in %v since %v, found %+v", id, distance, since, found)
				}
				last = distance[g.ID]
				below[g.ID] = append(below[g.ID], id)
			}
		}
		for group := range m.kinds {
			slices.Sort(below[group])
			for _, rows := range []int{1, 1000} {
				if got := membersOf(v, group, rows); !slices.Equal(got, below[group]) {
					r.Fatalf("the members of %s are %v, found %v in steps of %d rows", group, below[group], got, rows)
				}
			}
		}
	})
}

// membersOf returns the members of a group, sorted. It starts a new search after a number of rows.
func membersOf(v state.View, group urn.ID, rows int) (found []urn.ID) {
	var after relation.Position
	for read := rows; read == rows; {
		read = 0
		for position, member := range relation.Members(v, group, after) {
			after = position
			if member != "" {
				found = append(found, member)
			}
			read++
			if read == rows {
				break
			}
		}
	}
	slices.Sort(found)
	return found
}

// TestGroupsAgreeWithModel compares the groups of all principals and the members of all groups with
// a model that follows every way, on random graphs with nested groups and cycles.
func TestGroupsAgreeWithModel(t *testing.T) {
	size.Checks(t, 25)
	kinds := map[urn.ID]string{"usr_01890a5d0c1e7000a0000000000000e1": "user", "carl": "user", "usr_01890a5d0c1e7000a0000000000000e2": "user", "app": "service"}
	for i := range 6 {
		kinds[urn.ID(fmt.Sprintf("group%d", i))] = []string{"group", "team"}[i%2]
	}
	kinds["svc_01890a5d0c1e7000a0000000000000e3"], kinds["zoo"] = "group", "team"
	ids := make([]urn.ID, 0, len(kinds))
	for id := range kinds {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	rapid.Check(t, func(r *rapid.T) {
		m := newGroupsModel(t, kinds)
		id := func(label string) urn.ID { return rapid.SampledFrom(ids).Draw(r, label) }
		add := func(r *rapid.T) {
			in := relation.AddInput{ParentID: id("parent"), ChildID: id("child")}
			edge := [2]urn.ID{in.ChildID, in.ParentID}
			if _, there := m.added[edge]; there || in.ParentID == in.ChildID {
				return
			}
			if row, code := stage.Do(m.Stage, "root", relation.Add.Call, in); code == "" {
				m.ids[edge] = row.ID
				m.added[edge] = m.Now
			} else if code != fault.PrincipalInactive {
				r.Fatal(code)
			}
		}
		for range 14 {
			add(r)
		}
		r.Repeat(map[string]func(*rapid.T){
			"":    m.compare,
			"add": add,
			"remove": func(r *rapid.T) {
				edge := [2]urn.ID{id("child"), id("parent")}
				if row := m.ids[edge]; row != "" {
					stage.Must(m.Stage, "root", relation.Remove.Call, relation.RemoveInput{ID: row})
					delete(m.added, edge)
				}
			},
			"suspend or resume": func(r *rapid.T) {
				who := id("who")
				m.active[who] = !m.active[who]
				m.SetLifecycle(who, map[bool]string{true: identity.Active, false: identity.Suspended}[m.active[who]])
			},
		})
	})
}

// A principal can be added to 100 groups. A search stops at 1,000.
func TestGroupLimits(t *testing.T) {
	m := newGroupsModel(t, map[urn.ID]string{"ann": "user", "bob": "user"})
	group := func(i int) urn.ID { return urn.ID(fmt.Sprintf("g%04d", i)) }
	add := func(parent, child urn.ID) fault.Code {
		_, code := stage.Do(m.Stage, "root", relation.Add.Call, relation.AddInput{ParentID: parent, ChildID: child})
		return code
	}
	for i := range 1100 {
		stage.Must(m.Stage, "root", identity.Create.Call, identity.CreateInput{ID: group(i), Kind: "group"})
	}
	for i := range 100 {
		if code := add(group(i), "ann"); code != "" {
			t.Fatalf("group %d: %s", i, code)
		}
		for j := 1; j < 11; j++ {
			if code := add(group(i+100*j), group(i)); code != "" {
				t.Fatal(code)
			}
		}
	}
	if code := add(group(100), "ann"); code != fault.LimitExceeded {
		t.Errorf("the 101st group: %q", code)
	}
	if code := add("bob", "ann"); code != "" {
		t.Errorf("a user is not a group: %q", code)
	}
	m.Look(func(v state.View) {
		if found := relation.Groups(v, "ann"); len(found) != 1000 || found[99].ID != group(99) || found[100].ID != group(100) {
			t.Errorf("found %d groups", len(found))
		}
	})
}

// The cost of the search does not depend on the order in which a principal joined its groups.
func TestGroupsAreVisitedOncePerLevel(t *testing.T) {
	const width = 12
	id := func(level, i int) urn.ID { return urn.ID(fmt.Sprintf("g%d-%02d", level, i)) }
	cost := func(order func(i int) int) (allocations float64) {
		kinds := map[urn.ID]string{"ann": "user"}
		for i := range 3 * width {
			kinds[id(i/width, i%width)] = "group"
		}
		m := newGroupsModel(t, kinds)
		add := func(parent, child urn.ID) {
			stage.Must(m.Stage, "root", relation.Add.Call, relation.AddInput{ParentID: parent, ChildID: child})
		}
		for i := range width * width {
			add(id(1, i/width), id(0, i%width))
			add(id(2, i/width), id(1, i%width))
		}
		for i := range width {
			add(id(0, order(i)), "ann")
		}
		m.Look(func(v state.View) { allocations = testing.AllocsPerRun(1, func() { relation.Groups(v, "ann") }) })
		return allocations
	}
	ascending, descending := cost(func(i int) int { return i }), cost(func(i int) int { return width - 1 - i })
	if descending > 2*ascending {
		t.Errorf("%v allocations, but %v in the opposite order", descending, ascending)
	}
}
