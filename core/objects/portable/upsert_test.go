package portable_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func seeded(t *testing.T, s *testkit.Solo) *story.Store {
	t.Helper()
	return story.New(t, s)
}

func TestCreateAndShare(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/share.txt", seeded)
}

func TestUpsert(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/upsert.txt", seeded)
}

// withCards runs a test on a plain and on a sealed store, in which the member n of a card is unique.
func withCards(t *testing.T, test func(t *testing.T, s *story.Store)) {
	t.Helper()
	for name, open := range map[string]func(testing.TB, ...*op.Set) *testkit.Solo{"plain": testkit.New, "sealed": testkit.NewSealed} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := story.New(t, open(t))
			s.Play(`root unique.create {"type":"card","name":"n","paths":["data.n"],"per":"creator"}` + "\nindex")
			test(t, s)
		})
	}
}

// runBatch runs operations of the form "NAME INPUT" as zoe, and returns their results.
func runBatch[Result any](t *testing.T, s *story.Store, lines ...string) []Result {
	t.Helper()
	var call op.Call
	for _, line := range lines {
		name, input, _ := strings.Cut(line, " ")
		call.Items = append(call.Items, op.Item{Op: name, Input: op.JSON(input)})
	}
	reply, err := s.Callers["zoe"].Run(t.Context(), &call)
	if err != nil {
		t.Fatal(err)
	}
	var out struct{ Results []Result }
	if err := json.Unmarshal(reply.Output, &out); err != nil {
		t.Fatal(err)
	}
	return out.Results
}

func TestConcurrentUpsertsMakeOneObject(t *testing.T) {
	t.Parallel()
	withCards(t, func(t *testing.T, s *story.Store) {
		t.Helper()
		var callers sync.WaitGroup
		for i := range 16 {
			callers.Go(func() {
				in := portable.UpsertInput{Type: "card", Key: "n", Data: op.JSON(fmt.Sprintf(`{"by%d":true,"n":1}`, i))}
				if out, err := portable.Upsert.Call(t.Context(), s.Callers["zoe"], in); err != nil || out.Existing != (out.Version > 1) {
					t.Errorf("the upsert returns %+v, %v", out, err)
				}
			})
		}
		callers.Wait()
		s.Play(`zoe object.list {} -> items.#=1 items.0.version=16 items.0.data.by0=true items.0.data.by15=true`)
	})
}

func TestUpsertsInOneBatch(t *testing.T) {
	t.Parallel()
	withCards(t, func(t *testing.T, s *story.Store) {
		t.Helper()
		const merge = `object.upsert {"type":"card","key":"n","data":{"n":1,"b":2}}`
		got := runBatch[portable.Upserted](t, s, `object.upsert {"type":"card","key":"n","data":{"n":1,"a":1}}`, merge, merge)
		if last := got[2]; got[0].Existing || !last.Existing || last.ID != got[0].ID || last.Version != 2 || string(last.Data) != `{"a":1,"b":2,"n":1}` {
			t.Errorf("the results are %+v", got)
		}
	})
}

func TestResultInsideDataStaysDataWithAWarning(t *testing.T) {
	t.Parallel()
	withCards(t, func(t *testing.T, s *story.Store) {
		t.Helper()
		const data = `{"lines":[{"of":{"$result":[0,"id"]}}]}`
		type result struct {
			objects.Object
			Items []objects.Object
		}
		got := runBatch[result](t, s,
			`object.create {"type":"note","data":{"text":"$result"}}`,
			`object.create {"type":"note","data":`+data+`}`,
			`object.update {"id":{"$result":[0,"id"]},"data":{}}`,
			`object.patch {"id":{"$result":[0,"id"]},"patch":`+data+`}`,
			`object.upsert {"type":"card","key":"n","data":`+data+`}`,
			`object.create_many {"items":[{"type":"note","data":{}},{"type":"note","data":`+data+`}]}`)
		for i, o := range []objects.Object{got[0].Object, got[1].Object, got[2].Object, got[3].Object, got[5].Items[0], got[4].Object, got[5].Items[0], got[5].Items[1]} {
			if refers := string(o.Data) == data; refers != (i%2 == 1) || refers != strings.Contains(o.Warning, "$result") {
				t.Errorf("object %d has the data %s and the warning %q", i, o.Data, o.Warning)
			}
		}
	})
}

func TestUndoRevertsTheCreationAndTheShare(t *testing.T) {
	t.Parallel()
	withCards(t, func(t *testing.T, s *story.Store) {
		t.Helper()
		s.Play(`zoe scope.create {"name":"team"} team=id`)
		for name, members := range map[string]string{
			"object.create":      `"type":"card","data":{}`,
			"object.create_many": `"items":[{"type":"card","data":{}}]`,
			"object.upsert":      `"type":"card","key":"n","data":{"n":1}`,
		} {
			input := fmt.Sprintf(`{%s,"scope_id":%q}`, members, s.Names["team"])
			if _, err := s.Do("zoe", op.Call{Op: name, Input: op.JSON(input), RequestID: name}); err != nil {
				t.Fatal(err)
			}
			s.Play(`zoe object.list {"scope_id":"$team"} card=items.0.id
				zoe rollback.create {"request_id":"` + name + `"}
				zoe object.list {"scope_id":"$team"} -> items.#=0
				zoe object.restore {"id":"$card"}
				zoe object.list {"scope_id":"$team"} -> items.#=0`)
		}
	})
}
