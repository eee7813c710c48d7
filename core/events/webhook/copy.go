package webhook

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Inherited reports whether the cluster is a copy and the URL comes from its original. Nothing is sent to it then.
func (e *Endpoint) Inherited(v state.View) bool { return system.Inherited(v, e.ConfiguredIn) }

func (e *Endpoint) checkConfigured(v state.View) error {
	if e.Inherited(v) {
		return fault.New(fault.PreconditionFailed, "this cluster is a copy, and the URL of the webhook comes from its original; set url with webhook.update")
	}
	return nil
}

// findSending is findOwned for operations that cause requests.
func findSending(tx *op.Tx, action string, id urn.ID) (*Endpoint, error) {
	e, err := findOwned(tx, action, id)
	if err == nil {
		err = e.checkConfigured(tx)
	}
	return e, err
}

var _ = op.Declare(Ops, system.Inheritable{
	Kind: Entity, Prefix: prefix, Remedy: "weir webhook rotate-secret, then weir webhook update --url",
	Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
		progress.After(v, after)(func(p *Progress) bool {
			e, _ := Find(v, p.ID)
			return e.Plugin != nil || add(e.ID, e.Inherited(v))
		})
	},
})
