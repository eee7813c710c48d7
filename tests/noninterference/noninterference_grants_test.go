package noninterference_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/system"
)

// declareGrants gives errands to the principals in their data and to their organization, and remarks to their readers.
const declareGrants = `
	principal.permit {"id":"$me","permission":"data.read"}
	principal.permit {"id":"$me","permission":"data.write"}
	contract.set {"type":"errand","schema":true,"grants":` +
	`{"assignee":{"to":"data.to","level":"write"},"colleagues":{"to_scope":"organization"}}}
	contract.set {"type":"remark","schema":true,"references":[{"path":"data.on","type":"errand","inherit":true}]}
	principal.forbid {"id":"$me","permission":"data.read"}
	principal.forbid {"id":"$me","permission":"data.write"}`

const newErrand = `
	object.create {"type":"errand","data":{"to":"$to","by":"$text","text":"plan"}}
	object.create {"type":"remark","data":{"on":"$obj","by":"$text","text":"plan"}}`

// manyErrands makes 100 offers.
var manyErrands = `
	object.create_many {"items":[` + strings.Repeat(`{"type":"errand","data":{"to":"$to"}},`, 99) +
	`{"type":"errand","data":{"to":"$to"}}]}`

// writeErrands adds and removes $to. It has each kind of answer that a writer gets.
const writeErrands = `
	object.create {"type":"errand","data":{"to":"$to"}}
	object.patch {"id":"$obj","patch":{"to":null}}
	object.patch {"id":"$obj","patch":{"to":["$to"]}}
	object.get {"id":"$obj"}
	object.versions {"id":"$obj"}
	object.create {"type":"remark","data":{"on":"$obj"}}
	object.list {"through":"$first_obj"}
	object.create_many {"items":[{"type":"errand","data":{"to":"$to"}}]}
	audit.entries {"target_id":"$obj"}
	offer.list {}
	object.delete {"id":"$obj"}
	object.restore {"id":"$obj"}`

// The answers to a writer are the same whether the ID in its data is unknown, has declined, has blocked it, or is a
// member of its organization.
func TestWritersLearnNothingAboutReceivers(t *testing.T) {
	t.Parallel()

	const unknown = "usr_01890a5d0c1e7000a0000000000000ff"

	decline := func(block bool) func(w *world, dan *actor) {
		return func(w *world, _ *actor) {
			offers := w.sam.items("offer.list", `{}`)
			w.sam.play(fmt.Sprintf(`offer.decline {"id":%q,"block":%t}`, text(offers[0], "id"), block))
		}
	}
	cases := map[string]func(w *world, dan *actor){
		"is unknown":   func(_ *world, dan *actor) { dan.vars["to"] = unknown },
		"has declined": decline(false),
		"has blocked":  decline(true),
		"is a member": func(w *world, dan *actor) {
			dan.play(`# org.add_member {"id":"$org","usr_id":"$to","role":"member"}`)
		},
	}

	answersIf := func(prepare func(w *world, dan *actor)) answers {
		w := newWorld(t, setting{level: system.Level}, t.Errorf)
		dan := w.stranger(w.sam.vars["me"])
		dan.play(newErrand + newOrg)
		prepare(w, dan)

		clear(w.danGot)
		for _, dan.namesOrg = range []bool{false, true} {
			dan.play(writeErrands)
		}

		return w.danGot
	}

	want := answersIf(func(*world, *actor) {})
	for name, prepare := range cases {
		for _, difference := range differences(withoutDigests(want), withoutDigests(answersIf(prepare))) {
			t.Errorf("the writer can tell that the ID %s: %s", name, difference)
		}
	}
}

// digestPattern matches the hashes in answers, which depend on IDs and salts.
var digestPattern = regexp.MustCompile(`[0-9a-f]{32,}|"(request_id|data_hash|[a-z_]*digest)":"[^"]*"`)

func withoutDigests(all answers) answers {
	out := answers{}
	for step, texts := range all {
		for _, text := range texts {
			out[step] = append(out[step], digestPattern.ReplaceAllString(text, ""))
		}
	}

	return out
}
