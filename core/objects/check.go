package objects

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Check is a condition that a higher layer adds to the changes of objects, such as a contract.
type Check struct {
	// Order is the position among the checks, lowest first. Results of commands depend on it, so it must not change.
	Order int
	// Applies reports whether the check concerns the objects of a type in an organization, or personal ones if org is
	// empty. It is called for every write, so it should read one or two cached rows.
	Applies func(v state.View, typ string, org urn.ID) bool
	// Run checks a change, with op.Tx.Ask for whatever replicas must not compute. It may write rows. An error undoes the
	// change.
	Run func(tx *op.Tx, c *Changed) error
}

// Changed describes an active object that was just created, updated, restored, rolled back or given to an organization.
// Deletions are reported by OnDelete. Files and the copies of connectors are not checked.
type Changed struct {
	Header *Header
	// Content is the stored content of the newest version.
	Content op.Text
	// Written reports that the content is new, and not copied from an earlier version.
	Written bool
	// Draft reports that the object was not stored: a check only has to ask its questions. See op.Spec.Draft.
	Draft bool
	// Warning is returned to the caller.
	Warning string
	subject op.Subject
	// storedSize is the size of Content unless it is Written.
	storedSize uint64
	// parsed is the result of Parse.
	parsed *canon.Value
}

// ChargeParse charges Parse, also where the basis has its result. Content that the command writes is charged already.
func (c *Changed) ChargeParse(tx *op.Tx) { lookUpWork.Charge(tx, c.storedSize) }

// Parse returns Content to a rehearsal. All checks share the result.
func (c *Changed) Parse(r *op.Rehearsal) (canon.Value, error) {
	if c.parsed == nil {
		text, err := c.Content.Open(r)
		if err != nil {
			return canon.Value{}, err
		}
		data, _ := canon.Parse(text) // content is valid
		c.parsed = &data
	}
	return *c.parsed, nil
}

// Subject returns the name of Content, which all checks share.
func (c *Changed) Subject() op.Subject {
	if c.subject == (op.Subject{}) {
		c.subject = c.Content.Subject()
	}
	return c.subject
}

// Warn adds a sentence to the warning.
func (c *Changed) Warn(text string) {
	if c.Warning != "" && text != "" {
		c.Warning += "; "
	}
	c.Warning += text
}

var checks []Check

// OnChange registers a check. Call it only to initialize package variables.
func OnChange(c Check) Check {
	checks = append(checks, c)
	slices.SortFunc(checks, func(a, b Check) int { return cmp.Compare(a.Order, b.Order) })
	return c
}

// check runs the checks that apply to a change.
func (c *Changed) check(tx *op.Tx) error {
	for i := range checks {
		if checks[i].Applies(tx, c.Header.Type, c.Header.OrgID) {
			if err := checks[i].Run(tx, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkAgain runs the checks for the newest version, whose content the object has had before.
func (h *Header) checkAgain(tx *op.Tx) error {
	if h.Lifecycle != Active || h.IsImport() {
		return nil
	}
	if h.IsFile() {
		return fileLayer.Returned(tx, h)
	}
	if !checked(tx, h.Type, h.OrgID) {
		return nil
	}
	x := current(tx, h)
	return (&Changed{Header: h, Content: x.Text(tx), storedSize: x.Size}).check(tx)
}

// draft asks the questions of new objects.
func draft(tx *op.Tx, environment urn.ID, items ...CreateInput) error {
	environment = cmp.Or(environment, tx.Caller.Confinement())
	org, err := expectedOrg(tx.Rehearsal.View, environment)
	for i := 0; i < len(items) && err == nil; i++ {
		h, data := newHeader(tx, "", items[i].Type, org, HomeOf(environment)), tx.TextOf(items[i].Data)
		if tx.Concealed {
			_, err = h.askSealed(tx, "", data, reasonOf(tx, items[i].Reason, created))
		}
		if err == nil {
			err = (&Changed{Header: h, Content: data, Written: true, Draft: true}).check(tx)
		}
	}
	return err
}

func checked(v state.View, typ string, org urn.ID) bool {
	return slices.ContainsFunc(checks, func(c Check) bool { return c.Applies(v, typ, org) })
}

// Checked reports whether a check applies to an object. It is meant for op.Spec.NeedsBasis.
func Checked(v *op.View, id urn.ID) bool {
	h, ok := Find(v, id)
	return ok && (h.IsFile() || checked(v, h.Type, h.OrgID))
}

// CheckedNew returns a function that reports whether a check applies to an object of a type that the caller creates in an
// environment, which may be empty.
func CheckedNew(v *op.View, environment urn.ID) func(typ string) bool {
	org := v.OrgID()
	if environment = cmp.Or(environment, v.Caller.Confinement()); environment != "" || org == "" || org == op.Personal {
		org, _ = expectedOrg(v, environment) // the handler returns the error
	}
	return func(typ string) bool { return checked(v, typ, org) }
}

// expectedOrg is orgOfNew outside of a transaction, where the memberships of the caller are cached.
func expectedOrg(v *op.View, environment urn.ID) (urn.ID, error) {
	if environment != "" {
		return OrgOfEnvironment(v, environment)
	}
	known, ok := v.Authorizer.(op.Organizations)
	if !ok {
		return "", nil
	}
	org, f := known.OrgOfNew(v.View, v.Caller.ID, v.OrgID(), v.Time)
	if f != nil {
		return "", f
	}
	return org, nil
}
