package branch_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/core/userdata"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
	"github.com/weir-store/weir/worker/retention"
)

// newWorldWithLeader adds the caller leader, whose operations are steps of the leader's tasks: sweep, start_sealing and report, which adds
// a finding. Its operation stored returns the row of an object and whether its newest version is sealed.
func newWorldWithLeader(t *testing.T, solo *testkit.Solo) *story.Store {
	t.Helper()
	s := newWorld(t, solo)
	s.Callers["leader"] = story.Func(func(call *op.Call) (out any) {
		var in leak.Found
		err := json.Unmarshal(call.Input, &in)
		if err != nil {
			t.Fatal(err)
		}
		switch call.Op {
		case "sweep":
			err = retention.Sweep(t.Context(), solo.Gateway)
		case "start_sealing":
			solo.StartSealing()
		case "report":
			solo.System(leak.Report.Operation, leak.ReportInput{Found: []leak.Found{in}})
		case "stored":
			err = solo.Look(func(v state.View) error {
				h, _ := objects.Find(v, in.ObjectID)
				x, _ := h.FindVersion(v, h.Version)
				_, hasKey := objects.WrappedKey(v, string(h.ID))
				out = map[string]any{"lifecycle": h.Lifecycle, "purged": h.ErasedAt != 0, "key": hasKey, "sealed": x.Sealed(), "empty": x.StoredSize() == 0}
				return nil
			})
		}
		if err != nil {
			t.Fatal(err)
		}
		return out
	})
	return s
}

func TestDraftsInOtherLayers(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"purges", "visibility", "guards"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story.Run(t, "testdata/"+name+".txt", newWorldWithLeader)
		})
	}
}

func TestPurgeDoesNotGrowWithTheDraftsOfOthers(t *testing.T) {
	t.Parallel()
	s := newWorldWithLeader(t, testkit.NewSealed(t))
	const drafts = 120 // more than one sweep can purge
	for range drafts {
		s.Play(`pat+b object.patch {"id":"$one","patch":{"n":2}} draft=draft.id
pat object.delete {"id":"$draft"}
wait 1s`)
	}
	s.Play(`zoe object.delete {"id":"$one"}
zoe%purge object.purge {"id":"$one"}
root audit.count {"request_id":"purge"} -> count=1
leader sweep {}
leader stored {"object_id":"$draft"} -> purged=true key=false empty=true`)
	s.Play(fmt.Sprintf(`root audit.count {"action":"purge"} -> count=%d`, drafts+1))
}

func TestPurgeReachesThePastOfADraft(t *testing.T) {
	t.Parallel()
	s := newWorld(t, testkit.NewSealed(t))
	s.Play(`pat+b object.patch {"id":"$one","patch":{"n":2}} draft=draft.id written=@
zoe object.delete {"id":"$one"}
zoe object.purge {"id":"$one"}`)
	for id, branch := range map[string]string{s.Names["draft"]: "", s.Names["one"]: s.Names["b"]} {
		call := op.Call{Op: objects.Get.Name, Input: op.JSON(`{"id":"` + id + `"}`), At: s.Names["written"], Trace: op.Trace{EnvironmentID: urn.ID(branch)}}
		if _, err := s.Do("zoe", call); !fault.Is(err, fault.Erased) {
			t.Errorf("the past of %s: %v", id, err)
		}
	}
}

func TestExportOfAUserHasEachDraftOnce(t *testing.T) {
	t.Parallel()
	s := newWorld(t, testkit.New(t))
	s.Play(`pat+b object.create {"type":"zone","data":{}} new=id
pat+b object.patch {"id":"$one","patch":{"n":2}} first=draft.id
pat+b object.patch {"id":"$one","patch":{"n":3}}
pat+b object.patch {"id":"$two","patch":{"n":2}} second=draft.id
pat environment.create {"name":"own"} own=id
pat object.create {"type":"note","data":{},"environment_id":"$own"} last=id`)
	want := []string{s.Names["new"], s.Names["first"], s.Names["first"], s.Names["second"], s.Names["last"]}
	for _, limit := range []int{1, 2, 100} {
		var got []string
		for cursor, more := "", true; more; {
			var page op.Page[userdata.ExportedItem]
			output := s.Play(fmt.Sprintf(`pat user.export {"id":"$pat","limit":%d%s}`, limit, cursor))
			if err := json.Unmarshal(output, &page); err != nil {
				t.Fatal(err)
			}
			for _, item := range page.Items {
				var version struct{ ID string }
				if item.Kind == "object" && json.Unmarshal(item.Data, &version) == nil {
					got = append(got, version.ID)
				}
			}
			cursor, more = fmt.Sprintf(`,"cursor":%q`, page.NextCursor), page.HasMore
		}
		if !slices.Equal(got, want) {
			t.Errorf("pages of %d have %v, want %v", limit, got, want)
		}
	}
}
