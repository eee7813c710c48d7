package objects

import (
	"cmp"
	"encoding/hex"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// auditState is the part of an object that audit entries commit to. It contains a
// commitment to the data, never the data itself. The fields are in canonical order, which
// makes encoding cheap.
type auditState struct {
	Commitment string `json:"commitment"`
	Deletes    bool   `json:"deletes,omitempty"`
	HomeID     urn.ID `json:"home_id,omitempty"`
	Lifecycle  string `json:"lifecycle"`
	OfferedBy  urn.ID `json:"offered_by,omitempty"`
	OrgID      urn.ID `json:"org_id,omitempty"`
	OwnerID    urn.ID `json:"owner_id"`
	ParentID   urn.ID `json:"parent_id,omitempty"`
	Type       string `json:"type"`
	Version    uint64 `json:"version"`
}

// AppendJSON implements op.JSONAppender.
func (s *auditState) AppendJSON(b []byte) []byte {
	b = canon.AppendText(append(b, `{"commitment":`...), s.Commitment)
	if s.Deletes {
		b = append(b, `,"deletes":true`...)
	}
	if s.HomeID != "" {
		b = canon.AppendText(append(b, `,"home_id":`...), string(s.HomeID))
	}
	b = canon.AppendText(append(b, `,"lifecycle":`...), s.Lifecycle)
	if s.OfferedBy != "" {
		b = canon.AppendText(append(b, `,"offered_by":`...), string(s.OfferedBy))
	}
	if s.OrgID != "" {
		b = canon.AppendText(append(b, `,"org_id":`...), string(s.OrgID))
	}
	b = canon.AppendText(append(b, `,"owner_id":`...), string(s.OwnerID))
	if s.ParentID != "" {
		b = canon.AppendText(append(b, `,"parent_id":`...), string(s.ParentID))
	}
	b = canon.AppendText(append(b, `,"type":`...), s.Type)
	b = strconv.AppendUint(append(b, `,"version":`...), s.Version, 10)
	return append(b, '}')
}

func newAuditState(h *Header, x *Version) *auditState {
	h = h.withoutInherited()
	return &auditState{hex.EncodeToString(x.Commitment[:]), h.Deletes, h.HomeID, h.Lifecycle, h.OfferedBy, h.OrgID, h.OwnerID, h.ParentID, h.Type, x.Number}
}

// Returned reports whether a record describes the restore of a deleted object.
func Returned(r *op.Record) bool {
	before, had := r.Before.(*auditState)
	after, has := r.After.(*auditState)
	return had && has && before.Lifecycle == Tombstoned && after.Lifecycle == Active
}

// ProposedAction returns the action that a record about a draft would have if it were about the original. It returns false for the end of
// the draft, which proposes nothing.
func ProposedAction(r *op.Record) (action string, proposes bool) {
	before, had := r.Before.(*auditState)
	after, has := r.After.(*auditState)
	wasMarked := had && before.Deletes
	switch {
	case !has || r.Action == ActionPurge:
		return r.Action, true
	case after.Lifecycle == Tombstoned:
		return "", false
	case r.Action == actions[change.Restore]:
		return r.Action, true
	case after.Deletes && !wasMarked:
		return actions[change.Delete], true
	case wasMarked && !after.Deletes:
		return actions[change.Restore], true
	}
	return actions[change.Update], true
}

// record returns an audit record about the object, with its home and the organization that it belongs to.
func (h *Header) record(action string) op.Record {
	r := op.Record{Action: action, Entity: op.EntityObject, TargetType: h.Type, TargetID: h.ID, ScopeID: h.HomeID}
	if h.OrgID != "" {
		r.Metadata = []fault.Member{{Name: "org_id", Value: string(h.OrgID)}}
	}
	if h.IsFile() {
		r.Metadata = append(r.Metadata, fault.Member{Name: FactParent, Value: string(h.ParentID)})
	}
	if h.IsDraft() {
		r.Metadata = append(r.Metadata, fault.Member{Name: FactOriginal, Value: string(h.OriginalID)})
	}
	return r
}

// actions are the actions of audit entries, by effect. A promotion has ActionPromote instead.
var actions = map[change.Effect]string{
	change.Create: "create", change.Update: "update", change.Delete: "delete", change.Restore: "rollback",
	change.Enter: "ownership_transfer", change.Transfer: "ownership_transfer", change.Purge: ActionPurge,
}

// record adds the audit entry for a stored change. previous is the result of loadPrevious.
func (c *Mutation) record(tx *op.Tx, previous *Version) {
	if !c.recorded() {
		return
	}
	if c.Path == change.Promotion {
		c.recordPromotion(tx, previous)
		return
	}
	effect := c.storedEffect()
	r := c.After.record(actions[effect])
	if m := c.merged; m != nil {
		r.Metadata = append(r.Metadata, fault.Member{Name: FactBranch, Value: string(m.EnvironmentID)}, fault.Member{Name: FactDraft, Value: string(m.DraftID)})
	}
	if effect != change.Create {
		r.Before = newAuditState(c.Before, previous)
		r.Metadata = append(r.Metadata, fault.Member{Name: "before_version", Value: previous.Number})
	}
	after := newAuditState(c.After, cmp.Or(c.version, previous))
	r.After = after
	r.Metadata = append(r.Metadata, fault.Member{Name: "after_version", Value: after.Version}, fault.Member{Name: "commitment", Value: after.Commitment})
	tx.Record(r)
}

// recordPromotion adds the audit entry for a promotion, which belongs to the environment that the object leaves.
func (c *Mutation) recordPromotion(tx *op.Tx, x *Version) {
	r := c.Before.record(ActionPromote)
	r.Before, r.After = newAuditState(c.Before, x), newAuditState(c.After, x)
	r.Metadata = append(r.Metadata, fault.Member{Name: "environment_id", Value: string(c.Before.EnvironmentID())}, fault.Member{Name: "after_version", Value: x.Number})
	if c.scope != "" {
		r.Metadata = append(r.Metadata, fault.Member{Name: "scope_id", Value: string(c.scope)})
	}
	tx.Record(r)
}
