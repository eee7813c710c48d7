package contract

import (
	"fmt"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Findings returns the reasons why a contract has less effect than it appears to have. Only queries call it.
	Findings func(v *op.View, c *Contract) []op.GuardFinding
	// IsUncovered reports whether the caller can see an ID in the data of an object to which on_delete does not apply.
	IsUncovered func(v *op.View, h *objects.Header, data canon.Value, d *Declared) bool
	// Renamed is called when a version has changed the paths of some fields. It gets them as they were and as they are.
	Renamed func(tx *op.Tx, typ string, changed rename.Fields)
	// FollowBuilds starts and ends the builds of references with existing: true, after a new version was stored.
	FollowBuilds func(tx *op.Tx, before, after *Contract)
	// Progress returns the build of such a reference, as the caller may see it.
	Progress func(v *op.View, d *Declared, withCounters bool) *ReferenceBuild
	// FollowOpenings starts and ends the access that grants and inherit give, after a new version was stored.
	FollowOpenings func(tx *op.Tx, before, after *Contract)
	// OpeningProgress returns the build of an Opening; nil if it is not in effect.
	OpeningProgress func(v state.View, typ, name string) *ReferenceBuild
	// ChainedType returns the type that would make a chain with a reference with inherit; empty if there is none.
	ChainedType func(v state.View, typ, target string) string
}

// examinedBytes is the part of pageBytes that the findings of one contract take, since they read further rows.
const examinedBytes = pageBytes / 20

// shown returns the contract as the output of a query.
func (c *Contract) shown(v *op.View, withFindings bool) Contract {
	out := c.withBuilds(v, true)
	if withFindings {
		out.SetFindings(state.Wired[Wiring](v.Now).Findings(v, c))
	}

	return out
}

// Uncovered returns the finding for an object for which Wiring.IsUncovered holds. referrer is empty if it is not known.
func (r *ObjectReference) Uncovered(referrer urn.ID, pointer string) op.GuardFinding {
	const format = "on_delete %s does not apply to the values of %s that were set before its declaration"

	x := op.GuardFinding{
		Code: "referrers-not-covered", Pointer: pointer, Detail: fmt.Sprintf(format, r.OnDelete, r.Path),
		Fix: "declare the reference with existing: true",
	}

	if referrer != "" {
		x.Detail += ", as in " + string(referrer)
	}

	if r.CoversExisting() {
		x.Fix = "existing has skipped the value, since a write would have refused it; correct it, or set it to null and back"
		x.Fix += "; if the build has failed, send existing: true again"
	}

	return x
}

// hiddenField returns the finding for a path that a check could not validate.
func hiddenField(path string) op.GuardFinding {
	const format = "a rule hides %.200s from you in some objects, so it was not checked there"

	return op.GuardFinding{
		Code: "field-hidden", Detail: fmt.Sprintf(format, path), Fix: "run the check as a principal that reads the field",
	}
}

// nothingChecked is the finding of a check without all_data that finds no object, whether or not others have any.
func nothingChecked() op.GuardFinding {
	return op.GuardFinding{
		Code: "nothing-checked", Detail: "you can read no object of this type, so nothing was checked",
		Fix: "to check the objects of all owners, use all_data, which requires the permission data.read",
	}
}

func deniedObjects() op.GuardFinding {
	return op.GuardFinding{
		Code: "objects-denied", Detail: "a rule denies you to read some objects, so they were not checked",
		Fix: "ask the author of the rule or a cluster administrator",
	}
}
