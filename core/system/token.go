package system

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// EntityJoinToken is the name of join tokens in the audit trail.
const EntityJoinToken = "join_token"

// JoinToken allows one node to join without the cluster key. The node's certificates are based on
// the token and become invalid when it is revoked.
type JoinToken struct {
	ID urn.ID `cbor:"1,keyasint" json:"id" doc:"the token ID"`
	// Digest is the SHA-256 hash of the secret.
	Digest    [32]byte   `cbor:"2,keyasint" json:"-"`
	NodeID    string     `cbor:"3,keyasint,omitempty" json:"node_id" doc:"the only node that can use the token"`
	CreatedAt state.Time `cbor:"4,keyasint" json:"created_at" doc:"when the token was created"`
	CreatedBy urn.ID     `cbor:"5,keyasint" json:"created_by" doc:"the principal that created the token"`
	ExpiresAt state.Time `cbor:"6,keyasint" json:"expires_at" doc:"when the token expires, if it is not used"`
	UsedAt    state.Time `cbor:"7,keyasint,omitempty" json:"used_at,omitzero" doc:"when the token was used"`
	UsedBy    string     `cbor:"8,keyasint,omitempty" json:"used_by,omitempty" doc:"the node that used the token"`
	// UsedKey is the SHA-256 hash of the node's public key. The same node may repeat its request if
	// the reply was lost.
	UsedKey   string     `cbor:"9,keyasint,omitempty" json:"used_key,omitempty" doc:"the fingerprint of the key of the node that used the token"`
	RevokedAt state.Time `cbor:"10,keyasint,omitempty" json:"revoked_at,omitzero" doc:"when the token and the certificates based on it became invalid"`
}

// JoinTokenView is a join token with its status.
type JoinTokenView struct {
	JoinToken
	Status string `json:"status" doc:"open, used, expired or revoked"`
}

// TableColumns implements op.Listed.
func (JoinTokenView) TableColumns() []string {
	return []string{"id", "node_id", "status", "expires_at", "created_by", "used_at?"}
}

// shown returns the token with its status at a time.
func (t *JoinToken) shown(at state.Time) JoinTokenView {
	v := JoinTokenView{*t, "open"}
	switch {
	case t.RevokedAt != 0:
		v.Status = "revoked"
	case t.UsedAt != 0:
		v.Status = "used"
	case t.ExpiresAt <= at:
		v.Status = "expired"
	}
	return v
}

var joinTokens = state.TableOn(key.JoinToken, func(t *JoinToken) []any { return []any{t.ID} })

func findToken(v state.View, id urn.ID) (*JoinToken, bool) {
	return joinTokens.FindByID(v, urn.PrefixJoinToken, id)
}

// Granted reports whether a node's certificates that are based on a token are still valid.
func Granted(v state.View, id urn.ID, node string) bool {
	t, ok := findToken(v, id)
	return ok && t.RevokedAt == 0 && t.UsedAt != 0 && t.UsedBy == node
}

// CheckJoinToken returns a fault unless the token is valid for the node and its secret is correct.
// A node that used the token may use it again with the same key. The fault is shown to the operator
// of the node.
func CheckJoinToken(v state.View, in RedeemInput, at state.Time) *fault.Fault {
	switch t, ok := findToken(v, in.ID); {
	case ok && t.NodeID == "":
		return fault.New(fault.PermissionDenied, "the join token was created without a node ID by an earlier release; create another one")
	case ok && t.CreatedAt < CopyOf(v).At:
		return fault.New(fault.PermissionDenied, "this cluster is a copy, and the join token belongs to its original; check --join, or create another one")
	}
	return checkLoggedToken(v, in, at)
}

// checkLoggedToken is CheckJoinToken without the check for a node ID: the log can contain uses of
// tokens without one, which must keep their result.
func checkLoggedToken(v state.View, in RedeemInput, at state.Time) *fault.Fault {
	t, ok := findToken(v, in.ID)
	digest, err := hex.DecodeString(in.Digest)
	switch {
	case !ok || err != nil || subtle.ConstantTimeCompare(t.Digest[:], digest) != 1:
		return fault.New(fault.PermissionDenied, "the join token does not belong to this cluster; create one with weir cluster join-token")
	case t.RevokedAt != 0:
		return fault.New(fault.PermissionDenied, "the join token was revoked; create another one")
	case t.NodeID != "" && t.NodeID != in.NodeID:
		return fault.New(fault.PermissionDenied, "the join token is valid only for node %s", t.NodeID)
	case t.UsedAt != 0 && (t.UsedBy != in.NodeID || t.UsedKey != in.Key):
		return fault.New(fault.PermissionDenied, "the join token was already used; create another one")
	case t.ExpiresAt <= at:
		return fault.New(fault.PermissionDenied, "the join token has expired; create another one")
	}
	return nil
}

// revokeTokens revokes the tokens used by a node for which meant returns true.
func revokeTokens(tx *op.Tx, node string, meant func(t *JoinToken) bool) {
	live := slices.Collect(state.Where(joinTokens.Under(tx), func(t *JoinToken) bool { return t.UsedBy == node && t.RevokedAt == 0 && meant(t) }))
	for _, t := range live {
		t.revoke(tx)
	}
}

func anyToken(*JoinToken) bool { return true }

// revoke revokes the token and adds an audit entry.
func (t *JoinToken) revoke(tx *op.Tx) {
	before := *t
	t.RevokedAt = tx.Time()
	joinTokens.Put(tx.Tx, t)
	tx.Record(op.Record{Action: "revoke", Entity: EntityJoinToken, TargetID: t.ID, Before: &before, After: t})
}

// Default lifetime of a join token in seconds, and maximum number of open tokens.
const (
	defaultTokenLife = 60 * 60
	maxOpenTokens    = 100
)

// JoinTokenInput describes a new join token.
type JoinTokenInput struct {
	NodeID     string `json:"node_id" op:"required,compared,min=1,max=63,schema=2" doc:"the only node that can use the token"`
	TTLSeconds int64  `json:"ttl_seconds,omitempty" op:"min=1,max=604800" doc:"lifetime in seconds: default 3600, at most one week"`
	// Digest is the SHA-256 hash of the secret in hexadecimal. It is set by the node that receives
	// the call.
	Digest string `json:"digest,omitempty" op:"prepared" doc:"digest of the secret"`
}

// JoinTokenOutput contains the new token. Its secret cannot be retrieved again.
type JoinTokenOutput struct {
	JoinToken JoinTokenView `json:"join_token" doc:"the token, without its secret"`
	Token     string        `json:"token,omitempty" doc:"the content of the new node's token file; shown only once"`
}

// CreateJoinToken creates a join token for one new node.
var CreateJoinToken = op.NewCommand(Ops, op.Spec[JoinTokenInput, JoinTokenOutput]{
	Name:    "join_token",
	Schema:  2,
	Since:   feature.ClusterOperations,
	Summary: "Create a token that allows one new node to join without the cluster key. It is shown only once.",
	Doc: "Start the new node with --join-token-file. The token contains the address and the fingerprint of the cluster. The node receives " +
		"its own certificate, which becomes invalid when the node is removed or the token is revoked.",
	Route:   "POST /v1/cluster/join-tokens",
	Status:  201,
	Access:  op.Holding("create", op.Administer),
	Faults:  []fault.Code{fault.LimitExceeded, fault.PreconditionFailed},
	Example: JoinTokenInput{NodeID: "n4", TTLSeconds: 3600},
	Result:  JoinTokenOutput{JoinToken: JoinTokenView{exampleToken, "open"}, Token: "weirjoin." + string(exampleToken.ID) + ".xxx.xxx@10.0.0.1:8421"},
	Undo:    op.Reversible("cluster.revoke_join_token"),
	Prepare: func(env op.Env, in *JoinTokenInput) (secret string, err error) {
		secret = base64.RawURLEncoding.EncodeToString(env.Random(32))
		sum := sha256.Sum256([]byte(secret))
		in.Digest = hex.EncodeToString(sum[:])
		return secret, nil
	},
	Assemble: func(out *JoinTokenOutput, secret string) { out.Token = string(out.JoinToken.ID) + "." + secret },
}, func(tx *op.Tx, in JoinTokenInput) (JoinTokenOutput, error) {
	// A node can read all stored data, so creating a token requires administrator rights.
	if err := tx.RequireGrantable("create", op.Target{Entity: EntityJoinToken}, op.Administer); err != nil {
		return JoinTokenOutput{}, err
	}
	digest, err := hex.DecodeString(in.Digest)
	if err != nil || len(digest) != 32 {
		return JoinTokenOutput{}, fault.New(fault.ValidationFailed, "the token has no digest")
	}
	open := 0
	for t := range joinTokens.Under(tx) {
		if t.shown(tx.Time()).Status == "open" {
			open++
		}
	}
	if open >= maxOpenTokens {
		return JoinTokenOutput{}, fault.New(fault.LimitExceeded, "at most %d join tokens can be open at the same time; revoke some first", maxOpenTokens)
	}
	life := cmp.Or(in.TTLSeconds, defaultTokenLife)
	t := &JoinToken{
		ID: tx.NewID(urn.PrefixJoinToken), Digest: [32]byte(digest), NodeID: in.NodeID,
		CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, ExpiresAt: tx.Time() + state.Time(life)*state.Second,
	}
	joinTokens.Insert(tx.Tx, t)
	tx.Record(op.Record{Action: "create", Entity: EntityJoinToken, TargetID: t.ID, After: t})
	return JoinTokenOutput{JoinToken: t.shown(tx.Time())}, nil
})

// JoinTokensInput selects a page of join tokens.
type JoinTokensInput struct {
	Open bool `json:"open,omitempty" op:"query" doc:"only tokens that can still be used"`
	op.Paging
}

// JoinTokens lists all join tokens, including used and revoked ones, without their secrets.
var JoinTokens = op.NewQuery(Ops, op.Spec[JoinTokensInput, op.Page[JoinTokenView]]{
	Name:    "join_tokens",
	Summary: "List the join tokens and the nodes that used them.",
	Route:   "GET /v1/cluster/join-tokens",
	Access:  op.Holding("list", op.Administer),
	Result:  op.NewPage([]JoinTokenView{{exampleToken, "open"}}, ""),
}, func(v *op.View, in JoinTokensInput) (op.Page[JoinTokenView], error) {
	show := func(row *JoinToken) (JoinTokenView, bool) {
		t := row.shown(v.At)
		return t, !in.Open || t.Status == "open"
	}
	return op.EagerPageBy(joinTokens.After(v, urn.ID(in.Cursor)), in.Paging, show, func(row *JoinToken) op.Cursor { return op.Cursor(row.ID) }), nil
})

// RevokeJoinTokenInput names a join token.
type RevokeJoinTokenInput struct {
	ID urn.ID `json:"id" op:"path,id=jtk" doc:"the token ID"`
}

// RevokeJoinToken revokes a token and the certificates based on it. Revoking it again has no
// effect.
var RevokeJoinToken = op.NewCommand(Ops, op.Spec[RevokeJoinTokenInput, op.Nothing]{
	Name:    "revoke_join_token",
	Since:   feature.ClusterOperations,
	Summary: "Revoke a join token and the certificates based on it.",
	Doc:     "A node that joined with the token remains a member until its certificate expires, and can't renew it. To exclude a node immediately, remove it.",
	Route:   "DELETE /v1/cluster/join-tokens/{id}",
	Access:  op.Holding("revoke", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: RevokeJoinTokenInput{ID: exampleToken.ID},
	Undo:    op.Final(fault.Reason("a revoked token stays dead; make a new one", "a revoked join token cannot be restored; create a new one")),
	Relief:  true,
}, func(tx *op.Tx, in RevokeJoinTokenInput) (op.Nothing, error) {
	t, ok := findToken(tx, in.ID)
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	if t.RevokedAt == 0 {
		t.revoke(tx)
	}
	return op.Nothing{}, nil
})

// RedeemInput is the request of a new node to join.
type RedeemInput struct {
	ID     urn.ID `json:"id" op:"required,id=jtk" doc:"the token ID"`
	Digest string `json:"digest" op:"required,max=64" doc:"the SHA-256 hash of the secret, in hexadecimal"`
	NodeID string `json:"node_id" op:"required,min=1,max=63" doc:"the node ID"`
	Key    string `json:"key" op:"required,max=64" doc:"the SHA-256 hash of the node's public key, in hexadecimal"`
}

// Redeem marks a token as used by one node and key.
var Redeem = op.NewCommand(Ops, op.Spec[RedeemInput, op.Nothing]{
	Name:    "redeem_join_token",
	Since:   feature.ClusterOperations,
	Summary: "Use a join token for a new node.",
	Access:  op.Internal("update"),
	Example: RedeemInput{ID: exampleToken.ID, Digest: exampleDigest, NodeID: "n4", Key: exampleDigest},
	Undo:    op.Final("revoke the token, or remove the node"),
}, func(tx *op.Tx, in RedeemInput) (op.Nothing, error) {
	if f := checkLoggedToken(tx, in, tx.Time()); f != nil {
		return op.Nothing{}, f
	}
	t, _ := findToken(tx, in.ID)
	if t.UsedAt != 0 {
		return op.Nothing{}, nil
	}
	replaceTokens(tx, t, in)
	before := *t
	t.UsedAt, t.UsedBy, t.UsedKey = tx.Time(), in.NodeID, in.Key
	joinTokens.Put(tx.Tx, t)
	tx.Record(op.Record{Action: "update", Entity: EntityJoinToken, TargetID: t.ID, Before: &before, After: t})
	return op.Nothing{}, nil
})

// replaceTokens replaces the tokens that the same node used earlier with the same key. The node is
// rejoining after its certificate expired, and keeps its membership.
func replaceTokens(tx *op.Tx, by *JoinToken, in RedeemInput) {
	m, ok := members.Find(tx, in.NodeID)
	if ok {
		t, known := findToken(tx, m.Grant)
		if known && t.usedBy(in.NodeID, in.Key) {
			members.Put(tx.Tx, &Member{m.NodeID, m.ServerID, by.ID})
		}
	}
	revokeTokens(tx, in.NodeID, func(t *JoinToken) bool { return t.UsedKey == in.Key })
}

// tokenContent is the part of a token that rollbacks compare.
type tokenContent struct {
	Used    bool `json:"used"`
	Revoked bool `json:"revoked"`
}

func (t *JoinToken) content() tokenContent { return tokenContent{t.UsedAt != 0, t.RevokedAt != 0} }

var spentToken = fault.Reason("a join token that was used or revoked stays so; make a new one", "a used or revoked join token cannot be restored; create a new one")

var _ = op.NewRowEntity(Ops, op.RowEntity[JoinToken]{
	Name: EntityJoinToken, Prefixes: []string{urn.PrefixJoinToken}, Find: findToken,
	State: func(_ state.View, t *JoinToken) op.EntityState {
		return op.EntityState{Ended: t.RevokedAt != 0, State: t, Content: t.content()}
	},
	Rights: op.Holders([]op.Permission{op.Administer, op.ReadAudit}, op.Administer),
	// A token that did not exist in the past is revoked. Use and revocation cannot be rolled back.
	Revert: func(tx *op.Tx, now, was *JoinToken) error {
		switch {
		case was != nil && was.content() == now.content():
			return op.NothingToRevert("the join token is already as it was")
		case was != nil:
			return fault.New(fault.PreconditionFailed, "%s", spentToken)
		case now.RevokedAt != 0:
			return op.NothingToRevert("the join token is already revoked")
		}
		now.RevokedAt = tx.Time()
		joinTokens.Put(tx.Tx, now)
		return nil
	},
})

const exampleDigest = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

var exampleToken = JoinToken{
	ID: "jtk_01890a5d0c1e7000a000000000000005", NodeID: "n4", CreatedAt: sample.Time, CreatedBy: "root", ExpiresAt: 1767229200000000,
}
