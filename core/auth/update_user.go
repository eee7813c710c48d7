package auth

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	users "github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// UpdateUserInput selects a user and contains its changes. Absent fields stay unchanged.
type UpdateUserInput struct {
	ID       urn.ID         `json:"id" op:"path,id=usr" doc:"the user"`
	Email    *string        `json:"email,omitempty" op:"personal,min=3" doc:"the new e-mail address; it counts as verified"`
	Password *string        `json:"password,omitempty" op:"secret,min=1" doc:"the new password; it must comply with the password policy"`
	Named    *op.Identifier `json:"named,omitempty" op:"prepared" doc:"the address, sealed, and its digests"`
	Hash     string         `json:"hash,omitempty" op:"prepared" doc:"hash of the password, sealed"`
}

// UpdateUser sets the address or the password of a user. Either lets the caller log in as that user.
var UpdateUser = op.NewCommand(users.Ops, op.Spec[UpdateUserInput, users.User]{
	Name:    "update",
	Since:   feature.AccountChanges,
	Summary: "Set the e-mail address or the password of a user.",
	Doc: "For hosts and cluster administrators whose permission does not expire, with a credential that has no permission scopes. The user " +
		"must have no cluster permission that you lack. A password ends the user's sessions, API keys, agents and mailed tokens; second factors " +
		"stay. The previous address gets a notice, and the user sees the audit entries.",
	Route:  "PATCH /v1/users/{id}",
	Access: op.On(op.Holding("update", op.ActAsHost, op.Administer), func(in UpdateUserInput) op.Target { return op.Principal(in.ID) }),
	Faults: []fault.Code{
		fault.NotFound, fault.PrincipalInactive, fault.IdentifierInUse, fault.PasswordPolicy, fault.ValidationFailed, fault.InsufficientScope,
		fault.PreconditionFailed, fault.LimitExceeded,
	},
	Example:   UpdateUserInput{ID: sample.User, Email: new("alice@example.org")},
	Result:    users.Example,
	Undo:      op.Final(fault.Reason("user-updated", "the previous address and password may be known to others; set new ones")),
	Alone:     true,
	Normalize: (*UpdateUserInput).check,
	Needs:     []op.Service{passwords},
	Prepare:   func(env op.Env, in *UpdateUserInput) (string, error) { return "", in.prepare(env) },
}, func(tx *op.Tx, in UpdateUserInput) (users.User, error) {
	user, err := manageableUser(tx.View(), in.ID)
	if err != nil {
		return users.User{}, err
	}
	if err := checkOwnCredential(tx, in.ID); err != nil {
		return users.User{}, err
	}
	op.EndProbe(tx)
	if in.Named == nil && in.Hash == "" {
		return users.User{}, fault.New(fault.PreconditionFailed, "permissions have changed during the call; repeat it")
	}
	return users.Show(user), in.apply(tx)
})

func (in *UpdateUserInput) check() *fault.Fault {
	switch {
	case in.Email == nil && in.Password == nil:
		return fault.InvalidInput("/email", "required", "set email, password or both")
	case in.Email == nil:
		return nil
	}
	if f := identifier.CheckAddress(*in.Email); f != nil {
		return f
	}
	return identifier.CheckVisible("email", *in.Email)
}

// prepare seals the address and hashes the password. It only removes them for a caller that must not update the user, whose
// denial the log records: hashing is expensive, and the password policy would reveal the user's address.
func (in *UpdateUserInput) prepare(env op.Env) error {
	email, password := in.Email, in.Password
	in.Email, in.Password = nil, nil
	var address string
	allowed := false
	err := op.Inspect(env, func(v *op.View) error {
		_, denied := manageableUser(v, in.ID)
		allowed = denied == nil && op.Permitted(v, "user.update", *in)
		if !allowed {
			return nil
		}
		current, _ := identifier.First(v, in.ID)
		address, _ = env.Unseal(current.Sealed) // if it fails, the other password rules still apply
		if email == nil {
			return nil
		}
		former := address
		address = strings.TrimSpace(*email)
		named, err := identifierOf(v, env, address)
		if address == former {
			named.Sealed = current.Sealed // apply can compare only ciphertexts
		}
		in.Named = &named
		return err
	})
	if err != nil || !allowed || password == nil {
		return err
	}
	hash, err := hashNewPassword(env, *password, address)
	if err != nil {
		return err
	}
	in.Hash, err = sealHash(env, hash)
	return err
}

func (in *UpdateUserInput) apply(tx *op.Tx) error {
	current, _ := identifier.First(tx, in.ID)
	setsAddress := in.Named != nil && (in.Named.Sealed != current.Sealed || !identifier.IsVerified(tx, current))
	if !setsAddress && in.Hash == "" {
		return nil
	}
	notify(tx, in.ID, mail.AccountChanged)
	a := find(tx, in.ID)
	if setsAddress {
		if f := a.setAddress(tx, *in.Named); f != nil {
			return f
		}
	}
	if in.Hash != "" {
		a.resetPassword(tx, in.Hash, true)
	}
	return nil
}

// manageableUser returns a user if the caller gains no cluster permission, and no more time with one, by logging in as that user.
func manageableUser(v *op.View, id urn.ID) (*identity.Principal, error) {
	c := &v.Caller
	switch {
	case !c.HoldsPermanently(op.Administer) && !c.HoldsPermanently(op.ActAsHost):
		return nil, updateDenied(id, fault.New(fault.PermissionDenied, "your own permission is temporary; ask an administrator with a permanent one"))
	case len(c.Scopes) > 0:
		return nil, updateDenied(id, fault.New(fault.InsufficientScope, "a password has no permission scopes, so a key with some cannot set one or an address; use another key"))
	case c.Host != "":
		return nil, updateDenied(id, fault.New(fault.PermissionDenied, "a host cannot use the permissions of a user for this; omit the header X-Act-As"))
	}
	user, ok := identity.Find(v, id)
	if !ok || user.Kind != identity.KindUser {
		return nil, op.NotFound()
	}
	if user.Lifecycle == identity.Archived {
		return nil, fault.New(fault.PrincipalInactive, "the user is archived and can no longer be changed")
	}
	missing := slices.DeleteFunc(slices.Clone(user.PermissionsAt(v, v.Time)), func(p op.Permission) bool {
		return c.HoldsPermanently(p) || c.HoldsPermanently(op.Administer) && !slices.Contains(beyondAdministrators, p)
	})
	if len(missing) > 0 {
		f := fault.New(fault.PermissionDenied, "the user has permissions that you lack or have only temporarily; ask an administrator who has them")
		return nil, updateDenied(id, f.With("missing_permissions", slicesx.Strings(missing)))
	}
	return user, nil
}

// beyondAdministrators are the permissions that op.Administer does not include.
var beyondAdministrators = []op.Permission{
	op.ReadAudit, op.ActAsHost, op.WriteTuples, op.WorkJobs, op.ReadData, op.WriteData,
}

// checkOwnCredential returns an error if a password would outlast a restriction of the caller's key.
func checkOwnCredential(tx *op.Tx, user urn.ID) error {
	r := apikey.RestrictionsOf(tx)
	switch {
	case r.HostID != "":
		return updateDenied(user, fault.New(fault.PermissionDenied, "a host received this key on behalf of its user; use another key, or log in"))
	case r.ExpiresAt != 0 && user == tx.Caller.ID:
		return updateDenied(user, fault.New(fault.PermissionDenied, "a key that expires cannot change its own user; use another key, or log in"))
	}
	return apikey.RefuseLeased(tx, "update", op.Principal(user))
}

func updateDenied(user urn.ID, f *fault.Fault) error {
	return &op.AccessDenied{Fault: f, Action: "update", Target: op.Principal(user), Decision: op.Decision{Visible: true}}
}
