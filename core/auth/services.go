package auth

import (
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/op"
)

// Passwords hashes and checks passwords, which deliberately takes time and memory. It is a service of the node.
type Passwords interface {
	// Judge rejects a password that is easy to guess, also from the identifier of its owner.
	Judge(password, identifier string) *fault.Fault
	// Hash returns the hash to store.
	Hash(ctx context.Context, password string) (string, error)
	// Matches reports whether a password has a hash, and whether it should be hashed again
	// with the present algorithm and cost. An empty hash matches nothing and takes as long.
	Matches(ctx context.Context, hash, password string) (ok, outdated bool, err error)
}

// GuessLimit limits the guessing of passwords. It is a service of the node.
type GuessLimit interface {
	// Guess slows down a network that sends many wrong passwords, and then rejects its logins.
	Guess(ctx context.Context, address string) error
	// AwaitTurn returns when the earlier attempts under a digest are counted, or one of them has succeeded.
	AwaitTurn(ctx context.Context, under op.Digest) error
}

// Registration configures how users register at a node.
type Registration struct {
	// Mode is one of the constants below.
	Mode string
	// Shown includes mailed tokens in answers, for tests.
	Shown bool
}

// Registration modes: open to everyone, with an invitation only, or closed.
const (
	RegistrationOpen   = "open"
	RegistrationInvite = "invite"
	RegistrationClosed = "closed"
)

// Services of the node that operations of this package need.
var (
	passwords    = op.ServiceOf[Passwords]()
	guessLimit   = op.ServiceOf[GuessLimit]()
	registration = op.ServiceOf[Registration]()
	totp         = op.ServiceOf[mfa.CodeVerifier]()
	webAuthn     = op.ServiceOf[mfa.CredentialVerifier]()
)
