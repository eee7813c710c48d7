package account

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
)

// CreateInput describes a new user.
type CreateInput struct {
	DisplayName  *string      `json:"display_name,omitempty" op:"min=1,max=255" doc:"display name; none if absent or null"`
	Email        string       `json:"email,omitempty" op:"personal,min=3,schema=2,since=12" doc:"e-mail address with which the user logs in; it counts as verified"`
	Password     string       `json:"password,omitempty" op:"secret,min=1,schema=2,since=12" doc:"the user's password; it must comply with the password policy, and requires email"`
	PasswordHash string       `json:"password_hash,omitempty" op:"secret,min=1,schema=2,since=12" doc:"in place of password, its hash from another system: bcrypt, Argon2, scrypt or PBKDF2, in the form of PHC or Django"`
	Credentials  *Credentials `json:"credentials,omitempty" op:"prepared,schema=2,since=12" doc:"the address and the hash of the password, sealed"`
}

// Create creates a user. Without an address, it needs a host that acts for it, or an API key.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, User]{
	Name:    "create",
	Schema:  2,
	Summary: "Create a user, optionally with an e-mail address and a password.",
	Doc: "The address counts as verified, and no e-mail is sent. If another user has it, the error names that user in user_id. " +
		"The first login replaces password_hash by a hash of Weir.",
	Route:     "POST /v1/users",
	Status:    201,
	Access:    op.Holding("create", op.ActAsHost, op.Administer),
	Faults:    []fault.Code{fault.IdentifierInUse, fault.PasswordPolicy},
	Example:   CreateInput{DisplayName: &exampleName},
	Result:    Example,
	Undo:      op.Reversible("archive the principal with principal.archive"),
	Normalize: (*CreateInput).check,
	Needs:     []op.Service{op.ServiceOf[Passwords]()},
	Prepare: func(env op.Env, in *CreateInput) (secret string, err error) {
		if in.Email != "" {
			in.Credentials, err = prepareCredentials(env, in)
		}
		in.Email, in.Password, in.PasswordHash = "", "", ""
		return "", err
	},
}, func(tx *op.Tx, in CreateInput) (User, error) {
	p := identity.Principal{Kind: identity.KindUser, DisplayName: optional.Or(in.DisplayName, "")}
	made, f := identity.Add(tx, p)
	if f == nil && in.Credentials != nil {
		f = in.Credentials.giveTo(tx, made.ID)
	}
	if f != nil {
		return User{}, f
	}
	return Show(made), nil
})

// check returns a fault for an invalid address, and for members that do not fit together.
func (in *CreateInput) check() *fault.Fault {
	switch {
	case in.Password != "" && in.PasswordHash != "":
		return fault.InvalidAs("/password_hash", "not-allowed", "cannot be combined with password; omit one of them")
	case in.Email == "" && (in.Password != "" || in.PasswordHash != ""):
		return fault.InvalidField("/email", "required", "is required with a password, since the user logs in with it")
	}
	if f := identifier.CheckAddress(in.Email); f != nil {
		return f
	}
	return identifier.CheckVisible("email", strings.TrimSpace(in.Email))
}
