package job_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestFiringsCountForTheirOnlyOwner(t *testing.T) {
	inWorld(t, func(w *world) {
		w.create(settings{Timing: every(60)})
		testkit.Do(w.t, w.bob, scheduling.Create.Call, input(settings{Timing: every(90)}))
		causes := w.WatchCauses(scheduling.Fire.Name)
		w.lead(100 * time.Second)
		w.Clock.Advance(time.Hour)
		w.lead(time.Second)
		if got := causes(); !slices.Equal(got, []urn.ID{"alice", "bob", ""}) {
			t.Errorf("the commands counted for %q", got)
		}
	})
}

// Skipped occurrences write little, but the command still reads their payloads.
func TestLargeSchedulesTakeSeveralCommands(t *testing.T) {
	inWorld(t, func(w *world) {
		in := input(settings{Timing: every(3600), MaxLatenessSeconds: 60})
		in.Job.Payload = op.Value(`"` + strings.Repeat("x", 200<<10) + `"`)
		for range 12 {
			testkit.Do(w.t, w.alice, scheduling.Create.Call, in)
		}
		causes := w.WatchCauses(scheduling.Fire.Name)
		w.Clock.Advance(90 * time.Minute)
		w.lead(time.Second)
		if n := len(causes()); n != 2 {
			t.Errorf("%d commands", n)
		}
	})
}
