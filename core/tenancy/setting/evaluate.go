package setting

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Flags are the operations on feature flags.
var Flags = &op.Set{Noun: "flag", Group: "Release", Short: "Evaluate feature flags", InOrgs: true, Doc: "The feature flag NAME is the " +
	"setting flag.NAME. It is on or off for all, or on for a percentage and a list of targeting keys."}

// EvaluateInput selects flags of a scope, and the subject to evaluate them for.
type EvaluateInput struct {
	ID           urn.ID   `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	TargetingKey string   `json:"targeting_key,omitempty" op:"max=1024" doc:"any text that identifies a user or a device; by default your ID"`
	Names        []string `json:"names,omitempty" op:"min=1,max=1000" doc:"the names of the flags, without flag.; by default all"`
}

// FlagState is a flag as it applies to one targeting key.
type FlagState struct {
	Name    string `json:"name" doc:"the name of the flag"`
	Enabled bool   `json:"enabled" doc:"whether it is on"`
	Reason  string `json:"reason" doc:"STATIC for true and false, TARGETING_MATCH for an included key, SPLIT for the percentage, or UNKNOWN if there is no such flag"`
	SettingSource
}

// FlagStates contains evaluated flags.
type FlagStates struct {
	Items []FlagState `json:"items" doc:"the flags, in the order of names, or else sorted by name"`
}

// maxFlagBytes limits the values that one evaluation reads.
const maxFlagBytes = 4 << 20

// Evaluate evaluates the flags of a scope.
var Evaluate = op.NewQuery(Flags, op.Spec[EvaluateInput, FlagStates]{
	Name: "evaluate", Summary: "Show which feature flags are on for a targeting key.", Route: "POST /v1/scopes/{id}/flags/evaluate",
	Doc:    "A key that is on at one percentage is also on at each higher one. An unknown flag is off.",
	Access: members, Faults: []fault.Code{fault.LimitExceeded},
	Example: EvaluateInput{ID: example.ScopeID, TargetingKey: "bob"},
	Result:  FlagStates{[]FlagState{{Name: "checkout", Enabled: true, Reason: Split, SettingSource: exampleEffective.SettingSource}}},
}, func(v *op.View, in EvaluateInput) (none FlagStates, _ error) {
	scopes, err := lineage(v, in.ID)
	if err != nil {
		return none, err
	}
	found, ok := findFlags(v, scopes, in.Names)
	if !ok {
		return none, fault.New(fault.LimitExceeded, "the values of these flags have more than %d bytes; list fewer flags in names", maxFlagBytes)
	}
	items, source := make([]FlagState, len(found)), SettingSource{}
	for i, f := range found {
		items[i] = FlagState{Name: f.name, Reason: Unknown}
		if f.scope != "" {
			if source.SourceScopeID != f.scope {
				source = sourceOf(v, f.scope, scopes[0])
			}
			items[i].SettingSource = source
			items[i].Enabled, items[i].Reason = f.evaluate(f.name, cmp.Or(in.TargetingKey, string(v.Caller.ID)))
		}
	}
	return FlagStates{items}, nil
})

// namedFlag is a flag with its name and its scope, which is empty if it is unknown.
type namedFlag struct {
	flag
	name  string
	scope urn.ID
}

// findFlags returns the effective flags with the names, or all without names. It returns false if they exceed maxFlagBytes.
func findFlags(v state.View, scopes []urn.ID, names []string) (found []namedFlag, ok bool) {
	size := 0
	add := func(s *Setting) bool {
		f, _ := parseFlag(s.Value) // Set has checked it
		found, size = append(found, namedFlag{f, s.Key[len(flagPrefix):], s.ScopeID}), size+len(s.Value)
		return size <= maxFlagBytes
	}
	if len(names) == 0 {
		for _, k := range nearest(v, flags, scopes, "", "", MaxActive+1) {
			if s, ok := flags.Get(v, k); ok && !add(s) {
				return nil, false
			}
		}
	}
	for _, name := range names {
		if s, ok := findEffective(v, scopes, flagPrefix+name); !ok {
			found = append(found, namedFlag{name: name})
		} else if !add(s) {
			return nil, false
		}
	}
	return found, true
}

// findEffective returns the setting of the first scope that has a key, which can be any text.
func findEffective(v state.View, scopes []urn.ID, name string) (*Setting, bool) {
	if !isKey(name) {
		return nil, false
	}
	for _, scope := range scopes {
		if s, ok := findActive(v, scope, name); ok {
			return s, true
		}
	}
	return nil, false
}
