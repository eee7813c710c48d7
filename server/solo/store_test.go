package solo_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/solo"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

var note = objects.CreateInput{Type: "note", Data: op.JSON(`{"text":"hello"}`)}

// newStore returns a store that seals content, so that its log depends on keys and on randomness.
func newStore(t *testing.T) *solo.Store {
	t.Helper()
	s := solo.Open(t, memdb.New(), core.NewCatalog())
	s.Bootstrap(system.Level)
	testkit.Do(t, s.Admin(), system.Configure.Call, system.ConfigureInput{SealContent: new(true), KeyringCopied: true})
	return s
}

func TestGatewayChecksCallers(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	ann := s.As(s.Token("ann"))
	get := objects.GetInput{ID: testkit.Do(t, ann, objects.Create.Call, note).ID}

	testkit.Do(t, ann, objects.Get.Call, get)
	_ = testkit.Fails(t, fault.NotFound, s.As(s.Token("bob")), objects.Get.Call, get)
}

func TestAnotherStoreReadsSealedContentFromTheLog(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	id := testkit.Do(t, s.Admin(), objects.Create.Call, note).ID

	other := solo.Open(t, memdb.New(), core.NewCatalog())
	for _, entry := range s.EntriesFrom(0) {
		other.Append(entry)
	}

	got := testkit.Call(t, other.As(s.Root), op.Call{Op: "object.get"}, `{"id":%q}`, id)["data"]
	if data, _ := got.(map[string]any); data["text"] != "hello" {
		t.Errorf("object.get after a replay of the log returned the data %v, want %s", got, note.Data)
	}
}

func TestCommandsHaveTheTimeOfTheClock(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	s.Clock.Advance(48 * time.Hour)

	created := testkit.Do(t, s.Admin(), objects.Create.Call, note)

	// Each reading advances the clock by a microsecond.
	got := time.UnixMicro(int64(created.CreatedAt)).UTC().Truncate(time.Second)
	if want := solo.Start.Add(48 * time.Hour); !got.Equal(want) {
		t.Errorf("after Advance by 48 hours, an object was created at %v, want %v", got, want)
	}
}

func TestEqualCallsGiveEqualLogs(t *testing.T) {
	t.Parallel()
	logOf := func(s *solo.Store) [][]byte {
		testkit.Do(t, s.As(s.Token("ann")), objects.Create.Call, note)
		return s.EntriesFrom(0)
	}

	first := logOf(newStore(t))
	if !slices.EqualFunc(first, logOf(newStore(t)), bytes.Equal) {
		t.Error("the same calls in two stores gave different logs, want equal ones")
	}

	reseeded := newStore(t)
	reseeded.Entropy = solo.NewRandom(7)
	other := newStore(t)
	other.Entropy = solo.NewRandom(8)
	if slices.EqualFunc(logOf(reseeded), logOf(other), bytes.Equal) {
		t.Error("the same calls with the seeds 7 and 8 gave equal logs, want different ones")
	}
}
