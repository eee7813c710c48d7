package search_test

import (
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

func TestStrangersCannotChangeSums(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	s.fill(ann, 4, "")
	given := s.must(bob, "object.create", input{"type": "ticket", "data": input{"n": 100}}).ID
	s.must(bob, "object.transfer", input{"id": given, "owner_id": ann})
	scope := s.must(bob, "scope.create", input{"name": "bait"}).ID
	shared := s.must(bob, "object.create", input{"type": "ticket", "data": input{"n": 1000}}).ID
	s.must(bob, "scope.project", input{"id": scope, "object_id": shared})
	s.must(bob, "scope.add_member", input{"id": scope, "principal_id": ann, "role": "viewer"})
	want := func(in input, sum string, omitted bool) {
		t.Helper()
		in["sum"] = "data.n"
		if got := s.count(ann, in); string((*got.Sum)["data.n"]) != sum || got.OffersOmitted != omitted {
			t.Errorf("%v: the sum is %s, and omitted is %t", in, *got.Sum, got.OffersOmitted)
		}
	}
	want(input{}, "6", true)
	want(input{"scope_id": scope}, "1000", false)
	if got := s.count(ann, input{"group_by": "type"}); got.Count != 6 || got.OffersOmitted {
		t.Errorf("the count without a sum is %+v", got)
	}
	s.must(ann, "offer.accept", input{"id": given})
	want(input{}, "106", true)
}

func TestPlainListsHaveAnExactTotal(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	s.fill(ann, 3, "")
	s.Clock.Advance(time.Hour)
	var between state.Time
	s.script.View(func(v *op.View) { between = v.Time + 1 })
	s.Clock.Advance(time.Hour)
	s.fill(ann, 5, "")
	for _, x := range []struct {
		in   input
		want int64
	}{
		{input{"order": "-type"}, 8},
		{input{"created_after": between}, 5},
		{input{"created_before": between, "order": "-created_at"}, 3},
		{input{"updated_after": between}, 5},
		{input{"type": "note"}, 0},
	} {
		x.in["limit"] = 2
		_, err := s.pages(ann, op.Call{Count: true}, x.in, func(page op.Page[objects.Object]) {
			if *page.Total != x.want {
				t.Errorf("%v: the total is %d, want %d", x.in, *page.Total, x.want)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestListsAndCountsReturnTheWarningOfTheirFilter(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	s.fill(ann, 1, "")
	for filter, want := range map[string]string{
		"created_at > 5":  "position 14: created_at is a time",
		"created_at != 5": "position 15: created_at is a time",
		"id IN (SELECT id FROM ticket WHERE version = 'x')": "position 46: version is a number",
	} {
		in := input{"filter": filter}
		if got := s.count(ann, in).Warning; !strings.Contains(got, want) {
			t.Errorf("%s: the count has the warning %q", filter, got)
		}
		_, err := s.pages(ann, op.Call{}, in, func(page op.Page[objects.Object]) {
			if !strings.Contains(page.Warning, want) {
				t.Errorf("%s: the list has the warning %q", filter, page.Warning)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestUnknownTimeZonesAreRefused(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	for _, zone := range []string{"Local", "europe/berlin", "Europe", ".", "../UTC", "+02:00"} {
		err := s.try(t.Context(), ann, op.Call{Op: objects.Count.Name}, input{"group_by": "day(created_at)", "time_zone": zone}, nil)
		if !fault.Is(err, fault.ValidationFailed) || !strings.Contains(err.Error(), "IANA name") {
			t.Errorf("%s: %v", zone, err)
		}
	}
}
