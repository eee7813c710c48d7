package temporal_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// manyObjects is more than one call can undo.
const manyObjects = 600

// forEach runs an operation on some objects, in batches of a request. input has a verb for the ID.
func (c *colleagues) forEach(as op.Runner, request, operation, input string, ids []any) {
	c.t.Helper()
	for some := range slices.Chunk(ids, 100) {
		call := &op.Call{RequestID: request}
		for _, id := range some {
			call.Items = append(call.Items, op.Item{Op: operation, Input: fmt.Appendf(nil, input, id)})
		}

		if _, err := as.Run(c.t.Context(), call); err != nil {
			c.t.Fatalf("batch of %s: %v", operation, err)
		}
	}
}

// putBack returns the team to a moment. It lets cascades run between the calls, and then calls check.
func (c *colleagues) putBack(in temporal.CreateInput, check func()) {
	c.t.Helper()
	in.ScopeID = urn.ID(c.team.(string))
	in.Mode = temporal.Fields
	for range 100 {
		out := testkit.Do(c.t, c.ann, temporal.Create.Call, in)
		c.finishCascades()
		check()

		in.Cursor = out.NextCursor
		if !out.HasMore {
			return
		}
	}

	c.t.Fatal("rollback.create does not end")
}

func TestNoStepRepeatsAMistakeThatWasMended(t *testing.T) {
	t.Parallel()
	const rewrite = audit.RowsPrefix + "1"
	undo := func(c *colleagues, _ []any) { c.revert(c.ann, ofRequest(rewrite)) }
	for name, mend := range map[string]func(c *colleagues, ids []any){
		"undo": undo,
		"strict undo": func(c *colleagues, _ []any) {
			for in := ofRequest(rewrite); ; {
				if in.Cursor = testkit.Do(c.t, c.ann, temporal.Create.Call, in).NextCursor; in.Cursor == "" {
					return
				}
			}
		},
		"undo that keeps later work": func(c *colleagues, ids []any) {
			for _, id := range ids[:30] {
				c.modify(c.bob, "", id, `"set":{"to":"bob"}`)
			}

			undo(c, ids)
		},
		"second rewrite": func(c *colleagues, ids []any) {
			c.forEach(c.ann, audit.RowsPrefix+"2", "object.patch", `{"id":%q,"patch":{"price":90}}`, ids)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newColleagues(t, testkit.New(t))
			ids := c.importMany(c.ann, c.team, "item", `{"price":100}`, manyObjects)
			before := c.contents(c.ann)
			back := temporal.CreateInput{Since: c.moment()}
			c.forEach(c.ann, rewrite, "object.patch", `{"id":%q,"patch":{"price":0}}`, ids)
			mend(c, ids)

			c.putBack(back, func() {
				for id, data := range c.contents(c.ann) {
					if strings.Contains(data, `"price":0`) {
						t.Fatalf("after a step, %s has %s, want another price", id, data)
					}
				}
			})
			c.expectContents(c.ann, before)
		})
	}
}

func TestReferrersSurviveThePutBackOfAMendedDeletion(t *testing.T) {
	t.Parallel()
	for name, mistake := range map[string]func(c *colleagues, ids []any){
		"undo": func(c *colleagues, ids []any) {
			c.forEach(c.ann, "drop", "object.delete", `{"id":%q}`, ids)
			c.finishCascades()
			c.revert(c.ann, ofRequest("drop"))
		},
		"restore": func(c *colleagues, ids []any) {
			c.forEach(c.ann, "drop", "object.delete", `{"id":%q}`, ids)
			c.finishCascades()
			c.forEach(c.ann, "", "object.restore", `{"id":%q}`, ids)
		},
		"restore of all": func(c *colleagues, ids []any) {
			isNote := func(id any) bool { return slices.Contains(ids, id) }
			tasks := slices.DeleteFunc(slices.Collect(maps.Keys(c.contents(c.bob))), isNote)
			c.forEach(c.ann, "drop", "object.delete", `{"id":%q}`, ids)
			c.finishCascades()
			c.forEach(c.ann, "", "object.restore", `{"id":%q}`, ids)
			c.forEach(c.bob, "", "object.restore", `{"id":%q}`, tasks)
		},
		"undo that keeps later work": func(c *colleagues, ids []any) {
			c.forEach(c.ann, "drop", "object.patch", `{"id":%q,"patch":{"n":1}}`, ids)
			c.forEach(c.bob, "", "object.patch", `{"id":%q,"patch":{"to":"bob"}}`, ids)
			c.forEach(c.ann, "drop", "object.delete", `{"id":%q}`, ids)
			c.finishCascades()
			c.revert(c.ann, ofRequest("drop"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newColleagues(t, testkit.New(t))
			c.Call(c.Admin(), "contract.set",
				`{"type":"task","schema":{},"references":[{"path":"data.of","type":"note","on_delete":"cascade"}]}`)
			ids := c.importMany(c.ann, c.team, "note", `{"n":0}`, manyObjects)
			task := fmt.Sprintf(`{"type":"task","data":{"of":%%q},"scope_id":%q,"level":"admin"}`, c.team)
			c.forEach(c.bob, "", "object.create", task, ids)
			before := c.contents(c.bob)
			back := temporal.CreateInput{Since: c.moment()}
			mistake(c, ids)

			c.putBack(back, func() {})
			c.expectContents(c.bob, before)
			c.Verify()
		})
	}
}

func TestReferrersOutlastADeletionBetweenTwoSteps(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	c.Call(c.Admin(), "contract.set",
		`{"type":"task","schema":{},"references":[{"path":"data.of","type":"note","on_delete":"cascade"}]}`)
	ids := c.importMany(c.ann, c.team, "note", `{"n":0}`, manyObjects)
	back := temporal.CreateInput{Since: c.moment()}
	c.forEach(c.ann, "", "object.delete", `{"id":%q}`, ids)
	c.forEach(c.ann, "", "object.restore", `{"id":%q}`, ids)
	c.forEach(c.bob, "", "object.create", `{"type":"task","data":{"of":%q}}`, ids)
	want := c.contents(c.bob)

	c.putBack(back, func() {})
	c.expectContents(c.bob, want)
}

// mistakes makes random requests on many notes, among them undos of the earlier ones. Any of them may be refused.
func (c *colleagues) mistakes(random *rand.Rand, ids []any) {
	edits := []op.Item{
		{Op: "object.patch", Input: op.JSON(`{"id":%q,"patch":{"s":"a"}}`)},
		{Op: "object.patch", Input: op.JSON(`{"id":%q,"patch":{"s":"b","t":1}}`)},
		{Op: "object.patch", Input: op.JSON(`{"id":%q,"patch":{"t":null}}`)},
		{Op: "object.modify", Input: op.JSON(`{"id":%q,"add":{"data.n":2}}`)},
		{Op: "object.delete", Input: op.JSON(`{"id":%q}`)},
		{Op: "object.restore", Input: op.JSON(`{"id":%q}`)},
	}

	for n := range 14 {
		as := within{c.ann, fmt.Sprint("r", n)}
		if n > 0 && random.IntN(5) < 2 {
			in := temporal.CreateInput{RequestID: fmt.Sprint("r", max(0, n-1-random.IntN(3))), Partial: true}
			in.Mode = []string{temporal.Fields, temporal.Fields, temporal.Strict}[random.IntN(3)]
			for more := true; more; more = in.Cursor != "" {
				out, _ := temporal.Create.Call(c.t.Context(), as, in)
				in.Cursor = out.NextCursor
				c.finishCascades()
			}

			continue
		}

		edit := edits[random.IntN(len(edits))]
		for some := range slices.Chunk(ids[random.IntN(len(ids)/4):], []int{1, 7, 100}[random.IntN(3)]) {
			call := &op.Call{}
			for _, id := range some {
				call.Items = append(call.Items, op.Item{Op: edit.Op, Input: fmt.Appendf(nil, string(edit.Input), id)})
			}

			if random.IntN(4) > 0 {
				_, _ = as.Run(c.t.Context(), call)
			}
		}

		c.finishCascades()
	}
}

func TestPutBackInStepsReachesTheEarlierState(t *testing.T) {
	t.Parallel()
	for seed := range uint64(size.Of(1, 6)) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			c := newColleagues(t, testkit.New(t))
			c.Call(c.Admin(), "contract.set",
				`{"type":"task","schema":{},"references":[{"path":"data.of","type":"note","on_delete":"cascade"}]}`)
			ids := c.importMany(c.ann, c.team, "note", `{"n":0}`, 800)
			c.forEach(c.bob, "", "object.create", `{"type":"task","data":{"of":%q}}`, ids[700:])
			before := c.contents(c.bob)
			back := temporal.CreateInput{Since: c.moment()}
			c.mistakes(rand.New(rand.NewPCG(seed, 0)), ids)

			c.putBack(back, func() {})
			c.expectContents(c.bob, before)
		})
	}
}

func TestPutBackWarnsOfObjectsThatTheCallerCannotRead(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	id := c.shared("note", `{"n":0}`)
	back := temporal.CreateInput{ScopeID: urn.ID(c.team.(string)), Since: c.moment()}
	c.modify(c.ann, "", id, `"set":{"n":1}`)

	testkit.Contains(t, strings.Join(c.revert(c.bob, back).Warnings, "\n"), "only the objects that you can read now")
}
