package server

import (
	"context"
	"strings"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/gateway"
)

// memberActions are the commands of administrators that change the members of the
// cluster.
type memberActions struct {
	cluster *cluster.Node
	files   *fileStorage
}

func newMemberActions(c *cluster.Node, f *fileStorage) *memberActions {
	return &memberActions{cluster: c, files: f}
}

func (m *memberActions) actions() map[string]gateway.ExternalAction {
	return map[string]gateway.ExternalAction{
		system.Remove.Name:          {Check: m.checkRemove, Do: m.remove},
		system.CreateJoinToken.Name: {Check: m.checkJoinToken, Do: m.createJoinToken},
		system.Transfer.Name:        {Check: m.checkTransfer, Do: m.transfer},
	}
}

func (m *memberActions) checkRemove(ctx context.Context, in any) (any, error) {
	wanted := in.(system.RemoveInput)
	var err error
	wanted.ServerID, err = m.cluster.MayRemove(ctx, wanted.ID)
	return wanted, err
}

func (m *memberActions) remove(ctx context.Context, out op.JSON) (op.JSON, error) {
	var removed system.RemoveOutput
	if err := op.Unmarshal(out, &removed); err != nil {
		return nil, err
	}
	if removed.ServerID == "" { // the check was skipped for a stored result, which has expired since
		return nil, fault.New(fault.OutcomeUnknown, "it is not known which server was removed; check the status of the cluster, and remove the node with another idempotency key")
	}
	if !m.files.canSpare(ctx, removed.ServerID) {
		removed.Warnings = []string{"no majority of the remaining voters is known to have all chunks of files; " +
			"keep the folder files in the data directory of the removed node until weir storage status reports healthy"}
	}
	if err := m.cluster.Remove(ctx, removed.ServerID); err != nil && !fault.Is(err, fault.NotFound) { // or it was removed before
		return nil, err
	}
	return op.Marshal(removed)
}

func (m *memberActions) checkJoinToken(_ context.Context, in any) (any, error) {
	if trust.CheckNode(in.(system.JoinTokenInput).NodeID) != nil {
		return nil, fault.New(fault.ValidationFailed, "node_id: not a valid node name").
			At(fault.Item{Pointer: "/node_id", Code: "format", Detail: "use A-Z a-z 0-9 . _ -, with a letter or digit at both ends"})
	}
	_, err := m.cluster.JoinToken("", "")
	return in, err
}

func (m *memberActions) createJoinToken(_ context.Context, out op.JSON) (op.JSON, error) {
	var created system.JoinTokenOutput
	if err := op.Unmarshal(out, &created); err != nil {
		return nil, err
	}
	id, secret, _ := strings.Cut(created.Token, ".")
	token, err := m.cluster.JoinToken(id, secret)
	if err != nil {
		return nil, err
	}
	created.Token = token.Text()
	return op.Marshal(created)
}

func (m *memberActions) checkTransfer(ctx context.Context, in any) (any, error) {
	wanted := in.(system.TransferInput)
	var err error
	wanted.Term, err = m.cluster.MayHandOver(ctx, wanted.NodeID)
	return wanted, err
}

func (m *memberActions) transfer(ctx context.Context, out op.JSON) (op.JSON, error) {
	var done system.TransferOutput
	err := op.Unmarshal(out, &done)
	if err == nil {
		done.LeaderID, err = m.cluster.HandOver(ctx, done.LeaderID, done.Term)
	}
	if err != nil {
		return nil, err
	}
	return op.Marshal(done)
}
