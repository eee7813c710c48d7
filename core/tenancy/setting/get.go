package setting

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// SettingSource names the scope that has an effective value.
type SettingSource struct { //nolint:revive // the name appears in the OpenAPI document
	Inherited       bool   `json:"inherited" doc:"whether the value comes from a scope above"`
	SourceScopeID   urn.ID `json:"source_scope_id,omitempty" doc:"the scope that has the value; absent for an unknown flag"`
	SourceScopeName string `json:"source_scope_name,omitempty" doc:"the name of that scope, if the value is inherited and you can see the scope"`
}

// sourceOf describes the scope that has a value to a member of the scope in the call.
func sourceOf(v *op.View, source, called urn.ID) SettingSource {
	s := SettingSource{Inherited: source != called, SourceScopeID: source}
	if s.Inherited && v.Decide("read", op.Read, op.Scope(source)).Allowed {
		s.SourceScopeName = state.OrZero(tenancy.Find(v, source)).Name
	}
	return s
}

// EffectiveSetting is the value of a key in the nearest scope that has one.
type EffectiveSetting struct {
	Key   string   `json:"key" doc:"the key"`
	Value op.Value `json:"value" doc:"the value"`
	SettingSource
	ID        urn.ID     `json:"id" doc:"ID of the setting in that scope, for its history and for rollbacks"`
	Version   uint64     `json:"version" doc:"the version of that setting"`
	UpdatedAt state.Time `json:"updated_at" doc:"time of its last change"`
	UpdatedBy urn.ID     `json:"updated_by,omitempty" doc:"the principal that made this change; absent if the value is inherited"`
}

// Columns implements op.Tabular.
func (EffectiveSetting) Columns() []string {
	return []string{"key", "value", "inherited", "source_scope_id", "source_scope_name"}
}

// effective returns a setting for the members of a scope. They need not know the members of the scopes above.
func (s *Setting) effective(from SettingSource) EffectiveSetting {
	e := EffectiveSetting{Key: s.Key, Value: s.Value, SettingSource: from, ID: s.ID, Version: s.Version, UpdatedAt: s.UpdatedAt}
	if !e.Inherited {
		e.UpdatedBy = s.UpdatedBy
	}
	return e
}

// ScopeValue is the value of a key in one scope.
type ScopeValue struct {
	ScopeID urn.ID   `json:"scope_id" doc:"ID of the scope"`
	Value   op.Value `json:"value" doc:"its value"`
}

// SettingChain is the effective value of a key, with the values that it overrides.
type SettingChain struct { //nolint:revive // the name appears in the OpenAPI document
	EffectiveSetting
	Chain []ScopeValue `json:"chain" doc:"the values of the key from the root down; the last one is effective"`
}

var exampleEffective = example.effective(SettingSource{SourceScopeID: example.ScopeID})

// Get returns the effective value of a key.
var Get = op.NewQuery(Ops, op.Spec[KeyInput, SettingChain]{
	Name: "get", Summary: "Show the value of a key in a scope, and where it is set.", Route: "GET /v1/scopes/{id}/settings/{key}",
	Doc:    "The value comes from the nearest scope on the way to the root. It is the same for all members, except that an environment inherits only for members of the organization other than guests.",
	Access: members, Faults: []fault.Code{fault.ValidationFailed}, Validate: (*KeyInput).validate, Cacheable: true,
	Example: exampleKey, Result: SettingChain{exampleEffective, []ScopeValue{{example.ScopeID, example.Value}}},
}, func(v *op.View, in KeyInput) (out SettingChain, _ error) {
	if err := requireMember(v, in.ID); err != nil {
		return out, err
	}
	op.EndProbe(v)
	for _, scope := range slices.Backward(lineage(v, in.ID, inherits(v, in.ID))) {
		if s, ok := findActive(v, scope, in.Key); ok {
			out = SettingChain{s.effective(sourceOf(v, s.ScopeID, in.ID)), append(out.Chain, ScopeValue{scope, s.Value})}
		}
	}
	if out.Chain == nil {
		return out, fault.New(fault.NotFound, "neither this scope nor one above it has this setting; check the key, or set it")
	}
	return out, nil
})

// ListInput selects settings of a scope.
type ListInput struct {
	ID     urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	Own    bool   `json:"own,omitempty" op:"query" doc:"only the settings of this scope, without inherited ones"`
	Prefix string `json:"prefix,omitempty" op:"query,max=128" doc:"only the keys that begin with this text"`
	op.Paging
}

// List returns the effective settings of a scope.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[EffectiveSetting]]{
	Name: "list", Summary: "List the own and the inherited settings of a scope, by key.", Route: "GET /v1/scopes/{id}/settings",
	Access: members, Faults: []fault.Code{fault.InvalidCursor},
	Validate: func(in *ListInput) *fault.Fault {
		if in.Cursor != "" && !isKey(in.Cursor) {
			return op.ForeignCursor()
		}
		return nil
	},
	Example: ListInput{ID: example.ScopeID}, Result: op.NewPage([]EffectiveSetting{exampleEffective}, ""),
}, func(v *op.View, in ListInput) (none op.Page[EffectiveSetting], _ error) {
	if err := requireMember(v, in.ID); err != nil {
		return none, err
	}
	scopes := lineage(v, in.ID, !in.Own && inherits(v, in.ID))
	page := op.PageBuilder[EffectiveSetting]{Paging: in.Paging}
	for _, k := range nearest(v, active, scopes, in.Prefix, in.Cursor, in.Size()+1) {
		if s, ok := active.Get(v, k); ok && !page.Add(s.effective(sourceOf(v, s.ScopeID, in.ID)), true, op.Cursor(s.Key)) {
			break
		}
	}
	return page.Page(), nil
})

// nearest returns the index keys of the effective settings with a prefix that follow the key after, in order. Only the first
// limit are complete. It reads no values.
func nearest(v state.View, index *state.Index[Setting], scopes []urn.ID, prefix, after string, limit int) (keys []key.Key) {
	byName := map[string]key.Key{}
	for _, scope := range slices.Backward(scopes) {
		r := state.AfterPart(after, index.Space, scope)
		name := len(r.Prefix)
		r.Prefix = append(r.Prefix, prefix...) // without the terminator of a text
		if after < prefix {
			r.After = nil
		}
		rows := index.Open(v, r)
		for n := 0; n < limit && rows.Next(); n++ {
			k := rows.Key()
			byName[string(k[name:])] = k
		}
		rows.Close()
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		keys = append(keys, byName[name])
	}
	return keys
}
