package objects_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// Text that earlier releases stored unchanged is found by every Unicode spelling, together
// with text that is stored now.
func TestQueriesFindAllSpellings(t *testing.T) {
	s := testkit.Released(t)
	ctx := t.Context()
	key, err := apikey.Create.Call(ctx, s.Admin(), apikey.CreateInput{PrincipalID: testkit.ReleasedUser, Name: "test"})
	if err != nil {
		t.Fatal(err)
	}
	owner := s.As(key.Token)
	for _, typ := range []struct{ given, stored string }{{" cafe\u0301", "caf\u00e9"}, {"note\n", "note"}} {
		made, err := objects.Create.Call(ctx, owner, objects.CreateInput{Type: typ.given, Data: op.JSON(`{}`)})
		if err != nil {
			t.Fatal(err)
		}
		if made.Type != typ.stored {
			t.Errorf("%+q is stored as %+q", typ.given, made.Type)
		}
	}
	if page, err := rules.TargetBindings.Call(ctx, s.Admin(), rules.TargetInput{TargetType: rules.TargetObjectType, TargetID: "cafe\u0301"}); err != nil || len(page.Items) != 1 {
		t.Errorf("the rules about a type of before: %+v %v", page.Items, err)
	}
	// A rule for an existing type applies to new objects with any spelling of the type.
	kept, err := objects.Create.Call(ctx, owner, objects.CreateInput{Type: "cafe\u0301", Data: op.JSON(`{}`)})
	if err != nil || kept.Type != "cafe\u0301" {
		t.Errorf("a type that exists is stored as %+q, %v", kept.Type, err)
	}
	_, err = objects.Delete.Call(ctx, owner, objects.DeleteInput{ID: kept.ID})
	if f, ok := fault.Of(err); !ok || f.Code != fault.PermissionDenied {
		t.Errorf("delete it: %v", err)
	}
	for typ, want := range map[string][]string{
		"caf\u00e9": {"cafe\u0301", "caf\u00e9", "cafe\u0301"}, "cafe\u0301 ": {"cafe\u0301", "caf\u00e9", "cafe\u0301"},
		"note": {" note ", "note", "note"}, " note ": {" note ", "note", "note"}, "not": nil, "cafe": nil,
	} {
		for _, order := range []string{"", "type"} {
			var found []string
			in := objects.ListInput{Type: typ, Order: order}
			in.Limit = 1
			for {
				page, err := objects.List.Call(ctx, owner, in)
				if err != nil {
					t.Fatal(err)
				}
				for _, o := range page.Items {
					found = append(found, o.Type)
				}
				in.Cursor = string(page.NextCursor)
				if !page.HasMore {
					break
				}
			}
			if !slices.Equal(found, want) {
				t.Errorf("type %+q in the order %q finds %+q, want %+q", typ, order, found, want)
			}
		}
	}
	type search struct {
		text string
		want int
	}
	for _, tag := range []search{{"caf\u00e9", 1}, {"cafe\u0301", 1}, {"food", 1}, {" food ", 1}, {"foo", 0}} {
		page, err := registry.Query.Call(ctx, s.Admin(), registry.QueryInput{Tag: tag.text})
		if err != nil || len(page.Items) != tag.want {
			t.Errorf("tag %+q: %d entries, want %d, %v", tag.text, len(page.Items), tag.want, err)
		}
	}
	for _, label := range []search{{"ch\u00e9f", 1}, {" che\u0301f ", 1}, {"chef", 0}} {
		page, err := relation.List.Call(ctx, s.Admin(), relation.ListInput{ID: "bob", Label: label.text})
		if err != nil || len(page.Items) != label.want {
			t.Errorf("label %+q: %d relationships, want %d, %v", label.text, len(page.Items), label.want, err)
		}
	}
}

// "." and ".." cannot be used in the path of a URL. Existing principals with these ids
// still work.
func TestIDsThatAreNotPathSegments(t *testing.T) {
	s := testkit.Released(t)
	for _, id := range []urn.ID{".", ".."} {
		_, err := identity.Create.Call(t.Context(), s.Admin(), identity.CreateInput{ID: id, Kind: "user"})
		if f, ok := fault.Of(err); !ok || f.Code != fault.ValidationFailed && f.Code != fault.InvalidID {
			t.Errorf("create %s: %v", id, err)
		}
		if _, err := identity.Get.Call(t.Context(), s.Admin(), identity.GetInput{ID: id}); err != nil {
			t.Errorf("get %s: %v", id, err)
		}
		if _, err := apikey.Create.Call(t.Context(), s.Admin(), apikey.CreateInput{PrincipalID: id, Name: "test"}); err != nil {
			t.Errorf("a key for %s: %v", id, err)
		}
	}
}
