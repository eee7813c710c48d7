package auth

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// ConfirmInput is the first code of an authenticator app, or the credential of a security key.
type ConfirmInput struct {
	ID         urn.ID      `json:"id" op:"path,id=mfa" doc:"ID of the factor"`
	Code       string      `json:"code,omitempty" op:"secret" doc:"current code of the authenticator app"`
	Credential op.JSON     `json:"credential,omitempty" op:"secret,max=64KiB,schema=2" doc:"result of navigator.credentials.create for a security key, as its toJSON returns it"`
	Step       uint64      `json:"step,omitempty" op:"prepared" doc:"time step of the code; 0 if it was wrong"`
	Under      op.Digest   `json:"under,omitzero" op:"prepared" doc:"digest of the user's id"`
	Recovery   []op.Digest `json:"recovery,omitempty" op:"prepared" doc:"digests of the recovery codes"`
	Made       *CreatedKey `json:"made,omitempty" op:"prepared,schema=2,since=5" doc:"credential of the security key"`
}

// CreatedKey is the parsed credential of a new security key.
type CreatedKey struct {
	mfa.Credential
	Flaw mfa.Flaw `json:"flaw,omitempty" doc:"why the credential was rejected"`
}

// RecoveryCodes replace a second factor at login, each once.
type RecoveryCodes struct {
	Codes []string `json:"recovery_codes,omitempty" doc:"each code replaces the second factor for one login; the codes cannot be shown again. Absent if you already have recovery codes"`
	Kept  bool     `json:"recovery_codes_kept,omitempty" doc:"whether your existing recovery codes stay valid"`
}

func (r *RecoveryCodes) assemble(secret string) {
	if !r.Kept {
		r.Codes = strings.Fields(secret)
	}
}

// Confirm activates a factor: each login requires it from now on.
var Confirm = op.NewCommand(mfa.Ops, op.Spec[ConfirmInput, RecoveryCodes]{
	Name:    "confirm",
	Schema:  2,
	Since:   feature.Accounts,
	Summary: "Confirm a second factor with a code or the credential of a security key. The first factor returns ten recovery codes, which are shown once.",
	Route:   "POST /v1/auth/mfa/{id}/confirm",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.NotFound, fault.MFAInvalid, fault.AccountLocked, fault.AlreadyExists, fault.ValidationFailed},
	Example: ConfirmInput{ID: exampleFactor, Code: "287082"},
	Result:  RecoveryCodes{Codes: []string{"ABCD-EFGH-JKMN"}},
	Undo:    op.Reversible("mfa.remove"),
	Alone:   true,
	Needs:   []op.Service{totp, webAuthn},
	Prepare: func(env op.Env, in *ConfirmInput) (secret string, err error) {
		var f mfa.Factor
		err = env.Look(func(v *op.View) {
			in.Under = callerDigest(v.Caller.ID)
			if known := find(v, v.Caller.ID).Factors.Find(in.ID); known != nil {
				f = *known
			}
			in.Step = f.CodeStep(env, in.Code, v.Time)
		})
		if err != nil {
			return "", err
		}
		switch {
		case f.ID == "":
			// The command is rejected with not-found; the type of the factor is unknown.
		case f.Key != nil && len(in.Credential) == 0:
			return "", requiredField("credential")
		case f.Key != nil:
			in.Made = &CreatedKey{}
			in.Made.Credential, in.Made.Flaw = op.Use[mfa.CredentialVerifier](env).Register(in.Credential, f.Key.Challenge)
		case in.Code == "":
			return "", requiredField("code")
		}
		in.Code, in.Credential = "", nil
		secret, in.Recovery, err = mfa.DrawRecovery(env)
		return secret, err
	},
	Screen:   func(v *op.View, in ConfirmInput) error { return checkConfirm(v, &in) },
	Assemble: func(out *RecoveryCodes, secret string) { out.assemble(secret) },
}, func(tx *op.Tx, in ConfirmInput) (RecoveryCodes, error) {
	if err := checkConfirm(tx.View(), &in); err != nil {
		return RecoveryCodes{}, err
	}
	a := find(tx, tx.Caller.ID)
	out := RecoveryCodes{Kept: a.Factors.Required()}
	if !out.Kept {
		a.Recovery = in.Recovery
	}
	a.updateFactor(tx, in.ID, func(f *mfa.Factor) {
		f.ActiveAt, f.Step = tx.Time(), in.Step
		if in.Made != nil {
			k := *f.Key
			k.Made, k.Challenge = in.Made.Credential, ""
			f.Key, f.Step = &k, in.Made.Count
		}
	})
	a.recordFactor(tx, "update", in.ID)
	session.RecordFactor(tx)
	return out, nil
})

func checkConfirm(v *op.View, in *ConfirmInput) error {
	f := find(v, v.Caller.ID).Factors.Find(in.ID)
	if f == nil || !f.IsPending(v.Time) {
		return op.NotFound()
	}
	if f := loginStateOf(v, in.Under).locked(v.Time); f != nil {
		return f
	}
	if in.Made == nil {
		if in.Step == 0 {
			return &op.WrongSecret{Fault: wrongCode(), Under: []op.Digest{in.Under}}
		}
		return nil
	}
	if in.Made.Flaw != "" {
		return &op.WrongSecret{Fault: mfa.FlawFault(fault.MFAInvalid, in.Made.Flaw), Under: []op.Digest{in.Under}}
	}
	if _, taken := accountByKey(v, in.Made.ID); taken {
		return fault.New(fault.AlreadyExists, "the security key is already registered")
	}
	return nil
}

// requiredField returns the error for a missing field that this type of factor requires.
func requiredField(field string) *fault.Fault {
	return fault.InvalidField("/"+field, "required", "is required")
}

func wrongCode() *fault.Fault {
	return fault.New(fault.MFAInvalid, "the code is wrong or was already used")
}

// RenewInput is the input of Renew, generated by the node.
type RenewInput struct {
	Recovery []op.Digest `json:"recovery,omitempty" op:"prepared" doc:"digests of the recovery codes"`
}

// Renew replaces the recovery codes.
var Renew = op.NewCommand(mfa.Ops, op.Spec[RenewInput, RecoveryCodes]{
	Name:    "recovery",
	Since:   feature.Accounts,
	Summary: "Replace your recovery codes with ten new ones.",
	Doc:     "Requires a session in which you used a second factor within the last 30 minutes.",
	Route:   "POST /v1/auth/mfa/recovery",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.StepUpRequired, fault.PreconditionFailed},
	Result:  RecoveryCodes{Codes: []string{"ABCD-EFGH-JKMN"}},
	Undo:    op.Final(fault.Reason("codes that others may know do not come back", "the previous recovery codes may be known to others")),
	Prepare: func(env op.Env, in *RenewInput) (secret string, err error) {
		secret, in.Recovery, err = mfa.DrawRecovery(env)
		return secret, err
	},
	Assemble: func(out *RecoveryCodes, secret string) { out.assemble(secret) },
}, func(tx *op.Tx, in RenewInput) (RecoveryCodes, error) {
	a, f := requireFactor(tx)
	if f != nil {
		return RecoveryCodes{}, f
	}
	a.Recovery = in.Recovery
	a.put(tx)
	a.recordFactor(tx, "update", a.Factors[0].ID)
	return RecoveryCodes{}, nil
})

// requireFactor returns the caller's account if the session used a second factor recently.
func requireFactor(tx *op.Tx) (*account, *fault.Fault) {
	a := find(tx, tx.Caller.ID)
	if !a.Factors.Required() {
		return nil, fault.New(fault.PreconditionFailed, "you have no second factor")
	}
	return a, session.CheckRecent(tx.View(), true)
}

// RemoveInput is the input of Remove.
type RemoveInput struct {
	ID urn.ID `json:"id" op:"path,id=mfa" doc:"ID of the factor"`
}

// Remove deletes a second factor of the caller.
var Remove = op.NewCommand(mfa.Ops, op.Spec[RemoveInput, op.Nothing]{
	Name:    "remove",
	Since:   feature.Accounts,
	Summary: "Remove a second factor; your other sessions end.",
	Doc:     "Requires a session in which you used a second factor within the last 30 minutes, unless the factor was never confirmed.",
	Route:   "DELETE /v1/auth/mfa/{id}",
	Access:  op.Anyone("revoke"),
	Faults:  []fault.Code{fault.NotFound, fault.StepUpRequired},
	Example: RemoveInput{ID: exampleFactor},
	Undo:    op.Final(fault.Reason("a secret that others may know does not come back; add another", "the secret of a removed factor may be known to others; add a new factor")),
}, func(tx *op.Tx, in RemoveInput) (op.Nothing, error) {
	a := find(tx, tx.Caller.ID)
	f := a.Factors.Find(in.ID)
	if f == nil {
		return op.Nothing{}, op.NotFound()
	}
	if f.ActiveAt != 0 {
		if f := session.CheckRecent(tx.View(), true); f != nil {
			return op.Nothing{}, f
		}
		session.End(tx, tx.Caller.ID, tx.Caller.Credential, session.ByFactor)
	}
	a.removeFactor(tx, in.ID)
	return op.Nothing{}, nil
})

// RemoveOfInput is the input of RemoveOf.
type RemoveOfInput struct {
	ID urn.ID `json:"id" op:"path,id=principal" doc:"ID of the user"`
}

// RemoveOf deletes all second factors of a user who lost them together with the recovery codes,
// or whose account got a factor from an attacker.
var RemoveOf = op.NewCommand(mfa.Ops, op.Spec[RemoveOfInput, op.Nothing]{
	Name:    "remove_of",
	Since:   feature.RequiredFactors,
	Summary: "Remove all second factors of a user; the user's sessions end.",
	Doc:     "For users who lost their second factor. Verify the user's identity first: afterwards, the password is enough to log in. Succeeds if the user has no second factor.",
	Route:   "DELETE /v1/admin/users/{id}/mfa",
	Access:  op.Holding("revoke", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: RemoveOfInput{ID: sample.User},
	Undo:    op.Final(fault.Reason("a secret that others may know does not come back; the user adds another", "the secret of a removed factor may be known to others; the user must add a new factor")),
	Frozen:  op.ByOperator,
}, func(tx *op.Tx, in RemoveOfInput) (op.Nothing, error) {
	if _, ok := identity.Find(tx, in.ID); !ok {
		return op.Nothing{}, op.NotFound()
	}
	if a := find(tx, in.ID); len(a.Factors) > 0 {
		session.End(tx, in.ID, "", session.ByFactor)
		for _, f := range a.Factors {
			a.removeFactor(tx, f.ID)
		}
	}
	return op.Nothing{}, nil
})
