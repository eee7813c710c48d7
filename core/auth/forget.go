package auth

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// visitorDeadline is the kind of deadline that deletes a loginState.
const visitorDeadline = "visitor"

func (x *loginState) id() string { return hex.EncodeToString(x.Under[:]) }

var _ = op.NewDeadline(Ops, op.Deadline{Kind: visitorDeadline, Handle: func(tx *op.Tx, id string) error {
	under, err := hex.DecodeString(id)
	if err == nil {
		loginStateOf(tx, op.Digest(under)).save(tx)
	}
	return err
}})

// LastExpiry returns the time at which all records without a deadline have expired; 0 if there are none. They were written
// below the feature level of deadlines.
func LastExpiry(v state.View) (at state.Time) {
	for x := range loginStates.Under(v) {
		if x.expiresAt() > at && !deadline.IsSet(v, visitorDeadline, x.id()) {
			at = x.expiresAt()
		}
	}
	return at
}

// Limits of one call of FindExpired.
const (
	maxExpired = 100
	maxScanned = 1000
)

// FindExpired returns the digests of records that are no longer needed, starting after a given
// one. It also returns the digest to continue after, nil at the end.
func FindExpired(v state.View, at state.Time, after *op.Digest) (found []op.Digest, next *op.Digest) {
	r := state.Range{Prefix: state.Key(key.Visitor)}
	if after != nil {
		r.After = loginStateKey(*after)
	}
	seen := 0
	for x := range loginStates.Scan(v, r) {
		if x.expired(at) {
			found = append(found, x.Under)
		}
		seen++
		if seen == maxScanned || len(found) == maxExpired {
			return found, &x.Under
		}
	}
	return found, nil
}

// ForgetInput is the input of Forget.
type ForgetInput struct {
	Under []op.Digest `json:"under" op:"required,max=100" doc:"digests of the records"`
}

// Forget deletes records that are no longer needed at the time of the command.
var Forget = op.NewCommand(Ops, op.Spec[ForgetInput, op.Nothing]{
	Name:    "forget",
	Since:   feature.Accounts,
	Summary: "Delete expired registrations and failed login attempts.",
	Access:  op.Internal("expire"),
	Example: ForgetInput{Under: []op.Digest{{}}},
	Undo:    op.Final(fault.Reason("nothing of it mattered", "it only deletes expired records")),
}, func(tx *op.Tx, in ForgetInput) (op.Nothing, error) {
	state.Charge(tx, len(in.Under)*state.RecordWork)
	for _, under := range in.Under {
		if x := loginStateOf(tx, under); x.expired(tx.Time()) {
			x.save(tx)
		}
	}
	return op.Nothing{}, nil
})
