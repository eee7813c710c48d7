package scheduling

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/state"
)

// Series are the occurrences of a cron expression or an interval, without start, end and jitter. They are at least a second apart.
type Series struct {
	cron             calendar.Times
	anchor, interval state.Time
}

func (s *Row) series(p *Progress, cron calendar.Times) Series {
	return Series{cron: cron, anchor: p.Anchor, interval: state.Time(s.IntervalSeconds) * state.Second}
}

// Series returns the occurrences of the schedule. It must not be called while the log is applied.
func (s *Row) Series(c calendar.Calendar, p *Progress) (_ Series, err error) {
	var cron calendar.Times
	if s.Cron != "" {
		cron, err = c.Parse(s.Cron, s.Timezone)
	}
	return s.series(p, cron), err
}

// After returns the first occurrence after t; 0 if there is none or t is 0.
func (s Series) After(t state.Time) state.Time {
	var next state.Time
	switch {
	case t == 0:
	case s.cron != nil:
		next = state.Time(s.cron.Next(time.UnixMicro(int64(t)).UTC()).UnixMicro())
	default:
		next = t + s.interval - ((t-s.anchor)%s.interval+s.interval)%s.interval
	}
	if next <= t || next > state.MaxTime-maxJitter {
		return 0
	}
	return next
}

const maxJitter = state.Hour

// RunAt returns an occurrence with its jitter. The result is before the following occurrence, so jitter never changes the order.
func (s *Row) RunAt(occurrence, following state.Time) state.Time {
	width := state.Time(s.JitterSeconds) * state.Second
	if following > occurrence {
		width = min(width, following-occurrence)
	}
	if width == 0 {
		return occurrence
	}
	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(s.ID), uint64(occurrence)))
	return occurrence + state.Time(binary.BigEndian.Uint64(sum[:])%uint64(width))/1000*1000 // whole milliseconds
}
