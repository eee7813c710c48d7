package mail

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Enable lets a copy send e-mail. The mail server is a setting of the nodes, so the state cannot show that it was changed.
var Enable = op.NewCommand(Ops, op.Spec[op.Nothing, op.Nothing]{
	Name:    "enable",
	Since:   feature.Outbox,
	Summary: "Let a copy of a cluster send e-mail.",
	Doc: "A copy has the addresses of the users of its original, so first start all nodes with a mail server for tests. " +
		"Messages that were pending in the original are never sent.",
	Route:   "POST /v1/admin/mail/enable",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Undo:    op.Final(fault.Reason("mail-enabled", "e-mail may have been sent; start the nodes without a mail server to stop it")),
	Prepare: func(env op.Env, _ *op.Nothing) (string, error) { return "", op.Inspect(env, requireCopy) },
}, func(tx *op.Tx, _ op.Nothing) (op.Nothing, error) {
	system.EnableMail(tx)
	return op.Nothing{}, nil
})

// requireCopy keeps Enable out of the logs of other clusters, where it would stop nodes of earlier releases. So it also denies it there.
func requireCopy(v *op.View) error {
	if system.CopyID(v) != "" {
		return nil
	}
	all := Ops.Operations() // Enable cannot refer to itself
	enable := all[slices.IndexFunc(all, func(o *op.Operation) bool { return o.Name == "mail.enable" })]
	if f := op.Authorize(enable, *v, op.Nothing{}).Fault(op.None); f != nil {
		return f
	}
	return fault.New(fault.PreconditionFailed, "this cluster is not a copy; it sends e-mail if its nodes have --mail-server")
}

var _ = op.Declare(Ops, system.Inheritable{
	Kind: "mail", Remedy: "set another --mail-server, then: weir mail enable",
	Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
		if after == "" {
			add(outbox.Mail, system.MailOff(v))
		}
	},
})
