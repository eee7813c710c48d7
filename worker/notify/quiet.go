package notify

import (
	"cmp"
	"log/slog"
	"time"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// quietHours computes the ends of quiet hours at one time.
type quietHours struct {
	calendar calendar.Calendar
	now      time.Time
	log      *slog.Logger
	ends     map[zonedHours]state.Time
}

type zonedHours struct {
	notifications.QuietHours
	zone string
}

func newQuietHours(v *op.View, log *slog.Logger) *quietHours {
	return &quietHours{op.UseIn[calendar.Calendar](v), time.UnixMicro(int64(v.Time)), log, map[zonedHours]state.Time{}}
}

// until returns the end of a principal's quiet hours; 0 outside of them.
func (q *quietHours) until(p *notifications.Preferences) state.Time {
	if p.QuietHours == nil {
		return 0
	}
	hours := zonedHours{*p.QuietHours, p.Timezone}
	end, known := q.ends[hours]
	if !known {
		var err error
		if end, err = hours.end(q.calendar, q.now); err != nil {
			q.log.Warn("failed to compute quiet hours", "timezone", p.Timezone, "error", err)
		}
		q.ends[hours] = end
	}
	return end
}

func (h zonedHours) end(c calendar.Calendar, now time.Time) (state.Time, error) {
	daily := func(clock string) (calendar.Times, error) { return c.Parse(clock[3:]+" "+clock[:2]+" * * *", h.zone) }
	starts, startErr := daily(h.Start)
	ends, endErr := daily(h.End)
	if err := cmp.Or(startErr, endErr); err != nil {
		return 0, err
	}
	end := ends.Next(now)
	clock := now.In(end.Location()).Format(notifications.ClockLayout)
	within := h.Start <= clock && clock < h.End || h.End < h.Start && (h.Start <= clock || clock < h.End)
	if !within || starts.Next(now).Before(end) { // the clock repeats an hour in which they have already ended
		return 0, nil
	}
	return state.Time(end.UnixMicro()), nil
}
