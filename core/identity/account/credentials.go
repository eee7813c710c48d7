package account

import (
	"context"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Passwords checks and hashes the passwords of new users. It is a service of the node.
type Passwords interface {
	// Judge and Hash are as in auth.Passwords.
	Judge(password, identifier string) *fault.Fault
	Hash(ctx context.Context, password string) (string, error)
	// CheckHash returns the reason why a login could not check a password against a hash. The reason contains no secret part of it.
	CheckHash(hash string) error
}

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// SetUpLogin ends the tokens and the lock that the address of a new user has from before, and sets the password unless hash is empty.
	SetUpLogin func(tx *op.Tx, user urn.ID, address op.Identifier, hash op.Sealed)
}

// Credentials are the address and the password of a new user, as the log stores them.
type Credentials struct {
	// Address is nil if the receiving node found that the caller may not create users.
	Address *op.Identifier `json:"address,omitempty" doc:"the address, sealed, and its digests"`
	Hash    op.Sealed      `json:"hash,omitempty" doc:"the hash of the password, sealed"`
}

// prepareCredentials seals the address and the hash. Hashing is expensive, so a caller without the permission gets empty
// credentials. Its call still goes to the log, which records the denial.
func prepareCredentials(env op.Env, in *CreateInput) (*Credentials, error) {
	var c Credentials
	address := strings.TrimSpace(in.Email)
	err := op.Inspect(env, func(v *op.View) error {
		if !op.Permitted(v, "user.create", *in) {
			return nil
		}
		id, err := identifier.Resolve(v, env, address)
		c.Address = &id
		return err
	})
	if err != nil || c.Address == nil {
		return &c, err
	}
	hash, err := hashOf(env, in, address)
	if err != nil || hash == "" {
		return &c, err
	}
	c.Hash, err = env.Seal(hash)
	return &c, err
}

// hashOf returns the hash to store for a new user; empty if the user has no password.
func hashOf(env op.Env, in *CreateInput, address string) (string, error) {
	passwords := op.Use[Passwords](env)
	switch {
	case in.PasswordHash != "":
		hash := strings.TrimSpace(in.PasswordHash)
		if err := passwords.CheckHash(hash); err != nil {
			return "", fault.InvalidAs("/password_hash", string(fault.InvalidFormat), err.Error())
		}
		return hash, nil
	case in.Password != "":
		if f := passwords.Judge(in.Password, address); f != nil {
			return "", f
		}
		return passwords.Hash(env.Context(), in.Password)
	}
	return "", nil
}

// giveTo gives a new user the address and the password. An address that another user has not verified passes to the new one, as it
// does in a registration.
func (c *Credentials) giveTo(tx *op.Tx, user urn.ID) *fault.Fault {
	if c.Address == nil {
		return fault.New(fault.PermissionDenied, "you did not have the permission to create users when the call began; repeat it")
	}
	if identifier.IsVerified(tx, *c.Address) {
		holder, _ := identifier.Holder(tx, *c.Address)
		return fault.New(fault.IdentifierInUse, "another user has this e-mail address; use that user, or another address").
			With("user_id", string(holder))
	}
	if f := identifier.Bind(tx, user, *c.Address); f != nil {
		return f
	}
	state.Wired[Wiring](tx).SetUpLogin(tx, user, *c.Address, c.Hash)
	return nil
}
