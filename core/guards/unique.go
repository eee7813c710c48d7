package guards

import (
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
)

// OfUnique returns the findings of a unique constraint that the caller may read.
func OfUnique(v *op.View, c *unique.Constraint) []op.GuardFinding {
	found := ofDataType(v, c.Type, c.OrgID, "/type")

	f := fieldsOf(v, c.Type, c.OrgID)
	for i, names := range c.Members {
		pointer := "/paths/" + strconv.Itoa(i)
		found = append(found, f.check([]datapath.Path{datapath.Of(names...)}, pointer)...)
		found = append(found, f.checkScalar(f.current(names), pointer)...)
	}

	if c.Status == unique.Failed {
		found = append(found, finding{
			Code:   "unique-failed",
			Detail: "the constraint refuses nothing, because its build has failed with the cause " + c.Cause,
			Fix:    "remove the cause and create the constraint again, or delete it",
		})
	}

	if c.HasDuplicates(v) {
		found = append(found, finding{
			Code:   "unique-duplicates",
			Detail: "some objects had equal values under different paths before an entry of renamed made them one field",
			Fix:    "change or delete the objects that unique.list names; if this finding stays, create the constraint again",
		})
	}

	return append(found, ofOwnership(v, c.OrgID, "the constraint does not cover them")...)
}

// ofUniqueCreate returns the findings of unique.create. They do not depend on how far the build has come since.
func ofUniqueCreate(v *op.View, in unique.CreateInput, out unique.Info) []finding {
	out.Members = in.Members

	copies := ofCopies(v, out.Type, out.OrgID, "/type", "the constraint ignores their values")

	return append(OfUnique(v, &out.Constraint), copies...)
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
