package org

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxChanged is the number of objects that one command gives to another owner or organization.
	// It keeps the command within the limits of a log entry, and others from waiting for it.
	maxChanged = 500
	// maxRead is the number of objects that one command reads to find those it changes.
	maxRead = 5000
	// maxWritten is the number of written keys at which a page of objects with references ends.
	maxWritten = 5000
)

const actionTransfer = "ownership_transfer"

// HandOverObjects gives the objects of an archived principal a new owner, if the call names one. It must run after
// tenancy.SucceedArchived, which makes successors members of organizations.
func HandOverObjects(tx *op.Tx, in identity.ArchiveInput) error {
	if in.ObjectsTo == "" {
		return nil
	}
	return handOver(tx, in.ID, in.ObjectsTo, identity.OrgOf(tx, in.ID))
}

// handOver gives the objects of a principal that belong to an organization to another principal; all
// of its objects if org is empty. It includes deleted objects, so that the new owner can restore
// them. The caller checks the right to do so.
func handOver(tx *op.Tx, from, to, org urn.ID) error {
	if f := checkRecipient(tx, to, org); f != nil {
		return f
	}
	found, next := toHandOver(tx, from, org)
	if len(found) > maxChanged {
		return tooMany(from, to, org, len(found), next == "")
	}
	for _, h := range found {
		if o, ok := find(tx, h.OrgID); ok && o.Archived {
			continue // it has no members any more
		}
		err := checkHandOver(tx, h, to)
		if err == nil {
			err = h.PassOn(tx, to)
		} else if org == "" && !h.Accepted(tx, tx.Time()) {
			continue // an offer stays behind here too
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// toHandOver returns the objects of handOver, and a cursor if there may be more.
func toHandOver(tx *op.Tx, from, org urn.ID) (found []*objects.Header, next op.Cursor) {
	found, next = owned(tx, from, org, objects.Position{}, maxRead)
	if len(found) > maxChanged && next == "" { // offers then stay behind, so that a stranger cannot prevent this
		found = slices.DeleteFunc(found, func(h *objects.Header) bool { return !h.Accepted(tx, tx.Time()) })
	}
	return found, next
}

// checkUnredacted returns an error if a rule hides fields from the caller in one of its objects in an organization, which a new owner
// would read. It must run while the caller still has access.
func checkUnredacted(tx *op.Tx, org urn.ID) error {
	if !feature.Effects.Enabled(tx) {
		return nil
	}
	found, _ := toHandOver(tx, tx.Caller.ID, org)
	for _, h := range found[:min(len(found), maxChanged)] { // handOver refuses more
		if err := tx.View().RequireUnredacted(actionTransfer, h.ID); err != nil {
			return err
		}
	}
	return nil
}

// checkHandOver returns an error if the organization or a rule keeps an object from getting an owner.
func checkHandOver(tx *op.Tx, h *objects.Header, to urn.ID) error {
	if f := tenancy.CheckOwnership(tx, h.OrgID, to, tx.Time()); f != nil {
		return f.With("object_id", string(h.ID))
	}
	return tx.CheckRules(actionTransfer, op.Object(h.ID))
}

// checkRecipient returns an error if a principal cannot become an owner of objects. For objects of an
// organization, it does not reveal whether a principal outside it exists.
func checkRecipient(v *op.Tx, to, org urn.ID) *fault.Fault {
	if org != "" && org != op.Personal {
		return cmp.Or(tenancy.CheckOwnership(v, org, to, v.Time()), identity.CheckPluginManager(v.View(), to, op.NotFound()))
	}
	unknown := fault.New(fault.NotFound, "the new owner is not an existing principal")
	if _, ok := identity.Find(v, to); !ok {
		return unknown
	}
	if f := cmp.Or(identity.CheckReceiver(v, to), identity.CheckGrantee(v.View(), to, "", unknown)); f != nil {
		return f
	}
	if !identity.IsActive(v, to) {
		return fault.New(fault.PrincipalInactive, "the new owner is not active; choose an active principal")
	}
	return nil
}

// owned returns up to limit objects of objects.OwnedAfter, and a cursor if there may be more.
func owned(v state.View, owner, org urn.ID, after objects.Position, limit int) (found []*objects.Header, next op.Cursor) {
	objects.OwnedAfter(v, owner, org, after, func(h *objects.Header) bool {
		state.Charge(v, state.RecordWork)
		found = append(found, h)
		if len(found) == limit {
			next = cursorAfter(h)
		}
		return next == ""
	})
	return found, next
}

// tooMany returns the error for objects that one log entry cannot give to another owner.
func tooMany(from, to, org urn.ID, count int, all bool) *fault.Fault {
	command := fmt.Sprintf("weir object transfer-all --previous-owner-id %s --owner-id %s", from, to)
	if org != "" {
		command += " --org-id " + string(org)
	}
	number := fmt.Sprintf("there are %d", count)
	if !all {
		number = "there are more than can be counted at once"
	}
	return fault.New(fault.LimitExceeded, "objects_to can give %d objects to another owner, and %s; omit it, then run: %s", maxChanged, number, command).
		With("objects", int64(count)).With("max_objects", int64(maxChanged)).With("command", command)
}
