// Package erasure removes the personal data of a principal, or the data of a revoked organization, and certifies the result.
package erasure

import (
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Entity is the entity name of erasures in audit entries.
const Entity = "erasure"

const prefix = "ers"

// The statuses of an erasure.
const (
	Running   = "running"
	Erased    = "erased"
	Confirmed = "confirmed"
	Cancelled = "cancelled"
)

// The steps of an erasure, in their order.
const (
	StepWait    = "wait"
	StepArchive = "archive"
	StepObjects = "objects"
	StepRecords = "records"
	StepKeys    = "keys"
)

// Row is a stored erasure.
type Row struct {
	ID          urn.ID               `cbor:"1,keyasint" json:"id,omitempty" doc:"ID of the erasure; absent in a dry run"`
	SubjectID   urn.ID               `cbor:"2,keyasint" json:"subject_id" doc:"the principal or organization"`
	Status      string               `cbor:"3,keyasint" json:"status" doc:"running, erased, confirmed or cancelled"`
	Step        string               `cbor:"4,keyasint,omitempty" json:"step,omitempty" doc:"the current step: wait, archive, objects, records or keys; absent after the last one"`
	Reason      string               `cbor:"5,keyasint,omitempty" json:"reason,omitempty" doc:"reason for the erasure; the reason of a user's own request is erased with the records"`
	Successors  []identity.Successor `cbor:"6,keyasint,omitempty" json:"successors,omitempty" doc:"the new owners of organizations and scopes"`
	RequestedBy urn.ID               `cbor:"7,keyasint" json:"requested_by" doc:"the principal that requested it"`
	CreatedAt   state.Time           `cbor:"8,keyasint" json:"created_at" doc:"time of the request"`
	StartsAt    state.Time           `cbor:"9,keyasint" json:"starts_at" doc:"time at which the wait ends"`
	ErasedAt    state.Time           `cbor:"10,keyasint,omitempty" json:"erased_at,omitzero" doc:"time at which no record had the data any more"`
	ConfirmedAt state.Time           `cbor:"11,keyasint,omitempty" json:"confirmed_at,omitzero" doc:"time at which no file of a node had the data any more"`
	CancelledAt state.Time           `cbor:"12,keyasint,omitempty" json:"cancelled_at,omitzero" doc:"time of the cancellation"`
	Counts      Counts               `cbor:"13,keyasint" json:"counts" doc:"what was erased so far; in a dry run, what would be erased"`
	HeldObjects uint64               `cbor:"14,keyasint,omitempty" json:"held_objects" doc:"number of objects that a legal hold protects"`
	HeldScopes  uint64               `cbor:"23,keyasint,omitempty" json:"held_scopes,omitempty" doc:"number of private scopes and environments that a legal hold protects"`
	HeldEntries uint64               `cbor:"15,keyasint,omitempty" json:"held_audit_entries,omitempty" doc:"number of audit entries whose keys a legal hold protects"`
	LastError   string               `cbor:"16,keyasint,omitempty" json:"last_error,omitempty" doc:"why the current step failed; it is repeated"`
	// Restored is set if the erasure had begun in the cluster whose older backup was restored.
	Restored bool `cbor:"17,keyasint,omitempty" json:"-"`
	// Sequence is the audit entry of the certificate.
	Sequence uint64 `cbor:"18,keyasint,omitempty" json:"-"`
	// CertifiedRemains is the list in the certificate, from feature level 12 on.
	CertifiedRemains []string `cbor:"30,keyasint,omitempty" json:"-"`
	// PurgedAt is when the last object was purged.
	PurgedAt state.Time `cbor:"22,keyasint,omitempty" json:"-"`
	// Revision is the revision of ErasedAt.
	Revision uint64 `cbor:"20,keyasint,omitempty" json:"-"`
	// Absent is set if a restored state does not contain the subject, whose ID may then be given to another principal.
	Absent bool `cbor:"21,keyasint,omitempty" json:"-"`
	ScopeProgress
	// After is the position of the current step among the offers, the memberships or the stored results.
	After []byte `cbor:"19,keyasint,omitempty" json:"-"`
}

// ScopeProgress contains the members of a Row for the scopes of its subject. It is empty below feature level 12.
type ScopeProgress struct {
	// PassedOn is set once the subject's scopes in organizations have passed to their owners.
	PassedOn bool `cbor:"24,keyasint,omitempty" json:"-"`
	// HoldsDigest identifies the legal holds that were in force when the search for held scopes began.
	HoldsDigest []byte `cbor:"25,keyasint,omitempty" json:"-"`
	// KnowsCopies reports that the step objects has noted all copies at partners, which needs feature.PartnerRecords.
	KnowsCopies bool `cbor:"31,keyasint,omitempty" json:"-"`
}

// Counts are the numbers of erased things.
type Counts struct {
	Objects uint64 `cbor:"1,keyasint" json:"objects" doc:"objects, without their files"`
	Records uint64 `cbor:"2,keyasint" json:"records" doc:"other records"`
	Entries uint64 `cbor:"3,keyasint" json:"audit_entries" doc:"audit entries that lost the key of their commitments; not counted in a dry run"`
}

var (
	bySubject = state.IndexOn(key.Declare(key.Space{ID: 0xE2C1, Layer: "system", Name: "erasure_subject", Volatile: true}),
		func(e *Row) []any { return []any{string(e.SubjectID)} })
	open = state.IndexOn(key.Declare(key.Space{ID: 0xE2C2, Layer: "system", Name: "erasure_open", Volatile: true}),
		func(e *Row) []any { return state.If(e.Step != "", e.ID) })
	rows = state.TableOn(key.Declare(key.Space{ID: 0xE2C0, Layer: "system", Name: "erasure", Volatile: true}),
		func(e *Row) []any { return []any{e.ID} }, bySubject, open)
)

// All returns the erasures after an ID, or all of them if it is empty.
func All(v state.View, after urn.ID) iter.Seq[*Row] { return rows.After(v, after) }

// Repeat adds an erasure of a newer state to a restored one, in which it replaces the subject's erasure unless that has
// begun. If it had begun, the subject is locked out at once, and the leader runs all steps again. One call writes about ten
// keys. The caller must add an audit record.
func Repeat(tx *op.Tx, newer Row) {
	old, known := bySubject.Find(tx, string(newer.SubjectID))
	if known && old.begun() {
		return
	}

	if known {
		rows.Delete(tx.Tx, rows.Key(old.ID))
	}

	newer.Sequence, newer.After, newer.LastError = 0, nil, ""
	newer.HeldScopes, newer.ScopeProgress = 0, ScopeProgress{}
	if !feature.ScopeErasure.Enabled(tx) {
		newer.CertifiedRemains = nil // released nodes would drop it
	}

	switch {
	case newer.Absent || !exists(tx, newer.SubjectID):
		newer.Absent, newer.Step = true, ""
		if newer.ErasedAt == 0 {
			newer.Status = Cancelled
		}
	case newer.begun() || newer.Restored:
		newer.Status, newer.Step, newer.Restored = Running, StepArchive, true
		newer.ErasedAt, newer.ConfirmedAt, newer.Counts, newer.HeldObjects, newer.HeldEntries = 0, 0, Counts{}, 0, 0
		identity.Force(tx, newer.SubjectID, identity.Suspended)
	}

	rows.Put(tx.Tx, &newer)
}

// begun reports whether the subject was archived, after which the erasure cannot be cancelled.
func (e *Row) begun() bool {
	return e.Status != Cancelled && e.Step != StepWait && e.Step != StepArchive
}

func (e *Row) isOwnRequest() bool { return e.RequestedBy == e.SubjectID }

func (e *Row) isHeld() bool { return e.HeldObjects > 0 || e.HeldScopes > 0 }

// IsErased reports whether the erasure of a subject has the status erased or confirmed.
func IsErased(v state.View, subject urn.ID) bool {
	e, ok := bySubject.Find(v, string(subject))
	return ok && e.ErasedAt != 0 && !e.Absent
}

// KeepSuspended refuses to resume a subject that Repeat has suspended.
func KeepSuspended(tx *op.Tx, in identity.LifecycleInput) error {
	if e, ok := bySubject.Find(tx, string(in.ID)); ok && e.Restored && !e.Absent {
		return fault.New(fault.Erased, "%s", personal.Final)
	}
	return nil
}
