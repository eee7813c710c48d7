package sandbox

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/plugin/frame"
)

// run returns as soon as the outcome is known. The caller must call settle afterwards.
func (c *process) run(ctx context.Context, r *Run, limit time.Duration) (result Result, err error) {
	if err := ctx.Err(); err != nil {
		return result, err
	}
	kind, requests := frame.Before, 0
	if r.Serve != nil {
		kind = frame.After
	}
	c.dirty, c.ended = true, false
	c.send(kind, r.Input)
	m := c.measure(limit)
	defer m.stop()
	defer func() { result.Duration = m.elapsed() }()
	for {
		f, err := m.next(ctx)
		if err != nil {
			return result, err
		}
		var work func(context.Context) []byte
		switch {
		case f.Kind == frame.Done:
			c.ended = true
			if r.Serve == nil {
				result.Output = f.Data
			}
			return result, nil
		case f.Kind == frame.Failed:
			c.ended = true
			return result, decodeFailure(f.Data)
		case f.Kind == frame.Log:
			result.Log = append(result.Log, f.Data[:min(len(f.Data), MaxLog-len(result.Log))]...)
			continue
		case f.Kind == frame.Sleep:
			ns, _ := binary.Varint(f.Data)
			work = func(ctx context.Context) []byte {
				sleep.For(ctx, max(time.Duration(ns), time.Millisecond)) // shorter sleeps would keep the node busy
				return nil
			}
		case f.Kind == frame.Request && r.Serve != nil && requests < MaxRequests:
			requests++
			work = func(ctx context.Context) []byte { return r.Serve(ctx, f.Data) }
		default:
			c.kill()
			return result, &Failure{Reason: frame.Crashed}
		}
		reply, err := m.await(ctx, work)
		if err != nil {
			return result, err
		}
		c.send(frame.Reply, reply)
	}
}
