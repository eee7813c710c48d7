package growth

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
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
	r.ChargeAccount(tx, Account{Owner: principal}, units)
}

// ChargeAccount is Charge for work that a public credential can cause.
func (r *Rate) ChargeAccount(tx *state.Tx, a Account, units int) {
	if SelfRegistered(tx, a.Owner) {
		r.spend(tx, a, int64(units))
	}
}

// recovery lists the operations with which a user regains an account whose budget a thief has used up.
var recovery = []string{"auth.login", "auth.me", "auth.change_password", "mfa.verify", "key.mine", "session.list", "session.refresh"}

// ChargeRefresh charges a refresh to the user of the session, since it has no caller. The reuse of a token always ends the session.
func ChargeRefresh(tx *op.Tx, in session.RefreshInput) error {
	records := tx.Records()
	s, ok := records[len(records)-1].After.(*session.Session)
	if !ok {
		return nil
	}
	reused := s.Secrets != in.Next
	if in.Grace != nil { // a repetition then has the tokens of the first refresh
		reused = s.RevokedAt != 0
	}
	if reused {
		return nil
	}
	user := identity.UserOf(tx, s.PrincipalID)
	if f := CheckOverdraft(tx, tx.Time(), Account{Owner: user}); f != nil {
		return f
	}
	Writes.Charge(tx.Tx, user, 2*EntryBytes)
	return nil
}

// CheckCall returns a fault if an account has used up the budget for a call. Operations that revoke or remove something pass,
// except with a public credential, which cannot run them.
func CheckCall(v state.View, now state.Time, a Account, o *op.Operation) *fault.Fault {
	exempt := o.Relief || slices.Contains(recovery, o.Name)
	switch {
	case !SelfRegistered(v, a.Owner):
		return nil
	case exempt && (a.Public == "" || !feature.PublicBudgets.Enabled(v)):
		if isRationed(v, o) {
			return checkRation(v, now, a)
		}
		return nil
	case o.Kind == op.KindCommand:
		return Writes.Check(v, now, a)
	}
	return Reads.Check(v, now, a)
}

// CheckOverdraft returns a fault if an account has written twice as much at once as it may. It is for the commands that pass
// CheckCall without revoking or removing anything, since their denials and their stored results also take space.
func CheckOverdraft(v state.View, now state.Time, a Account) *fault.Fault {
	if SelfRegistered(v, a.Owner) && Writes.Until(v, now, a) > now+burst {
		return Writes.Check(v, now, a)
	}
	return nil
}

// IsOverdrawn reports whether CheckOverdraft refuses the caller of a command, whose Relief commands may then store no more than
// their effect needs. It is false below feature.ReliefLimits.
func IsOverdrawn(tx *op.Tx) bool {
	return feature.ReliefLimits.Enabled(tx) && CheckOverdraft(tx, tx.Time(), AccountOf(&tx.Caller)) != nil
}

// ChargeAnonymous charges an audit entry that a call without a credential leaves in an organization, or returns the fault of a
// used-up budget. Only denials of op.FlagKeys share this budget, so such calls cannot stop the organization's work.
func ChargeAnonymous(tx *op.Tx, org urn.ID) *fault.Fault {
	a := Account{Owner: org, Public: op.FlagKeys}
	if !feature.PublicBudgets.Enabled(tx) || !SelfRegistered(tx, Creator(tx, org)) {
		return nil
	}
	if f := Writes.Check(tx, tx.Time(), a); f != nil {
		return f
	}
	Writes.Spend(tx, a, 2*EntryBytes)
	return nil
}
