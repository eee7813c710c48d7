package branch_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestTakeovers(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/takeovers.txt", newWorld)
}

func TestConditions(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/conditions.txt", newWorld)
}

func TestAnAgentWithHiddenFieldsProposesWhileOthersWork(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		const ticket = `,{"type":"case","data":{"status":"open","email":"old","n":0}}`
		var tickets []objects.Object
		for range size.Of(1, 3) {
			created := s.Play(`zoe object.create_many {"scope_id":"$team","level":"write","items":[` +
				strings.Repeat(ticket, 100)[1:] + `]}`)
			tickets = append(tickets, itemsOf[objects.Object](t, created)...)
		}

		s.Play(`zoe rule.create {"name":"h","rule_type":"redaction","effect":"deny","scope_id":"$team",` +
			`"conditions":{"redactions":{"email":{"strategy":"omit"}}}} hide=id
			zoe rule.bind {"id":"$hide","target_type":"scope","target_id":"$team"}
			ada agent.create {"name":"tidy","environment_id":"$b"} bot=token
			login bot`)
		for _, o := range tickets {
			s.Play(fmt.Sprintf(`bot object.patch {"id":%[1]q,"patch":{"status":"closed"}} -> redacted.0=email
				zoe object.patch {"id":%[1]q,"patch":{"email":"new"}}
				bot object.modify {"id":%[1]q,"add":{"data.n":1}} -> data.email=`, o.ID))
		}

		changes := itemsOf[branch.Change](t, s.Play(`ada environment.diff {"id":"$b","limit":200}`))
		if len(tickets) > len(changes) {
			rest := s.Play(`ada environment.diff {"id":"$b","limit":200} next=next_cursor
				ada environment.diff {"id":"$b","limit":200,"cursor":"$next"}`)
			changes = append(changes, itemsOf[branch.Change](t, rest)...)
		}

		for _, o := range tickets {
			s.Play(fmt.Sprintf(`zoe object.patch {"id":%q,"patch":{"email":"newer","assignee":"zoe"}}`, o.ID))
		}

		items := slicesx.Map(changes, func(c branch.Change) branch.Item {
			return branch.Item{ID: c.ID, State: c.FieldState}
		})
		s.Play(strings.Replace(mergeOf(items), "zoe ", "ada%m ", 1))

		const kept = "data.email = 'newer' AND data.assignee = 'zoe'"
		s.Play(fmt.Sprintf(`zoe object.count {"filter":"%s AND data.status = 'closed' AND data.n = 1"} -> count=%d`,
			kept, len(tickets)))

		s.Play(fmt.Sprintf(`zoe object.modify {"id":%q,"add":{"data.n":10}}
			ada rollback.create {"request_id":"m","mode":"fields"} -> success=true has_more=
			zoe object.count {"filter":"%s AND data.status = 'open'","sum":"data.n"} -> count=%d ~"data.n":10`,
			tickets[0].ID, kept, len(tickets)))
		s.Comply()
	})
}

func TestConditionsBeyondTheLimitNeedAnUnchangedOriginal(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		for range 100 {
			s.Play(`pat+b object.modify {"id":"$one","if":"data.n > 0","add":{"data.n":1}} -> warning=
				pat+b object.modify {"id":"$two","if":"data.status = 'open'","add":{"data.n":1}}`)
		}

		s.Play(`pat+b%last object.modify {"id":"$one","if":"data.n > 0","add":{"data.n":1}} -> warning~conditions
			pat+b object.modify {"id":"$two","if":"data.status = 'open'","add":{"data.n":1}} -> warning=
			ada environment.diff {"id":"$b"} -> items.*.conditions.#=101,1 !~"holds":false
			zoe object.patch {"id":"$one","patch":{"title":"first"}}
			ada environment.diff {"id":"$b"} state=items.0.state -> items.0.conditions.100={"holds":false,"if":""}
			ada environment.merge {"id":"$b","items":[{"id":"$one","state":"$state"}]} -> precondition-failed ~newest
			pat rollback.create {"request_id":"last","mode":"fields"} -> success=true
			ada environment.diff {"id":"$b"} state=items.0.state -> items.0.conditions.#=100
			ada environment.merge {"id":"$b","items":[{"id":"$one","state":"$state"}]}
			zoe object.get {"id":"$one"} -> data.n=101`)
	})
}

func TestAWriteWarnsIfATakeoverWouldBeTooLarge(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		large := strings.Repeat("x", 200<<10)
		s.Play(`pat+b object.patch {"id":"$one","patch":{"mine":"` + large + `"}}
			zoe object.patch {"id":"$one","patch":{"theirs":"` + large + `"}}
			pat+b object.patch {"id":"$one","patch":{"mine":null}} -> version=3 warning~later data.theirs=
			pat+b object.patch {"id":"$one","patch":{"n":2}} -> version=5 warning= data.theirs~x`)
	})
}

func TestAMergedVersionRecordsTheStepsOfItsDraft(t *testing.T) {
	t.Parallel()
	s := newWorld(t, testkit.New(t))
	s.Play(`pat+b object.modify {"id":"$one","add":{"data.n":2,"data.who.a":1},"insert":{"data.tags":["a"]}}
		pat+b object.modify {"id":"$one","add":{"data.n":3}}
		zoe object.patch {"id":"$one","patch":{"who":{"a":7}}}
		ada environment.diff {"id":"$b"} state=items.0.state
		ada environment.merge {"id":"$b","items":[{"id":"$one","state":"$state","resolve":"draft"}]}`)

	var record edit.Record
	err := s.Solo.Look(func(v state.View) (err error) {
		x, _ := objects.FindVersion(v, urn.ID(s.Names["one"]), 3)
		record, err = edit.Decode(x.Edit)

		return err
	})

	const want = `[{[n] 5 [] [] 0} {[tags]  ["a"] [] 1}]` // the draft has won who.a, which sets it
	if got := fmt.Sprint(record.Steps); err != nil || got != want {
		t.Errorf("the merged version has the steps %s with the error %v, want %s", got, err, want)
	}
}

func TestDraftsOfTheEarlierLevelStayAsTheyWere(t *testing.T) {
	t.Parallel()
	s := newWorld(t, testkit.At(t, 12))
	s.Play(`pat+b object.modify {"id":"$one","if":"data.status = 'open'","add":{"data.n":1}}
		zoe object.patch {"id":"$one","patch":{"status":"closed"}}
		pat+b object.patch {"id":"$one","patch":{"status":"open"}} -> version=3 warning=
		pat+b object.patch {"id":"$two","patch":{"status":"open"}} -> version=2
		ada environment.diff {"id":"$b"} state=items.0.state -> items.#=1 items.0.conditions=
		ada environment.diff {"id":"$b"} -> items.0.field_state=$state
		ada environment.merge {"id":"$b","items":[{"id":"$one","state":"$state","resolve":"both"}]} -> validation-failed
		ada environment.merge {"id":"$b","items":[{"id":"$one","state":"$state"}]}
		zoe object.get {"id":"$one"} -> data.status=closed data.n=2
		zoe rule.create {"name":"h","rule_type":"redaction","effect":"deny","scope_id":"$team",` +
		`"conditions":{"redactions":{"who":{"strategy":"omit"}}}} hide=id
		zoe rule.bind {"id":"$hide","target_type":"scope","target_id":"$team"}
		pat+b object.patch {"id":"$one","patch":{"n":3}} -> permission-denied ~redaction`)
}

func TestTheNotesOfADraftAreSealed(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		s.Play(`zoe object.patch {"id":"$one","patch":{"title":"marker"}}
			pat+b object.modify {"id":"$one","if":"data.title = 'marker'","set":{"title":"mine"}} draft=draft.id
			zoe object.patch {"id":"$one","patch":{"title":"theirs"}}
			pat+b object.modify {"id":"$one","add":{"data.marker":1}} -> version=5`)

		err := s.Solo.Look(func(v state.View) error {
			for x := range objects.VersionsOf(v, urn.ID(s.Names["draft"])) {
				if isPlain := bytes.Contains(x.Edit, []byte("marker")); isPlain == x.Sealed() {
					t.Errorf("version %d is sealed: %t, and has the notes %q", x.Number, x.Sealed(), x.Edit)
				}
			}

			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	})
}

func TestAMergeReportsTheCommandsThatItHasNotExamined(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		const bothWrite = `zoe object.modify {"id":"$one","add":{"data.live":1}}
			pat+b object.modify {"id":"$one","add":{"data.n":1}}
			`
		const diff = `zoe environment.diff {"id":"$b"} s1=items.0.state s2=items.1.state
			zoe environment.merge {"id":"$b","dry_run":true,"items":[{"id":"$one","state":"$s1"}`

		s.Play(`pat+b batch {"items":[{"op":"object.patch","input":{"id":"$one","patch":{"n":0}}},` +
			`{"op":"object.patch","input":{"id":"$two","patch":{"n":1}}}]}`)
		s.Play(strings.Repeat(bothWrite, 19) + diff + `]} -> findings.*.object_id=$two`)
		s.Play(bothWrite + diff + `]} -> findings.*.code=command-split findings.0.detail~examined`)
		s.Play(diff + `,{"id":"$two","state":"$s2"}]} -> findings=`)
	})
}
