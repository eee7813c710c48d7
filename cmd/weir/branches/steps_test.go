package branches_test

import (
	"fmt"
	"strings"
	"testing"

	constraints "github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/unique"
)

// proposeLarge returns tickets with the numbers from 0, and with drafts that fill two steps.
func (r *reviewer) proposeLarge() (ids []string) {
	for i := range 12 {
		ids = append(ids, r.create("", fmt.Sprintf(`{"no":%d,"n":1,"text":%q}`, i, strings.Repeat("x", 200_000))))
		r.patch(r.branch, ids[i], `{"n":2}`)
	}
	return ids
}

func (r *reviewer) lacks(out string, texts ...string) {
	r.t.Helper()
	for _, text := range texts {
		if strings.Contains(out, text) {
			r.t.Errorf("the output has %q:\n%s", text, out[max(0, len(out)-3000):])
		}
	}
}

func TestMergeChecksLaterStepsFirst(t *testing.T) {
	size.Long(t)
	r := newReviewer(t)
	r.store.Call(r.store.Admin(), "unique.create", `{"type":"ticket","name":"no","paths":["data.no"],"per":"cluster"}`)
	r.store.Call(r.store.Admin(), "contract.set", `{"type":"ticket","schema":{},"references":[{"path":"data.to","type":"ticket","on_delete":"restrict"}]}`)
	for turns, more := new(constraints.Turns), true; more; {
		var err error
		if more, err = unique.Step(t.Context(), r.store.Gateway, turns); err != nil {
			t.Fatal(err)
		}
	}
	ids := r.proposeLarge()
	r.create("", `{"no":50}`)
	deleted, target := r.create("", `{"no":60}`), r.create("", `{}`)
	r.patch(r.branch, ids[0], `{"no":70}`)
	r.patch(r.branch, ids[11], `{"no":50}`)
	r.expect(5, "environment merge cleanup --yes", "nothing was merged", "already-exists", "--except "+ids[11])
	testkit.EqualText(t, r.live("data.n = 2"), 0)
	r.lacks(r.expect(5, "environment merge cleanup --yes --object-ids "+ids[11], ids[11]+" (/data/no)", "--except "+ids[11]), "--items", "index")

	referrer := r.create("", fmt.Sprintf(`{"to":%q}`, target))
	for _, id := range []string{deleted, target} {
		r.store.Call(r.in(r.branch), "object.delete", `{"id":%q}`, id)
	}
	r.patch(r.branch, referrer, fmt.Sprintf(`{"to":%q}`, r.create(r.branch, `{}`)))
	r.patch(r.branch, ids[10], `{"no":0}`)
	r.patch(r.branch, ids[11], `{"no":60}`)
	r.lacks(r.expect(0, "environment merge cleanup --dry-run", "may depend on earlier steps"), "refused")
	r.expect(0, "environment merge cleanup --yes", "done: 13 changed, 1 created, 2 deleted")
}

func TestUndoOfStepsWithAConflict(t *testing.T) {
	size.Long(t)
	r := newReviewer(t)
	ids := r.proposeLarge()
	request := r.expect(0, "environment merge cleanup --yes -o jsonpath=.request_id")
	request = request[strings.LastIndex(request, "\n")+1:]
	r.patch("", ids[0], `{"n":3}`)
	r.expect(0, "undo --dry-run "+request, "ticket (draft)")
	r.lacks(r.expect(5, "undo --yes "+request, "nothing was undone", ids[0], "--partial"), "overwrite", "--cursor")
	testkit.EqualText(t, r.live("data.n = 2"), 11)
	r.expect(5, "rollback create --request-id "+request, ids[0], "with --partial --cursor", "Add --partial")
	r.expect(0, "undo --yes --partial "+request, "kept: 1")
	testkit.EqualText(t, []any{r.live("data.n = 1"), r.live("data.n = 3")}, []any{11, 1})
	r.expect(0, "undo --dry-run "+request, "no: it was rolled back")
}

func TestUndoOfAnAgentNamesMerges(t *testing.T) {
	r := newReviewer(t)
	made := r.store.Call(r.alice, "agent.create", `{"name":"tidy","environment_id":%q}`, r.branch)
	r.store.Call(r.store.As(made["token"].(string)), "object.patch", `{"id":%q,"patch":{"n":2}}`, r.create("", `{"n":1}`))
	request := r.expect(0, "environment merge cleanup --yes -o jsonpath=.request_id")
	for _, name := range []string{"tidy", made["id"].(string)} {
		r.expect(0, "agent undo "+name, "merged changes stay live", "run weir undo with its",
			"has the request "+request)
	}
}

func TestDiffMarksEachPlaceInALongValue(t *testing.T) {
	r := newReviewer(t)
	var words []string
	for i := range 300 {
		words = append(words, fmt.Sprint("w", i))
	}
	text := strings.Join(words, " ")
	id := r.create("", fmt.Sprintf(`{"text":%q,"other":%q}`, text, text))
	edited := strings.NewReplacer("w100 ", "wä00 ", "w200 ", "w200! ").Replace(text) + "."
	r.patch(r.branch, id, fmt.Sprintf(`{"text":%q,"other":%q}`, edited, strings.Repeat("y", 900)))
	r.patch("", id, fmt.Sprintf(`{"text":%q}`, text[1:]))
	out := r.expect(0, "environment diff cleanup", "w99 w[-1-]{+ä+}00 w101", "w200{+!+} w201", `w299{+.+}"`, `~ original at character 1: "[-w-]0 w1`)
	testkit.EqualText(t, strings.Count(out, " ~ "), 4)
}

func TestAnEarlierStepCanRemoveSomeReferrers(t *testing.T) {
	size.Long(t)
	r := newReviewer(t)
	r.store.Call(r.store.Admin(), "contract.set",
		`{"type":"ticket","schema":{},"references":[{"path":"data.on","type":"ticket","on_delete":"cascade"}]}`)
	parent := r.create("", `{}`)
	other := r.create("", `{}`)

	for i := range 650 {
		child := r.create("", fmt.Sprintf(`{"on":%q}`, parent))
		if i < 510 {
			r.patch(r.branch, child, fmt.Sprintf(`{"on":%q}`, other))
		}
	}
	r.store.Call(r.in(r.branch), "object.delete", `{"id":%q}`, parent)

	r.expect(0, "environment merge cleanup --yes", "done: 510 changed, 1 deleted")
}
