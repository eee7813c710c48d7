package setting

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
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
	Names        []string `json:"names,omitempty" op:"min=1,max=1000,words" doc:"the names of the flags, without flag.; by default all"`

	RequireTargetingKey bool `json:"require_targeting_key,omitempty" op:"schema=2" doc:"if targeting_key is missing and you are not a user, report a rollout of 1 to 99 percent as TARGETING_KEY_MISSING instead of deciding it by your ID"`
}

// FlagState is a flag as it applies to one targeting key.
type FlagState struct {
	Name    string `json:"name" doc:"the name of the flag"`
	Enabled bool   `json:"enabled" doc:"whether it is on"`
	Reason  string `json:"reason" doc:"STATIC for true and false, TARGETING_MATCH for an included key, SPLIT for the percentage, UNKNOWN if there is no such flag, or with require_targeting_key TARGETING_KEY_MISSING"`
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
	Schema: 2,
	Access: members, Faults: []fault.Code{fault.LimitExceeded},
	Example: EvaluateInput{ID: example.ScopeID, TargetingKey: "bob"},
	Result:  FlagStates{[]FlagState{{Name: "checkout", Enabled: true, Reason: Split, SettingSource: exampleEffective.SettingSource}}},
}, func(v *op.View, in EvaluateInput) (none FlagStates, _ error) {
	if err := requireMember(v, in.ID); err != nil {
		return none, err
	}
	items, size, source := make([]FlagState, 0, len(in.Names)), 0, SettingSource{}
	inherited := inherits(v, in.ID)
	targetingKey := cmp.Or(in.TargetingKey, string(v.Caller.ID))
	shared := in.RequireTargetingKey && in.TargetingKey == "" && v.Caller.Kind != identity.KindUser
	add := func(key string) bool {
		q := FlagsKey{in.ID, key, inherited}
		found := state.Memoize(v.View, q, q.Find)
		items = slices.Grow(items, len(found.flags))
		for _, f := range found.flags {
			if source.SourceScopeID != f.scope {
				source = sourceOf(v, f.scope, in.ID)
			}
			enabled, reason := f.evaluate(f.name, targetingKey, shared)
			items = append(items, FlagState{f.name, enabled, reason, source})
		}
		size += found.size
		return len(found.flags) > 0
	}
	if len(in.Names) == 0 {
		add("")
	}
	for _, name := range in.Names {
		if key := flagPrefix + name; size <= maxFlagBytes && (!isKey(key) || !add(key)) {
			items = append(items, FlagState{Name: name, Reason: Unknown})
		}
	}
	if size > maxFlagBytes {
		return none, fault.New(fault.LimitExceeded, "the values of these flags have more than %d bytes; list fewer flags in names", maxFlagBytes)
	}
	return FlagStates{items}, nil
})

// FlagsKey is the cache key of the effective flag with a key in a scope, or of all its flags if Key is empty.
type FlagsKey struct {
	ScopeID urn.ID
	Key     string
	// Inherited includes the flags of the scopes above.
	Inherited bool
}

// FoundFlags are decoded flags, and the size of their values. They are incomplete if it exceeds maxFlagBytes.
type FoundFlags struct {
	flags []namedFlag
	size  int
}

type namedFlag struct {
	flag
	name  string
	scope urn.ID
}

// CacheSize returns the approximate size for the row cache.
func (f FoundFlags) CacheSize() int { return 128*len(f.flags) + f.size }

func (f *FoundFlags) add(s *Setting) {
	value, _ := parseFlag(s.Value) // Set has checked it
	f.flags, f.size = append(f.flags, namedFlag{value, s.Key[len(flagPrefix):], s.ScopeID}), f.size+len(s.Value)
}

// Find reads the flags.
func (q FlagsKey) Find(v state.View) (found FoundFlags) {
	scopes := lineage(v, q.ScopeID, q.Inherited)
	if q.Key == "" {
		for _, k := range nearest(v, flags, scopes, "", "", MaxActive+1) {
			if s, ok := flags.Get(v, k); ok {
				found.add(s)
			}
			if found.size > maxFlagBytes {
				break
			}
		}
		return found
	}
	for _, scope := range scopes {
		if s, ok := findActive(v, scope, q.Key); ok {
			found.add(s)
			break
		}
	}
	return found
}
