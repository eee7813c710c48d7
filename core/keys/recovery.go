package keys

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// recoverable reports whether the keyring file of a member has a wrapper that opens it, or a recovery recipient.
func recoverable(v state.View, members []string) bool {
	return slices.ContainsFunc(members, func(server string) bool {
		c := CopyOf(v, server)
		return c.Recovery || slices.ContainsFunc(c.Wrappers, func(w Wrapper) bool { return !w.Outdated })
	})
}

// RequireRecovery returns a fault unless the keyring has a wrapper or a recovery recipient.
func RequireRecovery(tx *op.Tx) error {
	_, err := tx.Ask(op.Subject{}.Question("keyring"), func(r *op.Rehearsal) ([]byte, error) { // apply does not know the members
		if recoverable(r.View, op.UseIn[Service](r.View).Members()) {
			return nil, nil
		}
		return nil, op.Refusal{Fault: fault.New(fault.PreconditionFailed, "sealed content is lost with the keyring, which has no wrapper and no recovery recipient; "+
			"start the nodes with --keyring-wrap and --keyring-recovery, or copy the file keyring to a safe place and set keyring_copied")}
	})
	return err
}

// Unrecoverable reports whether the content of objects depends on a copy of the keyring that the operator keeps.
func Unrecoverable(v state.View, members []string) bool {
	return system.LimitsOf(v).SealContent && !recoverable(v, members)
}

// NoRecovery is the warning for Unrecoverable.
const NoRecovery = "content is sealed, and the keyring has no wrapper and no recovery recipient; " +
	"backups cannot be read without a copy of the file keyring, so renew yours after each rotation"
