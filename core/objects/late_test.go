package objects_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// lateStore is a store in which other calls can overtake a batch. All objects are notes with a number.
type lateStore struct {
	*story.Store
	t         *testing.T
	meanwhile func()
}

func newLateStore(t *testing.T) *lateStore {
	s := &lateStore{t: t}
	solo := testkit.New(t)
	solo.DelayBatches(func(*entry.Command) {
		if meanwhile := s.meanwhile; meanwhile != nil {
			s.meanwhile = nil
			meanwhile()
		}
	})

	s.Store = story.New(t, solo)
	s.Play(`root principal.permit {"id":"$una","permission":"data.read"}`)

	return s
}

// create creates notes in a later millisecond, so that they overtake a batch.
func (s *lateStore) create(numbers ...int) {
	s.Solo.Clock.Advance(2 * time.Millisecond)
	for _, n := range numbers {
		s.Play(fmt.Sprintf(`una object.create {"type":"note","data":{"n":%d,"text":"paper"}}`, n))
	}
}

// createLate creates three late notes from a number on, and a fourth one that refers to them.
func (s *lateStore) createLate(caller string, n int, meanwhile func()) {
	const item = `{"op":"object.create","input":{"type":"note","data":{"n":%d,"text":"paper"}}`

	s.meanwhile = meanwhile
	s.Play(fmt.Sprintf(caller+` batch {"items":[`+strings.Repeat(item+`},`, 3)+item+`,"ids":{"/data/on":2}}]}`,
		n, n+1, n+2, n+3))
}

// pages returns the numbers on up to n pages of a list, and moves its cursor.
func (s *lateStore) pages(in *objects.ListInput, n int) (numbers []int) {
	for range n {
		page := testkit.Do(s.t, s.Callers["una"], objects.List.Call, *in)
		if len(page.Items) > in.Size() {
			s.t.Errorf("got a page of %d items, want at most %d", len(page.Items), in.Size())
		}

		for _, o := range page.Items {
			var data struct{ N int }
			if err := op.Unmarshal(o.Data, &data); err != nil {
				s.t.Fatal(err)
			}

			numbers = append(numbers, data.N)
		}

		if in.Cursor = string(page.NextCursor); in.Cursor == "" {
			break
		}
	}

	return numbers
}

func (s *lateStore) now() state.Time { return state.Time(s.Solo.Clock.Now().UnixMicro()) }

// lateLists has a list for each way in which objects are found.
var lateLists = map[string]objects.ListInput{
	"index":    {Type: "note"},
	"filter":   {Type: "note", Where: objects.Where{Filter: "data.n > 0"}},
	"search":   {Type: "note", Where: objects.Where{Search: "paper"}, Order: "created_at"},
	"all data": {Type: "note", AllData: true},
}

func TestCursorsFindLateObjectsOnce(t *testing.T) {
	t.Parallel()

	for name, list := range lateLists {
		for _, limit := range []int{1, 2, 4} {
			t.Run(name+"/"+strconv.Itoa(limit), func(t *testing.T) {
				t.Parallel()
				s := newLateStore(t)
				in := list
				in.Limit = limit

				var got []int
				s.create(1)
				s.createLate("una", 20, func() { // slow, and overtaken by a fast batch
					s.Solo.Clock.Advance(5 * time.Second)
					s.create(2)
					s.createLate("una", 10, func() {
						s.create(3, 4, 5)
						got = s.pages(&in, 4/limit)
					})

					got = append(got, s.pages(&in, 1)...)
				})

				got = append(got, s.pages(&in, 20)...)
				slices.Sort(got)

				want := []int{1, 2, 3, 4, 5, 10, 11, 12, 13, 20, 21, 22, 23}
				if !slices.Equal(got, want) {
					t.Errorf("the pages during the batches have %v, want %v", got, want)
				}

				got = s.pages(&in, 20)
				slices.Sort(got)
				if !slices.Equal(got, want) {
					t.Errorf("the pages after the batches have %v, want %v", got, want)
				}
			})
		}
	}
}

func TestCursorOfVisibleObjectsFindsLateOnes(t *testing.T) {
	t.Parallel()
	s := newLateStore(t)

	s.createLate("una", 10, func() {
		s.create(1, 2)
		s.Play(`una access.visible {"limit":1} next=next_cursor`)
	})

	s.Play(`una object.list {} a=items.0.id b=items.1.id c=items.2.id one=items.3.id two=items.4.id d=items.5.id
		una access.visible {"limit":2,"cursor":"$next"} next=next_cursor -> items.*.object_id=$a,$b items.0.level=owner
		una access.visible {"limit":2,"cursor":"$next"} next=next_cursor -> items.*.object_id=$c,$two
		una access.visible {"limit":2,"cursor":"$next"} -> items.*.object_id=$d has_more=false
		una access.visible {"limit":4} next=next_cursor -> items.*.object_id=$a,$b,$c,$one
		una access.visible {"limit":4,"cursor":"$next"} -> items.*.object_id=$two,$d`)
}

func TestCursorOfSharesFindsLateObjects(t *testing.T) {
	t.Parallel()
	s := newLateStore(t)

	const share = `una scope.project {"id":"$team","object_id":"$%s"}`
	s.createLate("una", 10, func() {
		s.create(1, 2)
		s.Play(`una scope.create {"name":"team"} team=id
			una object.list {} one=items.0.id two=items.1.id`)
		s.Play(fmt.Sprintf(share+"\n"+share, "one", "two"))
		s.Play(`una scope.projections {"id":"$team","limit":1} next=next_cursor`)
	})

	s.Play(`una object.list {} a=items.0.id c=items.2.id`)
	s.Play(fmt.Sprintf(share+"\n"+share, "a", "c"))
	s.Play(`una scope.projections {"id":"$team","limit":1,"cursor":"$next"} next=next_cursor -> items.*.object_id=$a
		una scope.projections {"id":"$team","cursor":"$next"} -> items.*.object_id=$c,$two
		una scope.projections {"id":"$team","limit":3} next=next_cursor -> items.*.object_id=$a,$c,$one
		una scope.projections {"id":"$team","cursor":"$next"} -> items.*.object_id=$two`)
}

func TestCursorsIgnoreHiddenLateObjects(t *testing.T) {
	t.Parallel()
	s := newLateStore(t)

	var before, after objects.ListInput
	before.Limit = 1
	after.Limit = 1
	s.createLate("eve", 10, func() {
		s.create(1, 2)
		s.pages(&before, 1)
	})

	s.pages(&after, 1)
	if after.Cursor != before.Cursor {
		t.Errorf("the cursor is %s after the batch of another user, want %s", after.Cursor, before.Cursor)
	}

	if got := s.pages(&before, 5); !slices.Equal(got, []int{2}) {
		t.Errorf("the next pages have %v, want only 2", got)
	}
}

func TestTimesOfCreationFindLateObjects(t *testing.T) {
	t.Parallel()

	for _, delay := range []time.Duration{0, 20 * time.Millisecond, 25 * time.Second} {
		s := newLateStore(t)

		var between state.Time
		s.createLate("una", 10, func() {
			s.Solo.Clock.Advance(delay)
			s.create(1)
			s.Solo.Clock.Advance(delay)
			between = s.now()
		})

		check := func(name string, in objects.ListInput, want ...int) {
			input, _ := op.Marshal(in) // the next line sends it too
			got := s.pages(&in, 5)
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("after a delay of %v, the list %s in the order %s has %v, want %v", delay, name, in.Order, got, want)
			}

			reply, err := s.Do("una", op.Call{Op: objects.List.Name, Input: input, Count: true})
			if total := `"total":` + strconv.Itoa(len(want)); err != nil || !strings.Contains(string(reply.Output), total) {
				t.Errorf("the count of the list %s gives %+v and the error %v, want %s", name, reply, err, total)
			}
		}

		for name, in := range lateLists {
			for _, in.Order = range []string{"created_at", "-created_at"} {
				after := in
				after.CreatedAfter = between
				check(name+" with created_after", after, 10, 11, 12, 13)

				before := in
				before.CreatedBefore = between
				check(name+" with created_before", before, 1)
			}
		}
	}
}

func TestPastStatesAndExportsWithLateObjects(t *testing.T) {
	t.Parallel()
	s := newLateStore(t)

	s.createLate("una", 10, func() {
		s.create(1, 2)
		s.Play(`una object.export {"limit":1} next=next_cursor before=@ -> items.*.data.n=1`)
		s.Play(`una object.count {"filter":"data.n > 0"} -> count=2`) // loads the cache
	})

	s.Play(`una object.export {"limit":1,"cursor":"$next"} -> items.*.data.n=2
		una object.export {} -> items.*.data.n=10,11,12,1,2,13
		una object.list {"filter":"data.n > 0","order":"-data.n"} -> items.*.data.n=13,12,11,10,2,1`)

	for _, input := range []string{`{}`, `{"filter":"data.n > 0"}`} {
		reply, err := s.Do("una", op.Call{Op: objects.List.Name, Input: op.JSON(input), At: s.Names["before"]})
		if err != nil {
			t.Fatal(err)
		}

		if n := strings.Count(string(reply.Output), `"id":"`+urn.PrefixObject); n != 2 {
			t.Errorf("the list %s before the batch has %d objects, want 2", input, n)
		}
	}

	s.Comply()
}

// The build of a constraint, and the sealing of earlier content, walk the objects in the order of their IDs.
func TestPassesDoNotMissLateObjects(t *testing.T) {
	t.Parallel()
	s := newLateStore(t)

	s.createLate("una", 10, func() {
		s.create(1)
		s.Play(`root unique.create {"type":"note","name":"n","paths":["data.n"],"per":"creator"}
			root contract.set {"type":"note","schema":{},"references":[` +
			`{"path":"data.on","type":"note","on_delete":"restrict","existing":true}]}
			index
			link`)
	})

	s.Play(`una object.create {"type":"note","data":{"n":10}} -> already-exists
		una object.list {"filter":"data.n = 12"} target=items.0.id
		una object.delete {"id":"$target"} -> precondition-failed`)

	s.createLate("una", 20, func() {
		s.create(2)
		s.Solo.StartSealing()
	})

	s.Solo.Seal()
	err := s.Solo.Confirmed(t.Context(), func(v *op.View) error {
		for h := range objects.After(v, "") {
			if x, _ := objects.FindVersion(v, h.ID, 1); !x.Sealed() {
				t.Errorf("%s is plain after the sealing", h.ID)
			}
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	s.Comply()
}
