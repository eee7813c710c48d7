package growth

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// The estimated sizes of an audit entry with its index, and of an ID in a list of reads.
const (
	EntryBytes = 1024
	IDBytes    = 64
)

// Charge is Spend for a rate that limits only self-registered principals. It writes nothing for other ones.
func (r *Rate) Charge(tx *state.Tx, principal urn.ID, units int) {
	if SelfRegistered(tx, principal) {
		r.spend(tx, Account{Owner: principal}, int64(units))
	}
}

// recovery lists the operations with which a user regains an account whose budget a thief has used up.
var recovery = []string{"auth.login", "auth.me", "auth.change_password", "mfa.verify", "key.mine", "session.list", "session.refresh"}

// A refresh has no caller, so it is charged to the user of the session. The reuse of a token always ends the session.
var _ = op.NewGuard(system.Ops, session.Refresh, func(tx *op.Tx, in session.RefreshInput) error {
	records := tx.Records()
	s, ok := records[len(records)-1].After.(*session.Session)
	if !ok || s.Secrets != in.Next {
		return nil
	}
	user := identity.UserOf(tx, s.PrincipalID)
	if f := CheckOverdraft(tx, tx.Time(), user); f != nil {
		return f
	}
	Writes.Charge(tx.Tx, user, 2*EntryBytes)
	return nil
})

// CheckCall returns a fault if a principal has used up the budget for a call. Operations that revoke or remove something pass.
func CheckCall(v state.View, now state.Time, principal urn.ID, o *op.Operation) *fault.Fault {
	switch {
	case o.Relief || slices.Contains(recovery, o.Name) || !SelfRegistered(v, principal):
		return nil
	case o.Kind == op.KindCommand:
		return Writes.Check(v, now, Account{Owner: principal})
	}
	return Reads.Check(v, now, Account{Owner: principal})
}

// CheckOverdraft returns a fault if a principal has written twice as much at once as it may. It is for the commands that pass
// CheckCall without revoking or removing anything, since their denials and their stored results also take space.
func CheckOverdraft(v state.View, now state.Time, principal urn.ID) *fault.Fault {
	if a := (Account{Owner: principal}); SelfRegistered(v, principal) && Writes.Until(v, now, a) > now+burst {
		return Writes.Check(v, now, a)
	}
	return nil
}
