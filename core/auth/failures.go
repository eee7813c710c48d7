package auth

import (
	"crypto/sha256"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// locked returns an error while the login is locked, even if the secret is correct.
func (x *loginState) locked(t state.Time) *fault.Fault {
	until := x.Misses.Until()
	if t >= until {
		return nil
	}
	return fault.New(fault.AccountLocked, "too many failed attempts; try again later").
		With("retry_after", int64((until-t+state.Second-1)/state.Second))
}

// callerDigest is the digest under which failures of an authenticated user are counted, so that
// anonymous callers cannot keep the user from changing the password.
func callerDigest(principal urn.ID) op.Digest { return sha256.Sum256([]byte("inside " + principal)) }

// Miss is a number of failed attempts under one digest.
type Miss struct {
	Under op.Digest `json:"under" doc:"digest of the identifier, device or user"`
	Count uint64    `json:"count" op:"min=1" doc:"number of failed attempts"`
}

// MissInput holds the failed attempts that a node collected.
type MissInput struct {
	Misses []Miss `json:"misses" op:"required,min=1,max=512" doc:"failed attempts; each digest occurs once"`
}

// CountMisses adds failed attempts to the replicated state, so that all nodes lock the login.
var CountMisses = op.NewCommand(Ops, op.Spec[MissInput, op.Nothing]{
	Name:    "count_misses",
	Since:   feature.Accounts,
	Summary: "Count failed login attempts.",
	Access:  op.Internal("login"),
	Example: MissInput{Misses: []Miss{{Count: 1}}},
	Undo:    op.Final(fault.Reason("they were wrong", "failed attempts remain counted")),
}, func(tx *op.Tx, in MissInput) (op.Nothing, error) {
	total := uint64(0)
	for _, m := range in.Misses {
		x := loginStateOf(tx, m.Under)
		x.Misses.Add(m.Count, tx.Time())
		x.save(tx)
		total += m.Count
	}
	tx.Record(op.Record{
		Action: "login", Entity: "operation", TargetID: "auth.login", Denied: true,
		Metadata: []fault.Member{{Name: "count", Value: total}},
	})
	return op.Nothing{}, nil
})
