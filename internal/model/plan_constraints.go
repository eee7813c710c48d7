package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects/unique"
)

// compareFurtherConstraint is compareFurther for a unique constraint.
func (p *Plan) compareFurtherConstraint(r *record) {
	typ, _ := r.split()

	switch {
	case p.store.owns(r) && p.replacedBy(r.identity) != nil:
		change := p.add(Remove, r.identity, r, r.fields, nil)
		change.NeedsPrune = false
		change.WidensAccess = false
		change.Note = "an earlier apply has left it"
	case p.store.owns(r):
		p.add(Remove, r.identity, r, r.fields, nil)
	case r.status == unique.Failed || !slices.Contains(p.model.file.types, typ):
	case r.app == "":
		p.add(Drift, r.identity, r, r.fields, nil).Note = "declare it, or delete it with weir unique delete"
	default:
		p.add(Drift, r.identity, r, r.fields, nil).Note = "it belongs to the application " + r.app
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

// checkSuccessors refuses to change a constraint whose temporary name is taken, since the apply would delete the other.
func (p *Plan) checkSuccessors() {
	for _, c := range p.changesOf(uniqueKind, Update) {
		if r := p.store.records[nextOf(c.identity)]; r != nil && !p.store.owns(r) {
			p.Errors = append(p.Errors, p.model.file.locate(c.identity, "").problem("no-room",
				fmt.Sprintf("the change needs the name of the %s, which the application does not own", r.identity),
				"create that constraint under another name, and delete it with weir unique delete"))
		}
	}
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

	for _, typ := range p.model.file.types {
		p.findRoomIn(typ, stored[typ], changes[typ])
	}
}

// findRoomIn is findRoom for a type with a number of stored constraints. During an apply, the type can have one more
// than its limit. If that is not enough, findRoomIn moves those removals ahead that share no field with a new
// constraint, and so are not replaced by one.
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

	if left := count - (len(changes) - len(built)); built != nil && left > unique.MaxPerType {
		p.Errors = append(p.Errors, p.model.file.locate(built[0].identity, "").problem("no-room",
			fmt.Sprintf("the type %s would have %d unique constraints, but can have %d", typ, left, unique.MaxPerType),
			"remove one with --prune, or with weir unique delete"))

		return
	}

	const room = unique.MaxPerType + 1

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
		if isFree && count > room {
			c.early = true
			c.Note = "it ends before the new constraints are built, since the type has no room for them"
			count--
		}
	}

	if count > room {
		p.Errors = append(p.Errors, p.model.file.locate(built[0].identity, "").problem("no-room",
			fmt.Sprintf("the type %s would need %d unique constraints while the old ones are in force, but can have %d",
				typ, count, room),
			"change one in each apply"))
	}
}
