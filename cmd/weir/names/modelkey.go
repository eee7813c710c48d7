package names

import (
	"context"
	"slices"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/modelkey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// keyedLists find scopes and rules by their model_key, also archived ones.
var keyedLists = []struct {
	prefix string
	list   lister
}{
	{urn.PrefixScope, listOf(tenancy.List,
		func(key string) (tenancy.ListInput, bool) {
			return tenancy.ListInput{Filter: tenancy.Filter{ModelKey: key, Archived: true}, Paging: full}, true
		},
		func(s tenancy.Scope, _ string) Entry { return Entry{ID: s.ID, Name: s.ModelKey} })},
	{urn.PrefixRule, listOf(rules.List,
		func(key string) (rules.ListInput, bool) {
			return rules.ListInput{ModelKey: key, ActiveOnly: new(false), Paging: full}, true
		},
		func(r rules.Rule, _ string) Entry { return Entry{ID: r.ID, Name: r.ModelKey} })},
}

// byModelKey returns the scope or rule whose key is the text; none if there is no such record. A key takes precedence
// over names, since any user can choose those.
func (f *Finder) byModelKey(ctx context.Context, r Reference) ([]Entry, error) {
	if utf8.RuneCountInString(r.Text) > modelkey.MaxLength {
		return nil, nil
	}

	for _, kind := range keyedLists {
		if !slices.Contains(r.Prefixes, kind.prefix) {
			continue
		}

		for _, runner := range f.runners {
			if found, err := withKey(ctx, runner, kind.list, r.Text); err != nil || found != nil {
				return found, err
			}
		}
	}

	return nil, nil
}

func withKey(ctx context.Context, runner op.Runner, list lister, key string) ([]Entry, error) {
	for e, err := range list(ctx, runner, key) {
		if lacksFilter(err) {
			return nil, nil
		}

		if err != nil {
			return nil, err
		}

		if e.Name == key { // a trailing slash selects further keys
			return []Entry{e}, nil
		}
	}

	return nil, nil
}

// lacksFilter reports whether an error is the answer of an earlier release, which has no keys.
func lacksFilter(err error) bool {
	return fault.Is(err, fault.ValidationFailed) || fault.Is(err, fault.MalformedRequest)
}
