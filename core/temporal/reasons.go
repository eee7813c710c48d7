package temporal

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// Reasons for skipped and denied entries.
var (
	deniedByRule     = fault.Reason("a rule denies that this is rolled back", "a rule denies this rollback")
	lacksRight       = fault.Reason("bringing this back takes a right that you do not have", "you do not have the permission that is required to restore this state")
	noChange         = fault.Reason("it is no change", "the entry does not record a change")
	changedSince     = fault.Reason("the %s was changed since; roll the later change back first, or ask for mode overwrite", "the %s was changed later; roll back the later change first, or use the mode overwrite")
	trailIsFinal     = fault.Reason("the audit trail cannot be changed, not by a rollback either", "the audit trail cannot be changed or rolled back")
	onlyRead         = fault.Reason("the entry tells of a read, which changed nothing", "the entry records a read, which changed nothing")
	onlyDenial       = fault.Reason("the entry tells of a refusal, which changed nothing", "the entry records a denied request, which changed nothing")
	unknownOperation = fault.Reason("the operation that made the entry is not known any more", "the operation that wrote the entry no longer exists")
	changedTooOften  = fault.Reason("the thing was changed and rolled back too often since; name a time to go back to instead", "the entity has too many later changes and rollbacks; specify a time to restore instead")
	alreadyEnded     = fault.Reason("what was made has ended", "the entity that the entry created has already ended")
	onlyVisible      = fault.Reason("you may see this but not take its changes back", "you do not have the right to roll back changes of this entity; ask its owner or an administrator")
)

var filesStay = fault.Reason("rollback-files-stay", "the files of the object stay as they are; roll back each file by its own ID")

var objectsStay = fault.Reason("rollback-objects-stay", "this restores only the settings of the scope, and "+
	"changes none of its objects; to put those back, use scope_id with since and the mode fields")

// Released reasons that are composed of parts, or that several layers use for their entities.
var (
	_ = fault.Reason("what %s does cannot be taken back: %s", "%s cannot be rolled back: %s")
	_ = fault.Reason("nothing is known of how to bring back a %s", "entities of type %s cannot be rolled back")
	_ = fault.Reason("the %s is as it was", "the %s is already in this state")
	_ = fault.Reason("the %s is already as it was", "the %s is already in this state")
	_ = fault.Reason("the %s is that already", "the %s already has this value")
	_ = fault.Reason("the %s are as they were", "the %s already have these values")
)

// Explain replaces the stored reasons by the sentences that callers see.
func (o *Outcome) Explain() {
	for i, r := range o.Reasons {
		o.Reasons[i].Detail = fault.Explain(r.Detail)
		if o.Reasons[i].Detail != r.Detail && !strings.Contains(r.Detail, " ") { // older codes are sentences
			o.Reasons[i].Cause = r.Detail
		}
	}
	for i, code := range o.Warnings {
		o.Warnings[i] = fault.Explain(code)
	}
}
