package tenancy

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/modelkey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

var (
	modelKeySpace = key.Declare(key.Space{ID: 0xE3D8, Layer: "tenancy", Name: "scope_model_key"})
	// byModelKey includes archived scopes, so that an owner cannot free a key.
	byModelKey = state.IndexOn(modelKeySpace, func(h *Header) []any { return state.If(h.ModelKey != "", h.ModelKey) })
)

// checkModelKey returns an error unless the caller may give the scope a key, which can be empty. isNew reports that the
// caller is creating the scope.
func (h *Header) checkModelKey(tx *op.Tx, action, to string, isNew bool) error {
	if to == h.ModelKey {
		return nil
	}

	target := op.Scope(h.ID)
	if isNew {
		target = op.Target{}
	}

	if err := modelkey.CheckChange(tx, action, target, h.ModelKey, to); err != nil {
		return err
	}

	if to == "" {
		return nil
	}

	if root, ok := h.Root(tx); !ok || root.Kind != KindPlain || h.Kind != KindPlain || h.ConnectorID() != "" {
		return modelkey.Invalid("is only for ordinary scopes outside organizations")
	}

	if h.ModelKey == "" && !isNew && !h.isLedByCaller(tx) {
		return denied(h, action, fault.PermissionDenied, notLed)
	}

	if holder, ok := byModelKey.Find(tx, to); ok {
		return modelkey.Taken("scope_id", string(holder.ID))
	}

	return nil
}

var notLed = fault.Reason("model-key-foreign-scope",
	"a scope gets a model_key only from its own owner or admin; accept such a membership first, or create a new scope")

// isLedByCaller reports whether the caller has accepted the role owner or admin in the scope, which may be archived.
func (h *Header) isLedByCaller(tx *op.Tx) bool {
	subject := SubjectOf(tx, tx.Caller.ID)

	return slices.ContainsFunc(subject.Held(tx, h.ID), func(m Holding) bool {
		return m.Role.OnScope() >= op.Admin && m.Live(tx.Time()) && m.IsAccepted(tx, tx.Time())
	})
}

// orModelManager also allows cluster administrators an operation on a scope that has a key. It gives them no level on
// the scope, since a level would also reach its members, secrets and webhooks.
func orModelManager[In any](action string, need op.Level, scope func(in In) urn.ID) op.Access {
	usual := op.May(action, need, func(in In) op.Target { return op.Scope(scope(in)) })

	return op.Or(usual, "cluster administrators, if the scope has a model_key", func(v *op.View, in In) *op.Decision {
		return decideForManager(v, action, need, scope(in))
	})
}

// decideForManager returns nil unless the caller manages the key of a scope, and lacks only the level for an action.
func decideForManager(v *op.View, action string, need op.Level, scope urn.ID) *op.Decision {
	if !ManagesKeyOf(v, scope) {
		return nil
	}

	if d := v.Decide(action, need, op.Scope(scope)); d.Allowed || !d.Visible || d.DeniedBy != "" {
		return nil
	}

	if refused, ok := errors.AsType[*op.AccessDenied](v.CheckRules(action, op.Scope(scope))); ok {
		return &refused.Decision
	}

	return &op.Decision{Allowed: true, Visible: true, Level: need, ByPermission: true}
}

// namesSuccessor reports whether a cluster administrator adds the owner of a scope that needs one.
func namesSuccessor(v *op.View, in AddInput) bool {
	return in.Role == Owner && needsSuccessor(v, in.ID)
}

// needsSuccessor reports whether the caller manages the key of a scope whose owners were all erased. A suspended owner
// can return, so it still counts.
func needsSuccessor(v *op.View, scope urn.ID) bool {
	if !ManagesKeyOf(v, scope) {
		return false
	}

	return !state.Any(Owners(v.Now, scope), func(m *Membership) bool {
		state.Charge(v.Now, 2*state.RecordWork)
		return state.OrZero(identity.Find(v.Now, m.PrincipalID)).Lifecycle != identity.Archived
	})
}

var ownerFirst = fault.Reason("model-key-owner-first",
	"the scope has no owner left; first add yourself or another principal with the role owner, which can add members")

func decideSuccession(v *op.View, in AddInput) *op.Decision {
	if !needsSuccessor(v, in.ID) {
		return nil
	}

	d := decideForManager(v, actionMembership, op.Admin, in.ID)
	if d != nil && d.Allowed && in.Role != Owner {
		return &op.Decision{Visible: true, Refusal: fault.New(fault.PermissionDenied, "%s", ownerFirst)}
	}

	return d
}

// ManagesKeyOf reports whether the scope has a key, and the caller is a cluster administrator that manages it.
func ManagesKeyOf(v *op.View, scope urn.ID) bool {
	return modelkey.IsManager(v) && state.OrZero(Find(v.Now, scope)).ModelKey != ""
}

// withManagers adds the cluster administrators to the rights for the rollback of a scope that has a key.
func withManagers(v state.View, scope urn.ID, rights ...op.Right) []op.Right {
	if state.OrZero(Find(v, scope)).ModelKey == "" {
		return rights
	}

	return append(rights, op.Right{Permission: op.Administer})
}

// publicRead lets public access count for a list by key.
func (f *Filter) publicRead() op.PublicRead {
	if f.ModelKey == "" {
		return op.PublicRead{}
	}

	return op.PublicRead{In: op.AnyScope, ModelKey: f.ModelKey}
}

// keyed returns the scopes that match a filter with a model_key, as far as the caller can see them. Only cluster
// administrators can add to their number. They get all, since they must find a scope that a rule of its model hides.
func (f *Filter) keyed(v *op.View) (all []*Header) {
	seesAll := modelkey.IsManager(v) && !f.Accepted
	for h := range byModelKey.Scan(v, modelkey.Range(modelKeySpace, f.ModelKey)) {
		if !seesAll && !f.shows(v, h.ID) {
			if v.PublicIn == "" || !readsPublicly(v, h) {
				continue
			}

			h = h.publicPart()
		}

		if f.matches(h) {
			all = append(all, h)
		}
	}

	return all
}

// readsPublicly reports whether the caller belongs to the audience of a public scope.
func readsPublicly(v *op.View, h *Header) bool {
	if !h.IsPublic() || !v.InOrg(op.Scope(h.ID)) {
		return false
	}

	return v.WithPublicIn(h.ID).Decide("read", op.Read, op.NewObject("")).Allowed
}

// publicPart returns the row without the fields that only members see.
func (h *Header) publicPart() *Header {
	return &Header{
		ID: h.ID, Kind: h.Kind, Name: h.Name, ModelKey: h.ModelKey, Readers: h.Readers, Sharers: h.Sharers,
		Frozen: h.Frozen, CreatedAt: h.CreatedAt, Version: h.Version,
	}
}

// FirstPublic returns the first scope that the filter model_key selects and whose objects the caller reads by public
// access; empty if there is none.
func FirstPublic(v *op.View, filter string) urn.ID {
	for h := range byModelKey.Scan(v, modelkey.Range(modelKeySpace, filter)) {
		if readsPublicly(v, h) {
			return h.ID
		}
	}

	return ""
}

// listKeyed is the handler of List for an input with the filter model_key.
func (in *ListInput) listKeyed(v *op.View) op.Page[Scope] {
	ids := op.ListedIDs(in.IDs, "", false)
	all := slices.DeleteFunc(in.keyed(v), func(h *Header) bool {
		return in.IDs != "" && !slices.Contains(ids, h.ID)
	})
	slices.SortFunc(all, in.compare)

	if last, ok := Find(v, urn.ID(in.Cursor)); ok {
		all = slices.DeleteFunc(all, func(h *Header) bool { return in.compare(h, last) <= 0 })
	}

	show := func(h *Header) (Scope, bool) { return h.shown(), true }

	return op.PageBy(slices.Values(all), in.Paging, show, func(h *Header) op.Cursor { return op.Cursor(h.ID) })
}

// FindInModel returns the scope that has a model_key, given that key or its ID.
func FindInModel(v state.View, name string) (*Header, bool) {
	if id := urn.ID(name); urn.IsValid(id, urn.PrefixScope) {
		h, ok := Find(v, id)
		return h, ok && h.ModelKey != ""
	}

	return byModelKey.Find(v, name)
}
