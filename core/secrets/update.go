package secrets

import (
	"reflect"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// UpdateInput contains the metadata to change.
type UpdateInput struct {
	Input
	Description    op.Patch[string]     `json:"description,omitzero" op:"max=1024" doc:"what the secret is for; null removes it"`
	Classification string               `json:"classification,omitempty" op:"enum=standard|sensitive|critical|general" doc:"standard, sensitive or critical; general means standard"`
	ExpiresAt      op.Patch[state.Time] `json:"expires_at,omitzero" doc:"the value is not served from this time on; null removes the expiry"`
	Rotation       op.Patch[Rotation]   `json:"rotation,omitzero" doc:"replaces the settings for the rotation; null removes them"`
}

// Update changes the metadata of a secret.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, StoredSecret]{
	Name:      "update",
	Since:     feature.Secrets,
	Summary:   "Change the description, classification, expiry or rotation settings of a secret.",
	Doc:       "For its managers. Absent fields stay unchanged. Use secret.rotate to change the value.",
	Route:     "PATCH /v1/secrets/{id}",
	Access:    op.Anyone(ActionUpdate),
	Faults:    ManagerFaults(),
	Example:   UpdateInput{Input: exampleInput, Classification: Standard},
	Result:    example,
	Undo:      op.Reversible("secret.update"),
	Normalize: func(in *UpdateInput) *fault.Fault { return in.Rotation.Value.check() },
}, func(tx *op.Tx, in UpdateInput) (StoredSecret, error) {
	s, err := FindOpen(tx.View(), ActionUpdate, in.ID)
	if err != nil {
		return StoredSecret{}, err
	}
	if f := checkFuture(in.ExpiresAt.Or(0), tx.Time()); f != nil {
		return StoredSecret{}, f
	}
	before := s.Content
	s.Description, s.ExpiresAt = in.Description.Or(s.Description), in.ExpiresAt.Or(s.ExpiresAt)
	if in.Classification != "" {
		s.Classification = classification(in.Classification)
	}
	if in.Rotation.Given {
		s.Rotation, s.RotationIn = in.Rotation.Value, system.CopyID(tx)
	}
	if !reflect.DeepEqual(s.Content, before) {
		s.Save(tx, ActionUpdate)
	}
	return s.Show(tx.View()), nil
})

// ArchiveOutput is an archived secret with the readers of its active version.
type ArchiveOutput struct {
	StoredSecret
	values.Readers
}

// Archive ends a secret and all of its references.
var Archive = op.NewCommand(Ops, op.Spec[Input, ArchiveOutput]{
	Name:    "archive",
	Since:   feature.Secrets,
	Summary: "Archive a secret, which revokes all of its references.",
	Doc: "For its managers. The reply lists the principals that have read the active version. The name can be used again. " +
		"A rollback restores the secret, but not its references. The values stay stored until secret.destroy.",
	Route:   "POST /v1/secrets/{id}/archive",
	Access:  op.Anyone(ActionRevoke),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: exampleInput,
	Result:  ArchiveOutput{exampleAt(1, true), exampleReaders},
	Undo:    op.Reversible("a rollback, which does not restore its references"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in Input) (ArchiveOutput, error) {
	s, err := FindManaged(tx.View(), ActionRevoke, in.ID)
	if err != nil {
		return ArchiveOutput{}, err
	}
	End(tx, s)
	return ArchiveOutput{s.Show(tx.View()), s.readers(tx, s.ActiveVersion)}, nil
})

// End archives a secret, unless it is archived, and records that.
func End(tx *op.Tx, s *Row) {
	if !s.Archived {
		s.Archived, s.Cutoff = true, reference.NewCutoff(tx)
		s.Save(tx, ActionRevoke)
	}
}
