package session

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

var cannotRestore = fault.Reason("a session that was ended lets nobody in again; log in", "an ended session cannot be restored; log in again")

// RevokeInput selects a session.
type RevokeInput struct {
	ID urn.ID `json:"id" op:"path,id=ses" doc:"the session"`
}

// Revoke ends a session. From this revision on, all nodes reject its tokens.
var Revoke = op.NewCommand(Ops, op.Spec[RevokeInput, op.Nothing]{
	Name:    "revoke",
	Since:   feature.Accounts,
	Summary: "End a session, with immediate effect on every node.",
	Doc:     "Only the owner of the session and administrators can end it. Ending it again has no effect.",
	Route:   "DELETE /v1/auth/sessions/{id}",
	Access:  op.Anyone("revoke"),
	Faults:  []fault.Code{fault.NotFound},
	Example: RevokeInput{ID: exampleID},
	Undo:    op.Final(cannotRestore),
	Relief:  true,
}, func(tx *op.Tx, in RevokeInput) (op.Nothing, error) {
	s, ok := find(tx, in.ID)
	if !ok || s.PrincipalID != tx.Caller.ID && !tx.Caller.HoldsAny(op.RevokeSessions, op.Administer) {
		return op.Nothing{}, op.NotFound()
	}
	if s.RevokedAt == 0 {
		s.end(tx, ByUser)
	}
	return op.Nothing{}, nil
})

// RevokeAllInput selects the sessions to end.
type RevokeAllInput struct {
	Except string `json:"except,omitempty" op:"query,enum=current" doc:"current: keep the session of this request; by default all sessions end"`
}

// Revoked is the number of sessions and keys that were ended.
type Revoked struct {
	Revoked int64 `json:"revoked" doc:"number of ended sessions"`
	Keys    int64 `json:"revoked_keys,omitempty" doc:"number of revoked API keys, after a password reset"`
}

// RevokeAll ends all sessions of the caller, or all except the current one.
var RevokeAll = op.NewCommand(Ops, op.Spec[RevokeAllInput, Revoked]{
	Name:    "revoke_all",
	Since:   feature.Accounts,
	Summary: "End all your sessions, or all except the current one.",
	Route:   "DELETE /v1/auth/sessions",
	Access:  op.Anyone("revoke"),
	Example: RevokeAllInput{Except: "current"},
	Result:  Revoked{Revoked: 2},
	Undo:    op.Final(cannotRestore),
	Relief:  true,
}, func(tx *op.Tx, in RevokeAllInput) (Revoked, error) {
	except := tx.Caller.Credential
	if in.Except == "" {
		except = ""
	}
	return revokeAll(tx, tx.Caller.ID, except), nil
})

// RevokeOfInput selects a user.
type RevokeOfInput struct {
	ID     urn.ID `json:"id" op:"path,id=principal" doc:"the user"`
	Reason string `json:"reason,omitempty" op:"query,max=1024,schema=2,since=4" doc:"reason for the change, recorded in the audit trail"`
}

// RevokeOf ends all sessions of a user.
var RevokeOf = op.NewCommand(Ops, op.Spec[RevokeOfInput, Revoked]{
	Name:    "revoke_of",
	Schema:  2,
	Since:   feature.Accounts,
	Summary: "End all sessions of a user.",
	Route:   "DELETE /v1/admin/users/{id}/sessions",
	Aliases: []string{"POST /v1/admin/users/{id}/logout"},
	Access:  op.Holding("revoke", op.RevokeSessions, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: RevokeOfInput{ID: example.PrincipalID},
	Result:  Revoked{Revoked: 2},
	Undo:    op.Final(cannotRestore),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in RevokeOfInput) (Revoked, error) {
	if _, ok := identity.Find(tx, in.ID); !ok {
		return Revoked{}, op.NotFound()
	}
	tx.SetReason(in.Reason)
	return revokeAll(tx, in.ID, ""), nil
})

// revokeAll ends sessions. It is recorded even if there were none.
func revokeAll(tx *op.Tx, principal, except urn.ID) Revoked {
	n := End(tx, principal, except, ByUser)
	tx.Record(op.Record{
		Action: "revoke", Entity: op.EntityPrincipal, TargetID: principal, Metadata: []fault.Member{{Name: "sessions", Value: n}},
	})
	return Revoked{Revoked: n}
}

// LogoutInput is empty: the token identifies the session.
type LogoutInput struct{}

// Logout ends the session of the request.
var Logout = op.NewCommand(Ops, op.Spec[LogoutInput, op.Nothing]{
	Name:    "logout",
	Since:   feature.Accounts,
	Summary: "End your current session.",
	Route:   "POST /v1/auth/logout",
	Access:  op.Anyone("revoke"),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Undo:    op.Final(cannotRestore),
	Relief:  true,
}, func(tx *op.Tx, _ LogoutInput) (op.Nothing, error) {
	s, ok := find(tx, tx.Caller.Credential)
	if !ok {
		return op.Nothing{}, fault.New(fault.PreconditionFailed, "the request was made with an API key, not with a session; revoke the key instead")
	}
	s.end(tx, ByLogout)
	return op.Nothing{}, nil
})
