package scheduling

import (
	"cmp"
	"time"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// NextInput selects occurrences of a schedule.
type NextInput struct {
	Input
	N     int        `json:"n,omitempty" op:"query,min=1,max=100" doc:"the number of times, up to 100; default 10"`
	After state.Time `json:"after,omitzero" op:"query" doc:"show the times after this one instead of those from now"`
}

// Upcoming lists occurrences of a schedule.
type Upcoming struct {
	Timezone string   `json:"timezone" doc:"the time zone of the schedule"`
	Items    []string `json:"items" op:"max=100" doc:"the times in RFC 3339, with the offset of that zone"`
	Warnings []string `json:"warnings,omitempty" doc:"where other dialects of cron give the expression other days"`
}

// Next returns the next occurrences of a schedule.
var Next = op.NewQuery(Ops, op.Spec[NextInput, Upcoming]{
	Name:    "next",
	Summary: "Show the next times of a schedule, in its time zone.",
	Doc:     "The times include the jitter. For a paused schedule, they are those that follow if it is resumed now.",
	Route:   "GET /v1/schedules/{id}/next",
	Access:  schedules.Managed("read"),
	Example: NextInput{Input: Input{ID: exampleID}, N: 2},
	Result:  Upcoming{Timezone: example.Timezone, Items: []string{"2026-01-01T09:00:00+01:00", "2026-01-02T09:00:00+01:00"}},
	Needs:   needs,
}, func(v *op.View, in NextInput) (Upcoming, error) {
	s, err := schedules.FindManaged(v, "read", in.ID)
	if err != nil {
		return Upcoming{}, err
	}
	p, times := ProgressOf(v.Now, s.ID), op.UseIn[calendar.Calendar](v)
	series, err := s.Series(times, p)
	if err != nil {
		return Upcoming{}, err
	}
	zone, err := times.Zone(s.Timezone)
	if err != nil {
		return Upcoming{}, err
	}
	out := Upcoming{Timezone: zone.String(), Items: []string{}, Warnings: cronWarnings(s.Cron)}
	after := cmp.Or(in.After, v.Time)
	at := series.After(max(after-state.Time(s.JitterSeconds)*state.Second, s.StartAt-1, 1))
	for at != 0 && !s.endsBefore(at) && s.Status != Archived && len(out.Items) < cmp.Or(in.N, 10) {
		following := series.After(at)
		pending := in.After != 0 || at > v.Time || at > p.After && s.Status == Active
		if run := s.RunAt(at, following); run > after && pending {
			out.Items = append(out.Items, time.UnixMicro(int64(run)).In(zone).Format(time.RFC3339Nano))
		}
		at = following
	}
	return out, nil
})
