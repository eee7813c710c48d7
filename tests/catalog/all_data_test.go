package catalog_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	fixture "github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// allDataInputs has an input for each operation with all_data. OBJECT and REQUEST stand for its targets.
var allDataInputs = map[string]string{
	"contract.check":  `{"type":"card","schema":{},"all_data":true}`,
	"event.stream":    `{"all_data":true}`,
	"object.count":    `{"type":"card","all_data":true}`,
	"object.export":   `{"type":"card","ids":"OBJECT","all_data":true}`,
	"object.get":      `{"id":"OBJECT","all_data":true}`,
	"object.list":     `{"type":"card","all_data":true}`,
	"object.modify":   `{"id":"OBJECT","add":{"data.n":1},"all_data":true}`,
	"object.patch":    `{"id":"OBJECT","patch":{"n":1},"all_data":true}`,
	"object.render":   `{"type":"card","format":"json","all_data":true}`,
	"rollback.create": `{"request_id":"REQUEST","mode":"overwrite","all_data":true}`,
}

// allDataSeed gives pat both permissions, and root all others. Each caller that acts for pat must be refused.
const allDataSeed = `otto@org object.create {"type":"card","data":{"n":0}} card=id
root principal.permit {"id":"$pat","permission":"data.read"}
root principal.permit {"id":"$pat","permission":"data.write"}
pat%done object.patch {"id":"$card","patch":{"m":1},"all_data":true}
host org.add_member {"id":"$org","usr_id":"$pat","role":"owner"}
pat key.create {"id":"$pat","name":"k","org_id":"$org"} org_key=token
login org_key
pat agent.create {"name":"assistant","scopes":["*.*"]} agent=token
login agent
root impersonation.start {"user_id":"$pat","reason":"a support ticket","mode":"write"} impersonation=id
root principal.permit {"id":"$host","permission":"data.read"}
root principal.permit {"id":"$host","permission":"data.write"}
una org.add_auditor {"id":"$org","usr_id":"$ada"}`

func TestAllDataGivesNothingWithoutItsPermission(t *testing.T) {
	t.Parallel()
	s := fixture.Open(t, testkit.New(t))
	s.Play(allDataSeed)
	for _, p := range op.Permissions() {
		if p != op.ReadData && p != op.WriteData {
			s.Play(`root principal.permit {"id":"root","permission":"` + string(p) + `"}`)
		}
	}

	var declared []string
	for _, o := range core.NewCatalog().Operations() {
		if _, has := o.Input.Field(op.AllData); has {
			declared = append(declared, o.Name)
		}
	}

	slices.Sort(declared)
	if want := slices.Sorted(maps.Keys(allDataInputs)); !slices.Equal(declared, want) {
		t.Fatalf("the operations with all_data are %v, want %v", declared, want)
	}

	callers := []string{"root", "otto", "una", "ada", "eve", "host_otto", "org_key", "agent", "support", "anonymous"}
	for _, name := range declared {
		about := func(object, request string) op.Call {
			input := strings.NewReplacer("OBJECT", object, "REQUEST", request).Replace(allDataInputs[name])
			return op.Call{Op: name, Input: op.JSON(input)}
		}
		existing := about(s.Names["card"], "done")
		missing := about("obj_01890a5d0c1e7000a0000000000000ff", "never")

		for _, caller := range callers {
			refusal := allDataRefusal(t, s, caller, existing)
			if other := allDataRefusal(t, s, caller, missing); other != refusal {
				t.Errorf("%s by %s: got %q for a missing target, want %q as for another", name, caller, other, refusal)
			}
		}

		for _, caller := range []string{"pat", "host", "host_pat"} {
			if _, err := s.Do(caller, existing); err != nil {
				t.Errorf("%s by %s: got %v, want success", name, caller, err)
			}
		}
	}
}

// allDataRefusal returns the text of the refusal of a call, and checks it as an item of a batch too.
func allDataRefusal(t *testing.T, s *story.Store, caller string, call op.Call) string {
	t.Helper()
	check := func(what string, err error) {
		t.Helper()
		if caller != "anonymous" {
			testkit.ExpectCode(t, what+" by "+caller, err, fault.PermissionDenied)
		} else if !fault.Is(err, fault.APIKeyInvalid) {
			testkit.ExpectCode(t, what+" by "+caller, err, fault.Unauthenticated)
		}
	}

	if o, _ := core.NewCatalog().Lookup(call.Op); o.Kind == op.KindCommand && !o.Alone {
		batch := op.Call{Op: op.Batch, Input: fmt.Appendf(nil, `{"items":[{"op":%q,"input":%s}]}`, call.Op, call.Input)}
		_, err := s.Do(caller, batch)
		check(call.Op+" in a batch", err)
	}

	_, err := s.Do(caller, call)
	check(call.Op, err)

	return fmt.Sprint(err)
}

func permitAllData(t *testing.T, s *testkit.Solo) {
	t.Helper()
	for _, p := range []op.Permission{op.ReadData, op.WriteData} {
		s.Call(s.Admin(), "principal.permit", `{"id":"root","permission":%q}`, p)
	}
}

func TestAllDataNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, feature.AllData.Level()-1)
	id := s.Call(s.Admin(), "object.create", `{"type":"card","data":{}}`)["id"]

	s.Refused(fault.FeatureLevel, s.Admin(), "object.patch", `{"id":%q,"patch":{},"all_data":true}`, id)
	s.Refused(fault.PermissionDenied, s.Admin(), "object.get", `{"id":%q,"all_data":true}`, id)
}

func TestAllDataDoesNotReachImports(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	permitAllData(t, s)
	const una = "usr_01890a5d0c1e7000a0000000000000b0"
	org := s.Call(s.User(una), "org.create", `{"name":"Acme"}`)["org"].(map[string]any)["id"].(string)
	partner := script.NewImporter(urn.ID(org), una)
	partner.Lease(time.Hour)
	var id urn.ID
	for range 10 { // enough for a table of the cache
		id = partner.Receive("", "card", 1, `{"n":1}`)
	}

	sorted := objects.ListInput{Type: "card", AllData: true, Order: "data.n"}
	if got := listAllPages(t, s, sorted); len(got) > 0 {
		t.Errorf("a sorted list with all_data has %v, want no import", got)
	}

	s.Refused(fault.NotFound, s.Admin(), "object.get", `{"id":%q,"all_data":true}`, id)
	s.Refused(fault.NotFound, s.Admin(), "object.patch", `{"id":%q,"patch":{},"all_data":true}`, id)
	for _, name := range []string{"object.list", "object.export", "object.count"} {
		out := s.Call(s.Admin(), name, `{"type":"card","all_data":true}`)
		if items, _ := out["items"].([]any); len(items) > 0 || (out["count"] != nil && out["count"] != 0.0) {
			t.Errorf("%s with all_data: got %v, want no import", name, out)
		}
	}
}

// createCards gives each of some new users 25 cards and 25 notes.
func createCards(t *testing.T, s *testkit.Solo, users int) {
	t.Helper()
	pair := `{"type":"card","data":{"n":1}},{"type":"note","data":{}}`
	for i := range users {
		user := s.User(urn.ID(fmt.Sprint("user", i)))
		s.Call(user, "object.create_many", `{"items":[%s]}`, strings.Repeat(pair+",", 24)+pair)
	}
}

// listAllCards returns the IDs in all pages of a list with all_data.
func listAllCards(t *testing.T, s *testkit.Solo, filter string) []urn.ID {
	t.Helper()

	return listAllPages(t, s, objects.ListInput{Type: "card", AllData: true, Where: objects.Where{Filter: filter}})
}

func listAllPages(t *testing.T, s *testkit.Solo, in objects.ListInput) (ids []urn.ID) {
	t.Helper()
	for {
		page := testkit.Do(t, s.Admin(), objects.List.Call, in)
		for i := range page.Items {
			ids = append(ids, page.Items[i].ID)
		}

		if !page.HasMore {
			return ids
		}

		in.Cursor = string(page.NextCursor)
	}
}

func TestAllDataListsGrowLinearly(t *testing.T) {
	t.Parallel()
	rowsFor := func(users int) (rows []int64) {
		engine := &testkit.Reads{Engine: memdb.New()}
		s := testkit.Bare(t, engine)
		permitAllData(t, s)
		createCards(t, s, users)

		for _, filter := range []string{"", "data.n = 1"} {
			before := engine.N.Load()
			if got := len(listAllCards(t, s, filter)); got != 25*users {
				t.Errorf("the pages with the filter %q have %d cards, want %d", filter, got, 25*users)
			}

			rows = append(rows, engine.N.Load()-before)
		}

		return rows
	}

	few := rowsFor(4)
	many := rowsFor(40)
	for i := range few {
		if many[i] > 12*few[i] {
			t.Errorf("list %d of ten times the objects reads %d rows, want at most 12 times %d", i, many[i], few[i])
		}
	}
}

func TestSortedAllDataListsGrowLinearly(t *testing.T) {
	t.Parallel()
	const owners = 4
	rowsFor := func(each int) int64 {
		engine := &testkit.Reads{Engine: memdb.New()}
		s := testkit.Bare(t, engine)
		permitAllData(t, s)
		const card = `{"type":"card","data":{"n":1}}`
		for i := range owners {
			user := s.User(urn.ID(fmt.Sprint("user", i)))
			s.Call(user, "object.create_many", `{"items":[%s]}`, strings.Repeat(card+",", each-1)+card)
		}

		before := engine.N.Load()
		in := objects.ListInput{Type: "card", AllData: true, Order: "data.n", Paging: op.Paging{Limit: 40}}
		if got := len(listAllPages(t, s, in)); got != owners*each {
			t.Errorf("the sorted pages have %d cards, want %d", got, owners*each)
		}

		return engine.N.Load() - before
	}

	few := rowsFor(40)
	if many := rowsFor(400); many > 12*few {
		t.Errorf("the sorted pages of ten times the objects read %d rows, want at most 12 times %d", many, few)
	}
}

func TestSortedAllDataListsNeedNoRoomInTheCache(t *testing.T) {
	t.Parallel()
	for _, room := range []int64{1, 10 << 10} {
		s := testkit.New(t)
		s.Search.Limit = room
		permitAllData(t, s)
		createCards(t, s, 4)

		got := listAllPages(t, s, objects.ListInput{Type: "card", AllData: true, Order: "data.n"})
		if want := listAllCards(t, s, ""); !slices.Equal(got, want) {
			t.Errorf("with a cache of %d bytes, the sorted pages have %v, want %v", room, got, want)
		}
	}
}

func TestAllDataIsUndoneInSteps(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	permitAllData(t, s)
	createCards(t, s, 48)

	// The two changes of the first card are further apart than a step reads.
	cards := listAllCards(t, s, "")
	migrateCards(t, s, "migration", 2, cards)
	migrateCards(t, s, "migration", 3, cards[:1])

	in := temporal.CreateInput{RequestID: "migration", AllData: true}
	for more := true; more; {
		out := testkit.Do(t, s.Admin(), temporal.Create.Call, in)
		more = out.HasMore
		in.Cursor = out.NextCursor
	}

	if got := len(listAllCards(t, s, "data.n = 1")); got != 1200 {
		t.Errorf("after the undo, %d cards have their first data, want 1200", got)
	}
}

func TestAllDataReadsThePast(t *testing.T) {
	t.Parallel()
	s := fixture.Open(t, testkit.NewSealed(t))
	s.Play(`otto@org object.create {"type":"card","data":{"n":1}} card=id then=@
		otto object.patch {"id":"$card","patch":{"n":2}}
		zoe object.create {"type":"card","data":{"n":3}}
		root principal.permit {"id":"$pat","permission":"data.read"}
		pat_then object.get {"id":"$card","all_data":true} -> data.n=1
		pat_then object.list {"type":"card","all_data":true} -> items.*.data.n=1
		pat_then object.count {"type":"card","all_data":true} -> count=1
		pat_then object.count {"type":"card","all_data":true,"filter":"data.n = 1"} -> count=1
		root principal.forbid {"id":"$pat","permission":"data.read"} then=@
		pat_then object.get {"id":"$card","all_data":true} -> permission-denied`)
}

func TestSortedAllDataListsReadThePast(t *testing.T) {
	t.Parallel()
	s := fixture.Open(t, testkit.NewSealed(t))
	s.Play(strings.Repeat(`zoe object.create {"type":"card","data":{"n":1}}`+"\n", 10) +
		`zoe object.create {"type":"card","data":{"n":2}} changed=id
		zoe object.create {"type":"card","data":{"n":3}} deleted=id then=@
		zoe object.patch {"id":"$changed","patch":{"n":0}}
		zoe object.delete {"id":"$deleted"}
		zoe object.create {"type":"card","data":{"n":4}}
		root principal.permit {"id":"$pat","permission":"data.read"}
		pat_then object.list {"type":"card","all_data":true,"order":"-data.n","limit":3} -> items.*.data.n=3,2,1`)
}
