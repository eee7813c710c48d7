package search_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// groupsOf returns the groups of a count as value:count.
func (s *store) groupsOf(as urn.ID, in input) string {
	s.t.Helper()

	var all []string
	for _, g := range *s.count(as, in).Groups {
		all = append(all, fmt.Sprintf("%s:%d", g.Value, g.Count))
	}

	return strings.Join(all, " ")
}

func TestExpandFollowsSteps(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	label := s.create(ann, "label", input{"name": "EMI"})
	hidden := s.create(bob, "artist", input{"label": s.create(ann, "label", input{})})
	artist := s.create(ann, "artist", input{"name": "Queen", "label": label})
	album := s.create(ann, "album", input{"title": "Jazz", "artists": []urn.ID{artist, hidden}})
	s.create(ann, "track", input{"album": album, "composer": artist})

	for expand, want := range map[string][]urn.ID{
		"data.album":             {album},
		"data.album->data.title": {album},

		"data.album -> data.artists -> data.name": {artist, album},

		"data.composer,data.album->data.artists->data.label": {label, artist, album},
	} {
		page := s.firstPage(ann, input{"type": "track", "expand": expand, "expand_fields": "data.name"})
		if got := slices.Sorted(maps.Keys(*page.Included)); !slices.Equal(got, want) {
			t.Errorf("expand=%s included %v, want %v", expand, got, want)
		}
	}
}

func TestStepsFollowRenamedReferences(t *testing.T) {
	t.Parallel()

	s := newStore(t, 1)
	for _, typ := range []string{"album", "track"} {
		s.must(root, "contract.set", input{"type": typ, "schema": input{}, "renamed": input{"data.old": "data.new"}})
	}

	artist := s.create(ann, "artist", input{"name": "Queen"})
	for _, field := range []string{"old", "new"} {
		s.create(ann, "track", input{field: s.create(ann, "album", input{field: artist})})
	}

	got := s.groupsOf(ann, input{"type": "track", "group_by": "data.new->data.new->data.name"})
	if want := `"Queen":2`; got != want {
		t.Errorf("the groups are %s, want %s", got, want)
	}

	found, err := s.examine(ann, input{"filter": "data.new->data.name = 'Queen'"})
	if err != nil || !strings.HasPrefix(found.String(), "type-needed") {
		t.Errorf("a query without a type has the findings %q, %v, want type-needed", found, err)
	}
}

func TestSumsReportHiddenSteps(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	scope := s.must(bob, "scope.create", input{"name": "shop"}).ID
	s.must(bob, "scope.add_member", input{"id": scope, "principal_id": ann, "role": "viewer"})
	track := s.must(bob, "object.create", input{"type": "track", "data": input{"price": 2}, "scope_id": scope}).ID
	s.create(ann, "line", input{"track": track})
	s.must(ann, "offer.accept", input{"id": s.must(ann, "offer.list", input{}).Items[0].ID})
	testkit.Hide(t, s.Admin(), ann, `{"price":{"strategy":"omit"}}`)

	const path = "data.track->data.price"
	got := s.count(ann, input{"type": "line", "max": path})
	if string((*got.Max)[path]) != "null" || got.Redacted == nil || !slices.Equal(*got.Redacted, []string{path}) {
		t.Errorf("the count is %+v with the maximum %s, want null and the path in redacted", got, *got.Max)
	}
}

func TestStepsFollowTheReadPolicyOfTheirTargets(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	s.must(root, "read.set_policy", input{"mode": "off"})
	for _, typ := range []string{"patient", "unread"} {
		s.must(root, "read.set_policy", input{"type": typ, "mode": "strict"})
	}

	patients := s.createMany(ann, 200, func(int) input { return input{"type": "patient", "data": input{}} })
	patients = append(patients, s.create(bob, "unread", input{}))
	s.createMany(ann, len(patients), func(i int) input { return input{"type": "visit", "data": input{"of": patients[i]}} })
	s.firstPage(ann, input{"type": "visit", "filter": "data.of->data.diagnosis = 'flu'"})

	var trail struct {
		Items []struct {
			TargetType string `json:"target_type"`
			Metadata   struct{ Items int }
		}
	}

	err := s.try(t.Context(), root, op.Call{Op: "audit.entries"}, input{"actor_id": ann, "action": "read"}, &trail)
	if got, want := fmt.Sprint(trail.Items), "[{patient {200}}]"; err != nil || got != want {
		t.Errorf("the recorded reads are %s, %v, want %s", got, err, want)
	}
}

func TestStepsNeedThePermissionScopeOfLists(t *testing.T) {
	t.Parallel()

	s := newStore(t, 1)
	err := s.try(t.Context(), s.keyFor("object.count"), op.Call{Op: objects.Count.Name}, input{"max": "data.a->id"}, nil)
	if !fault.Is(err, fault.InsufficientScope) {
		t.Errorf("a step with only object.count returned %v, want insufficient-scope", err)
	}
}

func TestWideObjectsOfStrangersFailNoQuery(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	text := strings.Repeat("x", 200<<10)
	var targets []urn.ID
	for i := range 22 {
		targets = append(targets, s.create(ann, "page", input{"text": fmt.Sprint(i, text)}))
	}

	numbers := make([]int, 400)
	for i := range numbers {
		numbers[i] = i
	}

	wide := s.create(bob, "book", input{"pages": targets, "a": numbers, "b": numbers, "c": text})
	s.create(ann, "book", input{"pages": targets[:2], "a": 1, "b": 2})
	s.must(bob, "object.transfer", input{"id": wide, "owner_id": ann})

	queries := []input{
		{"type": "book", "filter": "data.pages->data.text != 'a'"},
		{"type": "book", "group_by": "data.a,data.b"},
		{"type": "book", "group_by": "data.a,data.c"},
	}
	for _, in := range queries {
		if got := s.count(ann, in); got.Count != 1 || !got.Complete || !got.OffersOmitted {
			t.Errorf("%v with an offer returned %+v, want one object and offers_omitted", in, got)
		}
	}

	var exported op.Page[struct{}]
	err := s.try(t.Context(), ann, op.Call{Op: "object.export"}, queries[0], &exported)
	if err != nil || len(exported.Items) != 1 || !exported.OffersOmitted {
		t.Errorf("the export with an offer returned %+v, %v, want one object and offers_omitted", exported, err)
	}

	s.must(ann, "offer.accept", input{"id": wide})
	for _, in := range queries {
		if got := s.count(ann, in); got.Complete {
			t.Errorf("%v returned %+v, want an incomplete count", in, got)
		}
	}

	if _, err := s.pages(ann, op.Call{}, queries[0], nil); !fault.Is(err, fault.LimitExceeded) {
		t.Errorf("the list returned %v, want limit-exceeded", err)
	}
}

func TestOrderCountsReferrersThatInheritAccess(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	s.must(root, "principal.permit", input{"id": root, "permission": op.ReadData})
	s.must(root, "contract.set", input{
		"type": "comment", "schema": input{"properties": input{"idea": input{"type": "string"}}},
		"references": []input{{"path": "data.idea", "type": "idea", "inherit": true}},
	})

	scope := s.must(ann, "scope.create", input{"name": "board"}).ID
	s.must(ann, "scope.add_member", input{"id": scope, "principal_id": bob, "role": "editor"})

	var ideas []urn.ID
	for _, comments := range []int{1, 3, 0, 2} {
		idea := s.must(ann, "object.create", input{"type": "idea", "data": input{}, "scope_id": scope}).ID
		ideas = append(ideas, idea)
		for range comments {
			s.create(bob, "comment", input{"idea": idea})
		}
	}

	const entry = "comment:data.idea"
	page := s.firstPage(ann, input{"type": "idea", "order": "-referrers(" + entry + ")", "referrers": entry})

	var got []uint64
	for _, o := range page.Items {
		got = append(got, (*o.Referrers)[entry].Count)
	}

	if want := []uint64{3, 2, 1, 0}; !slices.Equal(got, want) {
		t.Errorf("the ideas %v have %v comments in the order, want %v", ideas, got, want)
	}
}

func TestPlainCountsUseOnlyALoadedCache(t *testing.T) {
	t.Parallel()

	s := newStore(t, 1)
	s.fill(ann, 1500, "")
	expect := func(want uint64) {
		t.Helper()
		if got := s.count(ann, input{"type": "ticket"}).Count; got != want {
			t.Fatalf("counted %d tickets, want %d", got, want)
		}
	}

	expect(1500)
	if size := s.Search.Stats().Bytes; size != 0 {
		t.Fatalf("the count has loaded %d bytes, want none", size)
	}

	s.count(ann, input{"type": "ticket", "filter": "version > 0"})
	loaded := s.Search.Stats().Bytes
	s.fill(ann, 500, "")
	s.must(ann, "object.delete", input{"id": s.create(ann, "ticket", input{})})

	expect(2000)
	if size := s.Search.Stats().Bytes; size <= loaded {
		t.Errorf("the cache has %d bytes after the count, want more than %d for the new tickets", size, loaded)
	}
}
