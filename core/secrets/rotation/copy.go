package rotation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// inherited reports whether the cluster is a copy and the rotation comes from its original, whose external system it would change.
func inherited(v state.View, s *secrets.Row) bool {
	return settingsOf(s).Queue != "" && system.Inherited(v, s.RotationIn)
}

func inheritedFault() *fault.Fault {
	return fault.New(fault.PreconditionFailed, "this cluster is a copy, and the rotation comes from its original; set rotation again with secret.update")
}

var _ = op.Declare(secrets.Ops, system.Inheritable{
	Kind: "rotation", Prefix: secrets.Prefix, Remedy: "as its manager: weir secret update ID --rotation JSON",
	Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
		rows.After(v, after)(func(r *row) bool {
			s, _ := secrets.Find(v, r.SecretID)
			return add(s.ID, !s.Archived && inherited(v, s))
		})
	},
})
