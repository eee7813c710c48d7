package access

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	// mergedScopes is the number of scopes of a principal up to which a list has a source for each.
	mergedScopes = tenancy.FewScopes
	// lookupCost is the cost of a lookup, in steps of a scan.
	lookupCost = 4
	// pageScopes is the expected number of scopes that a page looks up.
	pageScopes = 100
)

// shareScan finds the objects that are shared with a principal by reading the shares of all scopes
// in the order of the objects. Its cost does not depend on the number of the principal's scopes, but
// on the shares that it skips. It stops when these have cost about one lookup for each scope of the
// principal. Skipped shares never affect the content or the cursor of a page.
type shareScan struct {
	view    state.View
	subject *tenancy.Subject
	query   op.ObjectQuery
	types   []string
	rows    *state.Rows[tenancy.Projection]
	// object and scope belong to the current row; object is empty at the end.
	object, scope urn.ID
	// reached contains the scopes that were looked up; nil for those that give no access.
	reached map[urn.ID]*reachedScope
	// paths evaluates memberships, and caches the rows for that.
	paths *reachability
	// wasted is the cost of the skipped shares. The principal has more than minScopes scopes.
	wasted, minScopes int
}

// reachedShare is a share into a scope that the principal reaches.
type reachedShare struct {
	reached *reachedScope
	shared  *tenancy.Projection
}

func newShareScan(v state.View, subject *tenancy.Subject, g op.ObjectQuery, types []string) *shareScan {
	s := &shareScan{
		view: v, subject: subject, query: g, types: types, rows: tenancy.AllShares(v, g.After, g.Reverse),
		reached: make(map[urn.ID]*reachedScope, pageScopes), minScopes: mergedScopes,
		paths: &reachability{view: v, at: g.Time, scopes: make(map[urn.ID]*tenancy.Header, pageScopes)},
	}
	s.advance()
	return s
}

func (s *shareScan) advance() {
	s.object = ""
	if s.rows.Next() {
		s.object, s.scope = tenancy.ShareAt(s.rows.Key())
	}
}

// next returns the shares of the next object that is shared with the principal. If until is set, it
// does not look beyond that object. It returns false if the scan has become too expensive.
func (s *shareScan) next(until urn.ID) (shares []reachedShare, ok bool) {
	for ; s.object != "" && (until == "" || s.object == until || (s.object > until) == s.query.Reverse); s.advance() {
		reached, cost := s.lookUp()
		if reached != nil {
			if p := s.rows.Row(); s.query.Type == "" || p.Live() && slices.Contains(s.types, p.ObjectType) {
				shares, until = append(shares, reachedShare{reached, p}), s.object
				continue
			}
			cost++
		}
		s.wasted += 1 + cost*lookupCost
		for s.wasted > s.minScopes*lookupCost {
			s.minScopes *= 2
			if !s.subject.InMoreThan(s.view, s.minScopes) {
				return nil, false
			}
		}
	}
	return shares, true
}

// lookUp returns how the principal reaches the scope of the current row, or nil. The result has all
// memberships in the scope itself, but not always all in the scopes below.
func (s *shareScan) lookUp() (reached *reachedScope, cost int) {
	reached, known := s.reached[s.scope]
	if known {
		return reached, 0
	}
	var direct reachedScope
	for _, m := range s.subject.Held(s.view, s.scope) {
		if d, chain := s.paths.directPath(m); len(chain) > 0 {
			direct.scope, direct.paths = m.ScopeID, append(direct.paths, d)
		}
	}
	reached = &direct
	if len(direct.paths) == 0 {
		reached, cost = s.lookBelow()
	}
	s.reached[s.scope] = reached
	return reached, cost + 1
}

// lookBelow is lookUp for a scope in which no membership of the principal counts.
func (s *shareScan) lookBelow() (reached *reachedScope, cost int) {
	reaches := func(held []tenancy.Holding) bool {
		reached = reachableScopes(s.view, s.query.Time, false, held).find(s.scope)
		return reached != nil
	}
	held, cost := s.subject.Reaching(s.view, slices.Values([]urn.ID{s.scope}), reaches)
	if reached == nil {
		reaches(held)
	}
	return reached, cost
}
