package mail

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Enable lets a copy send e-mail. The mail server is a setting of the nodes, so the state cannot show that it was changed.
var Enable = declareEnable()

func declareEnable() (enable op.Command[op.Nothing, op.Nothing]) {
	enable = op.NewCommand(Ops, op.Spec[op.Nothing, op.Nothing]{
		Name:    "enable",
		Since:   outbox.Since,
		Summary: "Let a copy of a cluster send e-mail.",
		Doc: "A copy has the addresses of the users of its original, so first start all nodes with a mail server for tests. " +
			"Messages that were pending in the original are never sent.",
		Route:  "POST /v1/admin/mail/enable",
		Access: op.Holding("update", op.Administer),
		Faults: []fault.Code{fault.PreconditionFailed},
		Undo:   op.Final(fault.Reason("mail-enabled", "e-mail may have been sent; start the nodes without a mail server to stop it")),
		// Only the log of a copy may contain this command: it would stop nodes of earlier releases in other clusters.
		Prepare: func(env op.Env, _ *op.Nothing) (string, error) {
			return "", op.Inspect(env, func(v *op.View) error {
				if system.CopyID(v) != "" {
					return nil
				}
				if f := op.Authorize(enable.Operation, *v, op.Nothing{}).Fault(op.None); f != nil {
					return f
				}
				return fault.New(fault.PreconditionFailed, "this cluster is not a copy; it sends e-mail if its nodes have --mail-server")
			})
		},
	}, func(tx *op.Tx, _ op.Nothing) (op.Nothing, error) {
		system.EnableMail(tx)
		return op.Nothing{}, nil
	})
	return enable
}

var _ = system.NewInheritable(system.Inheritable{
	Kind: "mail", Remedy: "set another --mail-server, then: weir mail enable",
	Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
		if after == "" {
			add(outbox.Mail, system.MailOff(v))
		}
	},
})
