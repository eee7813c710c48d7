package gateway

import (
	"context"

	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/urn"
)

// publicTenant returns the tenant of a call that is made with a public credential; empty for other calls. All such credentials
// of one kind and one owner's tenant share it, so more of them give no further turns.
func publicTenant(s *openState, caller *op.Caller, call *op.Call) (name string, err error) {
	defer state.Guard(&err)
	if caller.Public() != "" {
		tenant, err := tenantOf(s, caller)
		return string(tenant), err
	}
	if caller.ID != "" || call.Op != share.Read.Name && call.Op != share.Verify.Name {
		return "", nil
	}
	input, _ := call.ParseInput() // an invalid input has no token
	token, _ := input.Get("token")
	creator, ok := share.CreatorOf(s.view, token.Text)
	if !ok {
		return "", nil
	}
	tenant, err := tenantOf(s, &op.Caller{ID: creator})
	return string(op.Links.Of(tenant)), err
}

// hasOnlyPublicScopes reports whether a credential is one of the op.FlagKeys. The leader needs it for commands from nodes of earlier
// releases, which name no queue.
func hasOnlyPublicScopes(v state.View, credential urn.ID) bool {
	key, ok := apikey.FindAny(v, credential)
	return ok && op.IsFlagKey(credential, key.Scopes)
}

// limitedAs returns the name under which a node counts the denials, streams and long polls of a caller.
func limitedAs(caller *op.Caller) urn.ID { return caller.Public().Of(caller.Accountable()) }

// isUnrecordedEvaluation reports whether a call leaves an audit record only if it is denied. Such calls go on when denied ones have
// used up the budget, because one bearer of a key must not switch off the flags of all others.
func isUnrecordedEvaluation(caller *op.Caller, o *op.Operation) bool {
	return caller.Public() == op.FlagKeys && caller.OnBehalfOf() == "" && o.Kind == op.KindQuery && !o.Open && caller.Permits(o)
}

// inQueue is a runner whose internal commands wait in a queue of the leader. With an empty name, the leader chooses the queue.
type inQueue struct {
	runner op.Runner
	name   string
}

// Run implements op.Runner.
func (q inQueue) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	queued := *call
	queued.Queue = q.name
	return q.runner.Run(ctx, &queued)
}
