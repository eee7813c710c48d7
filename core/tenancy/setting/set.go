package setting

import (
	"bytes"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// KeyInput names a key in a scope.
type KeyInput struct {
	ID  urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	Key string `json:"key" op:"path,segment,min=1,max=128" doc:"the key: letters, digits, dots, underscores and hyphens; flag.NAME is a feature flag"`
}

func (in *KeyInput) validate() *fault.Fault {
	switch {
	case !isKey(in.Key):
		return fault.Invalid("/key", "contains an invalid character; use only A-Z, a-z, 0-9, dots, underscores and hyphens")
	case strings.HasPrefix(in.Key, "weir."):
		return fault.InvalidAs("/key", "reserved", "begins with weir., which is reserved; choose another key")
	case in.Key == flagPrefix:
		return fault.Invalid("/key", "lacks the name of the flag; write flag.NAME")
	}
	return nil
}

// SetInput contains the new value of a key.
type SetInput struct {
	KeyInput
	Value   op.Value `json:"value" op:"required,max=16KiB" doc:"any JSON value, including null, so a text needs quotes; for a flag true, false, or an object with rollout_percentage and include"`
	Version uint64   `json:"version,omitempty" doc:"the current version of the setting in this scope; the call fails if it is another one"`
}

func (in *SetInput) validate() *fault.Fault {
	f := in.KeyInput.validate()
	if f == nil && strings.HasPrefix(in.Key, flagPrefix) {
		_, f = parseFlag(in.Value)
	}
	return f
}

var exampleKey = KeyInput{example.ScopeID, example.Key}

// Set creates or replaces a setting.
var Set = op.NewCommand(Ops, op.Spec[SetInput, Setting]{
	Name: "set", Since: feature.ScopeSettings, Summary: "Set a value for a scope and the scopes below it.",
	Route:    "PUT /v1/scopes/{id}/settings/{key}",
	Doc:      "The members of this scope and of all scopes below can read the value. A scope can have 1,000 settings.",
	Access:   op.May("scope_modify", op.Admin, func(in SetInput) op.Target { return op.Scope(in.ID) }),
	Faults:   []fault.Code{fault.NotFound, fault.ValidationFailed, fault.VersionConflict, fault.LimitExceeded, fault.ScopeFrozen, fault.OrgNotActive},
	Validate: (*SetInput).validate,
	Undo:     op.Reversible("setting.set"), Versioned: true,
	Example: SetInput{KeyInput: exampleKey, Value: example.Value}, Result: example,
}, change)

// Delete removes the setting of a scope.
var Delete = op.NewCommand(Ops, op.Spec[KeyInput, op.Nothing]{
	Name: "delete", Since: feature.ScopeSettings,
	Summary:  "Remove the value of a scope, so that the inherited one applies.",
	Route:    "DELETE /v1/scopes/{id}/settings/{key}",
	Doc:      "The call also succeeds if the scope has no such setting.",
	Access:   op.May("scope_modify", op.Admin, func(in KeyInput) op.Target { return op.Scope(in.ID) }),
	Faults:   []fault.Code{fault.NotFound, fault.ValidationFailed, fault.VersionConflict, fault.ScopeFrozen, fault.OrgNotActive},
	Validate: (*KeyInput).validate,
	Undo:     op.Reversible("setting.set"), Versioned: true, Relief: true,
	Example: exampleKey,
}, func(tx *op.Tx, in KeyInput) (op.Nothing, error) {
	_, err := change(tx, SetInput{KeyInput: in})
	return op.Nothing{}, err
})

// change gives a key a value, or deletes it if the input has none. It writes nothing if the key is in this state already.
func change(tx *op.Tx, in SetInput) (none Setting, _ error) {
	scope, ok := tenancy.Find(tx, in.ID)
	if !ok {
		return none, op.NotFound()
	}
	if f := tenancy.CheckOpenWithOrg(tx, scope.ID); f != nil {
		return none, f
	}
	s, existed := settings.Find(tx, scope.ID, in.Key)
	if !existed {
		s = &Setting{ScopeID: scope.ID, Key: in.Key}
	}
	var current uint64 // a deleted setting counts as missing
	if s.Status == Active {
		current = s.Version
	}
	if f := tx.CheckVersion(current, in.Version); f != nil {
		return none, f
	}
	if bytes.Equal(s.Value, in.Value) {
		return *s, nil
	}
	entry := op.Record{Action: "update", Entity: Entity, ScopeID: scope.ID}
	if in.Value == nil {
		entry.Action = "delete"
	}
	if existed {
		entry.Before = s.audited()
	}
	if !s.write(tx, in.Value) {
		return none, fault.New(fault.LimitExceeded, "a scope can have at most %d settings, and %d keys including deleted ones; delete a setting, or reuse a key", MaxActive, MaxKeys)
	}
	entry.TargetID, entry.After, entry.Metadata = s.ID, s.audited(), []fault.Member{{Name: "key", Value: s.Key}, {Name: "version", Value: s.Version}}
	tx.Record(entry)
	return *s, nil
}
