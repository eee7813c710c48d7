package scheduling

import (
	"cmp"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var needs = []op.Service{op.ServiceOf[calendar.Calendar]()}

// Forecast contains occurrences of a cron expression, which the node that receives a call computes, so that the reply can name
// the next run. If they do not fit the schedule when the call is applied, the leader computes it a moment later.
type Forecast struct {
	Cron     string       `json:"cron" doc:"the expression"`
	Timezone string       `json:"timezone" doc:"its zone"`
	From     state.Time   `json:"from" doc:"the time after which the occurrences begin"`
	Times    []state.Time `json:"times" doc:"the occurrences"`
}

const (
	// A forecast begins a minute ago, and has two occurrences left a minute from now, whatever time the log assigns to the call.
	forecastMargin = state.Minute
	forecastLength = 5
	// horizon is the time within which an expression must have an occurrence: five years.
	horizon = (5*365 + 2) * state.Day
)

// newForecast returns nil for an interval.
func newForecast(env op.Env, t Timing, now state.Time) (*Forecast, error) {
	if t.Cron == "" {
		return nil, nil
	}
	times, err := op.Use[calendar.Calendar](env).Parse(t.Cron, t.Timezone)
	if err != nil {
		return nil, err
	}
	f := &Forecast{Cron: t.Cron, Timezone: cmp.Or(t.Timezone, utc), From: max(now-forecastMargin, t.StartAt-1)}
	series := Series{cron: times}
	for at := series.After(f.From); at != 0 && len(f.Times) < forecastLength; at = series.After(at) {
		f.Times = append(f.Times, at)
	}
	if len(f.Times) == 0 || f.Times[0] > f.From+horizon {
		return nil, fault.Invalid("/cron", "has no occurrence in the next 5 years; check the day of month and the month")
	}
	return f, nil
}

// after returns the first two occurrences after a time, or 0 if the forecast does not contain them.
func (f *Forecast) after(t Timing, from state.Time) (next, then state.Time) {
	if f == nil || f.Cron != t.Cron || f.Timezone != t.Timezone || f.From > from {
		return 0, 0
	}
	for i := 1; i < len(f.Times); i++ {
		if f.Times[i-1] > from {
			return f.Times[i-1], f.Times[i]
		}
	}
	return 0, 0
}

// currentTiming returns the timing of a schedule and the time of the node. Access is not checked yet, so no error may depend on the timing.
func currentTiming(env op.Env, id urn.ID) (t Timing, now state.Time, err error) {
	err = env.Look(func(v *op.View) {
		t = state.OrZero(Find(v.Now, id)).Timing
		now = v.Time
	})
	return t, now, err
}
