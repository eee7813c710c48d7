package compliance

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// checkTrail verifies the audit entries in parts. Each part begins at the hash with which the
// previous one ended, so no entry can be missing in between.
func checkTrail(c *checkRun) bool {
	from := uint64(1)
	if len(c.After) == 8 {
		from = binary.BigEndian.Uint64(c.After) + 1
	}
	from = max(from, audit.Pruned(c.v.Now)+1)
	size := audit.SizeAt(c.v.Now, c.v.Revision())
	if from > size {
		return true
	}
	to := min(size, from+uint64(c.Budget)-1)
	out, err := audit.Verify.Answer(c.v, audit.VerifyInput{From: from, To: to})
	if err != nil {
		c.result.violation(err.Error())
		return true
	}
	report := out.(chain.Report)
	c.result.Checked += report.Checked
	if !report.Valid {
		c.result.violation(fmt.Sprintf("entry %d: %s", report.BrokenAt, report.Reason))
		return true
	}
	c.Budget -= int(to - from + 1)
	c.After = binary.BigEndian.AppendUint64(nil, to)
	return to == size
}

// change is a change that a row records: the entity and the time.
type change struct {
	entity string
	id     urn.ID
	at     state.Time
}

// changes returns all changes that a row records.
func changes(row any) []change {
	switch x := row.(type) {
	case *identity.Principal:
		return []change{{op.EntityPrincipal, x.ID, x.CreatedAt}}
	case *apikey.Credential:
		return []change{{op.EntityCredential, x.ID, x.CreatedAt}, {op.EntityCredential, x.ID, x.RevokedAt}}
	case *objects.Version:
		return []change{{op.EntityObject, x.ObjectID, x.CreatedAt}}
	case *objects.Tombstone:
		return []change{{op.EntityObject, x.ObjectID, x.TombstonedAt}, {op.EntityObject, x.ObjectID, x.ReversedAt}}
	case *tenancy.Header:
		return []change{{op.EntityScope, x.ID, x.CreatedAt}}
	case *tenancy.Membership:
		created, updated := x.CreatedAt, x.UpdatedAt
		if x.Replaces != "" {
			// Successive memberships of a stay get increasing creation times, even if one call
			// created several of them. GrantedAt is the actual time.
			created = x.GrantedAt
			if updated == x.CreatedAt {
				updated = created
			}
		}
		return []change{{tenancy.EntityMembership, x.ID, created}, {tenancy.EntityMembership, x.ID, updated}}
	case *tenancy.Projection:
		return []change{{tenancy.EntityProjection, x.ID, x.ProjectedAt}, {tenancy.EntityProjection, x.ID, x.RevokedAt}}
	case *tuple.Row:
		return []change{{tuple.Entity, x.ID, x.CreatedAt}, {tuple.Entity, x.ID, x.EndedAt}}
	}
	return nil
}

// checkTrace checks invariant 4 in both directions: changes have audit entries, and audit entries
// refer to existing records.
func checkTrace(c *checkRun, row any) {
	for _, x := range changes(row) {
		if x.at != 0 && !c.hasAuditEntry(x) {
			c.violation(x.id, "the %s was changed at %s, but the audit trail has no entry for it", x.entity, x.at)
		}
	}
	raw, ok := audit.RowBytes(row)
	if !ok {
		return
	}
	e, err := chain.Parse(raw)
	if err != nil {
		c.result.violation(err.Error())
		return
	}
	// The entry has only the digest of a target whose name is free text, such as an object type with a space.
	if e.Outcome != chain.OK || !mutates(e) || strings.HasPrefix(string(e.TargetID), audit.DigestPrefix) {
		return
	}
	if entity, declared := c.v.Catalog.Entity(e.Entity); declared {
		if _, known := entity.Load(c.v, e.TargetID); !known && e.Revision <= c.v.Revision() && personal.CheckPast(c.v.Now, e.TargetID) == nil {
			c.violation(e.ID, "entry %d refers to the %s %s, which does not exist", e.Sequence, e.Entity, e.TargetID)
		}
	}
}

func checkRollback(c *checkRun, row any) {
	if id, problem := temporal.Verify(c.v.Now, row); problem != "" {
		c.violation(id, "%s", problem)
	}
}

// mutates reports whether an entry records a change. The entry of a list has no target, and its digest covers the listed IDs.
func mutates(e *chain.Entry) bool {
	return e.AfterDigest != "" && (e.TargetID != "" || e.Action != "read")
}

// hasAuditEntry reports whether the audit trail has an entry for a change. Changes whose entries
// were pruned count as recorded.
func (c *checkRun) hasAuditEntry(x change) bool {
	r, known := c.recorded[x.at]
	if !known {
		r = c.loadAuditEntries(x.at)
		if c.recorded == nil {
			c.recorded = map[state.Time]*auditedTargets{}
		}
		c.recorded[x.at] = r
	}
	if r.prepaid > 0 {
		r.prepaid--
		c.Budget++
	}
	return r.pruned || r.targets[target{x.entity, x.id}] || r.unlisted && isImport(c.v, x)
}

func isImport(v state.View, x change) bool {
	h, ok := objects.Find(v, x.id)
	return ok && x.entity == op.EntityObject && h.IsImport()
}

// auditedTargets contains the audit entries of one time.
type auditedTargets struct {
	targets map[target]bool
	// pruned reports whether entries of this time may have been pruned.
	pruned bool
	// unlisted reports whether compaction has deleted a list of imports of this time.
	unlisted bool
	// prepaid is the number of changes of this time that do not count towards the budget, because
	// reading the entries already did. Otherwise a page would end after each row if all entries
	// have the same time, for example after a clock was set back.
	prepaid int
}

// target is the target of a successful operation.
type target struct {
	entity string
	id     urn.ID
}

// loadAuditEntries reads all audit entries of one time, because a command can have thousands of
// them and its rows are close together. The entries count towards the budget, which limits the
// duration of a page.
func (c *checkRun) loadAuditEntries(at state.Time) *auditedTargets {
	first, last := c.entriesAt(at)
	pruned := audit.Pruned(c.v.Now)
	r := &auditedTargets{targets: map[target]bool{}, pruned: pruned > 0 && first == pruned+1}
	if r.pruned || first > last {
		return r
	}
	count := int(last - first + 1)
	if !c.overdrawn { // otherwise each further time would extend the page
		r.prepaid = count
	}
	c.Budget = max(c.Budget-count, 0)
	c.overdrawn = c.overdrawn || c.Budget == 0
	audit.Each(c.v.Now, first, last, func(sequence uint64, entry []byte) {
		// checkTrace reports entries that cannot be decoded.
		if e, err := chain.Parse(entry); err == nil && e.Outcome == chain.OK {
			r.targets[target{e.Entity, audit.WithNames(c.v.Now, e).TargetID}] = true
			r.addImports(c.v.Now, sequence, e.Action)
		}
	})
	return r
}

// addImports adds the imports that an entry of a connector lists, because they have no entries of their own.
func (r *auditedTargets) addImports(v state.View, sequence uint64, action string) {
	if !strings.HasPrefix(action, "connector_") {
		return
	}
	b, ok := audit.BodyOf(v, sequence)
	if !ok {
		r.unlisted = r.unlisted || action == "connector_receipt"
		return
	}
	for _, x := range b.Changes {
		r.targets[target{op.EntityObject, x.ID}] = true
	}
}

// searchesPerPage is the number of calls of entriesAt after which a check ends its page. Each searches the trail. They
// do not count as rows, because a report has only one page. A store that fits in a report needs fewer calls.
const searchesPerPage = 2000

// entriesAt returns the first and the last sequence number of the audit entries of one time.
func (c *checkRun) entriesAt(at state.Time) (first, last uint64) {
	c.searches++
	if c.searches >= searchesPerPage {
		c.Budget = 0
	}

	if c.timeline == nil {
		c.timeline = audit.NewTimeline(c.v.Now)
	}
	return c.timeline.SizeAt(at-1) + 1, c.timeline.SizeAt(at)
}
