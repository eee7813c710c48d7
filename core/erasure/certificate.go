package erasure

import (
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ActionCertify is the action of the last audit entry of an erasure, whose body is a Certificate.
const ActionCertify = "erasure_" + StepKeys

// Certificate is the body of the last audit entry. Its encoding is a stored format.
type Certificate struct {
	ID           urn.ID     `json:"erasure_id"`
	SubjectID    urn.ID     `json:"subject_id"`
	RequestedAt  state.Time `json:"requested_at"`
	ErasedAt     state.Time `json:"erased_at"`
	ConfirmedAt  state.Time `json:"confirmed_at"`
	Counts       Counts     `json:"counts"`
	RetiredEpoch uint64     `json:"retired_epoch"`
	Members      []string   `json:"members"`
	Remains      []string   `json:"remains"`
}

// certifiable returns the last rotation. It reports whether that began after the records were erased, has ended on all members, and
// no longer waits for the deletion of its former keyring from the place of the backups.
func (e *Row) certifiable(v state.View) (keys.Ended, bool) {
	rotation, ended := keys.RotationAfter(v, e.Revision)
	return rotation, ended && !backups.AwaitsSweep(v, rotation.Epoch, rotation.At)
}

// certify ends the erasure if it is certifiable.
func (e *Row) certify(tx *op.Tx) error {
	rotation, ok := e.certifiable(tx)
	if !ok {
		return nil
	}

	remains := e.remains(tx)
	if backups.PlaceMayHave(tx, rotation.Epoch) {
		remains = append(remains, "former_keyring_in_backup_place")
	}

	if feature.KeyringSweep.Enabled(tx) {
		e.CertifiedRemains = remains
	}

	text, err := op.MarshalCanonical(Certificate{e.ID, e.SubjectID, e.CreatedAt, e.ErasedAt, tx.Time(), e.Counts, rotation.Epoch, rotation.Members, remains})
	if err != nil {
		return err
	}

	r := e.entry(ActionCertify)
	r.Body = &op.Body{Text: text, Lasting: true}
	tx.Record(r)
	e.Step, e.Status, e.ConfirmedAt, e.Sequence = "", Confirmed, tx.Time(), tx.Head().Sequence+uint64(len(tx.Records()))
	return nil
}

// remains names the data that the erasure cannot reach. The guide explains each name.
func (e *Row) remains(v state.View) (names []string) {
	if e.Status == Confirmed && e.CertifiedRemains != nil {
		return e.CertifiedRemains
	}
	add := func(name string, applies bool) {
		if applies {
			names = append(names, name)
		}
	}

	add("custom_principal_id", !urn.IsValid(e.SubjectID, urn.PrefixUser, urn.PrefixService, urn.PrefixOrg))
	add("exports_and_archives", true)
	add("webhook_deliveries", true)
	add("partner_copies", e.leavesCopies(v))
	add("older_backups", true)
	add("content_in_backups_before_sealing", objects.SealingOf(v).Rows > 0)
	add("held_audit_entries", e.HeldEntries > 0)
	add("keyrings_in_other_places", e.Status != Confirmed && backups.InOtherPlaces(v)) // a certificate of level 11 lacks it
	return names
}
