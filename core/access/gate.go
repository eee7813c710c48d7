package access

import (
	"encoding/binary"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The flags in the class of an object. Header.ClassFlags uses the highest bits.
const (
	classDeleted byte = 1 << iota
	classOffered
	classRuled
	classImport
)

// ClassOf implements objects.Selector. A class has flags, the organization after its length, and the giver of an
// offered object or the owner of an import. It changes only with the header and with the key for which
// rules.BoundObject returns the object.
func (Authorizer) ClassOf(v state.View, h *objects.Header) search.Value {
	flags := h.ClassFlags()
	if h.Lifecycle == objects.Tombstoned {
		flags |= classDeleted
	}
	if h.OfferedBy != "" {
		flags |= classOffered
	}
	if rules.HasBound(v, h.ID) {
		flags |= classRuled
	}

	giver := h.OfferedBy
	if h.IsImport() {
		flags |= classImport
		giver = h.OwnerID
	}

	class := binary.AppendUvarint(search.Value{flags}, uint64(len(h.OrgID)))

	return append(append(class, h.OrgID...), giver...)
}

// parseClass returns the parts of a class.
func parseClass(class search.Value) (flags byte, org, giver []byte) {
	return class[0], class[2 : 2+class[1]], class[2+class[1]:]
}

// gate implements search.Gate for a selection.
type gate struct {
	*selection
	tables []*search.Table
	// source and org belong to the row that the gate has seen last. readable reports that a way to the source counts in the
	// organization, and open that the query selects it too.
	source         int
	org            urn.ID
	readable, open bool
	// byWay reports that rules of the organization can close single ways, on which the masks of its objects then depend.
	byWay bool
	// masks has the results of maskOf, and last the latest one.
	masks map[maskClass]classMask
	last  struct {
		known bool
		maskClass
		classMask
	}
	// distinct has one of all equal masks.
	distinct []*redaction.Mask
	// overlaps is computed when a mask depends on it.
	overlaps *overlaps
	effects  tupleEffects
	// lastImporter is the owner of the import that the gate has seen last, and routed the result of routes for it.
	lastImporter urn.ID
	routed       bool
}

// maskClass is all that the mask of an object without rules of its own depends on.
type maskClass struct {
	source int
	// ways is the number that overlaps.of returns for the object; 0 for the source alone.
	ways int
	org  urn.ID
	owns bool
}

// classMask is the mask of a maskClass if it affects the query. final reports that no other way of access reveals more.
type classMask struct {
	mask  *redaction.Mask
	final bool
}

func (s *selection) Gate(tables []*search.Table) search.Gate {
	return &gate{selection: s, tables: tables, source: -1}
}

// enter prepares the gate for the rows of an organization in a source.
func (g *gate) enter(source int, org []byte) {
	if string(org) != string(g.org) {
		g.org = urn.ID(org)
	} else if source == g.source {
		return
	}
	g.source = source
	g.readable = g.readsIn(g.org, &g.grants[source])

	reaches, byWay := g.judge.denials.Reach(g.org)
	if g.readable && reaches {
		g.readable = g.passesOrgRules(&g.grants[source])
	}

	g.byWay = byWay && g.redactions != nil
	g.open = g.readable && g.selects(g.org)
}

// passesOrgRules reports whether the rules that reach all of g.org leave a way to the objects of a grant. The selection
// could not apply them, since a source can have objects of several organizations.
func (g *gate) passesOrgRules(from *grant) bool {
	r := g.request(op.Target{Entity: op.EntityObject, Type: from.typ, HomeID: from.home, OrgID: g.org})

	return g.judge.applyRules(&r, slices.Clone(g.waysIn(g.org, from.ways))).Allowed
}

// isUnrouted reports whether a class belongs to an import whose shares do not count.
func (g *gate) isUnrouted(flags byte, owner []byte) bool {
	if flags&classImport == 0 {
		return false
	}

	if string(owner) != string(g.lastImporter) {
		g.lastImporter = urn.ID(owner)
		g.routed = g.routes(g.lastImporter)
	}

	return !g.routed
}

// isDormant reports whether the current source has an import only by a share that does not count.
func (g *gate) isDormant(flags byte, owner []byte) bool {
	return flags&classImport != 0 && !g.sources[g.source].Sealed && g.isUnrouted(flags, owner)
}

func (g *gate) Plain(source int, class search.Value) bool {
	flags, org, giver := parseClass(class)
	g.enter(source, org)
	switch {
	case !g.readable, g.isDormant(flags, giver), g.needsObject(flags), !g.tuplesArePlain(class):
		return false
	case !g.open:
		return true
	case flags&classDeleted != 0 && g.deleted == search.Single:
		return false
	}
	return g.redactions == nil || g.maskOf(maskClass{source: source, org: g.org}).mask == nil && g.maskOf(maskClass{source: source, org: g.org, owns: true}).mask == nil
}

// needsObject reports whether the class is not enough to decide for an object.
func (g *gate) needsObject(flags byte) bool {
	if flags&classImport != 0 && slices.ContainsFunc(g.grants[g.source].ways, isPublic) { // an import is never public
		return true
	}

	return g.byWay || (flags&classRuled != 0 && g.hasRules()) || (flags&classOffered != 0 && g.query.Owned) ||
		g.grants[g.source].needsObject(flags)
}

func (g *gate) Admit(source int, row *search.Row) (search.Admission, *redaction.Mask) {
	flags, org, giver := parseClass(row.Class())
	g.enter(source, org)
	owns, deleted := string(row.Owner()) == string(g.query.Principal), flags&classDeleted != 0
	byTuples := g.admitByTuples(row)
	switch {
	case !g.open, g.query.Owned && !owns, byTuples == search.Skip, g.isDormant(flags, giver):
		return search.Skip, nil
	case source < g.owned && g.ignoresOwnership(flags, giver):
		return search.Skip, nil
	case deleted && (source >= g.owned || g.deleted == search.Skip):
		return search.Skip, nil
	case g.needsObject(flags), byTuples == search.Single, deleted && g.deleted == search.Single:
		return search.Single, nil
	case g.redactions == nil:
		return search.Cached, nil
	}

	class := maskClass{source: source, org: g.org, owns: owns}
	m := g.maskOf(class)
	if m.mask != nil && !m.final && !g.isUnrouted(flags, giver) { // without routing, an import has one source
		if g.mayInherit(&g.grants[source]) {
			return search.Single, nil
		}
		if g.overlaps == nil {
			g.overlaps = g.findOverlaps()
		}
		class.ways = g.overlaps.of(row.ID())
		if class.ways == unknownWays {
			return search.Single, nil
		}
		m = g.maskOf(class)
	}
	if m.mask == nil {
		return search.Cached, nil
	}
	return search.Masked, m.mask
}

// ignoresOwnership reports whether the ownership of an object in g.org is an offer that does not count for the query.
func (g *gate) ignoresOwnership(flags byte, giver []byte) bool {
	if len(giver) == 0 && g.query.Omitted == nil {
		return false
	}
	way := ownership(urn.ID(giver))
	if g.query.Blocks && g.judge.isRefused(&way, g.org) {
		return true
	}
	if g.query.Omitted == nil || !g.judge.isOffered(&way, g.org) {
		return false
	}
	if flags&classDeleted == 0 {
		*g.query.Omitted = true
	}
	return true
}

// maskOf returns the mask of the objects of a class.
func (g *gate) maskOf(class maskClass) classMask {
	if class.ways == 0 && g.last.known && g.last.maskClass == class {
		return g.last.classMask
	}
	m, known := g.masks[class]
	if !known {
		m = g.computeMask(class)
		if g.masks == nil {
			g.masks = map[maskClass]classMask{}
		}
		g.masks[class] = m
	}
	if class.ways == 0 {
		g.last.known, g.last.maskClass, g.last.classMask = true, class, m
	}
	return m
}

func (g *gate) computeMask(class maskClass) classMask {
	from := &g.grants[class.source]
	h := &objects.Header{Type: from.typ, HomeID: from.home, OrgID: class.org}
	if class.owns {
		h.OwnerID = g.query.Principal
	}
	ways := from.ways
	if class.ways != 0 {
		ways = g.overlaps.ways(class.ways)
	}
	mask := g.affectingMask(h, g.waysIn(class.org, ways))
	if mask == nil {
		return classMask{final: true}
	}
	// Objects in an environment have one source. Every way has the rules that need no scope.
	final := class.ways != 0 || from.home != "" || mask.Equal(g.affectingMask(h, nil))
	return classMask{g.shared(mask), final}
}

// shared returns the same pointer for equal masks, so that a run prepares each block once for them.
func (g *gate) shared(mask *redaction.Mask) *redaction.Mask {
	const most = 64
	for _, known := range g.distinct {
		if known.Equal(mask) {
			return known
		}
	}
	if len(g.distinct) < most {
		g.distinct = append(g.distinct, mask)
	}
	return mask
}
