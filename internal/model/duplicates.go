package model

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// countDuplicates predicts the result of each build of a unique constraint, so that an apply does not fail halfway.
// Unchecked objects are not a problem, since the build examines them.
func (p *Plan) countDuplicates(s session) error {
	for _, c := range p.changesOf(uniqueKind, Create, Update) {
		typ, _ := c.identity.split()
		known := p.renamesOf(typ)
		if c.from != nil && !known.widenConstraint(c.to, c.from) {
			continue
		}

		if err := findDuplicates(s, c, known); err != nil {
			return fmt.Errorf("check the objects of the type %s: %w", typ, err)
		}

		if c.Misfits.Count == 0 {
			continue
		}

		problem := p.model.file.locate(c.identity, "").problem("objects-duplicate",
			fmt.Sprintf("%d of %d stored objects of the type %s have the values of another one at the %s",
				c.Misfits.Count, c.Misfits.Objects, typ, c.identity),
			"change or delete them, since the constraint cannot be built")

		if p.options.AllowMisfits {
			p.Findings = append(p.Findings, problem)
		} else {
			p.Errors = append(p.Errors, problem)
		}
	}

	return nil
}

// findDuplicates sets the misfits of a change: each object that has the values of an earlier one.
func findDuplicates(s session, c *Change, known renames) error {
	m := &Misfits{Checked: true}
	c.Misfits = m

	typ, _ := c.identity.split()
	if used, err := s.hasHadObjects(typ); !used {
		return err
	}

	paths := asTexts(c.to["paths"])
	constraint := &unique.Constraint{
		Members: slicesx.Map(paths, namesIn), Per: asText(c.to["per"]), IgnoreCase: c.to["ignore_case"] == true,
	}

	renamed := known.fields()
	holders := map[[sha256.Size]byte]urn.ID{}
	hidesValue := func(hidden string) bool {
		return slices.ContainsFunc(paths, func(path string) bool { return known.covers(hidden, path) })
	}

	visit := func(o *objects.Object) {
		if slices.ContainsFunc(o.Redacted, hidesValue) {
			m.Denied++
			return
		}

		m.Objects++
		key := constraint.KeyOf(o, renamed)
		if key == "" {
			return
		}

		digest := sha256.Sum256([]byte(key))
		if holders[digest] == "" {
			holders[digest] = o.ID
			return
		}

		m.Count++
		if len(m.Examples) < maxExamples {
			m.Examples = append(m.Examples, Misfit{ID: string(o.ID), Detail: "has the values of " + string(holders[digest])})
		}
	}

	denied, err := s.eachObject(typ, visit)
	m.Denied += denied
	if hasCode(err, fault.PermissionDenied) {
		*m = Misfits{}
		return nil
	}

	return err
}

// eachObject visits the objects of all owners that have a type. It returns the number of those that a rule hides.
func (s session) eachObject(typ string, visit func(*objects.Object)) (denied int64, err error) {
	in := objects.ListInput{Type: typ, AllData: true, Paging: op.Paging{Limit: op.MaxLimit}}
	for {
		page, err := objects.List.Call(s.ctx, s.runner, in)
		if err != nil {
			return 0, err
		}

		denied += int64(page.Denied)
		for i := range page.Items {
			visit(&page.Items[i])
		}

		if page.NextCursor == "" {
			return denied, nil
		}

		in.Cursor = string(page.NextCursor)
	}
}
