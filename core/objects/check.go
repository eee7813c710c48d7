package objects

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/feature"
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
	// Since is the feature level from which it runs; 0 for all.
	Since feature.Gate
	// Unless exempts some changes, and may be nil.
	Unless func(tx *op.Tx, c *Mutation) bool `wiring:"optional"`
	// Run checks a change, with op.Tx.Ask for whatever replicas must not compute. An error undoes the change.
	Run func(tx *op.Tx, c *Mutation) error
	// Applies reports whether the check concerns the objects of a type in an organization, or personal ones if org is empty. It is
	// called for every change, so it should read one or two cached rows. A check of AfterStore that calls Ask should have it: the
	// receiving node then rehearses the command at once, and drafts run the check. nil means all types.
	Applies func(v state.View, typ string, org urn.ID) bool `wiring:"optional"`
	// OnlyAsksIfSealed marks a check that computes its answers at once for plain content, so it needs no rehearsal of its own.
	OnlyAsksIfSealed bool
	// Asks reports whether a check of BeforeSeal is likely to call Ask for an object, so that the receiving node rehearses
	// the command at once. It is nil for the checks that never do.
	Asks func(v state.View, typ string, org urn.ID) bool `wiring:"optional"`
}

// covers reports whether the check runs for a change.
func (k *Check) covers(tx *op.Tx, c *Mutation) bool {
	cases := k.Objects
	if c.After.IsFile() {
		cases = k.Files
	}
	switch {
	case !cases.Has(c.Path, c.Effects()), !k.Since.Enabled(tx), c.endsDraft():
		return false
	case k.Applies == nil && c.Draft:
		return false
	case k.Applies != nil && !k.Applies(c.stateIn(tx), c.After.Type, c.After.OrgID):
		return false
	}
	return k.Unless == nil || !k.Unless(tx, c)
}

// stateIn returns the state in which a change is checked. A draft has written nothing, and a view shares its decoded rows.
func (c *Mutation) stateIn(tx *op.Tx) state.View {
	if c.Draft {
		return tx.Rehearsal.View
	}
	return tx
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

// checkStored is check for a change that is stored. It skips imports and purged objects, and loads content that is not written.
func (c *Mutation) checkStored(tx *op.Tx, checks []Check) error {
	if c.After.IsImport() || c.After.ErasedAt != 0 {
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

// checkEnteringFiles runs the checks for the files of an object that enters. Deleted files count, since they can be restored.
func (c *Mutation) checkEnteringFiles(tx *op.Tx, checks []Check) error {
	if c.Effects()&change.Enter == 0 {
		return nil
	}
	entering := func(file *Header) *Mutation {
		file.inherit(c.After)
		return &Mutation{Effect: change.Enter, Path: c.Path, Before: file, After: file}
	}
	anyFile := entering(&Header{Type: FileType, ParentID: c.After.ID})
	if !slices.ContainsFunc(checks, func(k Check) bool { return k.covers(tx, anyFile) }) {
		return nil
	}
	for file := range FilesAfter(tx, c.After.ID, "") {
		state.Charge(tx, changeWork)
		f := entering(new(*file))
		if err := f.checkStored(tx, checks); err != nil {
			return err
		}
		c.Verdict.Add(f.Verdict)
	}
	return nil
}

// checkAsAdopted checks the stored content of a rollback as an adoption would. It is for data from before the object had its
// organization, which has never checked them.
func (c *Mutation) checkAsAdopted(tx *op.Tx) error {
	if !feature.Effects.Enabled(tx) {
		return nil
	}
	adopted := &Mutation{Effect: change.Enter, Path: change.Adoption, Before: c.Before, After: c.After}
	if err := adopted.checkStored(tx, state.Wired[Wiring](tx).AfterStore); err != nil {
		return err
	}
	adopted.Verdict.RecordLater(tx, c.After.ID)
	return nil
}

// derivedContent has the values that all checks of a change share.
type derivedContent struct {
	// storedSize is the size of the content unless it is written.
	storedSize           uint64
	subject              op.Subject
	parsed, parsedBefore *canon.Value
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

// ContentBefore returns the data that the object had before the change, which must not be its creation.
func (c *Mutation) ContentBefore(tx *op.Tx) op.Text { return c.contentBefore(tx, lookUpWork) }

// contentBefore is ContentBefore with the price of the work on the data.
func (c *Mutation) contentBefore(tx *op.Tx, price ContentWork) op.Text {
	x := current(tx, c.Before)
	price.Charge(tx, x.Size)
	return x.UnmaskedText(tx)
}

// Subject returns the name of Content, which all checks share.
func (c *Mutation) Subject() op.Subject {
	if c.content.subject == (op.Subject{}) {
		c.content.subject = c.Content.Subject()
	}
	return c.content.subject
}

// Warn adds a sentence to the warning.
func (c *Mutation) Warn(text string) { c.Warning = joinWarnings(c.Warning, text) }

// WarnOf is Object.WarnOf for a check.
func (c *Mutation) WarnOf(tx *op.Tx, reason string) error {
	var o Object
	err := o.WarnOf(tx, reason)
	c.Warn(o.Warning)

	return err
}

func joinWarnings(first, second string) string {
	if first != "" && second != "" {
		return first + "; " + second
	}
	return first + second
}
