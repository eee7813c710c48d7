// Package lifecycle ends the life of content: it purges objects, runs retention rules, and moves versions between tiers.
package lifecycle

import (
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// PurgeInput selects the object to purge.
type PurgeInput struct {
	ID urn.ID `json:"id" op:"path,id=obj" doc:"the object, or a file"`
}

var keyDestroyed = fault.Reason("purge-final", "the key of the content is destroyed")

// Purge destroys the content of a deleted object.
var Purge = op.NewCommand(objects.Ops, op.Spec[PurgeInput, op.Nothing]{
	Name:    "purge",
	Since:   feature.Retention,
	Summary: "Destroy the content of a deleted object permanently, with all its versions, files and drafts.",
	Doc: "It also applies to an object of a discarded environment, and to a deleted file. Headers, commitments and audit entries stay. " +
		"It requires sealed content, and a recent login if you use a session. Purging an object again changes nothing. " +
		"The owners of an organization can purge a partner's copy in any cluster, without a deletion; " +
		"it is then refused for good. " +
		"Partners that have received the object are asked to purge it too.",
	Route: "POST /v1/objects/{id}/purge",
	Access: op.Or(op.On(op.Anyone(objects.ActionPurge).InHandler("the owner of a personal object", fault.NotFound, fault.PermissionDenied), purgeTarget),
		"only the owners of the organization if the object belongs to one, and otherwise only the owners of its environment if it is in one", mayPurge),
	Faults:  []fault.Code{fault.InvalidTransition, fault.IsolationViolation, fault.LegalHold, fault.StepUpRequired, fault.ImportedObject},
	Example: PurgeInput{ID: sample.Object},
	Undo:    op.Final(keyDestroyed),
	Relief:  true,
}, func(tx *op.Tx, in PurgeInput) (none op.Nothing, _ error) {
	if err := cmp.Or(checkRules(tx, in.ID), session.StepUp(tx)); err != nil {
		return none, err
	}

	// An import is always sealed, and only its partner can delete it.
	h, _ := objects.Find(tx, in.ID)
	if f := objects.RequireSealed(tx); f != nil && !h.IsImport() {
		return none, f
	}

	switch {
	case h.ErasedAt != 0:
	case endedAt(tx, h) == 0 && !h.IsImport():
		return none, fault.New(fault.IsolationViolation, "the object is not deleted; delete it first")
	case LoadHolds(tx).Protect(h):
		return none, fault.New(fault.LegalHold, "a legal hold protects the object; ask a cluster administrator")
	case isRetained(tx, h, tx.Time()):
		return none, fault.New(fault.LegalHold, "a retained file would be destroyed; wait until its retain_until has passed")
	default:
		if err := access.CheckPurge(tx, h); err != nil {
			return none, err
		}

		Erase(tx, h)
	}
	return none, nil
})

// purgeActions are the actions that a rule can deny to prevent a purge.
var purgeActions = []string{objects.ActionPurge, "delete"}

// checkRules applies the rules to the purge of an object and its files. Its right comes from the organization, so the rules that are
// bound there count too.
func checkRules(tx *op.Tx, id urn.ID) error {
	object := op.Object(id)
	object.OrgID = state.OrZero(objects.Find(tx, id)).OrgID
	for _, action := range purgeActions {
		if err := tx.CheckRules(action, op.Object(id)); err != nil {
			return err
		}
		if err := tx.View().CheckEffect(action, op.None, object); err != nil {
			return err
		}
	}
	for fileID := range filesToDecide(tx, id) {
		// With its type, the file is decided apart from the object, so its deletion does not count as an update of that.
		file := op.Target{Entity: op.EntityObject, ID: fileID, Type: objects.FileType, OrgID: object.OrgID}
		for _, action := range purgeActions {
			if err := tx.View().CheckEffect(action, op.None, file); err != nil {
				return err
			}
		}
	}
	return nil
}

// filesToDecide returns the first file of an object that is not purged, and the others to which a rule is bound. All other rules
// treat the files of one object alike.
func filesToDecide(v state.View, id urn.ID) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		if !feature.Effects.Enabled(v) {
			return
		}

		denials, first := rules.LoadDenials(v), true
		if denials == nil {
			return
		}

		for file := range objects.FilesAfter(v, id, "") {
			state.Charge(v, state.RecordWork/4)
			if file.ErasedAt != 0 || !first && !denials.BoundTo(file.ID) {
				continue
			}
			if !yield(file.ID) || !denials.BoundToObjects() {
				return
			}
			first = false
		}
	}
}

func purgeTarget(in PurgeInput) op.Target { return op.Object(in.ID) }

// mayPurge decides for the parent of a file, which hides its files once it is deleted.
func mayPurge(v *op.View, in PurgeInput) *op.Decision {
	h, ok := objects.Find(v.Now, in.ID)
	target := op.Object(objects.Granting(v.Now, in.ID))
	if !ok || h.OrgID+h.HomeID == "" || (h.IsImport() && !ownsImports(v, h.OrgID)) {
		d := v.Decide(objects.ActionPurge, op.Own, target)
		d.Visible = d.Visible && (d.Level == op.Own || !ok || !h.IsFile() || v.Decide("read", op.Read, op.Object(h.ID)).Visible)
		if d.Visible && d.Imported != nil && feature.PartnerRecords.Enabled(v.Now) {
			d.Refusal = d.Imported.Fault("only an owner of your organization can purge a partner's copy; ask one")
		}

		return &d
	}

	var owner bool
	if h.OrgID != "" {
		owner = org.IsOwner(v.Now, h.OrgID, v.Caller.ID, v.Time)
	} else {
		owner = v.Decide("read", op.Own, op.Scope(h.HomeID)).Allowed && (!h.IsDraft() || v.Decide("read", op.Read, op.Object(h.OriginalID)).Allowed)
	}

	switch in, _ := tenancy.Find(v.Now, h.OrgID); {
	case !owner || !v.InOrg(target):
		return &op.Decision{Visible: v.Decide("delete", op.Admin, op.Object(h.ID)).Visible}
	case in != nil && in.Frozen:
		return &op.Decision{Visible: true, Frozen: true}
	}

	return &op.Decision{Allowed: true, Visible: true, Level: op.Own}
}

// ownsImports reports whether the caller may purge the imports of an organization.
func ownsImports(v *op.View, orgID urn.ID) bool {
	return feature.PartnerRecords.Enabled(v.Now) && org.IsOwner(v.Now, orgID, v.Caller.ID, v.Time)
}

// endedAt returns the time since which an object can be purged: its deletion or the discard of its environment. It is 0 for other objects.
func endedAt(v state.View, h *objects.Header) (at state.Time) {
	if h.Lifecycle == objects.Tombstoned {
		at = objects.DeletedAt(v, h.ID)
	}
	if h.HomeID == "" {
		return at
	}
	if e, ok := environments.Find(v, h.EnvironmentID()); ok && e.Status == environments.Discarded {
		return min(cmp.Or(at, e.UpdatedAt), e.UpdatedAt)
	}
	return at
}

// isRetained reports whether the object is a retained file, or has one.
func isRetained(v state.View, h *objects.Header, at state.Time) bool {
	return h.CheckRetention(v, at) != nil || blob.RetainedUntil(v, h.ID) > at
}

// Erase deletes and purges an object with its files and drafts, despite retain_until; the leader then removes their ciphertext. It does
// nothing for an object that is erased already. facts are added to the audit entries. The caller checks the rights, objects.RequireSealed and
// the holds. It writes about 15 keys.
func Erase(tx *op.Tx, h *objects.Header, facts ...fault.Member) {
	if h.ErasedAt == 0 {
		h.Erase(tx, facts...)
		byVersion := h.IsFile() && feature.FileNamesByVersion.Enabled(tx)
		removals.Insert(tx.Tx, &removal{PurgedAt: h.ErasedAt, ObjectID: h.ID, NamesByVersion: byVersion})
	}
}
