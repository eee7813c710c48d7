package runner

import (
	"context"
	"sync"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// The states of a task. It has none while its node does not lead.
const (
	running = "running"
	paused  = "paused"
	failed  = "failed"
	done    = "done"
)

// tracked is a task with its status.
type tracked struct {
	Task
	now func() time.Time

	mu     sync.Mutex
	status system.Task
}

func (t *tracked) enter(state string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.status.State = state
}

type taskKey struct{}

// Report updates the status of the task that owns the context: it has just run, with an error if err is not nil. Tasks call it
// for errors after which they continue. Operators can read the error, so it must not contain secrets.
func Report(ctx context.Context, err error) {
	t, ok := ctx.Value(taskKey{}).(*tracked)
	if !ok {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.status.LastRun = state.Time(t.now().UnixMicro())
	if err != nil {
		t.status.Failures++
		t.status.LastError, t.status.LastErrorAt = err.Error(), t.status.LastRun
	}
}

// Status returns the status of the tasks; none if this node does not lead.
func (r *Runner) Status() (all []system.Task) {
	for _, t := range r.tasks {
		t.mu.Lock()
		s := t.status
		t.mu.Unlock()
		if s.State == "" {
			continue
		}
		if t.Position != nil {
			_ = r.store.Look(func(v state.View) error { // after an error, the position is absent
				size := audit.Size(v)
				position := min(t.Position(v), size)
				lag := size - position
				s.Position, s.Lag = &position, &lag
				return nil
			})
		}
		if t.Progress != nil {
			s.Progress, _ = Read(r.store, t.Progress) // after an error, the progress is absent
		}
		all = append(all, s)
	}
	return all
}
