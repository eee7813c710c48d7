// Package job contains the leader task that fires schedules.
package job

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// searchEvery is the shortest time between two searches for schedules that are due.
	searchEvery = 100 * time.Millisecond
	// longestPause limits the pause while schedules are due by the clock of the leader, but not by the time of the log.
	longestPause = time.Second
	// inFlight is the number of commands that are proposed while the next one is computed.
	inFlight = 2
)

// Schedules returns the task that creates the jobs of schedules.
func Schedules(s runner.Store, c calendar.Calendar, log *slog.Logger) runner.Task {
	return runner.Task{Name: "schedules", Outward: true, Run: func(ctx context.Context) error {
		return runner.OnChange(s, searchEvery, (&scheduler{store: s, calendar: c, log: log}).step)(ctx)
	}}
}

type scheduler struct {
	store    runner.Store
	calendar calendar.Calendar
	log      *slog.Logger
	// from is a time before which no schedule is due, now or later. Searches begin there, behind the deleted keys of the index.
	from state.Time
}

// step fires schedules until none is due, and returns the time of the next one.
func (s *scheduler) step(ctx context.Context) (time.Time, error) {
	for pause := time.Duration(0); ctx.Err() == nil; {
		p := &pass{scheduler: s, now: state.Time(s.store.Now().UnixMicro()), at: s.from}
		switch advanced, err := p.run(ctx); {
		case err != nil:
			return time.Time{}, err
		case p.last == "":
			return p.next, nil
		case advanced:
			pause = 0
		default:
			pause = min(max(2*pause, 10*time.Millisecond), longestPause)
			sleep.For(ctx, pause)
		}
	}
	return time.Time{}, nil
}

// pass proposes each schedule that is due at one time. Owners take turns, and an owner whose schedule becomes due meanwhile
// joins them, so that the schedules of one owner do not delay others.
type pass struct {
	*scheduler
	now state.Time
	due turns
	// left is the number of schedules in due that were due at now.
	left int
	// at and last are the due time and the ID of the last schedule that was read.
	at   state.Time
	last urn.ID
	// next is the earliest time after now at which a schedule is due; zero if there is none.
	next time.Time
}

// run reports whether a schedule has advanced.
func (p *pass) run(ctx context.Context) (bool, error) {
	var advanced atomic.Bool
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(inFlight)
	for ctx.Err() == nil {
		c := &command{decisions: map[[2]urn.ID]bool{}}
		err := p.store.Look(func(v state.View) error { return p.read(ctx, v, c) })
		if err != nil || len(c.firings) == 0 {
			group.Go(func() error { return err })
			break
		}
		group.Go(func() error {
			return runner.Recover(func() error {
				out, err := scheduling.Fire.Call(ctx, op.CausedBy(p.store.System(), c.cause()), scheduling.FireInput{Items: c.firings})
				advanced.CompareAndSwap(false, out.Advanced > 0)
				return err
			})
		})
	}
	err := group.Wait()
	return advanced.Load(), err
}

// read fills the next command.
func (p *pass) read(ctx context.Context, v state.View, c *command) error {
	if err := p.scan(v); err != nil {
		return err
	}
	for p.left > 0 && !c.full() {
		progress := p.due.pop()
		if progress.DueAt <= p.now {
			p.left--
		}
		s, _ := scheduling.Find(v, progress.ID)
		f, err := plan(p.calendar, s, progress, max(p.now, progress.DueAt))
		if err != nil {
			p.log.Warn("failed to compute the times of a schedule; trying again in one minute", "schedule", s.ID, "error", err)
			runner.Report(ctx, fmt.Errorf("schedule %s: %w", s.ID, err))
		}
		c.add(s, f)
	}
	return nil
}

// scan adds schedules to due. The first call reads enough for one command, so that the later ones run while it is applied.
func (p *pass) scan(v state.View) error {
	first, now := p.last == "", state.Time(p.store.Now().UnixMicro())
	if first {
		head, err := state.LoadHead(v)
		if err != nil {
			return err
		}
		p.from = head.Time
	}
	for progress := range scheduling.ByDueTime(v, p.at, p.last).Each {
		if first {
			p.from = min(p.from, progress.DueAt)
		}
		switch {
		case progress.DueAt <= p.now:
			p.due.push(progress)
			p.left++
		case progress.DueAt > now || p.left == 0:
			p.next = time.UnixMicro(int64(progress.DueAt))
			return nil
		case !p.due.has(progress.OwnerID):
			p.due.push(progress)
		}
		p.at, p.last = progress.DueAt, progress.ID
		if first && p.left == scheduling.MaxFirings {
			break
		}
	}
	return nil
}
