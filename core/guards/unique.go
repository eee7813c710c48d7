package guards

import (
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// OfUnique returns the findings of a unique constraint that the caller may read.
func OfUnique(v *op.View, c *unique.Constraint) []finding {
	found := ofType(v, c.Type, c.OrgID, "/type")

	f := fieldsOf(v, c.Type, c.OrgID)
	for i, names := range c.Members {
		pointer := "/paths/" + strconv.Itoa(i)
		found = append(found, f.check([]datapath.Path{datapath.Of(names...)}, pointer)...)
		found = append(found, f.checkScalar(names, pointer)...)
	}

	if c.Status == unique.Failed {
		found = append(found, finding{
			Code:   "unique-failed",
			Detail: fmt.Sprintf("the constraint refuses nothing, because its build has failed with the cause %s", c.Cause),
			Fix:    "remove the cause and create the constraint again, or delete it",
		})
	}

	return append(found, ofMembersObjects(v, c.OrgID, "constraint")...)
}

// ofUniqueCreate returns the findings of unique.create. They do not depend on how far the build has come since.
func ofUniqueCreate(v *op.View, in unique.CreateInput, out unique.Info) []finding {
	out.Members = in.Members

	return OfUnique(v, &out.Constraint)
}

// checkScalar returns a finding if a path cannot have a single value, since a constraint ignores such objects.
func (f *fields) checkScalar(names []string, pointer string) []finding {
	const ignored = "the constraint ignores every object in which %s is %s"

	for i, n := range f.follow(names)[1:] {
		isLast := i == len(names)-1

		var kind string
		switch {
		case f.budget.isSpent():
		case n.kinds&arrayKind != 0 && (isLast || n.kinds&objectKind == 0):
			kind = "a list"
		case n.kinds == objectKind && isLast:
			kind = "a JSON object"
		}

		if kind == "" {
			continue
		}

		fix := "name a field with a single value, or store each item as an object of its own"
		if n.kinds == objectKind {
			fix = "name the fields within it, up to four"
		}

		return []finding{{
			Code: "path-not-scalar", Pointer: pointer, Detail: fmt.Sprintf(ignored, spellNames(names[:i+1]), kind), Fix: fix,
		}}
	}

	return nil
}

// ofMembersObjects returns a finding if new objects of an organization's members are personal by default, and so are
// not covered by its contracts and constraints. noun names the guard.
func ofMembersObjects(v *op.View, org urn.ID, noun string) []finding {
	h, ok := tenancy.Find(v, org)
	if !ok || h.OwnsObjects || system.LimitsOf(v).RequireOrg {
		return nil
	}

	return []finding{{
		Code: "owns-objects-off",
		Detail: "owns_objects is off, so objects that members create without naming the organization are personal, " +
			"and the " + noun + " does not cover them",
		Fix: "turn it on with org.update",
	}}
}
