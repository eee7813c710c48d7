package access

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Readable has the scopes whose objects some memberships make readable, before any rule applies. It must not be changed.
type Readable struct {
	scopes []readableScope
	// incoming are the incoming scopes of connectors in which the principal is a member.
	incoming []*tenancy.Header
}

// readableScope is a scope with the reasons for reading any of its shares.
type readableScope struct {
	// prefix is tenancy.SharedPrefix, and tenant objects.Source.Tenant.
	prefix key.Key
	tenant urn.ID
	ways   []op.Reason
}

// anyShare stands for the shares in a source, which are all active and grant at least the read level.
var anyShare = tenancy.Projection{Level: op.Read, Status: tenancy.StatusActive}

// readable returns the reached scopes; only one of them if it is given. held are the memberships that s was made from.
func (s *reachability) readable(held []tenancy.Holding, only urn.ID) Readable {
	out := Readable{scopes: make([]readableScope, 0, len(s.reached))}
	for i := range s.reached {
		r := &s.reached[i]
		if only != "" && !tenancy.SameScope(r.scope, only) {
			continue
		}
		chain := s.chain(r.scope)
		root := chain[len(chain)-1]
		tenant := root.OwnerID
		if root.Kind == tenancy.KindOrg {
			tenant = root.ID
		}
		out.scopes = append(out.scopes, readableScope{tenancy.SharedPrefix(r.scope), tenant, r.addReasons(nil, &objects.Header{}, &anyShare, false)})
	}
	for i := range held {
		scope := s.scopes[held[i].ScopeID]
		if scope != nil && scope.IsIncoming() && !slices.Contains(out.incoming, scope) && (only == "" || tenancy.SameScope(scope.ID, only)) {
			out.incoming = append(out.incoming, scope)
		}
	}
	return out
}

// find returns how a scope is reached, or nil.
func (s *reachability) find(scope urn.ID) *reachedScope {
	i := slices.IndexFunc(s.reached, func(r reachedScope) bool { return tenancy.SameScope(r.scope, scope) })
	if i < 0 {
		return nil
	}
	return &s.reached[i]
}

// CacheSize returns the approximate size for the row cache. The texts of a reason keep the row of its membership in memory.
func (r Readable) CacheSize() int {
	size := 500 * len(r.incoming)
	for i := range r.scopes {
		size += 120 + 500*len(r.scopes[i].ways)
	}
	return size
}

// ReadableKey is the key under which the Readable of all memberships of a principal is cached.
type ReadableKey urn.ID

// HasLargeResult marks the key for the row cache, since its result can depend on thousands of rows.
func (ReadableKey) HasLargeResult() {}

// Find returns the result. Like a decision, it is cached until a row changes that it depends on, and not at all if one of them expires.
func (k ReadableKey) Find(v state.View, at state.Time) Readable {
	return state.Memoize(v, k, func(v state.View) Readable {
		subject := tenancy.SubjectOf(v, urn.ID(k))
		held := subject.AllHeld(v)
		return reachableScopes(v, at, false, held).readable(held, "")
	})
}
