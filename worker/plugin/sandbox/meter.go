package sandbox

import (
	"context"
	"time"

	"github.com/weir-store/weir/worker/plugin/frame"
)

const (
	maxResident   = 512 << 20
	checkInterval = 10 * time.Millisecond
)

// meter enforces the limits of time and resident memory during one compilation, run or cleanup.
type meter struct {
	process *process
	limit   time.Duration
	cpu     time.Duration // of the process at the start
	blocked time.Duration // in requests and sleeps
	ticker  *time.Ticker
}

// measure queues the process for a core.
func (c *process) measure(limit time.Duration) *meter {
	cpu, _ := cpuTime(c.pid)
	c.cores.begin(&c.task)
	return &meter{process: c, limit: limit, cpu: cpu, ticker: time.NewTicker(checkInterval)}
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
			if expired(m.limit, m.used(), m.elapsed()) {
				return frame.Frame{}, &Failure{Reason: frame.Timeout}
			}
		}
	}
}

// await returns the result of work, during which the process holds no core. The context of work ends with the time limit.
func (m *meter) await(ctx context.Context, work func(context.Context) []byte) ([]byte, error) {
	c, start := m.process, time.Now()
	c.cores.leave(&c.task)
	defer func() { m.blocked += time.Since(start) }()
	limited, cancel := context.WithTimeout(ctx, m.limit-m.used())
	defer cancel()
	done := make(chan []byte, 1)
	go func() { done <- work(limited) }()
	select {
	case reply := <-done:
		if limited.Err() == nil {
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
	if cpu, ok := cpuTime(m.process.pid); ok {
		return cpu - m.cpu + m.blocked
	}
	return m.elapsed()
}

// expired reports whether work has reached its limit. On a busy machine, work that has used a tenth of the limit ends early enough
// to stay within twice the limit. Smaller work continues much longer, because it is probably not at fault.
func expired(limit, used, elapsed time.Duration) bool {
	return used >= limit || used >= limit/10 && elapsed >= limit*3/2 || elapsed >= 20*limit
}
