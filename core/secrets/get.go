package secrets

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The lifecycles of a secret.
const (
	lifecycleActive   = "active"
	lifecycleArchived = "archived"
)

// Metadata contains the members of a secret that its row stores. Audit entries commit to its encoding.
type Metadata struct {
	ID             urn.ID     `json:"id" doc:"ID of the secret"`
	Name           string     `json:"name" doc:"the name, unique among the active secrets of the owner in one organization"`
	Description    string     `json:"description,omitempty" doc:"what the secret is for"`
	OwnerID        urn.ID     `json:"owner_id" doc:"the owner"`
	ScopeID        urn.ID     `json:"scope_id,omitempty" doc:"the scope whose administrators also manage the secret"`
	OrgID          urn.ID     `json:"org_id,omitempty" doc:"the organization that the secret belongs to"`
	Classification string     `json:"classification" doc:"standard, sensitive or critical"`
	ActiveVersion  uint64     `json:"active_version" doc:"the version that references return"`
	ExpiresAt      state.Time `json:"expires_at,omitzero" doc:"the value is not served from this time on"`
	LastRotatedAt  state.Time `json:"last_rotated_at" doc:"when the active version became active"`
	Lifecycle      string     `json:"lifecycle" doc:"active or archived"`
	Rotation       *Rotation  `json:"rotation,omitempty" doc:"settings for the rotation with an external system"`
	CreatedAt      state.Time `json:"created_at" doc:"time of the creation"`
	UpdatedAt      state.Time `json:"updated_at" doc:"time of the last change"`
	OfferedBy      urn.ID     `json:"offered_by,omitempty" doc:"the principal that offered the secret to its owner; absent after offer.accept"`
}

// StoredSecret is a secret in outputs. It never contains a value.
type StoredSecret struct {
	Metadata
	Accepted       *bool           `json:"accepted,omitempty" doc:"whether the owner has accepted the secret; until then the giver may be able to read each new value"`
	RotationDue    bool            `json:"rotation_due" doc:"whether the active version is older than every_days or max_age_days allow"`
	RotationStatus *RotationStatus `json:"rotation_status,omitempty" doc:"the current or last rotation with an external system; only in secret.get and secret.list"`
}

// Columns implements op.Tabular.
func (StoredSecret) Columns() []string {
	return []string{"id", "name", "owner_id", "accepted", "classification", "active_version", "last_rotated_at", "lifecycle"}
}

func (s *Row) metadata() Metadata {
	m := Metadata{
		ID: s.ID, Name: s.Name, Description: s.Description, OwnerID: s.OwnerID, ScopeID: s.ScopeID, OrgID: s.OrgID, Classification: s.Classification,
		ActiveVersion: s.ActiveVersion, ExpiresAt: s.ExpiresAt, LastRotatedAt: s.LastRotatedAt, Lifecycle: lifecycleActive, Rotation: s.Rotation,
		CreatedAt: s.CreatedAt, UpdatedAt: s.UpdatedAt, OfferedBy: s.OfferedBy,
	}
	if s.Archived {
		m.Lifecycle = lifecycleArchived
	}
	return m
}

// Show returns the secret for outputs.
func (s *Row) Show(v *op.View) StoredSecret {
	return StoredSecret{Metadata: s.metadata(), Accepted: consent.Shown(v.Now, s.Accepted(v)), RotationDue: s.IsDue(v, v.At)}
}

// Input names a secret.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=sec" doc:"ID of the secret"`
}

// visibleAt returns a secret that the caller may see now, as of the revision of the view.
func visibleAt(v *op.View, id urn.ID) (*Row, error) {
	if _, err := findVisible(v, "read", id); err != nil {
		return nil, err
	}
	s, ok := Find(v, id)
	if !ok {
		return nil, op.NotFound()
	}
	return s, nil
}

// Get returns the metadata of a secret.
var Get = op.NewQuery(Ops, op.Spec[Input, StoredSecret]{
	Name:    "get",
	Summary: "Show a secret without its value.",
	Doc:     "For its managers, the holders of a live reference, and principals with the permission audit.read. Managers are the owner and the administrators of the scope.",
	Route:   "GET /v1/secrets/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: exampleInput,
	Result:  example,
}, func(v *op.View, in Input) (StoredSecret, error) {
	s, err := visibleAt(v, in.ID)
	if err != nil {
		return StoredSecret{}, err
	}
	return s.showWithRotation(v), nil
})

// PageInput selects a page of a list about one secret.
type PageInput struct {
	Input
	op.Paging
}

// Versions lists the versions of a secret.
var Versions = op.NewQuery(Ops, op.Spec[PageInput, op.Page[Version]]{
	Name:    "versions",
	Summary: "List the versions of a secret without their values, oldest first.",
	Route:   "GET /v1/secrets/{id}/versions",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidCursor},
	Example: PageInput{Input: exampleInput},
	Result:  op.NewPage([]Version{exampleVersion(Active)}, ""),
}, func(v *op.View, in PageInput) (none op.Page[Version], err error) {
	after, f := audit.ParseCursor(in.Cursor)
	if f != nil {
		return none, f
	}
	s, err := visibleAt(v, in.ID)
	if err != nil {
		return none, err
	}
	page := op.PageBuilder[Version]{Paging: in.Paging}
	for n := after; n < s.NewestVersion; n++ {
		version, _ := s.FindVersion(v, n+1)
		version.Slot = s.SlotOf(version)
		if !page.Add(*version, true, op.CursorOf(n+1)) {
			break
		}
	}
	return page.Page(), nil
})
