package temporal_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/cascade"
)

// inBothStores runs a test with plain and with sealed content.
func inBothStores(t *testing.T, test func(t *testing.T, c *colleagues)) {
	t.Helper()
	t.Parallel()
	stores := map[string]func(testing.TB, ...*op.Set) *testkit.Solo{"plain": testkit.New, "sealed": testkit.NewSealed}
	for name, open := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newColleagues(t, open(t))
			test(t, c)
			c.Verify()
		})
	}
}

// shared creates an object of ann that bob can edit.
func (c *colleagues) shared(typ, data string) any {
	c.t.Helper()
	return c.Call(c.ann, "object.create", `{"type":%q,"data":%s,"scope_id":%q,"level":"write"}`, typ, data, c.team)["id"]
}

// modify changes an object in a request. parts are members of the input of object.modify.
func (c *colleagues) modify(as op.Runner, request string, id any, parts string) {
	c.t.Helper()
	c.Call(within{as, request}, "object.modify", `{"id":%q,%s}`, id, parts)
}

// batch runs object.modify for pairs of an ID and parts, as one command.
func (c *colleagues) batch(as op.Runner, request string, pairs ...any) {
	c.t.Helper()
	call := &op.Call{RequestID: request}
	for i := 0; i < len(pairs); i += 2 {
		input := fmt.Appendf(nil, `{"id":%q,%s}`, pairs[i], pairs[i+1])
		call.Items = append(call.Items, op.Item{Op: "object.modify", Input: input})
	}

	if _, err := as.Run(c.t.Context(), call); err != nil {
		c.t.Fatalf("batch %s: %v", request, err)
	}
}

// has ends the test unless ann reads some data in an object. "deleted" stands for a deleted one.
func (c *colleagues) has(id any, want string) {
	c.t.Helper()
	o := c.Call(c.ann, "object.get", `{"id":%q,"include":"tombstoned"}`, id)
	got, _ := json.Marshal(o["data"])
	if o["lifecycle"] != "active" {
		got = []byte("deleted")
	}

	if string(got) != want {
		c.t.Fatalf("object.get: got %s, want %s", got, want)
	}
}

// revert runs all calls of a rollback in the mode fields, as the request "undo-" and its request ID. It joins the
// outcomes.
func (c *colleagues) revert(as op.Runner, in temporal.CreateInput) (all temporal.Outcome) {
	c.t.Helper()
	in.Mode = temporal.Fields
	for range 1000 {
		out := testkit.Do(c.t, within{as, "undo-" + in.RequestID}, temporal.Create.Call, in)
		all.RolledBack = append(all.RolledBack, append(out.RolledBack, out.WouldRollback...)...)
		all.Skipped = append(all.Skipped, append(out.Skipped, out.WouldSkip...)...)
		all.Denied = append(all.Denied, append(out.Denied, out.WouldDeny...)...)
		all.Ranges = append(all.Ranges, out.Ranges...)
		all.Reasons = append(all.Reasons, out.Reasons...)
		all.Warnings = append(all.Warnings, out.Warnings...)
		all.Cascades = append(all.Cascades, out.Cascades...)
		in.Cursor = out.NextCursor
		if !out.HasMore {
			return all
		}
	}

	c.t.Fatalf("rollback.create %+v does not end", in)

	return all
}

func ofRequest(id string) temporal.CreateInput { return temporal.CreateInput{RequestID: id} }

// expectCounts ends the test unless an outcome has some numbers of undone and denied entries.
func (c *colleagues) expectCounts(out temporal.Outcome, undone, denied int) {
	c.t.Helper()
	if len(out.RolledBack) != undone || len(out.Denied) != denied {
		c.t.Fatalf("rollback.create: got %d undone and %d denied entries, want %d and %d; first reasons: %+v",
			len(out.RolledBack), len(out.Denied), undone, denied, out.Reasons[:min(len(out.Reasons), 3)])
	}
}

// refuses expects an error from the undo of a request, and returns it as JSON.
func (c *colleagues) refuses(code fault.Code, as op.Runner, request string) string {
	c.t.Helper()
	in := temporal.CreateInput{RequestID: request, Mode: temporal.Fields}
	err := testkit.Fails(c.t, code, as, temporal.Create.Call, in)
	f, _ := fault.Of(err)
	text, _ := f.MarshalJSON()

	return string(text)
}

func (c *colleagues) finishCascades() {
	c.t.Helper()
	var tenant urn.ID
	for more := true; more; more = tenant != "" {
		var err error
		if tenant, err = cascade.Step(c.t.Context(), c.Gateway, tenant); err != nil {
			c.t.Fatal(err)
		}
	}
}

func TestFieldsRevertsOnlyTheChange(t *testing.T) {
	// want is empty for a conflict. Otherwise the undo of the undo must restore the data after the later changes.
	cases := []struct {
		name, data, change string
		later              []string
		want               string
	}{
		{"another field", `{"s":"open"}`, `"set":{"s":"closed"}`, []string{`"set":{"to":"ann"}`}, `{"s":"open","to":"ann"}`},
		{"the same field", `{"s":"open"}`, `"set":{"s":"closed"}`, []string{`"set":{"s":"held"}`}, ``},
		{"a removed field", `{"a":null,"b":1}`, `"set":{"a":null}`, []string{`"set":{"b":2}`}, `{"a":null,"b":2}`},
		{"an added map", `{}`, `"set":{"m":{"a":1}}`, []string{`"set":{"m":{"b":2}}`}, `{"m":{"b":2}}`},
		{"an added map alone", `{}`, `"set":{"m":{"n":{"a":1}}}`, []string{`"set":{"b":2}`}, `{"b":2}`},
		{"a counter", `{"n":100}`, `"add":{"data.n":-30}`, []string{`"add":{"data.n":-50}`}, `{"n":50}`},
		{"a decimal", `{"n":1}`, `"add":{"data.n":0.1}`, []string{`"add":{"data.n":0.2}`}, `{"n":1.2}`},
		{"a new counter", `{}`, `"add":{"data.m.n":5}`, []string{`"add":{"data.m.n":2}`}, `{"m":{"n":2}}`},
		{"a new counter alone", `{}`, `"add":{"data.m.n":5}`, []string{`"set":{"a":1}`}, `{"a":1}`},
		{"a counter that was set", `{"n":100}`, `"add":{"data.n":-30}`, []string{`"set":{"n":7}`, `"add":{"data.n":1}`}, ``},
		{"a reset counter", `{"n":0}`, `"add":{"data.n":5}`, []string{`"set":{"n":0}`, `"add":{"data.n":5}`}, ``},
		{"a reset list", `{"l":[]}`, `"insert":{"data.l":[1]}`, []string{`"set":{"l":[]}`, `"insert":{"data.l":[1]}`}, ``},
		{"a counter that was removed", `{"n":5}`, `"add":{"data.n":-5}`, []string{`"set":{"n":null}`}, ``},
		{"a set before an add", `{"n":1}`, `"set":{"n":5}`, []string{`"add":{"data.n":1}`}, ``},
		{
			"only the inserted values", `{"l":["a"]}`, `"insert":{"data.l":["a","b"]}`,
			[]string{`"insert":{"data.l":["c"]}`},
			`{"l":["a","c"]}`,
		},
		{
			"only the removed values", `{"l":["a","b"]}`, `"remove":{"data.l":["a","x"]}`,
			[]string{`"insert":{"data.l":["c"]}`},
			`{"l":["b","c","a"]}`,
		},
		{"the order of a list", `{"l":[1,2,1]}`, `"remove":{"data.l":[1]}`, []string{`"set":{"a":1}`}, `{"a":1,"l":[1,2,1]}`},
		{"a list that was set", `{"l":[]}`, `"insert":{"data.l":[1]}`, []string{`"set":{"l":[1,2]}`}, ``},
	}
	inBothStores(t, func(t *testing.T, c *colleagues) {
		for i, k := range cases {
			t.Log(k.name)
			request := fmt.Sprint("r", i)
			id := c.shared("note", k.data)
			c.modify(c.bob, request, id, k.change)
			for _, parts := range k.later {
				c.modify(c.ann, "", id, parts)
			}

			live, _ := json.Marshal(c.Call(c.ann, "object.get", `{"id":%q}`, id)["data"])
			if k.want == "" {
				testkit.Contains(t, c.refuses(fault.RollbackConflict, c.bob, request), `"pointer":"/data/`)
				c.has(id, string(live))

				continue
			}

			c.expectCounts(c.revert(c.bob, ofRequest(request)), 1, 0)
			c.has(id, k.want)
			c.expectCounts(c.revert(c.bob, ofRequest(request)), 0, 0)
			c.revert(c.bob, ofRequest("undo-"+request))
			c.has(id, string(live))
			c.expectCounts(c.revert(c.bob, temporal.CreateInput{RequestID: request, Reason: "again"}), 1, 0)
			c.has(id, k.want)
		}
	})
}

func TestFieldsWorksBesideTheOtherModes(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		id := c.shared("account", `{"n":100}`)
		c.modify(c.bob, "a", id, `"add":{"data.n":-30}`)
		c.modify(c.ann, "b", id, `"add":{"data.n":-50}`)
		c.Call(c.ann, "rollback.create", `{"request_id":"b"}`)
		c.modify(c.ann, "c", id, `"add":{"data.n":-10}`)
		c.modify(c.ann, "d", id, `"set":{"n":0}`)
		c.revert(c.ann, ofRequest("d"))
		c.Call(c.ann, "rollback.create", `{"request_id":"c","dry_run":true}`)
		c.revert(c.bob, ofRequest("a"))
		c.has(id, `{"n":90}`)

		// A strict undo of that rollback puts its change into effect again.
		c.Call(c.ann, "rollback.create", `{"request_id":"undo-a"}`)
		c.has(id, `{"n":60}`)
		c.Call(c.ann, "rollback.create", `{"request_id":"c"}`)
		c.expectCounts(c.revert(c.bob, ofRequest("a")), 1, 0)
		c.has(id, `{"n":100}`)
	})
}

func TestFieldsRedoesAChangeAfterTheUndoOfAnEarlierOne(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	id := c.shared("note", `{"a":0,"b":0}`)
	c.modify(c.bob, "a", id, `"set":{"a":1}`)
	c.modify(c.bob, "b", id, `"set":{"b":1}`)
	for _, request := range []string{"b", "a", "undo-b"} {
		c.revert(c.bob, ofRequest(request))
	}

	c.has(id, `{"a":0,"b":1}`)
}

func TestFieldsKeepsTheStepsOfContentThatIsSealedLater(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	id := c.shared("account", `{"n":100}`)
	c.modify(c.bob, "a", id, `"add":{"data.n":-30}`)
	c.modify(c.bob, "b", id, `"add":{"data.n":-5}`)
	c.StartSealing()
	c.modify(c.ann, "", id, `"add":{"data.n":-50}`)
	c.revert(c.bob, ofRequest("b"))
	for c.SealStep() {
	}

	c.revert(c.bob, ofRequest("a"))
	c.has(id, `{"n":50}`)
	c.Verify()
}

func TestFieldsUndoesACommandWhole(t *testing.T) {
	inBothStores(t, func(t *testing.T, c *colleagues) {
		c.Call(c.Admin(), "contract.set", `{"type":"account","schema":{"properties":{"n":{"minimum":0}}}}`)
		a := c.shared("account", `{"n":100}`)
		b := c.shared("account", `{"n":0}`)
		other := c.shared("account", `{"n":0}`)
		c.batch(c.bot, "transfer", a, `"if":"data.n >= 30","add":{"data.n":-30}`, b, `"add":{"data.n":30}`)
		c.modify(c.bot, "transfer", other, `"add":{"data.n":1}`)
		c.modify(c.bob, "spend", b, `"add":{"data.n":-20}`)

		strict := c.Call(c.bot, "rollback.create", `{"request_id":"transfer","partial":true,"dry_run":true}`)
		testkit.Contains(t, fmt.Sprint(strict["findings"]), "command-split", "whole-objects")

		c.refuses(fault.ValidationFailed, c.bot, "transfer")
		partial := temporal.CreateInput{RequestID: "transfer", Partial: true}
		c.expectCounts(c.revert(c.bot, partial), 1, 2)
		c.has(a, `{"n":70}`)
		c.has(b, `{"n":10}`)
		c.has(other, `{"n":0}`)

		// One entry stands for its command, unless the caller allows parts.
		c.modify(c.bob, "", b, `"add":{"data.n":25}`)
		entry := urn.ID(c.newestEntry(a).(string))
		c.expectCounts(c.revert(c.bot, temporal.CreateInput{EntryID: entry, Split: true, DryRun: true}), 1, 0)
		c.expectCounts(c.revert(c.bot, temporal.CreateInput{EntryID: entry}), 2, 0)
		c.has(a, `{"n":100}`)
		c.has(b, `{"n":5}`)

		// A scope does not cut a command.
		private := c.Call(c.ann, "object.create", `{"type":"account","data":{"n":0}}`)["id"]
		c.batch(c.ann, "out", a, `"add":{"data.n":-1}`, private, `"add":{"data.n":1}`)
		c.Refused(fault.RollbackConflict, c.ann, "rollback.create",
			`{"request_id":"out","scope_id":%q,"mode":"fields"}`, c.team)
		c.Call(c.ann, "rollback.create", `{"request_id":"out","scope_id":%q,"mode":"fields","split":true}`, c.team)
		c.has(a, `{"n":100}`)
		c.has(private, `{"n":1}`)
	})
}

func TestFieldsUndoesEachRowAndGroupAlone(t *testing.T) {
	inBothStores(t, func(t *testing.T, c *colleagues) {
		a := c.shared("note", `{"s":0}`)
		b := c.shared("note", `{"s":0}`)
		request := audit.RowsPrefix + "1"
		patch := func(id any) op.Item {
			return op.Item{Op: "object.patch", Input: fmt.Appendf(nil, `{"id":%q,"patch":{"s":1}}`, id)}
		}
		if _, err := c.bob.Run(t.Context(), &op.Call{RequestID: request, Items: []op.Item{patch(a), patch(b)}}); err != nil {
			t.Fatal(err)
		}

		c.revert(c.bob, ofRequest(request))
		c.modify(c.ann, "", a, `"set":{"s":2}`)
		out := c.revert(c.bob, temporal.CreateInput{RequestID: "undo-" + request, Partial: true})
		c.expectCounts(out, 1, 1)
		testkit.Contains(t, strings.Join(out.Warnings, "\n"), fmt.Sprint(a, " has later changes of /data/s"))
		c.has(a, `{"s":2}`)
		c.has(b, `{"s":1}`)

		items := strings.Repeat(`,{"type":"row","data":{}}`, 300)[1:]
		for range 2 {
			c.Call(within{c.bob, "import"}, "object.import", `{"items":[%s],"scope_id":%q,"level":"write"}`, items, c.team)
		}

		row := c.Call(c.ann, "object.list", `{"type":"row","limit":1}`)["items"].([]any)[0].(map[string]any)["id"]
		c.modify(c.ann, "", row, `"set":{"seen":true}`)
		out = c.revert(c.bob, temporal.CreateInput{RequestID: "import", Partial: true, ContentOnly: true})
		if len(out.Denied) != 1 {
			t.Errorf("undo of the import: got %d denied entries, want 1", len(out.Denied))
		}

		testkit.EqualText(t, c.Call(c.ann, "object.count", `{"type":"row"}`)["count"], 1)
	})
}

func TestFieldsChecksConstraintsOnTheFinalState(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		c.Call(c.Admin(), "unique.create", `{"type":"seat","name":"no","paths":["data.no"],"per":"cluster"}`)
		a := c.shared("seat", `{"no":1}`)
		b := c.shared("seat", `{"no":2}`)
		c.modify(c.bob, "swap", a, `"set":{"no":0}`)
		c.modify(c.bob, "swap", b, `"set":{"no":1}`)
		c.modify(c.bob, "swap", a, `"set":{"no":2}`)
		c.shared("seat", `{"no":0}`)
		c.revert(c.bob, ofRequest("swap"))
		c.has(a, `{"no":1}`)
		c.has(b, `{"no":2}`)

		c.Call(c.Admin(), "contract.set",
			`{"type":"node","schema":{},"references":[{"path":"data.next","type":"node","on_delete":"restrict"}]}`)
		x := c.Call(within{c.ann, "cycle"}, "object.create", `{"type":"node","data":{}}`)["id"]
		y := c.Call(within{c.ann, "cycle"}, "object.create", `{"type":"node","data":{"next":%q}}`, x)["id"]
		c.modify(c.ann, "cycle", x, fmt.Sprintf(`"set":{"next":%q}`, y))
		c.revert(c.ann, ofRequest("cycle"))
		c.has(x, "deleted")
		c.has(y, "deleted")
		c.revert(c.ann, ofRequest("undo-cycle"))
		c.has(x, fmt.Sprintf(`{"next":%q}`, y))
		c.Refused(fault.PreconditionFailed, c.ann, "object.delete", `{"id":%q}`, y)
	})
}

func TestFieldsLeavesHiddenPaths(t *testing.T) {
	inBothStores(t, func(t *testing.T, c *colleagues) {
		id := c.shared("ticket", `{"s":"open","who":{"mail":"a"},"l":[{"mail":"a","n":1}]}`)
		made := c.Call(within{c.bob, "made"}, "object.create",
			`{"type":"ticket","data":{},"scope_id":%q,"level":"write"}`, c.team)
		testkit.Hide(t, c.Admin(), bobID, `{"who.mail":{},"l.mail":{}}`)
		c.modify(c.bob, "own", id, `"set":{"s":"closed","who":{"name":"x"}}`)
		c.modify(c.ann, "", id, `"set":{"who":{"mail":"b"}}`)
		if out := c.revert(c.bob, ofRequest("own")); len(out.Warnings) > 0 {
			t.Errorf("undo of an own change: got the warnings %q, want none", out.Warnings)
		}

		c.has(id, `{"l":[{"mail":"a","n":1}],"s":"open","who":{"mail":"b"}}`)

		c.modify(c.ann, "hers", id, `"set":{"s":"held","who":{"mail":"c"}}`)
		testkit.Contains(t, strings.Join(c.revert(c.bob, ofRequest("hers")).Warnings, "\n"), "hidden from you")
		c.has(id, `{"l":[{"mail":"a","n":1}],"s":"open","who":{"mail":"c"}}`)
		testkit.Contains(t, strings.Join(c.revert(c.ann, ofRequest("hers")).Warnings, "\n"), "hidden from its caller")

		c.modify(c.ann, "list", id, `"set":{"l":[{"mail":"d","n":2}]}`)
		c.refuses(fault.RollbackConflict, c.bob, "list")

		c.modify(c.ann, "mail", made["id"], `"set":{"who":{"mail":"e"}}`)
		c.refuses(fault.RollbackConflict, c.bob, "made")
		c.revert(c.ann, ofRequest("mail"))
		c.revert(c.bob, ofRequest("made"))
	})
}

func TestFieldsNeedsTheRightToTheReverseChange(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		reader := c.User("reader")
		stranger := c.User("stranger")
		c.Call(c.ann, "scope.add_member", `{"id":%q,"principal_id":"reader","role":"viewer"}`, c.team)
		id := c.Call(within{c.ann, "made"}, "object.create", `{"type":"note","data":{"n":0}}`)["id"]
		c.Call(c.ann, "scope.project", `{"id":%q,"object_id":%q,"level":"write"}`, c.team, id)
		c.refuses(fault.RollbackDenied, c.bob, "made")
		c.modify(c.ann, "hers", id, `"set":{"n":1}`)
		c.refuses(fault.NotFound, stranger, "hers")
		c.refuses(fault.RollbackDenied, reader, "hers")
		c.refuses(fault.RollbackDenied, c.bot, "hers")

		rule := c.Call(c.Admin(), "rule.create",
			`{"name":"final","rule_type":"access","effect":"deny","conditions":{"action":["rollback"]}}`)
		c.Call(c.Admin(), "rule.bind", `{"id":%q,"target_type":"object","target_id":%q}`, rule["id"], id)
		c.refuses(fault.RollbackDenied, c.bob, "hers")
		c.Call(c.Admin(), "rule.archive", `{"id":%q}`, rule["id"])

		c.revert(c.bob, ofRequest("hers"))
		c.has(id, `{"n":0}`)

		c.modify(c.bob, "own", id, `"set":{"n":2}`)
		c.Call(c.ann, "scope.remove_member", `{"id":%q,"principal_id":%q}`, c.team, bobID)
		c.refuses(fault.RollbackDenied, c.bob, "own")
	})

	c := newColleagues(t, testkit.At(t, 12))
	c.edit(c.ann, "hers", c.note(c.ann), 1)
	c.refuses(fault.ValidationFailed, c.ann, "hers")
	c.Refused(fault.ValidationFailed, c.ann, "rollback.create", `{"scope_id":%q,"since":%q}`, c.team, start)
}

func TestRollbackDeletesNoKeptReferrer(t *testing.T) {
	inBothStores(t, func(t *testing.T, c *colleagues) {
		c.Call(c.Admin(), "contract.set",
			`{"type":"task","schema":{},"references":[{"path":"data.of","type":"project","on_delete":"cascade"}]}`)
		project := c.Call(within{c.bot, "project"}, "object.create", `{"type":"project","data":{}}`)["id"]
		task := c.Call(c.bot, "object.create", `{"type":"task","data":{"of":%q}}`, project)["id"]
		c.modify(c.ann, "", task, `"set":{"to":"bob"}`)
		for _, mode := range []string{temporal.Strict, temporal.Fields} {
			out := c.Call(c.ann, "rollback.create", `{"actor_id":%q,"since":%q,"partial":true,"mode":%q}`, c.botID, start, mode)
			testkit.EqualText(t, len(out["denied"].([]any)), 2)
			c.finishCascades()
			c.has(project, `{}`)
		}

		// A deletion that cascades names its referrers, and fails if there are more than in its dry run.
		preview := c.Call(c.ann, "rollback.create", `{"request_id":"project","dry_run":true}`)
		testkit.EqualText(t, preview["cascades"], []any{task})
		c.Call(c.bot, "object.create", `{"type":"task","data":{"of":%q}}`, project)
		ranges, _ := json.Marshal(preview["ranges"])
		c.Refused(fault.VersionConflict, c.ann, "rollback.create", `{"request_id":"project","ranges":%s}`, ranges)

		c.modify(c.ann, "drop", task, `"set":{"to":"ann"}`)
		c.Call(within{c.ann, "drop"}, "object.delete", `{"id":%q}`, project)
		c.finishCascades()
		c.revert(c.ann, ofRequest("drop"))
		c.has(task, fmt.Sprintf(`{"of":%q,"to":"bob"}`, project))
		c.modify(c.ann, "undo-drop", task, `"set":{"to":"eve"}`)
		if out := c.revert(c.ann, ofRequest("undo-drop")); len(out.Cascades) != 2 {
			t.Errorf("undo of the undo: got the cascades %v, want both tasks", out.Cascades)
		}

		c.finishCascades()
		c.has(task, "deleted")
	})
}
