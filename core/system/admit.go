package system

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Member records which server last joined under a node ID, and with which credential, so that no
// other server can use its identity. The row remains after the server was removed and is replaced
// by the next server of that name. The founding nodes have no row.
type Member struct {
	NodeID   string `cbor:"1,keyasint" json:"node_id"`
	ServerID string `cbor:"2,keyasint" json:"server_id"`
	// Grant is the join token that the server's certificates are based on; empty if it has the
	// cluster key.
	Grant urn.ID `cbor:"3,keyasint,omitempty" json:"join_token_id,omitempty"`
}

var members = state.TableOn(key.Member, func(m *Member) []any { return []any{m.NodeID} })

// AdmitInput describes a server that joins the cluster.
type AdmitInput struct {
	NodeID      string `json:"node_id" op:"required,min=1,max=63" doc:"the node ID"`
	ServerID    string `json:"server_id" op:"required,min=1,max=127" doc:"the server ID, which identifies the node with its current data directory"`
	JoinTokenID urn.ID `json:"join_token_id,omitempty" op:"id=jtk" doc:"the join token that the node used; absent if it has the cluster key"`
}

// Admitted reports whether the state contains the server with the same credential, and whether that
// credential is still valid.
func Admitted(v state.View, in AdmitInput) bool {
	m, ok := members.Find(v, in.NodeID)
	return ok && *m == Member{in.NodeID, in.ServerID, in.JoinTokenID} && (in.JoinTokenID == "" || Granted(v, in.JoinTokenID, in.NodeID))
}

// RejectsCertificate reports whether a certificate must be rejected because it does not belong to
// the current member of that name: it is based on another token than the member's, or on a revoked
// one. A certificate that this state has no record of is accepted, because the state may be older
// than the membership; the member must be able to replicate newer entries to this node.
func RejectsCertificate(v state.View, token urn.ID, node, server string) bool {
	m, noted := members.Find(v, node)
	t, heard := findToken(v, token)
	switch {
	case !heard || t.UsedAt == 0 || !noted:
		return false
	case m.ServerID == server:
		return m.Grant != token
	}
	return t.RevokedAt != 0
}

// HasJoined reports whether the node joined before with the same key and the token of its
// membership. It is then the same node, which is rejoining.
func HasJoined(v state.View, node, fingerprint string) bool {
	m, noted := members.Find(v, node)
	if noted {
		t, ok := findToken(v, m.Grant)
		return ok && t.usedBy(node, fingerprint)
	}
	return state.Any(joinTokens.Under(v), func(t *JoinToken) bool { return t.usedBy(node, fingerprint) })
}

func (t *JoinToken) usedBy(node, fingerprint string) bool {
	return t.UsedAt != 0 && t.UsedBy == node && t.UsedKey == fingerprint
}

// Admit records that a server is about to become a member. If two servers were granted the same
// node ID, the log order decides, and the second is rejected.
var Admit = op.NewCommand(Ops, op.Spec[AdmitInput, op.Nothing]{
	Name:    "admit",
	Since:   feature.ClusterOperations,
	Summary: "Record that a server joins the cluster, and with which credential.",
	Access:  op.Internal("create"),
	Example: AdmitInput{NodeID: "n4", ServerID: "n4.01890a5d", JoinTokenID: exampleToken.ID},
	Undo:    op.Final("remove the node"),
}, func(tx *op.Tx, in AdmitInput) (op.Nothing, error) {
	if Admitted(tx, in) {
		return op.Nothing{}, nil
	}
	if in.JoinTokenID != "" && !Granted(tx, in.JoinTokenID, in.NodeID) {
		return op.Nothing{}, fault.New(fault.PermissionDenied, "the join token of node %s was revoked; create another one", in.NodeID)
	}
	if t, ok := otherValidToken(tx, in.JoinTokenID, in.NodeID); ok {
		return op.Nothing{}, fault.New(fault.AlreadyExists,
			"another node joined as %s with the join token %s; revoke that token first, or start this node with another --node-id", in.NodeID, t)
	}
	r := op.Record{
		Action: "create", Entity: EntityNode, TargetID: urn.ID(in.NodeID),
		Metadata: []fault.Member{{Name: "server_id", Value: in.ServerID}},
	}
	if in.JoinTokenID != "" {
		r.Metadata = append(r.Metadata, fault.Member{Name: "join_token_id", Value: string(in.JoinTokenID)})
	}
	members.Put(tx.Tx, &Member{in.NodeID, in.ServerID, in.JoinTokenID})
	tx.Record(r)
	return op.Nothing{}, nil
})

// otherValidToken returns a valid token, other than the given one, that a node of the same name
// used. Its holder could also become the member of that name.
func otherValidToken(v state.View, token urn.ID, node string) (other urn.ID, found bool) {
	for t := range joinTokens.Under(v) {
		if t.UsedBy == node && t.ID != token && t.RevokedAt == 0 {
			return t.ID, true
		}
	}
	return "", false
}
