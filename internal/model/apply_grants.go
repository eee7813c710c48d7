package model

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/internal/builds"
)

// comesLast reports whether a store accepts a new opening of a type only after the other changes: a grant after its
// scope has become public, and an inherit after the end of one that it conflicts with. It is also true for a grant that
// would open referrers whose inherit ends, and for an inherit whose targets are about to lose readers.
func (p *Plan) comesLast(id identity, o contract.Opening) bool {
	for _, c := range p.changesOf(contractKind, Create, Update) {
		if c.identity != id || hasOpening(c.from, o, c.to) {
			continue
		}

		isSecond := func(other contract.Opening) bool { return conflict(id.name, o, id.name, other) }
		waits := p.getsMoreReaders(o.ToScope) || p.endsInheritFrom(id.name) || p.losesReaders(o.TargetType)
		if waits || slices.ContainsFunc(openingsOf(c.to), isSecond) {
			return true
		}

		return slices.ContainsFunc(p.store.records.sorted(contractKind), func(r *record) bool {
			chains := func(other contract.Opening) bool { return conflict(id.name, o, r.name, other) }

			return r.identity != id && r.status != archived && slices.ContainsFunc(openingsOf(r.fields), chains)
		})
	}

	return false
}

// endsInheritFrom reports whether the apply ends an inherit whose targets have a type.
func (p *Plan) endsInheritFrom(typ string) bool {
	return slices.ContainsFunc(p.changesOf(contractKind, Update, Remove), func(c *Change) bool {
		return slices.ContainsFunc(openingsOf(c.from), func(o contract.Opening) bool {
			return o.TargetType == typ && c.ends(o)
		})
	})
}

// losesReaders reports whether the apply ends a grant of a type, or removes a scope, which can have its objects.
func (p *Plan) losesReaders(typ string) bool {
	endsGrant := func(c *Change) bool { return c.Name == typ && slices.ContainsFunc(openingsOf(c.from), c.ends) }
	removesScope := len(p.changesOf(scopeKind, Remove)) > 0

	return typ != "" && (removesScope || slices.ContainsFunc(p.changesOf(contractKind, Update, Remove), endsGrant))
}

// ends reports whether a change removes an opening of a contract.
func (c *Change) ends(o contract.Opening) bool { return !hasOpening(c.to, o, c.from) }

// loses reports whether the apply prunes or changes an opening among some fields of a contract.
func (p *Plan) loses(id identity, o contract.Opening, fields object) bool {
	return !hasOpening(p.contractAfter(id), o, fields)
}

// shiftsRuleOf reports whether a rule shifts that can cover the objects of a type, their files, referrers or targets.
func (p *Plan) shiftsRuleOf(typ string) bool {
	covered := []string{typ, objects.FileType}
	for _, r := range p.store.records.sorted(contractKind) {
		for _, o := range openingsOf(r.fields) {
			if o.TargetType == typ || (o.TargetType != "" && r.name == typ) {
				covered = append(covered, r.name, o.TargetType)
			}
		}
	}

	return slices.ContainsFunc(p.directed(ruleKind, shifts, Create, Update), func(c *Change) bool {
		isCovered := func(target object) bool {
			return target["target_type"] != rules.TargetObjectType || slices.Contains(covered, asText(target["target_id"]))
		}

		return slices.ContainsFunc(bindingsOf(c.from, nil), isCovered)
	})
}

// endOpeningsFirst removes the openings that are pruned or changed, if a rule for their objects is about to shift. It
// may stop hiding a field that they would show. Other openings last until their successors are built.
func (a applier) endOpeningsFirst() error {
	return a.forEach(a.changesOf(contractKind, Update, Remove), func(c *Change) error {
		fields, ok := a.written[c.identity]
		if !ok {
			fields = c.stored.fields
		}

		ends := func(o contract.Opening) bool { return a.loses(c.identity, o, fields) }
		if !slices.ContainsFunc(openingsOf(fields), ends) || !a.shiftsRuleOf(c.Name) {
			return nil
		}

		a.ended[c.identity] = true

		return a.putContract(c, withoutOpenings(fields, ends))
	})
}

// endOpenings removes the openings that are pruned, before any rule that restricts them is relaxed or removed.
func (a applier) endOpenings() error {
	return a.forEach(a.changesOf(contractKind, Remove), func(c *Change) error {
		if !slices.ContainsFunc(openingsOf(c.from), c.ends) {
			return nil
		}

		omit := func(o contract.Opening) bool { return c.ends(o) || a.comesLast(c.identity, o) }

		return a.putContract(c, withoutOpenings(c.from, omit))
	})
}

// withoutLast returns the fields of a changed contract without the openings that come last.
func (p *Plan) withoutLast(c *Change) object {
	return withoutOpenings(c.to, func(o contract.Opening) bool { return p.comesLast(c.identity, o) })
}

// openLast gives a contract the openings that come last, and waits for their builds.
func (a applier) openLast(c *Change) error {
	fields := a.contractAfter(c.identity)
	if !slices.ContainsFunc(openingsOf(fields), func(o contract.Opening) bool { return a.comesLast(c.identity, o) }) {
		return nil
	}

	if err := a.putContract(c, fields); err != nil {
		return err
	}

	built, err := builds.AwaitContract(a.ctx, a.runner, c.Name, a.announce(c.identity))
	if err != nil {
		return err
	}

	return builds.Failures(a.model.records[c.identity].declaredIn(built))
}

// declaredIn returns a stored contract with only the references and the grants of the model. The failed build of
// another one must not prevent its removal.
func (r *record) declaredIn(c contract.Contract) contract.Contract {
	isFurther := func(reference contract.ObjectReference) bool { return !r.hasReference(reference.Path) }
	c.References = slices.DeleteFunc(c.References, isFurther)

	for name := range c.Grants {
		if asObject(r.fields["grants"])[name] == nil {
			delete(c.Grants, name)
		}
	}

	return c
}
