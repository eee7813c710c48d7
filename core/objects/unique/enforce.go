package unique

import (
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var (
	valuesTaken = fault.Reason("unique-values-taken",
		"another object has these values, and a unique constraint allows only one; use other values, or change or delete that object")
	privateValues = fault.Reason("unique-values-private",
		"a unique constraint of the organization would reveal earlier content of this object, which you cannot read; ask its owner to do this")
)

// Check gives a stored object its values under each constraint, unless it is deleted or in an environment.
func Check(tx *op.Tx, change *objects.Mutation) error {
	h := change.After
	if h.HomeID != "" || h.Lifecycle != objects.Active {
		return nil
	}
	change.ChargeParse(tx)
	for _, c := range applying(tx, h.Type, h.OrgID) {
		state.Charge(tx, state.RecordWork)
		skip, err := c.protect(tx, change)
		if err != nil {
			return err
		}
		if skip {
			continue
		}
		d, err := c.ask(tx, change)
		if err != nil {
			return err
		}
		if change.Draft {
			continue
		}
		if other := c.take(tx, h.ID, d, change.Written() && h.Version == 1); other != "" {
			return NameHolder(tx, c.taken(), other)
		}
	}
	return nil
}

// protect keeps content that the creator of an organization's constraint could not read out of the constraint, where a
// refusal would confirm a guess. An active object with such content is skipped, since it makes the build fail. A deleted one
// can be restored only by a caller that reads it.
func (c *Constraint) protect(tx *op.Tx, change *objects.Mutation) (skip bool, err error) {
	h := change.After
	if c.OrgID == "" || h.CreatedAt > c.CreatedAt {
		return false, nil
	}
	blind := !change.Written() && !tx.Decide("read", op.Read, op.Object(h.ID)).Allowed
	if !blind && c.Status == Active {
		return false, nil
	}
	past := tx.Past(c.Revision)
	switch was, existed := objects.Find(past, h.ID); {
	case !existed || was.OrgID != c.OrgID || was.HomeID != "" || c.creatorReads(tx.View(), past, h.ID):
	case was.Lifecycle == objects.Active:
		return c.Status == Building, nil
	case blind:
		return false, fault.New(fault.PermissionDenied, "%s", privateValues).With("constraint", c.Name)
	}
	return false, nil
}

// asCreator returns v for the creator of the constraint.
func (c *Constraint) asCreator(v *op.View) *op.View {
	creator := *v
	creator.Caller, creator.Trace, creator.IgnoresBlocks = op.Caller{ID: c.CreatedBy}, op.Trace{OrgID: c.OrgID}, true
	return &creator
}

// creatorReads reports whether the creator of the constraint could read an object in a past state.
func (c *Constraint) creatorReads(v *op.View, past state.View, object urn.ID) bool {
	return c.asCreator(v).DecideAt(past, c.CreatedAt, "read", op.Read, op.Object(object)).Allowed
}

// taken returns the fault for values that another object has. It names neither that object nor the values.
func (c *Constraint) taken() *fault.Fault {
	f := fault.New(fault.AlreadyExists, "%s", valuesTaken).With("constraint", c.Name).With("paths", c.Paths)
	for _, names := range c.Members {
		f = f.At(fault.Item{Pointer: "/data/" + strings.Join(slicesx.Map(names, canon.Pointer), "/"), Code: "unique", Detail: "is taken under the unique constraint " + c.Name})
	}
	return f
}

// holderMember is the member of a fault that names the object with the values.
const holderMember = "object_id"

// NameHolder adds the object that has the values to the fault for a conflict, if the caller owns its organization and its owner is a guest
// or not an active member. Such an object could otherwise block a value for good. The ID of any other one would reveal a member's content.
func NameHolder(tx *op.Tx, f *fault.Fault, holder urn.ID) *fault.Fault {
	if !feature.Oversight.Enabled(tx) {
		return f
	}
	var named bool
	state.ChargeIfVisible(tx, func() bool { // the work must not reveal the organization of an object that is not named
		named = tenancy.OverseesObject(tx.View(), holder)
		return named
	})
	if named {
		return f.With(holderMember, string(holder))
	}
	return f
}

// NamedHolder returns the object that NameHolder has added to an error; empty if there is none.
func NamedHolder(err error) urn.ID {
	if f, ok := fault.Of(err); ok && f.Code == fault.AlreadyExists {
		for _, m := range f.Members {
			if id, ok := m.Value.(string); ok && m.Name == holderMember {
				return urn.ID(id)
			}
		}
	}
	return ""
}

// IsTaken reports whether an error is that for values that another object has.
func IsTaken(err error) bool {
	f, ok := fault.Of(err)
	return ok && f.Detail == valuesTaken
}

// Release frees the values of an object under all constraints.
func Release(tx *op.Tx, object urn.ID) {
	if h, ok := objects.Find(tx, object); ok {
		for _, c := range applying(tx, h.Type, h.OrgID) {
			state.Charge(tx, state.RecordWork)
			c.release(tx, object)
		}
	}
}

// ReleaseMoved is Release for an object that a rollback moves into its environment, or out of it.
func ReleaseMoved(tx *op.Tx, h, _ *objects.Header) error {
	Release(tx, h.ID)
	return nil
}

// Holder returns the object that has the values of data under the active constraint with a name, in the range of a new
// object of creator in org. It is empty if there is none. A constraint of the organization precedes one of the cluster.
func Holder(tx *op.Tx, name, typ string, org, creator urn.ID, data op.Text) (urn.ID, error) {
	for _, c := range applying(tx, typ, org) {
		if c.Name == name && c.Status == Active {
			d, err := c.ask(tx, &objects.Mutation{After: &objects.Header{OrgID: org, CreatedBy: creator}, Content: data})
			return c.holder(tx, d), err
		}
	}
	return "", fault.Invalid("/key", "must name an active unique constraint of the type; see unique.list")
}

// Values returns an encoding of the values by which Holder finds an object; nil without the constraint or one of the values.
// If a default can fill an absent value, it encodes the others.
func Values(v state.View, name, typ string, org urn.ID, data canon.Value) []byte {
	for _, c := range applying(v, typ, org) {
		if c.Name == name && c.Status == Active {
			renamed := contract.RenamedFields(v, typ)
			if all := c.valuesIn(renamed, data); all != nil || !contract.HasDefaults(v, typ, org) {
				return all
			}

			return c.presentValues(renamed, data)
		}
	}
	return nil
}
