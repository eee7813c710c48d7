package temporal_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/testkit"
)

func TestFieldsRevertsNoStepTwice(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	id := c.shared("account", `{"n":100}`)
	c.modify(c.bob, "add", id, `"add":{"data.n":-30}`)
	for _, request := range []string{"add", "undo-add"} {
		c.revert(c.bob, ofRequest(request))
	}

	c.Call(c.bob, "rollback.create", `{"request_id":"add","mode":"fields"}`)
	c.refuses(fault.RollbackConflict, c.bob, "undo-undo-add")
	c.has(id, `{"n":100}`)

	item := func(name, rest string) op.Item {
		return op.Item{Op: name, Input: fmt.Appendf(nil, `{"id":%q,%s}`, id, rest)}
	}
	mixed := &op.Call{RequestID: audit.RowsPrefix + "1", Items: []op.Item{
		item("object.patch", `"patch":{"a":1}`), item("object.patch", `"patch":{"b":1}`),
		item("object.modify", `"add":{"data.n":-30}`),
	}}
	if _, err := c.bob.Run(t.Context(), mixed); err != nil {
		t.Fatal(err)
	}

	c.refuses(fault.RollbackConflict, c.bob, mixed.RequestID)
	c.revert(c.bob, temporal.CreateInput{RequestID: mixed.RequestID, Split: true})
	c.has(id, `{"n":100}`)
}

func TestFieldsKeepsBothSidesOfATransferWithADeletedAccount(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		from := c.shared("account", `{"n":100}`)
		to := c.Call(within{c.ann, "open"}, "object.create", `{"type":"account","data":{"n":0}}`)["id"]
		c.batch(c.ann, "open", from, `"add":{"data.n":-30}`, to, `"add":{"data.n":30}`)
		c.Call(c.ann, "object.delete", `{"id":%q}`, to)
		c.refuses(fault.RollbackConflict, c.ann, "open")

		// A strict rollback restores the account with other data, which its undo must revert too.
		to = c.shared("account", `{"n":0}`)
		c.batch(c.ann, "close", from, `"add":{"data.n":-30}`, to, `"add":{"data.n":30}`)
		c.Call(within{c.ann, "close"}, "object.delete", `{"id":%q}`, to)
		c.Call(within{c.ann, "strict"}, "rollback.create", `{"request_id":"close"}`)
		c.revert(c.ann, ofRequest("strict"))
		c.Call(c.ann, "object.restore", `{"id":%q}`, to)
		c.has(from, `{"n":40}`)
		c.has(to, `{"n":30}`)
	})
}

func TestFieldsRestoresAnObjectWhoseLastValueIsTaken(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		c.Call(c.Admin(), "unique.create", `{"type":"seat","name":"no","paths":["data.no"],"per":"cluster"}`)
		id := c.shared("seat", `{"no":1}`)
		c.modify(c.ann, "drop", id, `"set":{"no":2}`)
		c.Call(within{c.ann, "drop"}, "object.delete", `{"id":%q}`, id)
		c.shared("seat", `{"no":2}`)
		c.revert(c.ann, ofRequest("drop"))
		c.has(id, `{"no":1}`)
		c.Refused(fault.AlreadyExists, c.ann, "object.create", `{"type":"seat","data":{"no":1}}`)
	})
}

func TestOwnerOfOrganizationRestoresACascade(t *testing.T) {
	t.Parallel()
	w := orgstore.New(t, testkit.New(t))
	c := &colleagues{Solo: w.Solo, t: t, ann: w.Bob}
	c.Call(c.Admin(), "contract.set",
		`{"type":"task","schema":{},"references":[{"path":"data.of","type":"note","on_delete":"cascade"}]}`)
	note := w.CreateNote(w.Bob)
	task := w.NewID(w.Bob, "object.create", `{"type":"task","data":{"of":%q}}`, note)
	c.Call(within{w.Ann, "drop"}, "object.delete", `{"id":%q}`, note)
	c.finishCascades()
	c.has(task, "deleted")

	c.revert(w.Ann, ofRequest("drop"))
	c.has(task, fmt.Sprintf(`{"of":%q}`, note))
}

func TestFieldsUndoesABatchThatChangesAReferrerAndDeletesItsTarget(t *testing.T) {
	inBothStores(t, func(t *testing.T, c *colleagues) {
		c.Call(c.Admin(), "contract.set",
			`{"type":"task","schema":{},"references":[{"path":"data.of","type":"note","on_delete":"cascade"}]}`)
		note := c.shared("note", `{}`)
		task := c.shared("task", fmt.Sprintf(`{"of":%q}`, note))
		batch := &op.Call{RequestID: "close", Items: []op.Item{
			{Op: "object.patch", Input: fmt.Appendf(nil, `{"id":%q,"patch":{"done":true}}`, task)},
			{Op: "object.delete", Input: fmt.Appendf(nil, `{"id":%q}`, note)},
		}}
		if _, err := c.ann.Run(t.Context(), batch); err != nil {
			t.Fatal(err)
		}

		c.finishCascades()
		c.revert(c.ann, ofRequest("close"))
		c.has(note, `{}`)
		c.has(task, fmt.Sprintf(`{"of":%q}`, note))
	})
}

func TestFieldsKeepsAWriteThatEqualsAnUndoneOne(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		ticket := c.shared("note", `{"s":"open"}`)
		c.modify(c.bot, "twice", ticket, `"set":{"s":"closed"}`)
		c.modify(c.bot, "twice", ticket, `"set":{"s":"open"}`)
		c.modify(c.bob, "", ticket, `"set":{"s":"closed"}`)
		c.refuses(fault.RollbackConflict, c.ann, "twice")

		note := c.shared("note", `{}`)
		c.Call(within{c.bot, "back"}, "object.delete", `{"id":%q}`, note)
		c.Call(within{c.bot, "back"}, "object.restore", `{"id":%q}`, note)
		c.Call(c.ann, "object.delete", `{"id":%q}`, note)
		c.refuses(fault.RollbackConflict, c.ann, "back")
	})
}

func TestFieldsKeepsAnEqualWriteInLaterCalls(t *testing.T) {
	inBothStores(t, func(t *testing.T, c *colleagues) {
		ticket := c.shared("note", `{"s":"open","t":"a","u":"a"}`)
		c.modify(c.bot, "title", ticket, `"set":{"t":"b"}`)
		c.modify(c.bot, "close", ticket, `"set":{"s":"closed"}`)
		c.modify(c.bot, "open", ticket, `"set":{"s":"open","t":"c"}`)
		c.modify(c.bob, "colleague", ticket, `"set":{"s":"closed"}`)
		c.revert(c.ann, ofRequest("open"))
		c.modify(c.ann, "other", ticket, `"set":{"u":"b"}`)
		c.Call(c.ann, "rollback.create", `{"request_id":"other"}`)

		c.refuses(fault.RollbackConflict, c.ann, "close")
		out := c.Call(c.ann, "rollback.create", `{"request_id":"close","mode":"fields","dry_run":true}`)
		if findings := fmt.Sprint(out["findings"]); !strings.Contains(findings, "/data/s") {
			t.Errorf("the findings are %s, want the path /data/s", findings)
		}

		c.revert(c.ann, ofRequest("title"))
		c.has(ticket, `{"s":"closed","t":"a","u":"a"}`)

		// Without the colleague's write, the same changes are undone.
		for _, request := range []string{"undo-title", "colleague", "undo-open"} {
			c.revert(c.ann, ofRequest(request))
		}

		c.Call(c.ann, "rollback.create", `{"request_id":"open","mode":"fields"}`)
		c.Call(c.ann, "rollback.create", `{"request_id":"close","mode":"fields"}`)
	})
}

func TestASettledPathBlocksNoOtherChange(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		note := c.shared("note", `{"title":"a"}`)
		c.modify(c.ann, "title", note, `"set":{"title":"b"}`)
		c.modify(c.ann, "map", note, `"set":{"meta":{"a":{"b":1}}}`)
		c.Call(c.bob, "object.patch", `{"id":%q,"patch":{"meta":{"a":null}}}`, note)
		c.revert(c.ann, ofRequest("map"))
		c.revert(c.ann, ofRequest("title"))
		c.has(note, `{"title":"a"}`)

		// The mode overwrite undoes the write that has settled the path.
		c.modify(c.ann, "first", note, `"set":{"title":"b"}`)
		c.modify(c.ann, "second", note, `"set":{"title":"c"}`)
		second := c.newestEntry(note)
		c.modify(c.bob, "", note, `"set":{"title":"b"}`)
		colleague := c.newestEntry(note)
		c.revert(c.ann, ofRequest("second"))
		for _, entry := range []any{colleague, second} {
			c.Call(c.ann, "rollback.create", `{"entry_id":%q,"mode":"overwrite"}`, entry)
		}

		c.revert(c.ann, ofRequest("first"))
		c.has(note, `{"title":"a"}`)
	})
}

func TestAFullStepSettlesOnlyItsOwnPaths(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	var ids []any
	for range 200 {
		ids = append(ids, c.shared("note", fmt.Sprintf(`{"s":"a","text":%q}`, strings.Repeat("x", 10_000))))
	}

	for i, patch := range []string{`{"title":"new"}`, `{"s":"b"}`, `{"s":"a"}`} {
		c.forEach(c.ann, fmt.Sprint("job", i), "object.patch", `{"id":%q,"patch":`+patch+`}`, ids)
	}

	c.expectCounts(c.revert(c.ann, ofRequest("job1")), len(ids), 0)
	c.expectCounts(c.revert(c.ann, ofRequest("job0")), len(ids), 0)
}

func TestFieldsKeepsAnEqualInsertion(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		note := c.shared("note", `{"tags":[]}`)
		c.modify(c.bot, "y", note, `"insert":{"data.tags":["y"]}`)
		c.modify(c.bot, "x", note, `"insert":{"data.tags":["x"]}`)
		c.modify(c.bot, "remove", note, `"remove":{"data.tags":["x"]}`)
		c.modify(c.bob, "", note, `"insert":{"data.tags":["x"]}`)
		c.revert(c.ann, ofRequest("remove"))

		c.refuses(fault.RollbackConflict, c.ann, "x")
		c.revert(c.ann, ofRequest("y"))
		c.has(note, `{"tags":["x"]}`)
	})
}

func TestFieldsKeepsAnEqualWriteOfARenamedField(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		note := c.shared("note", `{"status":"open"}`)
		c.modify(c.bot, "twice", note, `"set":{"status":"closed"}`)
		c.modify(c.bot, "twice", note, `"set":{"status":"open"}`)
		c.modify(c.bob, "", note, `"set":{"status":"closed"}`)
		c.Call(c.Admin(), "contract.set", `{"type":"note","schema":{},"renamed":{"data.status":"data.state"}}`)
		c.Call(c.ann, "object.patch", `{"id":%q,"patch":{"status":null,"state":"closed"}}`, note)

		c.refuses(fault.RollbackConflict, c.ann, "twice")
	})
}

func TestFieldsKeepsAnEqualDeletionInLaterCalls(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		note := c.shared("note", `{}`)
		c.Call(within{c.bot, "delete"}, "object.delete", `{"id":%q}`, note)
		c.Call(within{c.bot, "restore"}, "object.restore", `{"id":%q}`, note)
		c.Call(c.ann, "object.delete", `{"id":%q}`, note)
		c.revert(c.ann, ofRequest("restore"))
		c.refuses(fault.RollbackConflict, c.ann, "delete")
		c.has(note, "deleted")
	})
}

func TestFieldsKeepsEqualWritesOfManyPaths(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		setAll := func(value string) string {
			var members []string
			for i := range 40 {
				members = append(members, fmt.Sprintf(`"f%02d":%q`, i, value))
			}

			return `"set":{` + strings.Join(members, ",") + `}`
		}

		note := c.shared("note", `{}`)
		c.modify(c.bot, "first", note, `"set":{"f39":"a"}`)
		c.modify(c.bot, "", note, setAll("a"))
		c.modify(c.bot, "second", note, setAll("b"))
		c.modify(c.bob, "", note, setAll("a"))
		c.revert(c.ann, ofRequest("second"))
		c.refuses(fault.RollbackConflict, c.ann, "first")
	})
}

func TestFieldsUndoesTheDeletionAndTheRestoreOfAFile(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		file := c.attach(c.ann, c.shared("note", `{}`), "text")
		c.Call(within{c.ann, "back"}, "object.delete", `{"id":%q}`, file)
		c.Call(within{c.ann, "back"}, "object.restore", `{"id":%q}`, file)
		c.expectCounts(c.revert(c.ann, ofRequest("back")), 2, 0)
	})
}

func TestFieldsFollowsOnlyTheCascadesBeforeAnUndo(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		c.Call(c.Admin(), "contract.set",
			`{"type":"task","schema":{},"references":[{"path":"data.of","type":"note","on_delete":"cascade"}]}`)
		note := c.shared("note", `{}`)
		c.Call(within{c.ann, "drop"}, "object.delete", `{"id":%q}`, note)
		c.Call(c.ann, "object.restore", `{"id":%q}`, note)
		task := c.Call(c.ann, "object.create", `{"type":"task","data":{"of":%q}}`, note)["id"]
		c.Call(c.ann, "object.delete", `{"id":%q}`, note)
		c.finishCascades()
		c.revert(c.ann, ofRequest("drop"))
		c.has(task, fmt.Sprintf(`{"of":%q}`, note))

		c.Call(c.ann, "object.delete", `{"id":%q}`, note)
		c.Call(within{c.ann, "back"}, "object.restore", `{"id":%q}`, note)
		c.Call(c.ann, "rollback.create", `{"request_id":"back","mode":"overwrite"}`)
		c.finishCascades()
		c.Call(c.ann, "object.restore", `{"id":%q}`, note)
		c.revert(c.ann, ofRequest("drop"))
		c.has(task, "deleted")
	})
}

func TestFieldsRestoresNoReferrerOfAnotherCascade(t *testing.T) {
	inBothStores(t, func(_ *testing.T, c *colleagues) {
		c.Call(c.Admin(), "contract.set",
			`{"type":"task","schema":{},"references":[{"path":"data.of","type":"note","on_delete":"cascade"}]}`)
		first := c.Call(c.bob, "object.create", `{"type":"note","data":{},"scope_id":%q}`, c.team)["id"]
		second := c.shared("note", `{}`)
		task := c.Call(c.ann, "object.create", `{"type":"task","data":{"of":%q}}`, first)["id"]
		c.Call(within{c.bob, "drop"}, "object.delete", `{"id":%q}`, first)
		c.finishCascades()
		c.revert(c.bob, ofRequest("drop"))

		c.Call(c.bob, "object.delete", `{"id":%q}`, first)
		c.finishCascades()
		c.Call(c.bob, "object.restore", `{"id":%q}`, first)
		c.revert(c.bob, ofRequest("drop"))
		c.has(task, "deleted")

		c.Call(c.ann, "object.restore", `{"id":%q}`, task)
		c.modify(c.ann, "", task, fmt.Sprintf(`"set":{"of":%q}`, second))
		c.Call(c.ann, "object.delete", `{"id":%q}`, second)
		c.finishCascades()
		c.revert(c.bob, ofRequest("drop"))
		c.has(task, "deleted")
	})
}
