package contract

import (
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Occurrence is a value at the path of a reference.
type Occurrence struct {
	// Pointer is its JSON Pointer, beginning with /data.
	Pointer string
	Value   canon.Value
	InList  bool
}

// ID returns the value if it is a well-formed ID of an object, and otherwise an empty one.
func (o Occurrence) ID() urn.ID {
	if id := urn.ID(o.Value.Text); o.Value.Kind == canon.String && urn.IsValid(id, urn.PrefixObject) {
		return id
	}
	return ""
}

// In returns the values of the reference in data, without nulls.
func (r *ObjectReference) In(data canon.Value) []Occurrence {
	return appendOccurrences(nil, Occurrence{Pointer: "/data", Value: data}, r.Names)
}

func appendOccurrences(found []Occurrence, at Occurrence, names []string) []Occurrence {
	switch {
	case at.Value.Kind == canon.Null:
	case at.Value.Kind == canon.Array:
		for i, element := range at.Value.Elems {
			found = appendOccurrences(found, Occurrence{at.Pointer + "/" + strconv.Itoa(i), element, true}, names)
		}
	case len(names) == 0:
		found = append(found, at)
	default:
		if member, ok := at.Value.Get(names[0]); ok {
			found = appendOccurrences(found, Occurrence{at.Pointer + "/" + canon.Pointer(names[0]), member, at.InList}, names[1:])
		}
	}
	return found
}

// Target returns the object with an ID if the caller may refer to it from an object of an organization, which may be empty.
// It does not consider Owned.
func (r *ObjectReference) Target(v *op.View, id, org urn.ID) (*objects.Header, bool) {
	need := op.Read
	if v.Caller.AllData { // data.write is enough
		need = op.None
	}

	if id == "" || !v.WithPublicIn(op.AnyScope).Decide("read", need, op.Object(id)).Allowed {
		return nil, false
	}
	h, ok := objects.FindInBranch(v.WithPublicIn(op.AnyScope), id)
	return h, ok && r.fits(h, org)
}

// fits reports whether an object can be the target for an object of an organization, regardless of access.
func (r *ObjectReference) fits(h *objects.Header, org urn.ID) bool {
	return !h.IsDraft() && h.Type == r.Type && h.Lifecycle == objects.Active && h.OrgID == org
}

// CodeReference is the code of the violations of references.
const CodeReference = "reference"

// Violation returns the error for a value without a valid target. It is the same for all causes, so that it reveals no object.
func (r *ObjectReference) Violation(pointer string) fault.Item {
	detail := "must be the ID of an active object of the type " + r.Type + " that you can read; both objects must be in the same organization or both in none, " +
		"which the header Weir-Org selects for a new one"
	if r.Owned {
		detail += "; you must own both objects"
	}
	return fault.Item{Pointer: pointer, Code: CodeReference, Detail: detail}
}

// checkReferences returns at most limit violations for the references of an object that have no target for the caller.
// It also reports those to which on_delete does not apply. It skips hidden paths.
func (c *checker) checkReferences(o *objects.Object, limit int) (errors []fault.Item) {
	v := c.view
	h, ok := objects.Find(v, o.ID)
	if !ok || h.IsImport() { // a copy has the partner's IDs
		return nil
	}
	all := ReferencesOf(v, h.Type, h.OrgID)
	if len(all) == 0 {
		return nil
	}
	data, _ := canon.Parse(o.Data) // stored content is valid
	mask := v.Mask(o.ID)
	for _, r := range all {
		if mask.Affects(r.Names) {
			continue
		}

		if state.Wired[Wiring](v.Now).IsUncovered(v, h, data, &r) && c.isNew(string(r.ContractID)+" "+r.Path) {
			c.report(r.Uncovered(h.ID, ""))
		}

		for _, value := range r.In(data) {
			if len(errors) >= limit {
				return errors
			}
			c.budget.Spend(targetSteps)
			if _, ok := r.Target(v, value.ID(), h.OrgID); !ok && !r.isBeyondAllData(v, value.ID(), h.OrgID) {
				errors = append(errors, r.Violation(value.Pointer))
			}
		}
	}
	return errors
}

// isBeyondAllData reports whether a call with all_data does not reach a target that is valid for its readers, such as
// a partner's copy.
func (r *ObjectReference) isBeyondAllData(v *op.View, id, org urn.ID) bool {
	if !v.Caller.AllData {
		return false
	}

	h, ok := objects.Find(v, id)

	return ok && !h.IsInAllData() && r.fits(h, org)
}

// targetSteps is the price of looking up a target, in the steps of a validation.
const targetSteps = 200

// MeetsOwned reports whether the reference lacks Owned, or a principal has accepted the ownership of both objects.
func (r *ObjectReference) MeetsOwned(v state.View, at state.Time, principal urn.ID, h, target *objects.Header) bool {
	owns := func(x *objects.Header) bool { return x.OwnerID == principal && x.Accepted(v, at) }

	return !r.Owned || (owns(h) && owns(target))
}
