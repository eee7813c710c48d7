package temporal_test

import (
	"fmt"
	"testing"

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
	mixed := &op.Call{RequestID: temporal.RowsPrefix + "1", Items: []op.Item{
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
