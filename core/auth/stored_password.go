package auth

import (
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
)

// storedPassword has the data that the password of an identifier is checked against.
type storedPassword struct {
	// locked reports that failed attempts have locked the login. All other fields are then empty.
	locked bool
	// hash and proof are empty if there is no account. check returns proof if the password matches hash.
	hash  string
	proof Proof
	// pending is the registration of the identifier that waits for verification, or nil.
	pending *pendingRegistration
}

// awaitStoredPassword waits for the earlier attempts that are counted under a digest, and then reads the password of an identifier.
// A burst of guesses thus meets the lock that its first ones have caused. Call it only for a caller that op.Permitted admits: the
// attempts of other callers are not counted, so they could guess without a limit. Their calls go to the log, which records the denial.
func awaitStoredPassword(env op.Env, id op.Identifier, under op.Digest) (s storedPassword, err error) {
	if err := op.Use[GuessLimit](env).AwaitTurn(env.Context(), under); err != nil {
		return s, err
	}
	err = env.Look(func(v *op.View) {
		s.locked = loginStateOf(v, under).locked(v.Time) != nil
		if s.locked {
			return
		}
		s.pending = loginStateOf(v, id.Login).pending(v.Time)
		if holder, ok := identifier.Holder(v, id); ok {
			a := find(v, holder)
			s.hash, s.proof = a.Password, Proof{PrincipalID: holder, Version: a.Version}
		}
	})
	return s, err
}

// check compares a password with the hash. It returns nil if they do not match, or if the login is locked.
func (s storedPassword) check(env op.Env, password string) (*Proof, error) {
	if s.locked {
		return nil, nil
	}
	hash, sealed := openHash(env, s.hash)
	ok, outdated, err := op.Use[Passwords](env).Matches(env.Context(), hash, password)
	if err != nil || !ok {
		return nil, err
	}
	proof := s.proof
	if !outdated || proof.PrincipalID == "" {
		return &proof, nil
	}
	proof.Stronger, err = op.Use[Passwords](env).Hash(env.Context(), password)
	if err == nil && sealed {
		proof.Stronger, err = sealHash(env, proof.Stronger)
	}
	if err != nil {
		return nil, err
	}
	return &proof, nil
}
