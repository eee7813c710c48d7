package objects

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// draft asks the questions of new objects.
func draft(tx *op.Tx, environment, scope urn.ID, items ...CreateInput) error {
	environment = cmp.Or(environment, tx.Workspace())
	org, err := expectedOrg(tx.Rehearsal.View.SharingInto(scope), environment)
	for i := 0; i < len(items) && err == nil; i++ {
		c := &Mutation{
			Effect: change.Create, Path: change.Request, Draft: true,
			After: newHeader(tx, "", items[i].Type, org, HomeOf(environment)), Content: tx.TextOf(items[i].Data),
			reason: reasonOf(tx, items[i].Reason, created),
		}
		err = c.checkDraft(tx)
	}
	return err
}

// checkDraft asks the questions of a new object that is not stored, in the order of commit.
func (c *Mutation) checkDraft(tx *op.Tx) error {
	wiring := state.Wired[Wiring](tx)
	if err := c.check(tx, wiring.BeforeSeal); err != nil {
		return err
	}

	if tx.Concealed {
		if _, err := c.After.askSealed(tx, "", c.Content, c.reason, op.Text{}); err != nil {
			return err
		}
	}

	return c.check(tx, wiring.AfterStore)
}

// checked reports whether a check that asks questions applies to the objects of a type. Each such check also covers new objects.
func checked(v state.View, typ string, org urn.ID) bool {
	return asksEarly(v, typ, org) || slices.ContainsFunc(state.Wired[Wiring](v).AfterStore, func(k Check) bool {
		return k.Applies != nil && !k.OnlyAsksIfSealed && k.Objects.Has(change.Request, change.Create) && k.Applies(v, typ, org)
	})
}

// asksEarly reports whether a check of BeforeSeal is likely to ask about an object of a type.
func asksEarly(v state.View, typ string, org urn.ID) bool {
	checks := state.Wired[Wiring](v).BeforeSeal
	for i := range checks {
		if checks[i].Asks != nil && checks[i].Asks(v, typ, org) {
			return true
		}
	}

	return false
}

// deletionAsks is the op.Spec.NeedsBasis of a deletion.
func deletionAsks(v *op.View, in any) bool {
	h, ok := Find(v, in.(DeleteInput).ID)

	return (v.Branch() != "" && SealingOf(v).On) || (ok && asksEarly(v, h.Type, h.OrgID))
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
	if environment = cmp.Or(environment, v.Workspace()); environment != "" || org == "" || org == op.Personal {
		org, _ = expectedOrg(v, environment) // the handler returns the error
	}
	return func(typ string) bool { return checked(v, typ, org) }
}

// expectedOrg is orgOfNew outside of a transaction, where the memberships of the caller are cached.
func expectedOrg(v *op.View, environment urn.ID) (urn.ID, error) {
	if environment != "" {
		return OrgOfEnvironment(v, environment)
	}
	org, f := v.Authorizer.OrgOfNew(v.View, v.Caller.ID, v.OrgID(), v.Time)
	if f != nil {
		return "", f
	}
	return org, nil
}
