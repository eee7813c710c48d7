package objects_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// newRedactedShelf returns a shelf whose object bob may write, without seeing some of its paths.
func newRedactedShelf(t *testing.T, content, paths string) *shelf {
	t.Helper()
	s := &shelf{Stage: stage.New(t), t: t}
	s.Principal("alice")
	s.Principal("bob")
	s.Change(func(tx *op.Tx) {
		if _, err := system.Initialize(tx, "01890a5d0c1e4000a000000000000000", 11); err != nil {
			t.Fatal(err)
		}
	})
	s.id = must(s, "alice", objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(content)}).ID
	s.share(tenancy.Editor, "write")
	testkit.Hide(t, s.Principal("root", op.Permissions()...), "bob", paths)
	return s
}

// A patch by a caller that sees only a part of the content keeps the rest.
func TestPatchKeepsHiddenContent(t *testing.T) {
	const content = `{"a":{"hidden":1,"x":1},"b":1,"number":"4711"}`
	for _, row := range []struct{ name, content, patch, want string }{
		{"another member", content, `{"b":2}`, `{"a":{"hidden":1,"x":1},"b":2,"number":"4711"}`},
		{"beside a hidden member", content, `{"a":{"x":null,"y":2}}`, `{"a":{"hidden":1,"y":2},"b":1,"number":"4711"}`},
		{"an unknown member is removed", content, `{"a":{"unknown":null}}`, content},
		{"a hidden member is removed", content, `{"a":{"hidden":null}}`, ""},
		{"the mask is sent back", content, `{"b":null,"number":"***"}`, `{"a":{"hidden":1,"x":1},"number":"4711"}`},
		{"the mask is removed", content, `{"number":null}`, ""},
		{"a masked value is replaced", content, `{"number":"1"}`, ""},
		{"a hidden member is set", content, `{"a":{"hidden":2}}`, ""},
		{"a hidden member is added", `{"a":{"x":1}}`, `{"a":{"hidden":2}}`, ""},
		{"its object is replaced", content, `{"a":1}`, ""},
		{"its object is removed", content, `{"a":null}`, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := newRedactedShelf(t, row.content, `{"a.hidden":{"strategy":"omit"},"number":{"replacement":"***"}}`)
			want, code := row.want, fault.Code("")
			if want == "" {
				want, code = row.content, fault.PermissionDenied
			}
			if got := codeOf(s, "bob", objects.Patch.Call, objects.PatchInput{ID: s.id, Patch: op.JSON(row.patch)}); got != code {
				t.Errorf("got %q, want %q", got, code)
			}
			if got := must(s, "alice", objects.Get.Call, objects.GetInput{ID: s.id}).Data; string(got) != want {
				t.Errorf("the content is %s, want %s", got, want)
			}
		})
	}
}

// The content after a patch has the limits of an update, so that it can be read and sent back.
func TestPatchHasTheLimitsOfAnUpdate(t *testing.T) {
	members := func(prefix string, n int) op.JSON {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, `,"%s%05d":1`, prefix, i)
		}
		return op.JSON("{" + b.String()[1:] + "}")
	}
	text := func(name string, size int) op.JSON {
		return op.JSON(`{"` + name + `":"` + strings.Repeat("x", size) + `"}`)
	}
	for _, row := range []struct {
		name          string
		content, more op.JSON
		want          fault.Code
	}{
		{"names", members("a", 6000), members("b", 3990), ""},
		{"too many names", members("a", 6000), members("b", 4000), fault.LimitExceeded},
		{"bytes", text("a", 150_000), text("b", 110_000), ""},
		{"too many bytes", text("a", 150_000), text("b", 150_000), fault.PayloadTooLarge},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := newShelf(t)
			id := must(s, "alice", objects.Create.Call, objects.CreateInput{Type: "note", Data: row.content}).ID
			if got := codeOf(s, "alice", objects.Patch.Call, objects.PatchInput{ID: id, Patch: row.more}); got != row.want {
				t.Fatalf("got %q, want %q", got, row.want)
			}
			o := must(s, "alice", objects.Get.Call, objects.GetInput{ID: id})
			must(s, "alice", objects.Update.Call, objects.UpdateInput{ID: id, Data: o.Data, Version: o.Version, Reason: "sent back"})
		})
	}
}
