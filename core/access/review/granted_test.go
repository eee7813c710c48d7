package review_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/inspect"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
	"github.com/weir-store/weir/worker/references"
)

func TestReviewsOfAccessByData(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/granted.txt", inspect.Functions{}.Open)
}

func TestReviewOfMoreChangesThanItExamines(t *testing.T) {
	size.Long(t)
	t.Parallel()

	s := story.New(t, testkit.New(t))
	s.Play(`root principal.permit {"id":"root","permission":"data.read"}
		root contract.set {"type":"post","schema":{},"grants":{"reader":{"to":"data.reader"}}}
		zoe object.create {"type":"post","data":{}} post=id`)
	for range 20_020 / 2 {
		s.Play(`zoe object.patch {"id":"$post","patch":{"reader":"$pat"}}
			zoe object.patch {"id":"$post","patch":{"reader":null}}`)
	}

	s.Play(`zoe object.patch {"id":"$post","patch":{"reader":"$ada"}}
		zoe access.who {"id":"$post","since":"2026-01-01T00:00:00Z"} -> warning~shorter
		eve access.history {"action":"read","object_id":"$post"} -> has_more=false items.#=1
		ada access.history {"action":"read","object_id":"$post"} -> has_more=true`)
}

const (
	toDesk     = `"d":{"to_scope":"app/desk","when":"data.open = true"}}}`
	setNote    = `root:contract.set {"type":"note","schema":{},"grants":`
	setComment = `root:contract.set {"type":"comment","schema":{},` +
		`"references":[{"path":"data.on","type":"note","inherit":`
)

// dataChanges are the further changes of a world with grants and inherit.
var dataChanges = []string{
	setNote + `{"a":{"to":"data.to","level":"write"},"b":{"to":"data.also"},` +
		`"c":{"to_scope":"organization","when":"data.open = true"},` + toDesk,
	setComment + `true}]}`,
	setNote + `{"a":{"to":"data.to"},"c":{"to_scope":"organization"},` + toDesk,
	setComment + `false}]}`,
	`build`, `build`, `build`, `decline`, `decline`, `accept`,
	`object.update {"id":"$note","data":{"to":["$user","$group"],"also":"$user"}}`,
	`object.update {"id":"$note","data":{"to":"$user","also":"$group","open":true}}`,
	`object.update {"id":"$note","data":{"to":"$user","open":true}}`,
	`object.update {"id":"$comment","data":{"on":"$note"}}`,
	`object.update {"id":"$comment","data":{"on":"$note"}}`,
	`root:scope.add_member {"id":"$desk","principal_id":"$user","role":"$lower"}`,
	`root:scope.add_member {"id":"$desk","principal_id":"$group","role":"viewer","expires_at":"$soon"}`,
	`root:scope.remove_member {"id":"$desk","principal_id":"$user"}`,
}

// useData declares grants for the notes, and adds comments that inherit from them.
func (w *reviewWorld) useData() {
	w.byData = true
	w.change(`root:principal.permit {"id":"root","permission":"data.read"}`)
	w.change(`root:principal.permit {"id":"root","permission":"data.write"}`)
	w.change(`root:scope.create {"name":"desk","model_key":"app/desk"}`)
	w.known["desk"] = w.known["scope"][len(w.known["scope"])-1:]
	w.known["note"] = w.known["object"][:2:2]

	w.change(dataChanges[0])
	w.change(dataChanges[1])
	for _, user := range w.known["user"][:2] {
		w.change(fmt.Sprintf(`object.update {"id":"$note","data":{"to":[%q,"$group"],"open":true}}`, user))
		w.change(`object.create {"type":"comment","data":{"on":"$note"}}`)
		w.known["comment"] = append(w.known["comment"], w.known["object"][len(w.known["object"])-1])
	}
}

// step makes a random change.
func (w *reviewWorld) step() {
	if !w.byData || w.IntN(2) == 0 {
		w.change(w.pick(changes))
		return
	}

	switch text := w.pick(dataChanges); text {
	case "build":
		w.done = append(w.done, text)
		if _, err := references.Step(w.t.Context(), w.Gateway, new(references.Turns)); err != nil {
			w.t.Fatal(err)
		}
	case "decline", "accept":
		w.answerGrant(text)
	default:
		w.change(text)
	}
}

// answerGrant answers the offer of a grant, if a random user has one.
func (w *reviewWorld) answerGrant(verb string) {
	page, _ := testkit.Try(w.t, w.runners[w.pick(w.known["user"])], op.Call{Op: "offer.list"}, map[string]any{})
	items, _ := page["items"].([]any) // a suspended user has none
	for _, item := range items {
		if offer := item.(map[string]any); offer["kind"] == "grant" {
			w.change(fmt.Sprintf(`offer.%s {"id":%q}`, verb, offer["id"]))
			return
		}
	}
}

// refusesTarget reports whether a change can fail validation because its caller does not read the target.
func refusesTarget(text string) bool { return strings.Contains(text, `"on":`) }
