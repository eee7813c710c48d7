package access

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// LapsedKey is the key of the cached incoming scopes that have lost their lease.
type LapsedKey struct{}

// Find returns the result.
func (k LapsedKey) Find(v state.View) []tenancy.Header {
	return state.Memoize(v, k, func(v state.View) (lapsed []tenancy.Header) {
		rows := tenancy.IncomingScopes(v)
		defer rows.Close()

		for rows.Next() {
			if h := rows.Row(); h.Hidden {
				lapsed = append(lapsed, *h)
			}
		}

		return lapsed
	})
}

// HidesImports implements objects.Selector.
func (Authorizer) HidesImports(v state.View, g op.ObjectQuery, scope urn.ID) bool {
	lapsed := LapsedKey{}.Find(v)
	if len(lapsed) == 0 || g.Owned || g.HomeID != "" {
		return false
	}

	w := newReader(v, g)

	return w.judge != nil && slices.ContainsFunc(lapsed, func(incoming tenancy.Header) bool {
		incoming.Hidden = false
		incoming.Leased = false

		return (scope == "" || scope == incoming.ID) && w.findsImports(&incoming)
	})
}

// findsImports reports whether the principal may read a type of the query of which an incoming scope has imports.
func (w *reader) findsImports(incoming *tenancy.Header) bool {
	ways := w.importReasons(incoming)
	if len(ways) == 0 {
		return false
	}

	stored := objects.TypesUnder(w.view, objects.OwnedPrefix(incoming.SourceID, incoming.ParentID))

	return slices.ContainsFunc(stored, func(typ string) bool {
		r := w.request(op.NewObject(typ))

		return (w.query.Type == "" || slices.Contains(w.types, typ)) && w.judge.decide(&r, slices.Clone(ways)).Allowed
	})
}
