package temporal_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func (c *colleagues) edit(as op.Runner, request string, note any, n int) {
	c.t.Helper()
	c.Call(within{as, request}, "object.patch", `{"id":%q,"patch":{"n":%d}}`, note, n)
}

func (c *colleagues) expect(note any, n int) {
	c.t.Helper()
	testkit.EqualText(c.t, c.Call(c.ann, "object.get", `{"id":%q}`, note)["data"].(map[string]any)["n"], n)
}

// newestEntry returns the ID of the newest change of an object.
func (c *colleagues) newestEntry(note any) any {
	c.t.Helper()
	page := c.Call(c.ann, "audit.entries", `{"target_id":%q,"entity":"object","changes":true,"order":"-sequence"}`, note)
	return page["items"].([]any)[0].(map[string]any)["id"]
}

func TestEditorUndoesItsOwnRequest(t *testing.T) {
	t.Parallel()
	for _, s := range []*testkit.Solo{testkit.New(t), testkit.NewSealed(t)} {
		c := newColleagues(t, s)
		note := c.note(c.ann)
		c.edit(c.ann, "hers", note, 1)
		c.edit(c.bob, "one", note, 2)
		c.edit(c.bob, "two", note, 3)
		c.Refused(fault.RollbackConflict, c.bob, "rollback.create", `{"request_id":"one"}`)
		c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"request_id":"one","mode":"overwrite"}`)
		c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"actor_id":%q,"since":%q}`, bobID, start)
		c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"target":%q,"at":"1"}`, note)
		c.Call(c.bob, "rollback.create", `{"entry_id":%q}`, c.newestEntry(note))
		c.Call(within{c.bob, "undo"}, "rollback.create", `{"request_id":"one","content_only":true}`)
		c.expect(note, 1)
		c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"request_id":"hers"}`)
		c.Call(within{c.bob, "redo"}, "rollback.create", `{"request_id":"undo"}`)
		c.expect(note, 2)

		c.attach(within{c.bob, "upload"}, note, "first")
		c.attach(within{c.bob, "replace"}, note, "second")
		c.Call(c.bob, "rollback.create", `{"request_id":"replace"}`)
		file := c.Call(c.bob, "file.list", `{"id":%q}`, note)["items"].([]any)[0].(map[string]any)
		testkit.EqualText(t, file["data"].(map[string]any)["size"], len("first"))
		c.Call(c.bob, "rollback.create", `{"request_id":"upload"}`)
		testkit.EqualText(t, c.Call(c.bob, "file.list", `{"id":%q}`, note)["items"], "[]")

		c.Call(c.ann, "scope.project", `{"id":%q,"object_id":%q,"level":"read"}`, c.team, note)
		c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"request_id":"redo"}`)
		s.Verify()
	}
	c := newColleagues(t, testkit.At(t, 11))
	c.edit(c.bob, "one", c.note(c.ann), 1)
	c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"request_id":"one"}`)
}

func TestEditorUndoesOnlyAWholeRequest(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	a, b := c.note(c.ann), c.note(c.ann)
	patch := func(note any) op.Item {
		return op.Item{Op: "object.patch", Input: fmt.Appendf(nil, `{"id":%q,"patch":{"n":1}}`, note)}
	}
	if _, err := c.bob.Run(t.Context(), &op.Call{Items: []op.Item{patch(a), patch(b)}}); err != nil {
		t.Fatal(err)
	}
	c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"entry_id":%q}`, c.newestEntry(a))
	c.Call(c.bob, "rollback.create", `{"entry_id":%q,"cascade":true}`, c.newestEntry(a))

	c.edit(c.bob, "both", a, 2)
	c.Clock.Advance(1e9)
	between := c.Clock.Now().Format("2006-01-02T15:04:05Z")
	c.Clock.Advance(1e9)
	c.edit(c.bob, "both", b, 2)
	c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"entry_id":%q,"cascade":true}`, c.newestEntry(a))
	c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"request_id":"both","since":%q}`, between)
	c.edit(c.ann, "later", b, 3)
	c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"request_id":"both","partial":true,"until":%q}`, between)
	preview := c.Call(c.bob, "rollback.create", `{"request_id":"both","dry_run":true}`)
	if text := fmt.Sprint(preview); len(preview["would_deny"].([]any)) != 2 || !strings.Contains(text, string(fault.RollbackConflict)) {
		t.Errorf("the preview is %s", text)
	}
	c.Refused(fault.RollbackConflict, c.bob, "rollback.create", `{"request_id":"both","partial":true}`)
	c.expect(a, 2)
	c.Call(c.ann, "rollback.create", `{"request_id":"later"}`)

	c.Call(within{c.bob, "both"}, "scope.create", `{"name":"own"}`)
	c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"entry_id":%q,"content_only":true}`, c.newestEntry(a))
	c.Call(c.bob, "rollback.create", `{"request_id":"both","content_only":true,"partial":true}`)
	c.expect(a, 2)
	c.Call(within{c.User("zoe"), "both"}, "object.create", `{"type":"note","data":{}}`) // a stranger cannot add to the request
	c.Call(c.bob, "rollback.create", `{"request_id":"both"}`)
	c.expect(a, 0)
	c.expect(b, 0)
}

func TestEditOfAHostIsUndoneOnlyThroughAHost(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	note, hosted := c.note(c.ann), c.For(c.Host("shop"), bobID)
	c.edit(hosted, "hosted", note, 1)
	c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"request_id":"hosted"}`)
	c.Call(hosted, "rollback.create", `{"request_id":"hosted"}`)
	c.expect(note, 0)
}

func TestUndoOfAnEditorPassesTheGuardsOfAnUpdate(t *testing.T) {
	t.Parallel()
	deny := func(action string) func(c *colleagues) {
		return func(c *colleagues) {
			rule := c.Call(c.Admin(), "rule.create", `{"name":"no","rule_type":"access","effect":"deny","conditions":{"action":[%q]}}`, action)["id"]
			c.Call(c.Admin(), "rule.bind", `{"id":%q,"target_type":"principal","target_id":%q}`, rule, bobID)
		}
	}
	for name, row := range map[string]struct {
		arm  func(c *colleagues)
		want fault.Code
	}{
		"a rule for updates":   {deny("update"), fault.RollbackDenied},
		"a rule for rollbacks": {deny("rollback"), fault.PermissionDenied},
		"a mask":               {func(c *colleagues) { testkit.Hide(c.t, c.Admin(), bobID, `{"n":{"strategy":"omit"}}`) }, fault.PermissionDenied},
		"a contract": {func(c *colleagues) {
			c.Call(c.Admin(), "contract.set", `{"type":"note","schema":{"properties":{"n":{"minimum":1}}}}`)
		}, fault.ValidationFailed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newColleagues(t, testkit.NewSealed(t))
			note := c.note(c.ann)
			c.edit(c.bob, "edit", note, 1)
			row.arm(c)
			c.Refused(row.want, c.bob, "rollback.create", `{"request_id":"edit"}`)
			c.expect(note, 1)
			c.Call(c.ann, "rollback.create", `{"request_id":"edit"}`)
		})
	}
}
