package output

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// nameCache contains the names of the IDs in a response.
type nameCache struct {
	// find is Layout.Names.
	find  func(ids []urn.ID) map[urn.ID]string
	names map[urn.ID]string
	// holders counts the IDs that have a name, by nameKey.
	holders map[string]int
}

// maxCachedNames limits the memory of a watch.
const maxCachedNames = 100_000

// learn looks up the IDs that it has not tried yet.
func (n *nameCache) learn(ids []urn.ID) {
	if n.find == nil {
		return
	}
	if n.names == nil || len(n.names) > maxCachedNames {
		n.names, n.holders = map[urn.ID]string{}, map[string]int{}
	}
	var missing []urn.ID
	for _, id := range ids {
		if _, tried := n.names[id]; !tried && id != "" {
			n.names[id] = ""
			missing = append(missing, id)
		}
	}
	if missing == nil {
		return
	}
	found := n.find(missing)
	for _, id := range missing {
		if name := strings.TrimSpace(Clean(found[id])); name != string(id) {
			n.names[id] = name
			n.holders[nameKey(name)]++
		}
	}
}

// nameKey returns the same text for names that look alike in a narrow column.
func nameKey(name string) string {
	return strings.ToLower(Cut(canon.NormalizeText(name), minTextWidth))
}

// of returns the name of the ID at a path; empty if it has none.
func (n *nameCache) of(item *value, p path) string { return n.names[referenceAt(item, p)] }

// distinct is like of, but returns only a name that can replace its ID. Users choose their names, so one can equal another user's name, or an ID.
func (n *nameCache) distinct(item *value, p path) string {
	name := n.of(item, p)
	if n.holders[nameKey(name)] > 1 || generatedID().MatchString(name) {
		return ""
	}
	if _, isCustomID := n.names[urn.ID(name)]; isCustomID {
		return ""
	}
	return name
}

// lookUp finds the names that the table needs for some items.
func (t *table) lookUp(items []*value) {
	var ids []urn.ID
	for _, item := range items {
		for _, p := range t.references {
			ids = append(ids, referenceAt(item, p))
		}
	}
	t.names.learn(ids)
}

// isID reports whether a value is declared as an ID, or is a generated one.
func (v *value) isID() bool {
	return v.text != "" && (v.shape != nil && v.shape.Format == "id" || urn.IsValidShape(urn.ID(v.text)))
}

// referenceAt returns the ID at a path; empty if there is none. A custom ID names a principal, unless the item states another type.
func referenceAt(item *value, p path) urn.ID {
	v := item.at(p)
	if v == nil {
		return ""
	}
	if brief := item.hints(p[0]).Brief; brief != "" && len(p) == 1 {
		return referenceAt(v, path{brief})
	}
	if !v.isID() {
		return ""
	}

	if isFromPartner(item, p) {
		if local := item.at(path{"origin", "references", v.text}); local != nil {
			return urn.ID(local.text)
		}

		return ""
	}

	kind := item.at(p.sibling(strings.TrimSuffix(p.last(), "_id") + "_type"))
	if kind != nil && kind.text != "principal" && !urn.IsValidShape(urn.ID(v.text)) {
		return ""
	}
	return urn.ID(v.text)
}

// isFromPartner reports whether the value at a path of an import, or of one of its versions, is the partner's. Such an
// ID must not get the name of a local record.
func isFromPartner(item *value, p path) bool {
	origin := item.at(path{"origin"})
	if origin == nil || (origin.text != "import" && origin.at(path{"connector_id"}) == nil) {
		return false
	}

	return p[0] == "data" || slices.Equal(p, path{"origin", "object_id"})
}

// namePath returns the column for the names of the IDs at a path: actor_name for actor_id, and created_by_name for created_by.
func namePath(ids path) path { return ids.sibling(strings.TrimSuffix(ids.last(), "_id") + "_name") }

// idsOf is the inverse of namePath; nil if the shape declares no such IDs, or declares the path itself.
func idsOf(shape *op.Shape, p path) path {
	stem, ok := strings.CutSuffix(p.last(), "_name")
	if own, _ := fieldAt(shape, p); !ok || own != nil {
		return nil
	}
	for _, ids := range []path{p.sibling(stem + "_id"), p.sibling(stem)} {
		if f, _ := fieldAt(shape, ids); f != nil && (f.Format == "id" || f.Hints.Brief != "" || strings.HasSuffix(f.Name, "_id")) {
			return ids
		}
	}
	return nil
}

// hasOwnName reports whether the items already contain the names of the IDs at a path.
func hasOwnName(items []*value, ids path) bool {
	p := namePath(ids)
	return slices.ContainsFunc(items, func(item *value) bool { return item.at(p) != nil })
}
