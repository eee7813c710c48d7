package model

import (
	"fmt"
	"slices"
	"strings"
)

// maxConstraints is the number of unique constraints that the cluster can have for a type.
const maxConstraints = 4

// compareFurtherConstraint is compareFurther for a unique constraint. It has no key, so it belongs to the application
// that has the contract of its type. Without a contract, it belongs to a model whose type has the member unique.
func (p *Plan) compareFurtherConstraint(r *record) {
	typ, _ := r.split()
	id := identity{contractKind, typ}
	c := p.store.records[id]
	hasContract := c != nil && c.status == active

	switch {
	case p.replacedBy(r.identity) != nil:
		change := p.add(Remove, r.identity, r, r.fields, nil)
		change.NeedsPrune = false
		change.WidensAccess = false
		change.Note = "an earlier apply has left it"
	case hasContract && c.app != "" && !p.store.owns(c):
	case p.model.records[id] != nil || p.store.owns(c) || slices.Contains(p.model.file.constrained, typ):
		p.add(Remove, r.identity, r, r.fields, nil).Note = "constraints have no key, so it may have been made by hand"
	case slices.Contains(p.model.file.types, typ):
		p.add(Drift, r.identity, r, r.fields, nil).Note = "declare it, or delete it with weir unique delete"
	}
}

// replacedBy returns the constraint of the model whose successor has a temporary name, or nil.
func (p *Plan) replacedBy(next identity) *record {
	if !strings.HasSuffix(next.name, nextSuffix) {
		return nil
	}

	for _, r := range p.model.records.sorted(uniqueKind) {
		if nextOf(r.identity) == next {
			return r
		}
	}

	return nil
}

// findRoom makes sure that each type can have its new constraints beside the old ones.
func (p *Plan) findRoom() {
	stored := map[string]int{}
	for _, r := range p.store.records.sorted(uniqueKind) {
		typ, _ := r.split()
		stored[typ]++
	}

	changes := map[string][]*Change{}
	for _, c := range p.changesOf(uniqueKind, Create, Update, Remove) {
		typ, _ := c.identity.split()
		changes[typ] = append(changes[typ], c)
	}

	for _, typ := range p.model.file.constrained {
		p.findRoomIn(typ, stored[typ], changes[typ])
	}
}

// findRoomIn is findRoom for a type with a number of stored constraints. If necessary, it moves those removals ahead
// that share no field with a new constraint, and so are not replaced by one.
func (p *Plan) findRoomIn(typ string, count int, changes []*Change) {
	var built []*Change
	var paths []string
	for _, c := range changes {
		if c.Action != Remove {
			built = append(built, c)
			paths = append(paths, asTexts(c.to["paths"])...)
		}

		if c.stored == nil {
			count++
		}
	}

	isUpdate := func(c *Change) bool { return c.Action == Update }
	isSuccessor := func(c *Change) bool { return p.replacedBy(c.identity) != nil }
	if slices.ContainsFunc(changes, isUpdate) && !slices.ContainsFunc(changes, isSuccessor) {
		count++
	}

	known := p.renamesOf(typ)
	isReplaced := func(old string) bool {
		return slices.ContainsFunc(paths, func(path string) bool { return known.joins(old, path) })
	}

	for _, c := range changes {
		isFree := c.Action == Remove && !isSuccessor(c) && !slices.ContainsFunc(asTexts(c.from["paths"]), isReplaced)
		if isFree && count > maxConstraints {
			c.early = true
			c.Note = "it ends before the new constraints are built, since the type has no room for them"
			count--
		}
	}

	if count > maxConstraints {
		p.Errors = append(p.Errors, p.model.file.locate(built[0].identity, "").problem("no-room",
			fmt.Sprintf("the type %s would need %d unique constraints while the old ones are in force, but can have %d",
				typ, count, maxConstraints),
			"remove one first with --prune, or change one in each apply"))
	}
}
