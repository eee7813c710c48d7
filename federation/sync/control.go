package sync

import (
	"context"
	"errors"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/federation/protocol"
)

// maxControl is the size of the statements after which a control request is full.
const maxControl = protocol.MaxBody / 4

// sendControl delivers the next control statements. After a restore, it tries the succession of each key that the partner may have pinned.
func (l *link) sendControl(ctx context.Context) (*call, bool, error) {
	var request wire.ControlRequest
	var successions []string
	var last, size uint64
	seen := l.seen.Load() // before the view, which must not be older
	c, err := l.open(ctx, func(v *op.View, c *call) error {
		sequences := connector.Undelivered(v, c.flow)
		if len(sequences) == 0 || !connector.OwnIdentity(v).Current(v) {
			return nil // the next identity statement kicks the link
		}
		p, err := l.config.Keys.Prover(v)
		if err != nil {
			return err
		}
		for bytes := 0; len(sequences) > 0 && bytes < maxControl; sequences = sequences[1:] {
			if s, ok := p.Statement(sequences[0]); ok {
				request.Statements, last, bytes = append(request.Statements, *s), sequences[0], bytes+len(s.Entry)+len(s.Proof)+len(s.Body)
			}
		}
		request.Growth, request.Restored, size = p.Growth(seen), c.flow.Restored, p.Head.Size
		successions, err = l.config.Keys.Successions(v, c.Row, c.flow)
		return err
	})
	if err != nil || len(request.Statements) == 0 {
		return c, false, err
	}
	var answer wire.ControlAnswer
	for i := range max(len(successions), 1) {
		if len(successions) > 0 {
			request.Succession = successions[i]
		}
		err = c.client.Call(ctx, wire.CallControl, &request, &answer)
		if p, ok := errors.AsType[*protocol.Problem](err); !ok || p.Code != fault.Superseded {
			break
		}
	}
	if err != nil {
		return c, false, err
	}
	if answer.Handled < last || answer.Lost != nil && !answer.Lost.Valid() {
		return c, false, protocol.ErrAnswer
	}
	l.seen.Store(size)
	report := connector.ReportInput{ID: l.id, Attempt: c.flow.Attempt, Delivered: last, Lost: answer.Lost}
	if _, err := connector.Report.Call(ctx, c.system(l.config.Store), report); err != nil {
		return c, false, err
	}
	l.kick() // data waits for control, and the partner may grant a lease now
	return c, true, nil
}
