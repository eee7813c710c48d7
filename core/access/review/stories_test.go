package review_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/inspect"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestQuestionsAreChecked(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/questions.txt", inspect.Functions{}.Open)
}

// readersOfEachKind gives the note several readers for each kind of access, so that a page ends at each place
// of the search. zoe loses and regains access, so a period lists zoe several times.
const readersOfEachKind = `root cluster.configure {"trust_all_users":true}
	root scope.create {"name":"blog"} blog=id
	root scope.update {"id":"$blog","public":{"read":"anyone"}}
	root principal.create {"kind":"team"} first=id
	root principal.create {"kind":"team"} second=id
	root relationship.add {"parent_id":"$first","child_id":"$ada"}
	root relationship.add {"parent_id":"$first","child_id":"$otto"}
	root relationship.add {"parent_id":"$second","child_id":"$eve"}
	root relationship.add {"parent_id":"$second","child_id":"$pat"}
	root scope.create {"name":"team"} team=id
	root scope.create {"name":"below","parent_id":"$team"} below=id
	root scope.create {"name":"beside","parent_id":"$team"} beside=id
	root scope.add_member {"id":"$below","principal_id":"$second"}
	root scope.add_member {"id":"$below","principal_id":"$zoe"}
	root scope.add_member {"id":"$beside","principal_id":"$una"}
	root environment.create {"name":"try","members":[{"principal_id":"$una"},{"principal_id":"$zoe"}]} env=id
	root object.create {"type":"note","data":{},"environment_id":"$env"} note=id
	wait 1m
	root environment.promote {"id":"$env","object_ids":["$note"],"scope_id":"$team"}
	root scope.project {"id":"$blog","object_id":"$note"}
	root tuple.create {"subject_type":"svc","subject_id":"$first","relation":"viewer",` +
	`"object_type":"obj","object_id":"$note"}
	wait 1m
	root scope.remove_member {"id":"$below","principal_id":"$zoe"}
	wait 1m
	root scope.add_member {"id":"$below","principal_id":"$zoe"}
	wait 1m
	root scope.remove_member {"id":"$below","principal_id":"$zoe"}
	wait 1m
	root scope.add_member {"id":"$below","principal_id":"$zoe"}
	root access.who {"id":"$note"} -> items.#=10 items.0.audience=anyone`

func TestPagesOfAnySizeHaveEachReaderOnce(t *testing.T) {
	t.Parallel()
	s := story.New(t, testkit.New(t))
	s.Play(readersOfEachKind)

	readers := func(in map[string]any, limit int) (all []any) {
		in["limit"] = limit
		delete(in, "cursor")

		for more := true; more && len(all) < 100; {
			page := testkit.Call(t, s.Solo.Admin(), op.Call{Op: "access.who"}, in)
			items := page["items"].([]any)
			if len(items) > limit {
				t.Errorf("access.who %v returned %d items", in, len(items))
			}

			all = append(all, items...)
			in["cursor"] = page["next_cursor"]
			more = page["has_more"] == true
		}

		return all
	}

	for _, in := range []map[string]any{{"id": s.Names["note"]}, {"id": s.Names["note"], "since": testkit.Start}} {
		want := readers(in, 100)
		for limit := 1; limit < len(want); limit++ {
			if got := readers(in, limit); !reflect.DeepEqual(got, want) {
				gotText, _ := json.Marshal(got)
				wantText, _ := json.Marshal(want)
				t.Errorf("the pages of access.who %v have\n%s, want\n%s", in, gotText, wantText)
			}
		}
	}
}
