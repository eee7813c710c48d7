package search_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func (s *store) create(as urn.ID, typ string, data input) urn.ID {
	s.t.Helper()
	return s.must(as, "object.create", input{"type": typ, "data": data}).ID
}

// createMany creates an object for each of n numbers.
func (s *store) createMany(as urn.ID, n int, item func(i int) input) (ids []urn.ID) {
	s.t.Helper()
	for first := 0; first < n; first += 500 {
		var items []input
		for i := first; i < min(first+500, n); i++ {
			items = append(items, item(i))
		}
		for _, created := range s.must(as, "object.create_many", input{"items": items}).Items {
			ids = append(ids, created.ID)
		}
	}
	return ids
}

func (s *store) firstPage(as urn.ID, in input) (page op.Page[objects.Object]) {
	s.t.Helper()
	if err := s.try(s.t.Context(), as, op.Call{Op: objects.List.Name}, in, &page); err != nil {
		s.t.Fatal(err)
	}
	return page
}

func (s *store) getObject(as urn.ID, in input) (o objects.Object) {
	s.t.Helper()
	if err := s.try(s.t.Context(), as, op.Call{Op: objects.Get.Name}, in, &o); err != nil {
		s.t.Fatal(err)
	}
	return o
}

// keyFor returns the name of a new key of ann with one permission scope.
func (s *store) keyFor(scope string) urn.ID {
	in := input{"id": ann, "name": scope, "scopes": []string{scope}}
	s.tokens[urn.ID(scope)] = s.Call(s.As(s.tokens[ann]), "key.create", in)["token"].(string)
	return urn.ID(scope)
}

func TestIncludedObjectsEndAPageEarly(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	tags := s.createMany(ann, 1001, func(int) input { return input{"type": "tag", "data": input{}} })
	var texts []urn.ID
	for range 17 {
		texts = append(texts, s.create(ann, "text", input{"body": strings.Repeat("x", 250<<10), "n": 1}))
	}
	missing := func(from int) (ids []urn.ID) {
		for n := range 6000 {
			ids = append(ids, urn.ID(fmt.Sprintf("obj_01890a5d0c1e7000a%015x", from+n)))
		}
		return ids
	}
	for i, c := range []struct {
		name         string
		references   [][]urn.ID
		expandFields string
		// want has the numbers of items and of included objects of each page.
		want [][2]int
	}{
		{"shared objects count once", [][]urn.ID{tags[:600], tags[:1000], tags[400:1000]}, "", [][2]int{{3, 1000}}},
		{"an item moves with all its objects", [][]urn.ID{tags[:600], tags[500:], tags[:1]}, "", [][2]int{{1, 600}, {2, 502}}},
		{"the first item keeps what fits", [][]urn.ID{tags, nil}, "", [][2]int{{1, 1000}, {1, 0}}},
		{"bytes", [][]urn.ID{texts[:10], texts[10:], texts}, "", [][2]int{{1, 10}, {1, 7}, {1, 16}}},
		{"only chosen fields count", [][]urn.ID{texts[:10], texts[10:]}, "data.n", [][2]int{{2, 17}}},
		{"lookups", [][]urn.ID{missing(0), missing(6000), tags[:1]}, "", [][2]int{{2, 0}, {1, 1}}},
	} {
		typ := fmt.Sprint("post", i)
		for _, ids := range c.references {
			s.create(ann, typ, input{"refs": ids})
		}
		for _, filter := range []string{"", "version > 0"} {
			var got [][2]int
			in := withoutEmpty(input{"type": typ, "filter": filter, "expand": "data.refs", "expand_fields": c.expandFields})
			_, err := s.pages(ann, op.Call{}, in, func(page op.Page[objects.Object]) {
				if len(page.Items) > 0 {
					got = append(got, [2]int{len(page.Items), len(*page.Included)})
				}
			})
			if err != nil || !slices.Equal(got, c.want) {
				t.Errorf("%s, filter %q: got %v, %v; want %v", c.name, filter, got, err, c.want)
			}
		}
	}
	if page := s.firstPage(ann, input{"type": "text", "fields": "data.n"}); len(page.Items) != len(texts) {
		t.Errorf("a page with a small field has only %d items", len(page.Items))
	}
}

func TestOffsetSkipsMoreThanOneWalk(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	ids := s.createMany(ann, 2100, func(int) input { return input{"type": "tag", "data": input{}} })
	for _, where := range []objects.Where{{}, {Filter: "version > 0"}} {
		var got []urn.ID
		in := objects.ListInput{Offset: 2090, Paging: op.Paging{Limit: 4}, Where: where}
		for o, err := range client.Pages(t.Context(), s.As(s.tokens[ann]), objects.List, in) {
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, o.ID)
		}
		if !slices.Equal(got, ids[2090:]) {
			t.Errorf("%+v: got %v, want %v", where, got, ids[2090:])
		}
	}
	for _, in := range []input{{"offset": -1}, {"offset": 100_001}, {"offset": 1, "cursor": s.firstPage(ann, input{}).NextCursor}, {"expand_fields": "data.a"}} {
		s.Refused(fault.ValidationFailed, s.As(s.tokens[ann]), objects.List.Name, in)
	}
}

func TestRelationsNeedThePermissionScopesOfTheirReads(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	author := s.create(ann, "author", input{})
	file := urn.ID(s.Call(s.As(s.tokens[ann]), "file.put", input{"id": author, "key": "a.txt"})["id"].(string))
	environment := s.must(ann, "environment.create", input{"name": "try"}).ID
	draft := s.must(ann, "object.create", input{"type": "draft", "data": input{}, "environment_id": environment}).ID
	post := s.create(ann, "post", input{"refs": []urn.ID{author, file, draft}})
	gets, lists := s.keyFor("object.get"), s.keyFor("object.list")

	wantIncluded := func(included *map[urn.ID]objects.Object, want ...urn.ID) {
		t.Helper()
		if got := slices.Sorted(maps.Keys(*included)); !slices.Equal(got, want) {
			t.Errorf("included %v, want %v", got, want)
		}
	}
	wantIncluded(s.getObject(gets, input{"id": post, "expand": "data.refs"}).Included, author, file, draft)
	wantIncluded(s.firstPage(ann, input{"type": "post", "expand": "data.refs"}).Included, author, file, draft)
	wantIncluded(s.firstPage(lists, input{"type": "post", "expand": "data.refs"}).Included, author)

	const subquery = "id IN (SELECT data.refs FROM post)"
	for name, in := range map[string]input{
		"object.get":    {"id": author, "referrers": "post:data.refs"},
		"object.count":  {"filter": subquery},
		"object.export": {"filter": subquery},
		"file.list":     {"id": author, "filter": subquery},
	} {
		out := fmt.Sprint(s.Call(s.As(s.tokens[ann]), name, in))
		if !strings.Contains(out, "count:1") && !strings.Contains(out, "items:[map") {
			t.Errorf("%s finds nothing: %s", name, out)
		}
		s.Refused(fault.InsufficientScope, s.As(s.tokens[s.keyFor(name)]), name, in)
	}
}

func TestRelationsStayInTheirEnvironment(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	environment := s.must(ann, "environment.create", input{"name": "try"}).ID
	idea := s.must(ann, "object.create", input{"type": "idea", "data": input{}, "environment_id": environment}).ID
	s.create(ann, "vote", input{"idea": idea})
	inside := s.must(ann, "object.create", input{"type": "vote", "data": input{"idea": idea}, "environment_id": environment}).ID
	page := s.firstPage(ann, input{"environment_id": environment, "filter": "id IN (SELECT data.idea FROM vote OWNED)", "referrers": "vote:data.idea"})
	want := &map[string]objects.Referrers{"vote:data.idea": {Count: 1, Own: inside}}
	if len(page.Items) != 1 || !cmp.Equal(page.Items[0].Referrers, want) {
		t.Errorf("the list has %+v", page.Items)
	}
	if diff := cmp.Diff(want, s.getObject(ann, input{"id": idea, "referrers": "vote:data.idea"}).Referrers); diff != "" {
		t.Error(diff)
	}
}

func TestStrangersCannotChangeRelations(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	const agent urn.ID = "agent"
	s.tokens[agent] = s.Call(s.As(s.tokens[ann]), "agent.create", `{"name":"assistant"}`)["token"].(string)
	idea := s.create(ann, "idea", input{})
	vote := s.create(bob, "vote", input{"idea": idea})
	s.must(bob, "object.transfer", input{"id": vote, "owner_id": ann})
	s.must(ann, "object.update", input{"id": idea, "data": input{"vote": vote}})
	want := func(referrers objects.Referrers) {
		t.Helper()
		page := s.firstPage(ann, input{"type": "idea", "referrers": "vote:data.idea"})
		if got := (*page.Items[0].Referrers)["vote:data.idea"]; got != referrers || page.OffersOmitted {
			t.Errorf("got %+v, want %+v", page, referrers)
		}
		if got := s.count(ann, input{"filter": "id IN (SELECT data.idea FROM vote)"}); got.Count != referrers.Count {
			t.Errorf("the subquery finds %d", got.Count)
		}
		page = s.firstPage(agent, input{"type": "idea", "expand": "data.vote"})
		if n := uint64(len(*page.Included)); n != referrers.Count || page.OffersOmitted != (n == 0) {
			t.Errorf("the agent gets %+v", page)
		}
	}
	want(objects.Referrers{})
	s.must(ann, "offer.accept", input{"id": vote})
	want(objects.Referrers{Count: 1, Own: vote})
}

func TestRelatedReadsFollowTheirOwnPolicies(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	scopes := map[string]urn.ID{}
	for _, mode := range []string{"off", "strict"} {
		scopes[mode] = s.must(bob, "scope.create", input{"name": mode}).ID
		s.must(root, "read.set_policy", input{"scope_id": scopes[mode], "mode": mode})
	}
	s.must(root, "read.set_policy", input{"mode": "strict"})
	share := func(mode, typ string, data input) urn.ID {
		id := s.create(bob, typ, data)
		s.must(bob, "scope.project", input{"id": scopes[mode], "object_id": id})
		return id
	}
	own := []urn.ID{s.create(ann, "author", input{}), s.create(ann, "author", input{})}
	post := share("off", "post", input{"refs": append(own, share("off", "unrecorded", input{}), share("strict", "salary", input{}))})
	s.create(ann, "vote", input{"post": post})
	for _, scope := range scopes {
		s.must(bob, "scope.add_member", input{"id": scope, "principal_id": ann, "role": "viewer"})
	}
	s.getObject(ann, input{"id": post, "expand": "data.refs", "referrers": "vote:data.post"})
	s.count(ann, input{"filter": "id IN (SELECT data.post FROM vote) OR id IN (SELECT id FROM missing)"})
	s.count(ann, input{"type": "author", "max": "data.name"})
	s.count(ann, input{"group_by": "data.amount", "filter": "type = 'salary'"})

	var trail struct {
		Items []struct {
			Operation  string
			TargetType string `json:"target_type"`
			Metadata   struct{ Items int }
		}
	}
	if err := s.try(t.Context(), root, op.Call{Op: "audit.entries"}, input{"actor_id": ann, "action": "read"}, &trail); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range trail.Items {
		got = append(got, fmt.Sprint(e.Operation, " ", e.TargetType, " ", e.Metadata.Items))
	}
	slices.Sort(got)

	// The two counts without a type test each type that ann reads. A type without a match has 0 items.
	want := []string{
		"object.count author 0", "object.count author 0", "object.count author 2",
		"object.count post 0", "object.count post 0",
		"object.count salary 0", "object.count salary 1",
		"object.count unrecorded 0", "object.count unrecorded 0",
		"object.count vote 0", "object.count vote 1",
		"object.get author 2", "object.get salary 1", "object.get vote 1",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestStrictReadsOfMoreTypesThanACommandHas(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	const types = 520
	var ids []urn.ID
	for first := 0; first < types; first += 40 {
		ids = append(ids, s.createMany(ann, 40, func(i int) input { return input{"type": fmt.Sprint("t", first+i), "data": input{}} })...)
	}
	post := s.create(ann, "post", input{"refs": ids})
	testkit.Call(t, s.Admin(), op.Call{Op: "read.set_policy"}, input{"mode": "strict"})
	if o := s.getObject(ann, input{"id": post, "expand": "data.refs"}); len(*o.Included) != types {
		t.Errorf("included %d objects", len(*o.Included))
	}
}
