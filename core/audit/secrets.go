package audit

import (
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// The entities of package secrets.
const (
	EntitySecret    = "secret"
	EntitySecretRef = "secret_ref"
)

// ReasonNotHolder is the reason in the entry of a caller that presented the token of another principal's reference.
const ReasonNotHolder = "not_holder"

// ActionLeak is the action of the entry of a command that contained a secret, and of findings.
const ActionLeak = "secret_leak_detected"

// The actions of reads of a secret: by a reference, and without one.
const (
	ActionSecretResolve = "secret_ref_resolve"
	ActionSecretRead    = "secret_read"
)

func aboutSecret(e *chain.Entry) bool { return e.Entity == EntitySecret || e.Entity == EntitySecretRef }

// hiddenFromActor reports whether an entry would tell its actor that a token is valid, or which secret a token or a text belongs to.
func hiddenFromActor(e *chain.Entry) bool {
	return e.Entity == EntitySecret && (e.Action == ActionLeak || factOf(e, "reason") == ReasonNotHolder)
}

// seesHistory reports whether the caller may see the history of the secret or reference that an entry is about.
func (t *trail) seesHistory(e *chain.Entry) bool {
	entity, ok := t.v.Catalog.Entity(e.Entity)
	return ok && t.v.Caller.OnBehalfOf() == "" && cached(t.owned, e.TargetID, func(id urn.ID) bool {
		see, _ := entity.Rights(t.v.Now, id)
		return slices.ContainsFunc(see, func(r op.Right) bool {
			return owned.Counts(t.v, t.v.Caller.ID, r.OrgID) && t.v.Decide("read", r.Level, r.Target).Allowed
		})
	})
}
