package plugin

import (
	"cmp"
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
)

// call returns the output of an operation. A command that an earlier run for the event has made is not made again.
func (a *afterRun) call(ctx context.Context, r *Request) ([]byte, error) {
	if r.Input == nil {
		r.Input = op.JSON("{}")
	}
	var c *command
	err := a.leading(ctx, func(v *op.View) (err error) {
		if a.commands.series == nil {
			a.loadEarlier(v)
		}
		switch o, ok := v.Catalog.Lookup(r.Call); {
		case !ok || o.Internal:
			return fault.New(fault.NotFound, "the operation does not exist; call takes a name such as object.create")
		case o.Kind == op.KindCommand:
			c, err = a.identify(v, o, r)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	call := a.newCall(r.Call, r.Input, apikey.ByProgram)
	if c == nil {
		output, err := outputOf(a.do(ctx, call))
		a.commands.noteRead(output)
		return output, err
	}
	if c.summary != nil {
		return c.summary, nil
	}
	call.RequestID, call.IdempotencyKey, call.AnyInput = c.requestID, c.idempotencyKey, c.anyInput
	reply, err := a.do(ctx, call)
	switch {
	case !fault.Is(err, fault.IdempotencyKeyReused):
	case c.anyInput: // the command of the last run was applied only now
		a.interrupted = cmp.Or(a.interrupted, fault.IdempotencyKeyReused)
	default:
		err = fault.New(fault.IdempotencyKeyReused, "an earlier run for this event has made a command with another input in this place, "+
			"and this may be a different one; give each call a key")
	}
	a.commands.finish(c, call, err)
	return outputOf(reply, err)
}

// rawOutput is the output of an operation that does not answer with JSON.
type rawOutput struct {
	ContentType string `json:"content_type"`
	Body        string `json:"body"`
	BodyBase64  string `json:"body_base64,omitempty"`
}

func outputOf(reply *op.Reply, err error) ([]byte, error) {
	switch {
	case err != nil:
		return nil, err
	case reply.Raw != nil:
		text, encoded := encodeBytes(string(reply.Raw.Body))
		return op.Marshal(rawOutput{reply.Raw.ContentType, text, encoded})
	case len(reply.Output) == 0:
		return []byte("{}"), nil
	}
	return reply.Output, nil
}
