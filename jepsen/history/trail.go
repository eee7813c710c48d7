package history

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
)

// Trail contains the entries of the audit trail at the end of a run, by request id.
type Trail struct {
	ByRequest map[string][]chain.Entry
}

// Add parses a part of an export, and returns the first entry of the next one.
func (t *Trail) Add(part []byte) (next uint64, err error) {
	for line := range bytes.Lines(part) {
		switch {
		case bytes.HasPrefix(line, []byte(`{"weir_export"`)):
		case bytes.HasPrefix(line, []byte(`{"weir_export_end"`)):
			var end chain.End
			if err := json.Unmarshal(line, &end); err != nil {
				return 0, fmt.Errorf("history: the end of an export: %w", err)
			}
			return end.Next, nil
		default:
			e, err := chain.Parse(bytes.TrimSpace(line))
			if err != nil {
				return 0, fmt.Errorf("history: entry of an export: %w", err)
			}
			if e.RequestID != "" {
				t.ByRequest[e.RequestID] = append(t.ByRequest[e.RequestID], *e)
			}
		}
	}
	return 0, errors.New("history: an export is incomplete")
}

// Effect returns the revision at which a request took effect, if it did.
func (t *Trail) Effect(request string) (revision uint64, happened bool) {
	for _, e := range t.ByRequest[request] {
		if e.Outcome == chain.OK {
			return e.Revision, true
		}
	}
	return 0, false
}

// Account compares operations with known outcome with the audit trail. An acknowledged command has
// entries at exactly the revision in the response, a rejected one has at most an entry about the
// denial, and one without effect has none. It returns up to limit contradictions.
func Account[In, Out any](t *Trail, ops []Operation[In, Out], limit int) (wrong []string) {
	for _, o := range ops {
		if o.Request == "" || len(wrong) >= limit {
			continue
		}
		if why := t.contradicts(o.Sent); why != "" {
			wrong = append(wrong, fmt.Sprintf("%s (%s): %s", o.Request, o.Command, why))
		}
	}
	return wrong
}

func (t *Trail) contradicts(sent Sent) string {
	outcome := sent.Ended
	var done, denied int
	revisions := map[uint64]bool{}
	for _, e := range t.ByRequest[sent.Request] {
		if e.Outcome == chain.Denied {
			denied++
		} else {
			revisions[e.Revision] = true
			done++
		}
	}
	switch {
	case done > 0 && len(revisions) > 1:
		return fmt.Sprintf("took effect at %d revisions", len(revisions))
	case outcome == OK && denied > 0:
		return "was acknowledged, but denied in the trail"
	case outcome == OK && done > 0 && !revisions[sent.Revision]:
		return fmt.Sprintf("was acknowledged at revision %d, but is at another in the trail", sent.Revision)
	case outcome == OK && done == 0 && !mayChangeNothing[sent.Command]:
		return "was acknowledged, but is not in the trail"
	case outcome == Refused && done > 0:
		return "was rejected, but took effect"
	case outcome == Refused && denied > 1:
		return "was rejected once, but has several entries"
	case outcome == Nothing && done+denied > 0:
		return "did not happen, but is in the trail"
	}
	return ""
}

// mayChangeNothing contains commands that leave no entry if they change nothing.
var mayChangeNothing = map[string]bool{
	"scope.add_member": true, "scope.remove_member": true, "scope.project": true, "scope.unproject": true,
	"membership.change_role": true, "share.revoke": true, "org.update": true, "key.revoke": true, "rule.bind": true, "rule.unbind": true,
	"relationship.add": true, "relationship.remove": true, "queue.reserve": true, "job.extend": true, "job.ack": true, "environment.discard": true,
	"file.delete": true, "plugin.activate": true, "plugin.suspend": true, "rollback.create": true,
}

// Traced returns a runner that gives commands the request IDs of their operations.
func Traced(r op.Runner) op.Runner { return traced{r} }

// traced records the outcome of commands in the context of an operation.
type traced struct{ op.Runner }

func (t traced) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	command := call.Op == op.Batch || call.Operation != nil && call.Operation.Kind == op.KindCommand
	if command {
		if id := Command(ctx, call.Op); id != "" {
			c := *call
			c.RequestID = id
			call = &c
		}
	}
	reply, err := t.Runner.Run(ctx, call)
	revision := uint64(0)
	if reply != nil {
		revision = reply.Revision
	}
	Answered(ctx, command, revision, err)
	return reply, err
}
