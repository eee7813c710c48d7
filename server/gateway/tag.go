package gateway

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

// tagView returns the view of the object in the reply to a command. It reads the state only for an object with hidden
// paths, and never fails: the command has been applied, and the caller must learn that.
func (b *replyBuilder) tagView(ctx context.Context, call *op.Call, c *command, reply *op.Reply) (view op.TagView) {
	if _, viewed := c.ops[0].Result.(op.Viewed); !viewed || reply.Version == 0 {
		return view
	}

	if !bytes.Contains(reply.Output, []byte(`"redacted":`)) && !bytes.Contains(reply.Output, []byte(`"draft":`)) {
		return view
	}

	var o objects.Object
	_ = json.Unmarshal(reply.Output, &o) // each such output is or embeds an object

	view = o.ETagView(nil)
	if o.Redacted != nil && b.log.WaitRevision(ctx, reply.Revision) == nil {
		_ = b.published(ctx, call, &c.caller, func(v *op.View) { // for the error, see above
			v.Caller.AllData = v.Caller.UsesAllData(c.ops[0], c.prepared[0])
			view = o.ETagView(v)
		})
	}

	return view
}

// RestoreID returns op.Tag.Restore for a cluster that was restored. Unlike the incarnation, it differs between two
// restores of the same backup.
func (i Inspector) RestoreID(ctx context.Context) (id uint32, err error) {
	g := i.gateway
	if id := g.restoreID.Load(); id != 0 { // a restore starts new nodes
		return id, nil
	}

	if g.states.engine.Published() == 0 { // the node has just started
		if err := g.config.Log.Confirm(ctx); err != nil {
			return 0, err
		}
	}

	err = g.states.read(ctx, func(s *openState) error {
		root := audit.Branch(s.view) // it is zero for the backups of early releases
		id = max(binary.BigEndian.Uint32(root[:])+uint32(system.IncarnationOf(s.view)), 1)
		return nil
	})
	if err != nil {
		return 0, withoutEngineError(err)
	}

	g.restoreID.Store(id)

	return id, nil
}
