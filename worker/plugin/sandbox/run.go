package sandbox

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// run returns as soon as the outcome is known. The caller must call settle afterwards.
//
// Only the end of the process interrupts a module that computes. So after ctx has ended, the run continues within its limit until it
// sleeps or makes a request, and a caller that gives up cannot take the process from the others.
func (c *process) run(ctx context.Context, r *Run, limit time.Duration) (result Result, err error) {
	if err := ctx.Err(); err != nil {
		return result, err
	}
	kind, requests := frame.Before, 0
	if r.Serve != nil {
		kind = frame.After
	}
	c.dirty = true
	c.send(kind, r.Input)
	m := c.measure(limit)
	defer m.stop()
	defer func() { result.Duration = m.used() }()
	for {
		f, err := m.next(context.WithoutCancel(ctx))
		if err != nil {
			c.kill()
			return result, err
		}
		var reply []byte
		switch {
		case f.Kind == frame.Done:
			if r.Serve == nil {
				result.Output = f.Data
			}
			return result, nil
		case f.Kind == frame.Failed:
			return result, decodeFailure(f.Data)
		case f.Kind == frame.Log:
			result.Log = append(result.Log, f.Data[:min(len(f.Data), MaxLog-len(result.Log))]...)
			continue
		case f.Kind == frame.Sleep:
			ns, _ := binary.Varint(f.Data)
			err = m.sleep(ctx, max(time.Duration(ns), time.Millisecond)) // shorter sleeps would keep the node busy
		case f.Kind == frame.Request && r.Serve != nil && requests < MaxRequests:
			requests++
			reply, err = m.await(ctx, func(ctx context.Context) []byte { return r.Serve(ctx, f.Data) })
		default:
			c.kill()
			return result, &Failure{Reason: frame.Crashed}
		}
		if err != nil {
			c.send(frame.Stop, nil)
			return result, err
		}
		c.send(frame.Reply, reply)
	}
}
