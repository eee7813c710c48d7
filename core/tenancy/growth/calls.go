package growth

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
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

// CheckCall returns a fault if a principal has used up the budget for a call. Operations that revoke or remove something pass.
func CheckCall(v state.View, now state.Time, principal urn.ID, o *op.Operation) *fault.Fault {
	switch {
	case o.Relief || !SelfRegistered(v, principal):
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
