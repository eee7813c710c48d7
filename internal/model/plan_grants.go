package model

import (
	"fmt"
	"slices"
	"strings"

	principals "github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/tenancy"
)

// noteOpenings describes what the change of a contract does to the access that its grants and its inherit give.
func (c *Change) noteOpenings() {
	var notes []string
	if c.Note != "" {
		notes = append(notes, c.Note)
	}

	for _, o := range widerOpenings(c.from, c.to) {
		isChanged := slices.ContainsFunc(openingsOf(c.from), func(was contract.Opening) bool { return was.Name == o.Name })
		name := describeOpening(o)

		switch {
		case hasOpening(c.from, o, c.to):
			notes = append(notes, name+" also reads the other paths of a renamed field, in existing objects in steps")
		case isChanged:
			notes = append(notes, name+" changes, which leaves a gap: all its access ends at once, and the new one "+
				"reaches existing objects in steps")
		default:
			notes = append(notes, name+" opens private objects, also fields that only their scopes hide; it reaches "+
				"existing ones in steps, so they have a gap until its build is ready")
		}

		if matchesAbsentFields(o, c.to) {
			notes = append(notes, name+" also matches objects that lack the fields of its condition; "+
				"make them required, or compare with = or IN")
		}
	}

	for _, was := range openingsOf(c.from) {
		if !slices.ContainsFunc(openingsOf(c.to), func(o contract.Opening) bool { return o.Name == was.Name }) {
			notes = append(notes, "the removal of "+describeOpening(was)+" ends all its access at once")
		}
	}

	c.Note = strings.Join(notes, "; ")
}

// matchesAbsentFields reports whether a condition holds for empty data, although the schema requires none of its
// fields. In SQL, a comparison with a missing value is not true.
func matchesAbsentFields(o contract.Opening, fields object) bool {
	p, f := search.ParsePredicate(o.When, "", false)
	if o.When == "" || f != nil || !slices.ContainsFunc(p.Paths(), search.Path.InData) {
		return false
	}

	required := asTexts(asObject(fields["schema"])["required"])
	isRequired := func(path search.Path) bool { return path.InData() && slices.Contains(required, path[1]) }

	return !slices.ContainsFunc(p.Paths(), isRequired) && p.Evaluate(&search.Facts{}) == search.Holds
}

// contractAfter returns the fields that a stored or a new contract has after the apply; nil if it is not in force.
func (p *Plan) contractAfter(id identity) (fields object) {
	if r := p.store.records[id]; r != nil && r.status != archived {
		fields = r.fields
	}

	for _, c := range p.changesOf(contractKind, Create, Update, Remove) {
		if c.identity == id {
			fields = c.to
		}
	}

	return fields
}

// checkOpenings adds the reasons why the store would refuse a grant or an inherit halfway through the apply.
func (p *Plan) checkOpenings(s session) error {
	var held *principals.Entitlement
	for _, c := range p.changesOf(contractKind, Create, Update) {
		for _, o := range widerOpenings(c.from, c.to) {
			if held == nil {
				var err error
				if held, err = s.permissions(); err != nil {
					return fmt.Errorf("read your permissions: %w", err)
				}
			}

			p.checkPermissions(c, o, held)
			if p.model.records[c.identity].hasReference(o.To) {
				p.checkChain(c, o)
			}
		}
	}

	p.warnOfPublishing()

	return nil
}

// permissions returns the cluster permissions of the caller.
func (s session) permissions() (*principals.Entitlement, error) {
	me, err := principals.Me.Call(s.ctx, s.runner, principals.MeInput{})
	if err != nil {
		return nil, err
	}

	all, err := principals.RolesOf.Call(s.ctx, s.runner, principals.GetInput{ID: me.ID})

	return &all, err
}

func (p *Plan) checkPermissions(c *Change, o contract.Opening, held *principals.Entitlement) {
	needed := []op.Permission{op.ReadData}
	if o.Level == op.Write.String() {
		needed = append(needed, op.WriteData)
	}

	for _, permission := range needed {
		if slices.Contains(held.Permissions, permission) {
			continue
		}

		p.Errors = append(p.Errors, p.model.file.locate(c.identity, openingPointer(o)).problem("permission-missing",
			fmt.Sprintf("%s: %s opens private objects, which requires the permission %s",
				c.identity, describeOpening(o), permission),
			fmt.Sprintf("get it with weir principal permit %s --permission %s", held.PrincipalID, permission)))
	}
}

// checkChain refuses a new inherit that conflicts with one that the file lacks and the apply leaves.
func (p *Plan) checkChain(c *Change, o contract.Opening) {
	for _, other := range p.store.records.sorted(contractKind) {
		for _, left := range openingsOf(p.contractAfter(other.identity)) {
			if !conflict(c.Name, o, other.name, left) {
				continue
			}

			fix := "remove that inherit first"
			if p.store.owns(other) || p.model.records[other.identity] != nil {
				fix = "pass --prune to remove that one"
			}

			const format = "%s: %s cannot be in force together with %s in the %s, since a type has one, which goes one step"
			p.Errors = append(p.Errors, p.model.file.locate(c.identity, "/references").problem("inherit-conflict",
				fmt.Sprintf(format, c.identity, describeOpening(o), describeOpening(left), other.identity), fix))
		}
	}
}

// conflict reports whether the openings of two types are references with inherit that a store refuses to combine.
func conflict(typ string, o contract.Opening, otherType string, other contract.Opening) bool {
	if o.TargetType == "" || other.TargetType == "" {
		return false
	}

	if typ == otherType {
		return o.To != other.To
	}

	return o.TargetType == otherType || other.TargetType == typ
}

// getsMoreReaders reports whether the apply gives a scope a larger audience.
func (p *Plan) getsMoreReaders(scope string) bool {
	return slices.ContainsFunc(p.changesOf(scopeKind, Create, Update), func(c *Change) bool {
		was := asText(asObject(c.from["public"])["read"])
		is := asText(asObject(c.to["public"])["read"])

		return c.Name == scope && is != "" && is != was && was != string(tenancy.Anyone)
	})
}

// warnOfPublishing adds a finding for each grant that stays in force while its scope gets a larger audience. The store
// refuses that if the grant has objects. The apply does not get around it, since they were written for fewer readers.
func (p *Plan) warnOfPublishing() {
	for _, r := range p.store.records.sorted(contractKind) {
		after := p.contractAfter(r.identity)
		for _, o := range openingsOf(after) {
			if r.status == archived || !p.getsMoreReaders(o.ToScope) || !hasOpening(r.fields, o, after) {
				continue
			}

			const format = "the scope %s cannot get more readers if %s of the type %s has given it objects"
			p.Findings = append(p.Findings, p.model.file.locate(identity{scopeKind, o.ToScope}, "/public").problem(
				"scope-has-granted", fmt.Sprintf(format, o.ToScope, describeOpening(o), r.name),
				"to publish them, give the grant another name and pass --prune"))
		}
	}
}
