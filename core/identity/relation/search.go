package relation

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// direction is a direction along an edge.
type direction uint8

const (
	up direction = 1 << iota
	down
	either = up | down
)

// The limits of a search: its default depth, the number of principals that it visits, and
// the number of edges that it reads for each of them, including inactive ones. Searches for
// access checks must be cheap, so they visit fewer.
const (
	defaultDepth     = 20
	maxVisited       = 1000
	maxAccessVisited = 200
	edgesPerNode     = 10
)

// node is a principal that a search visited: its distance from the start, and the edge and
// node from which it was reached.
type node struct {
	id    urn.ID
	depth int
	from  int
	label string
}

// search visits principals in order of their distance, each once. The edges of a principal
// are followed in order of label and id.
type search struct {
	view state.View
	// label, if set, restricts the search to edges with this label.
	label string
	depth int
	// limit is the maximum number of principals to visit.
	limit int
	// sees reports which principals the caller can see; nil means all.
	sees func(urn.ID) bool
	// target, if set, is the principal at which the search stops.
	target urn.ID
	// offers is the distance from the start below which offered edges are followed, and skipped reports that one was not.
	offers  int
	skipped bool
	// at is the time for the expiry of memberships in organizations; 0 disregards it.
	at state.Time

	visited []node
	// known contains all principals that were checked, with true for those that were
	// visited.
	known map[urn.ID]bool
	edges int
	// truncated is set if the search stopped at a limit.
	truncated bool
	work      SearchWork
}

// from searches from a principal, which is the first visited node.
func (w *search) from(start urn.ID, dir direction) {
	w.visited, w.known = []node{{id: start, from: -1}}, map[urn.ID]bool{start: true}
	if start == w.target || !identity.IsActive(w.view, start) {
		return
	}
	for at := 0; at < len(w.visited) && w.visited[at].depth < w.depth; at++ {
		if dir&up != 0 && !w.step(at, up) || dir&down != 0 && !w.step(at, down) {
			return
		}
	}
}

// step visits the neighbours of a node and reports whether the search continues.
func (w *search) step(at int, dir direction) bool {
	here := w.visited[at]
	w.work.charge(w.view, state.RecordWork)
	rows := edges(w.view, here.id, w.label, dir, nil)
	defer rows.Close()
	for rows.Next() {
		if w.edges == w.limit*edgesPerNode || len(w.visited) > w.limit {
			w.truncated = true
			return false
		}
		r := rows.Row()
		w.work.Visit(w.view, r)
		if here.depth >= w.offers && !r.accepted(w.view) {
			w.skipped = true
			continue
		}
		w.edges++
		next := r.end(dir)
		if _, checked := w.known[next]; checked || r.Lifecycle != identity.Active || !r.has(w.label) {
			continue
		}
		if lifecycle, _ := r.inStay(w.view, w.at); lifecycle != identity.Active {
			continue
		}
		w.known[next] = identity.IsActive(w.view, next) && (w.sees == nil || w.sees(next))
		if !w.known[next] {
			continue
		}
		w.visited = append(w.visited, node{id: next, depth: here.depth + 1, from: at, label: r.Label})
		if next == w.target {
			return false
		}
	}
	return true
}

// path returns the nodes from the start to the last visited one.
func (w *search) path() []node {
	var steps []node
	for at := len(w.visited) - 1; at >= 0; at = w.visited[at].from {
		steps = append(steps, w.visited[at])
	}
	slices.Reverse(steps)
	return steps
}

// edges returns the edges of a principal in one direction, sorted by label and other end,
// after a given one. If a label is stored in several spellings, all edges are returned;
// check them with has.
func edges(v state.View, id urn.ID, label string, dir direction, after *Relationship) *state.Rows[Relationship] {
	space, scan := key.Relationship, relationships.Open
	if dir == up {
		space, scan = key.RelationshipChild, byChild.Open
	}
	parts := []any{string(id)}
	if label != "" {
		label = state.Spelling(v, state.Key(space, parts...), label)
	}
	if label != "" {
		parts = append(parts, label)
	}
	r := state.Range{Prefix: state.Key(space, parts...)}
	if after != nil {
		r.After = state.Key(space, string(id), after.Label, string(after.end(dir)))
	}
	return scan(v, r)
}

// has reports whether the relationship has the label. An empty label matches all.
func (r *Relationship) has(label string) bool {
	return label == "" || r.Label == label || canon.NormalizeText(r.Label) == canon.NormalizeText(label)
}

// end returns the principal at the end of the edge.
func (r *Relationship) end(dir direction) urn.ID {
	if dir == up {
		return r.ParentID
	}
	return r.ChildID
}

// HasAncestor reports whether a principal is among the nearest ancestors of another one.
func HasAncestor(v state.View, id, above urn.ID) bool { return reaches(v, id, above, defaultDepth) }

// HasAcceptedAncestor is HasAncestor without offered relationships.
func HasAcceptedAncestor(v state.View, id, above urn.ID) bool { return reaches(v, id, above, 0) }

// HasDescendant is the inverse of HasAncestor, except that a relationship that was offered to a group does not lead to its members.
func HasDescendant(v state.View, id, below urn.ID) bool { return reaches(v, below, id, 1) }

// reaches searches upwards. It follows accepted relationships first, so that offers cannot use up the limits of the search.
func reaches(v state.View, id, above urn.ID, offers int) bool {
	for _, depth := range [...]int{0, offers} {
		w := searchUp(v, id, above, depth)
		if found := id != above && w.known[above]; found || !w.skipped {
			return found
		}
	}
	return false
}

// ancestorsKey is the question for the ancestors of a principal.
type ancestorsKey struct {
	id     urn.ID
	offers int
}

// searchUp returns a finished search for an ancestor. In a command it continues past that, and so serves all of its decisions.
func searchUp(v state.View, id, above urn.ID, offers int) *search {
	if state.InCommand(v) {
		above = ""
	}
	return state.OncePerCommand(v, ancestorsKey{id, offers}, func(v state.View) *search {
		w := &search{view: v, depth: defaultDepth, limit: maxAccessVisited, target: above, offers: offers, work: SearchWork{repeated: offers > 0}}
		w.from(id, up)
		return w
	})
}
