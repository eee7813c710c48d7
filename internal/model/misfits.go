package model

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/registry/contract"
)

// maxExamples limits the objects that Misfits names.
const maxExamples = 5

// Misfits are the stored objects that break a new schema or unique constraint, or have different values at the paths of
// a renamed field.
type Misfits struct {
	// Checked is false if the caller lacks the permission data.read. The numbers are then 0.
	Checked bool  `json:"checked"`
	Objects int64 `json:"objects"`
	Count   int   `json:"count"`
	// Denied is the number of further objects, which a rule keeps the caller from reading.
	Denied   int64    `json:"denied,omitempty"`
	Examples []Misfit `json:"examples,omitempty"`
}

// Misfit is an object with its first violation.
type Misfit struct {
	ID      string `json:"id"`
	Pointer string `json:"pointer"`
	Detail  string `json:"detail"`
}

// countMisfits checks the stored objects against each schema that an apply would begin to use.
func (p *Plan) countMisfits(s session) error {
	for _, c := range p.Changes {
		if c.identity.kind != contractKind || c.Action == Remove || c.Action == Drift || !c.changesVerdicts() {
			continue
		}

		if err := p.checkObjects(s, c); err != nil {
			return fmt.Errorf("check the objects of the type %s: %w", c.Name, err)
		}

		at := p.model.file.locate(c.identity, "")
		var problem Problem

		switch m := c.Misfits; {
		case !m.Checked:
			problem = at.problem("objects-unchecked", "could not check the stored objects of the type "+c.Name,
				"get the permission data.read with weir principal permit")
		case m.Count > 0:
			problem = at.problem("objects-invalid",
				fmt.Sprintf("%d of %d stored objects of the type %s would not fit", m.Count, m.Objects, c.Name),
				"change them with weir object rewrite")
		case m.Denied > 0:
			problem = at.problem("objects-unchecked",
				fmt.Sprintf("could not check %d objects of the type %s, since a rule denies it", m.Denied, c.Name),
				"apply the model as a principal that the rule does not match")
		default:
			continue
		}

		isHarmless := c.Misfits.Count == 0 && c.onlyExtends()
		if p.options.AllowMisfits || c.to["mode"] != contract.ModeEnforce || isHarmless {
			p.Findings = append(p.Findings, problem)
		} else {
			problem.Fix += ", or pass --allow-misfits"
			p.Errors = append(p.Errors, problem)
		}
	}

	return nil
}

// recountMisfits warns of the objects that were written between the check of a schema and its change.
func (p *Plan) recountMisfits(s session) error {
	for _, c := range p.changesOf(contractKind, Create, Update) {
		if c.Misfits == nil || !c.Misfits.Checked || c.Misfits.Count > 0 {
			continue
		}

		if err := p.checkObjects(s, c); err != nil {
			return err
		}

		if n := c.Misfits.Count; n > 0 {
			p.Findings = append(p.Findings, p.model.file.locate(c.identity, "").problem("objects-invalid",
				fmt.Sprintf("%d objects of the type %s were written after the check, and do not fit", n, c.Name),
				"list them with weir contract check --all-data"))
		}
	}

	return nil
}

// changesVerdicts reports whether the change of a contract may refuse data that it has accepted.
func (c *Change) changesVerdicts() bool {
	differs := func(name string) bool { return !equal(c.from[name], c.to[name]) }
	if len(renamesIn(c.to)) > 0 && differs("renamed") { // the two paths of an entry can have different values
		return true
	}

	if equal(c.to["schema"], object{}) {
		return false
	}

	return slices.ContainsFunc([]string{"schema", "formats", "edition"}, differs) ||
		(differs("mode") && c.to["mode"] == contract.ModeEnforce)
}

// checkObjects sets the misfits of a change.
func (p *Plan) checkObjects(s session, c *Change) error {
	m := &Misfits{Checked: true}
	c.Misfits = m

	if used, err := s.hasHadObjects(c.Name); !used {
		return err
	}

	input := object{"type": c.Name, "all_data": true}
	for _, name := range []string{"schema", "formats", "edition", "renamed"} {
		input[name] = c.to[name]
	}

	err := s.pages(contract.Check.Operation, input, func(page object) {
		m.add(page)
		for _, x := range findingsOf(page) {
			if warning := p.model.file.warning(c.identity, x); !slices.Contains(p.Findings, warning) {
				p.Findings = append(p.Findings, warning)
			}
		}
	})
	if hasCode(err, fault.PermissionDenied) {
		*m = Misfits{}
		return nil
	}

	return err
}

// hasHadObjects reports whether a type is registered. Its first object does that, so a new application needs no
// permission for its data.
func (s session) hasHadObjects(typ string) (bool, error) {
	_, err := s.call(objects.GetType.Operation, object{"name": typ})
	if hasCode(err, fault.NotFound) {
		return false, nil
	}

	return err == nil, err
}

// add counts a page of contract.check.
func (m *Misfits) add(page object) {
	m.Objects += asInteger(page["checked"])
	m.Denied += asInteger(page["denied"])
	for _, item := range asList(page["items"]) {
		m.Count++
		if len(m.Examples) == maxExamples {
			continue
		}

		example := Misfit{ID: asText(asObject(item)["id"])}
		if violations := asList(asObject(item)["errors"]); len(violations) > 0 {
			example.Pointer = asText(asObject(violations[0])["pointer"])
			example.Detail = asText(asObject(violations[0])["detail"])
		}

		m.Examples = append(m.Examples, example)
	}
}
