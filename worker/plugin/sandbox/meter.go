package sandbox

import (
	"context"
	"time"

	"github.com/weir-store/weir/worker/plugin/frame"
)

const (
	maxResident   = 512 << 20
	checkInterval = 10 * time.Millisecond
	// clockFactor is the multiple of its limit after which work ends on the clock, however little the machine has let it run.
	clockFactor = 20
)

// meter enforces the limits of time and resident memory during one compilation, run or cleanup.
type meter struct {
	process *process
	limit   time.Duration
	hasCPU  bool          // the system reports processor time
	cpu     time.Duration // of the process at the start
	spent   time.Duration // of the processor since then, when it was last read
	blocked time.Duration // in requests and sleeps
	ticker  *time.Ticker
}

// measure queues the process for a core.
func (c *process) measure(limit time.Duration) *meter {
	cpu, known := cpuTime(c.pid)
	c.cores.begin(&c.task)
	return &meter{process: c, limit: limit, cpu: cpu, hasCPU: known, ticker: time.NewTicker(checkInterval)}
}

func (m *meter) stop() { m.ticker.Stop() }

// next returns the next frame of the process, unless it exceeds a limit or exits first.
func (m *meter) next(ctx context.Context) (frame.Frame, error) {
	for {
		select {
		case f, ok := <-m.process.in:
			if !ok {
				return f, &Failure{Reason: frame.Crashed}
			}
			return f, nil
		case <-ctx.Done():
			return frame.Frame{}, ctx.Err()
		case <-m.ticker.C:
			if resident(m.process.pid) > maxResident {
				m.process.kill()
				return frame.Frame{}, &Failure{Reason: frame.Memory}
			}
			if err := m.checkTime(); err != nil {
				return frame.Frame{}, err
			}
		}
	}
}

// sleep waits without a core. Only d counts, even if a busy machine wakes the node later.
func (m *meter) sleep(ctx context.Context, d time.Duration) error {
	c := m.process
	c.cores.leave(&c.task)
	left := max(m.limit-m.used(), 0)
	select {
	case <-time.After(min(d, left)):
	case <-ctx.Done():
		return ctx.Err()
	case <-c.ctx.Done():
		return &Failure{Reason: frame.Crashed}
	}
	m.blocked += min(d, left)
	if d >= left {
		return &Failure{Reason: frame.Timeout}
	}
	c.cores.join(&c.task)
	return nil
}

// await returns the result of work, during which the process holds no core. The context of work ends with the time limit.
func (m *meter) await(ctx context.Context, work func(context.Context) []byte) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c, start := m.process, time.Now()
	c.cores.leave(&c.task)
	defer func() { m.blocked += time.Since(start) }()
	deadline := start.Add(m.limit - m.used())
	limited, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	done := make(chan []byte, 1)
	go func() { done <- work(limited) }()
	select {
	case reply := <-done:
		if ctx.Err() == nil && time.Now().Before(deadline) { // on a busy node, a timeout within work can fire before limited ends
			c.cores.join(&c.task)
			return reply, nil
		}
	case <-limited.Done():
	case <-c.ctx.Done():
		return nil, &Failure{Reason: frame.Crashed}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return nil, &Failure{Reason: frame.Timeout}
}

// elapsed returns the time since the start, without the waits for a turn.
func (m *meter) elapsed() time.Duration { return m.process.cores.held(&m.process.task) + m.blocked }

// used returns the part of elapsed in which the operating system did not keep the process waiting.
func (m *meter) used() time.Duration {
	if !m.hasCPU {
		return m.elapsed()
	}
	if cpu, alive := cpuTime(m.process.pid); alive {
		m.spent = cpu - m.cpu
	}
	return m.spent + m.blocked
}

// checkTime returns a timeout if the work has used its limit, and ErrOverloaded if only the clock has run out.
func (m *meter) checkTime() error {
	switch {
	case m.used() >= m.limit:
		return &Failure{Reason: frame.Timeout}
	case m.elapsed()/time.Duration(m.process.clockFactor) >= m.limit:
		return ErrOverloaded
	}
	return nil
}
