package gateway

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/fsm/members"
)

// replyBuilder turns the outcomes of commands into replies.
type replyBuilder struct {
	log     Log
	states  *stateReader
	sealer  sealer
	catalog *op.Catalog
	// view is the function of environment.
	view func(ctx context.Context, s *openState, call *op.Call, caller *op.Caller) *op.View
	// published is the function of environment.
	published func(ctx context.Context, call *op.Call, caller *op.Caller, fn func(v *op.View)) error
}

func newReplyBuilder(n *environment) *replyBuilder {
	return &replyBuilder{
		log: n.log, states: n.states, sealer: n.sealer, catalog: n.states.catalog, view: n.view, published: n.published,
	}
}

// reply returns what the caller sees of an outcome, including one-time secrets.
func (b *replyBuilder) reply(ctx context.Context, call *op.Call, c *command, out *entry.Outcome) (*op.Reply, error) {
	results, err := b.results(ctx, call, c, out)
	if err != nil {
		return nil, err
	}

	reply := &op.Reply{Revision: out.Revision, Replayed: out.Replayed, Exceeded: out.Exceeded}
	switch {
	case c.entry.Batch:
		reply.Output, err = op.Marshal(struct {
			Results []op.JSON `json:"results"`
		}{results})
	case op.IsText(c.ops[0]):
		err = op.Unmarshal(results[0], &reply.Raw)
	default:
		reply.Output = results[0]
		if version := canon.Peek(results[0], "version"); c.ops[0].ETagged && version != nil {
			if reply.Version, err = strconv.ParseUint(string(version), 10, 64); err != nil {
				err = fmt.Errorf("gateway: version of the output: %w", err)
			}
		}
	}

	if err != nil {
		return nil, err
	}

	reply.Created = b.created(ctx, call, c.ops[0], reply)
	reply.View = b.tagView(ctx, call, c, reply)
	if etag := canon.Peek(reply.Output, "etag"); reply.Version > 0 && etag != nil { // the ETag of a file differs from its version
		reply.Version, err = strconv.ParseUint(string(etag), 10, 64)
	}

	return reply, err
}

// results returns the outputs of the operations.
func (b *replyBuilder) results(ctx context.Context, call *op.Call, c *command, out *entry.Outcome) (results []op.JSON, err error) {
	oneTime := c.oneTime
	if out.Replayed {
		if oneTime, err = b.sealer.openSecrets(call.IdempotencyKey, out.Sealed, len(c.ops)); err != nil {
			return nil, err
		}
	}
	results = make([]op.JSON, len(out.Outputs))
	for i, raw := range out.Outputs {
		if err := op.Refuse(c.ops[i], raw); err != nil {
			return nil, err
		}
		if raw, err = b.withContent(ctx, call, c, c.ops[i], out, raw); err != nil {
			return nil, err
		}
		if results[i], err = op.Unseal(c.ops[i], raw, b.sealer.unseal); err != nil {
			return nil, err
		}
		if results[i], err = op.Explain(c.ops[i], results[i]); err != nil {
			return nil, err
		}
		if c.entry.Batch {
			if results[i], err = objects.WarnUnresolved(c.ops[i], c.logged[i], results[i]); err != nil {
				return nil, err
			}
		}
		if i < len(oneTime) && oneTime[i] != "" {
			if results[i], err = op.Assemble(c.ops[i], results[i], oneTime[i]); err != nil {
				return nil, err
			}
		}
	}

	return results, b.addFindings(ctx, call, c, out, results)
}

// withContent returns an output with the data of its sealed versions in place of their references. If the data of a command that
// was just applied cannot be read, it omits them: an error would suggest that nothing has changed.
func (b *replyBuilder) withContent(ctx context.Context, call *op.Call, c *command, o *op.Operation, out *entry.Outcome, raw []byte) ([]byte, error) {
	if !o.ShowsContent || !bytes.Contains(raw, []byte(`"data":"`)) {
		return raw, nil
	}
	var whole []byte
	from := 0
	for _, m := range members.Large(o.Output, raw, objects.MinReference) {
		ref, ok := objects.ParseReference(m.Value)
		if !ok || !m.Content {
			continue
		}
		data, known := c.written[ref.Commitment]
		data = ref.Hide(data)
		if !known || out.Replayed {
			var err error
			if data, err = b.open(ctx, call, &c.caller, ref, out.Revision); err != nil && out.Replayed {
				return nil, err
			}
		}
		if data == nil {
			whole = append(whole, raw[from:m.Start-1]...)
		} else {
			whole = append(append(whole, raw[from:m.End-len(m.Value)]...), data...)
		}
		from = m.End
	}
	return append(whole, raw[from:]...), nil
}

// open returns the visible data of a version that a revision has written.
func (b *replyBuilder) open(ctx context.Context, call *op.Call, caller *op.Caller, ref objects.Reference, revision uint64) (data []byte, err error) {
	if err := b.log.WaitRevision(ctx, revision); err != nil {
		return nil, err
	}
	failed := b.published(ctx, call, caller, func(v *op.View) { data, err = ref.Open(v) })
	return data, cmp.Or(failed, err)
}

// created reports whether a command created the resource in its reply. If the state
// can't be read it returns false: the command has been applied, and the caller must
// learn that.
func (b *replyBuilder) created(ctx context.Context, call *op.Call, o *op.Operation, reply *op.Reply) bool {
	if o.Intake != nil {
		return reply.Version == 1
	}
	if reply.Version > 1 || !op.Creates(o) || b.log.WaitRevision(ctx, reply.Revision) != nil {
		return false
	}
	request := call.RequestID
	if reply.Replayed {
		request = "" // the audit entry has the ID of the first request
	}
	created := false
	err := b.states.read(ctx, func(s *openState) error {
		created = audit.Created(s.view, reply.Revision, o.Name, request)
		return nil
	})
	return created && err == nil
}
