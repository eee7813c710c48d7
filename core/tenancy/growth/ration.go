package growth

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

const (
	// Ration is the number of commands with op.Rationed that an account can run in a minute while its budget of writes is used up.
	Ration = 5
)

// rations counts these commands. In its rows, Used is the count of the minute that ends at RepaidAt.
var rations = metric{name: "rationed_commands"}

// checkRation returns a fault if an account has used up both its budget of writes and the ration of this minute.
func checkRation(v state.View, now state.Time, a Account) *fault.Fault {
	u := rations.usageOf(v, a.payer(v, now))
	if u.Used < Ration || u.RepaidAt <= now || Writes.Until(v, now, a) == 0 {
		return nil
	}
	wait := int64((u.RepaidAt - now + state.Second - 1) / state.Second)
	return fault.New(fault.RateLimited, "the budget of writes is used up, so this operation is limited to %d calls a minute; try again in %d s", Ration, wait).
		With("policy", Writes.setting(false)).With("limit", int64(Ration)).With("retry_after", wait)
}

// isRationed reports whether the calls of an operation count against the ration.
func isRationed(v state.View, o *op.Operation) bool {
	return o.Rationed && feature.ReliefLimits.Enabled(v)
}

// AdmitCommand is CheckCall for an operation that is being applied. It also counts the operation against the ration.
func AdmitCommand(tx *op.Tx, o *op.Operation) *fault.Fault {
	a, now := AccountOf(&tx.Caller), tx.Time()
	if f := CheckCall(tx, now, a, o); f != nil {
		return f
	}
	if isRationed(tx, o) && Writes.Until(tx, now, a) != 0 {
		u := rations.usageOf(tx, a.payer(tx, now))
		if u.RepaidAt <= now {
			u.Used, u.RepaidAt = 0, now+state.Minute
		}
		u.Used++
		table.Put(tx.Tx, u)
	}
	return nil
}
