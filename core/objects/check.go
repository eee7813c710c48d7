package objects

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Check is a condition that a higher layer adds to the changes of objects, such as a contract. The lists of Wiring contain all checks.
type Check struct {
	// Name is the name of the check in the manual.
	Name string
	// Objects and Files are the changes of objects and of files for which the check runs.
	Objects, Files change.Cases
	// Run checks a change, with op.Tx.Ask for whatever replicas must not compute. An error undoes the change.
	Run func(tx *op.Tx, c *Mutation) error
	// Applies reports whether the check concerns the objects of a type in an organization, or personal ones if org is empty. It is
	// called for every change, so it should read one or two cached rows. A check of AfterStore that calls Ask should have it: the
	// receiving node then rehearses the command at once, and drafts run the check. nil means all types.
	Applies func(v state.View, typ string, org urn.ID) bool `wiring:"optional"`
}

// covers reports whether the check runs for a change.
func (k *Check) covers(v state.View, c *Mutation) bool {
	cases := k.Objects
	if c.After.IsFile() {
		cases = k.Files
	}
	switch {
	case !cases.Has(c.Path, c.Effect):
		return false
	case k.Applies == nil:
		return !c.Draft
	}
	return k.Applies(v, c.After.Type, c.After.OrgID)
}

// check runs the checks of a list that cover the change.
func (c *Mutation) check(tx *op.Tx, checks []Check) error {
	for i := range checks {
		if !checks[i].covers(tx, c) {
			continue
		}
		if err := checks[i].Run(tx, c); err != nil {
			return err
		}
	}
	return nil
}

// checkStored is check for a change that is stored. It skips imports and objects that stay deleted, and loads content that is not written.
func (c *Mutation) checkStored(tx *op.Tx, checks []Check) error {
	if c.After.IsImport() || c.After.Lifecycle != Active && c.Effect != change.Delete {
		return nil
	}
	if c.Written() {
		return c.check(tx, checks)
	}
	first := slices.IndexFunc(checks, func(k Check) bool { return k.covers(tx, c) })
	if first < 0 {
		return nil
	}
	x := current(tx, c.After)
	c.Content, c.content.storedSize = x.UnmaskedText(tx), x.Size
	if err := checks[first].Run(tx, c); err != nil {
		return err
	}
	return c.check(tx, checks[first+1:])
}

// derivedContent has the values that all checks of a change share.
type derivedContent struct {
	// storedSize is the size of the content unless it is written.
	storedSize uint64
	subject    op.Subject
	parsed     *canon.Value
}

// ChargeParse charges Parse, also where the basis has its result. Content that the command writes is charged already.
func (c *Mutation) ChargeParse(tx *op.Tx) { lookUpWork.Charge(tx, c.content.storedSize) }

// Parse returns Content to a rehearsal. All checks share the result.
func (c *Mutation) Parse(r *op.Rehearsal) (canon.Value, error) {
	if c.content.parsed == nil {
		text, err := c.Content.Open(r)
		if err != nil {
			return canon.Value{}, err
		}
		data, _ := canon.Parse(text) // content is valid
		c.content.parsed = &data
	}
	return *c.content.parsed, nil
}

// Subject returns the name of Content, which all checks share.
func (c *Mutation) Subject() op.Subject {
	if c.content.subject == (op.Subject{}) {
		c.content.subject = c.Content.Subject()
	}
	return c.content.subject
}

// Warn adds a sentence to the warning.
func (c *Mutation) Warn(text string) {
	if c.Warning != "" && text != "" {
		c.Warning += "; "
	}
	c.Warning += text
}
