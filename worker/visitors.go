package worker

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// forgetEvery is the shortest time between two scans of the visitors.
const forgetEvery = time.Minute

// ForgetVisitors returns the task that deletes expired registrations and failed logins that have no deadline, because they
// were written at an earlier feature level. It is done when none are left and no more can be written.
func ForgetVisitors(s runner.Store) runner.Task {
	return runner.Task{Name: "visitors", Run: runner.OnChange(s, forgetEvery, func(ctx context.Context) (time.Time, error) {
		var last state.Time
		var level uint64
		err := s.Look(func(v state.View) error {
			last = auth.LastExpiry(v)
			level = v.FeatureLevel()
			return nil
		})
		switch {
		case last != 0:
			return time.UnixMicro(int64(last)), forgetExpired(ctx, s)
		case feature.Deadlines.EnabledAt(level):
			return time.Time{}, runner.ErrDone
		}
		return time.Time{}, err
	})}
}

func forgetExpired(ctx context.Context, s runner.Store) error {
	for after := (*op.Digest)(nil); ctx.Err() == nil; {
		var expired []op.Digest
		err := s.Look(func(v state.View) error {
			expired, after = auth.FindExpired(v, state.Time(s.Now().UnixMicro()), after)
			return nil
		})
		if len(expired) > 0 {
			_, err = auth.Forget.Call(ctx, s.System(), auth.ForgetInput{Under: expired})
		}
		if err != nil || after == nil {
			return err
		}
	}
	return ctx.Err()
}
