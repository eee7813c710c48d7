package job

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/job/cron"
)

func TestPlanAgreesWithAWalkOverAllOccurrences(t *testing.T) {
	calendar := cron.New()
	timings := []scheduling.Timing{{IntervalSeconds: 1}, {IntervalSeconds: 7}, {Cron: "* * * * *"}, {Cron: "1-9,40 * * * *", Timezone: "America/New_York"}}
	rapid.Check(t, func(t *rapid.T) {
		const start = 1793509200 * state.Second // an hour before the clocks of New York go back
		later := func(name string) state.Time { return start + state.Time(rapid.Int64Range(0, 7200e6).Draw(t, name)) }
		s := &scheduling.Row{ID: "sch_1", Content: scheduling.Content{Settings: scheduling.Settings{
			Timing: rapid.SampledFrom(timings).Draw(t, "timing"), Misfire: scheduling.MisfireAll, EndAt: later("end"),
			MaxCatchUp: rapid.IntRange(1, 100).Draw(t, "max"), JitterSeconds: rapid.IntRange(0, 3600).Draw(t, "jitter"),
		}}}
		p, now := &scheduling.Progress{Anchor: later("anchor"), After: start}, later("now")
		series, err := s.Series(calendar, p)
		if err != nil {
			t.Fatal(err)
		}
		var due []state.Time
		next := series.After(start)
		for ; next <= s.EndAt && s.RunAt(next, series.After(next)) <= now; next = series.After(next) {
			due = append(due, next)
		}
		due = due[max(0, len(due)-s.MaxCatchUp):]
		if f, err := plan(calendar, s, p, now); err != nil || !slices.Equal(f.Due, due) || f.Next != next || f.Then != series.After(next) {
			t.Fatalf("got %+v, %v; want %v, then %v", f, err, due, next)
		}
	})
}
