package oauth

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// approval binds a code, and later its session, to a client. It exists while one of them is valid.
type approval struct {
	// Code, Client and Redirect are the digests of the code, the client ID and the redirect URI.
	Code      string     `cbor:"1,keyasint"`
	Client    string     `cbor:"2,keyasint"`
	Redirect  string     `cbor:"3,keyasint"`
	Challenge string     `cbor:"4,keyasint"`
	Scope     string     `cbor:"5,keyasint"`
	AgentID   urn.ID     `cbor:"6,keyasint"`
	CodeUntil state.Time `cbor:"7,keyasint"`
	// SessionID is empty until the code is redeemed.
	SessionID urn.ID `cbor:"8,keyasint,omitempty"`
}

var bySession = state.IndexOn(key.Declare(key.Space{ID: 0xE251, Layer: "identity", Name: "oauth_session", Volatile: true}), func(a *approval) []any {
	return state.If(a.SessionID != "", a.SessionID)
})

var approvalSpace = key.Declare(key.Space{ID: 0xE250, Layer: "identity", Name: "oauth_approval", Volatile: true})

var approvals = state.TableOn(approvalSpace, func(a *approval) []any { return []any{a.Code} }, bySession)

// approvalOf returns the approval of a session, or nil if that is not the session of a client.
func approvalOf(v state.View, sessionID urn.ID) (a *approval) {
	for found := range bySession.Under(v, sessionID) {
		a = found
	}
	return a
}

// digest returns the hexadecimal SHA-256 of a text.
func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

const deadlineKind = "oauth_approval"

// An agent without a valid code or session can never act again, so it must not count for the limit of its user.
var _ = op.NewDeadline(Ops, op.Deadline{Kind: deadlineKind, Handle: func(tx *op.Tx, code string) error {
	a, ok := approvals.Find(tx, code)
	if !ok {
		return nil
	}
	if until := max(a.CodeUntil, session.ValidUntil(tx, a.SessionID)); until > tx.Time() {
		deadline.Set(tx, deadlineKind, code, until)
	} else {
		a.end(tx)
	}
	return nil
}})

// end deletes the approval and revokes its agent unless that has expired.
func (a *approval) end(tx *op.Tx) {
	approvals.Delete(tx.Tx, state.Key(approvalSpace, a.Code))
	deadline.Set(tx, deadlineKind, a.Code, 0)
	if c, ok := apikey.OfAgent(tx, a.AgentID); ok && tx.Time() < c.ExpiresAt {
		agent.End(tx, a.AgentID)
	}
	if a.SessionID == "" { // a client that fails to connect must not leave a branch for each attempt
		agent.DiscardUnusedBranch(tx, a.AgentID)
	}
}
