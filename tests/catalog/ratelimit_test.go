package catalog_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/tests/testkit"
)

// A rate limit rule counts the calls of each principal in the state. Rejected calls do not
// count.
func TestRulesLimitHowOften(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	root, alice, bob := s.As(s.Root), s.As(s.Token("alice")), s.As(s.Token("bob"))
	in := rules.CreateInput{Name: "few notes", Type: "rate_limit", Effect: rules.Deny}
	for _, bad := range []string{`{}`, `{"rate_limit":{"max_count":0,"window_seconds":60}}`, `{"rate_limit":{"max_count":1}}`, `{"rate_limit":{"max_count":1,"window_seconds":1},"roll":"x"}`, `{"action":1,"rate_limit":{"max_count":1,"window_seconds":1}}`} {
		in.Conditions = op.JSON(bad)
		if _, err := rules.Create.Call(ctx, root, in); !fault.Is(err, fault.ValidationFailed) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	in.Conditions = op.JSON(`{"action":"create","rate_limit":{"max_count":3,"window_seconds":60}}`)
	rule, err := rules.Create.Call(ctx, root, in)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := rules.Bind.Call(ctx, root, rules.BindInput{ID: rule.ID, TargetType: rules.TargetObjectType, TargetID: "note"}); err != nil {
		t.Fatal(err)
	}
	note := objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}
	create := func(who op.Runner, n int, want fault.Code) {
		t.Helper()
		items := make([]objects.CreateInput, n)
		for i := range items {
			items[i] = note
		}
		_, err := objects.CreateMany.Call(ctx, who, objects.CreateManyInput{Items: items})
		if f, refused := fault.Of(err); refused != (want != "") || refused && f.Code != want {
			t.Fatalf("%d at once: %v, want %q", n, err, want)
		}
	}
	create(alice, 2, "")
	create(alice, 2, fault.RateLimited) // counts nothing
	create(alice, 1, "")
	create(alice, 1, fault.RateLimited)
	create(bob, 3, "")
	if _, err := objects.Create.Call(ctx, alice, objects.CreateInput{Type: "letter", Data: op.JSON(`{}`)}); err != nil {
		t.Errorf("another type: %v", err)
	}
	s.Clock.Advance(59 * time.Second)
	create(alice, 1, fault.RateLimited)
	s.Clock.Advance(2 * time.Second)
	create(alice, 3, "")
	if _, err := rules.Archive.Call(ctx, root, rules.RuleInput{ID: rule.ID}); err != nil {
		t.Fatal(err)
	}
	create(alice, 3, "")
}

// Rules that allow no more calls can still be removed, one by one.
func TestRulesCannotKeepEachOther(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	root := s.As(s.Root)
	var bound []rules.BindInput
	for range 3 {
		r, err := rules.Create.Call(ctx, root, rules.CreateInput{
			Name: "one", Type: "rate_limit", Effect: rules.Deny, Conditions: op.JSON(`{"rate_limit":{"max_count":1,"window_seconds":2592000}}`),
		})
		if err != nil {
			t.Fatal(err)
		}
		bound = append(bound, rules.BindInput{ID: r.ID, TargetType: rules.TargetPrincipal, TargetID: "root"})
	}

	for _, in := range bound {
		if _, err := rules.Bind.Call(ctx, root, in); err != nil {
			t.Fatal(err)
		}
	}

	note := objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}
	if _, err := objects.Create.Call(ctx, root, note); err != nil {
		t.Fatal(err)
	}

	if _, err := objects.Create.Call(ctx, root, note); !fault.Is(err, fault.RateLimited) {
		t.Fatalf("a second note: %v", err)
	}

	if _, err := rules.Archive.Call(ctx, root, rules.RuleInput{ID: bound[0].ID}); err != nil {
		t.Errorf("archive: %v", err)
	}

	if _, err := rules.Unbind.Call(ctx, root, rules.UnbindInput{
		ID: bound[1].ID, TargetType: bound[1].TargetType, TargetID: bound[1].TargetID,
	}); err != nil {
		t.Errorf("unbind: %v", err)
	}
}
