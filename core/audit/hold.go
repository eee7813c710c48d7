package audit

import (
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Holds are the operations on legal holds.
var Holds = &op.Set{Noun: "hold", Group: "Compliance", Short: "Protect audit entries and objects from removal", Doc: "A legal hold protects entries of the " +
	"audit trail from compaction and pruning, and objects from purges, retention rules and erasures."}

// EntityHold is the entity name of legal holds in audit entries.
const EntityHold = "hold"

// Hold is a legal hold. It protects the entries that match its filter; without a filter,
// all entries.
type Hold struct {
	Name     string     `cbor:"1,keyasint" json:"name" doc:"name of the hold"`
	Reason   string     `cbor:"2,keyasint,omitempty" json:"reason,omitempty" doc:"reason for the hold"`
	TargetID urn.ID     `cbor:"3,keyasint,omitempty" json:"target_id,omitempty" doc:"hold only entries about this target"`
	ActorID  urn.ID     `cbor:"4,keyasint,omitempty" json:"actor_id,omitempty" doc:"hold only actions of this principal"`
	ScopeID  urn.ID     `cbor:"5,keyasint,omitempty" json:"scope_id,omitempty" doc:"hold only entries of this scope"`
	Since    state.Time `cbor:"6,keyasint,omitempty" json:"since,omitzero" doc:"hold only entries from this time on"`
	Until    state.Time `cbor:"7,keyasint,omitempty" json:"until,omitzero" doc:"hold only entries up to this time"`
	PlacedAt state.Time `cbor:"8,keyasint" json:"placed_at" doc:"time at which the hold was placed"`
	PlacedBy urn.ID     `cbor:"9,keyasint" json:"placed_by" doc:"the principal that placed the hold"`
	// ReleasedAt is 0 while the hold is in force.
	ReleasedAt state.Time `cbor:"10,keyasint,omitempty" json:"released_at,omitzero" doc:"time of the release; absent while the hold is in force"`
	ReleasedBy urn.ID     `cbor:"11,keyasint,omitempty" json:"released_by,omitempty" doc:"the principal that released the hold"`
	// Warnings are set in the reply of Place only. The pointer keeps holds comparable.
	Warnings *[]string `cbor:"-" json:"warnings,omitempty" doc:"after hold.place: the fields that name nothing in this cluster, and the limits of a hold on copies from a partner"`
	op.Examined
}

// CodeHoldCopies is the code of the finding for a hold that covers copies from a partner.
const CodeHoldCopies = "hold-copies"

// SetFindings replaces the findings, and repeats the one about copies in the warnings.
func (h *Hold) SetFindings(all []op.GuardFinding) {
	h.Examined.SetFindings(all)
	for _, f := range all {
		if f.Code == CodeHoldCopies {
			h.Warnings = new(append(optional.Or(h.Warnings, nil), f.Warning()))
		}
	}
}

var holdRows = state.TableOn(key.AuditHold, func(h *Hold) []any { return []any{h.Name} })

// HoldsInForce returns the holds that were not released.
func HoldsInForce(v state.View) iter.Seq[*Hold] {
	return state.Where(holdRows.Under(v), func(h *Hold) bool { return h.ReleasedAt == 0 })
}

// holds are the filters of all holds in force.
type holds []*match

func activeHolds(v state.View) holds {
	var all holds
	for h := range HoldsInForce(v) {
		state.Charge(v, state.RecordWork)
		all = append(all, newMatch(v, &Filter{TargetID: h.TargetID, ActorID: h.ActorID, ScopeID: h.ScopeID, Since: h.Since, Until: h.Until}))
	}
	return all
}

// cover reports whether one of the holds protects an entry. A hold also protects a read
// batch if it would protect one of its reads as a separate entry.
func (all holds) cover(v state.View, r *row) bool {
	for _, m := range all {
		if passes, _ := m.matches(r, false); passes {
			return true
		}
	}
	b, batch := reads.Find(v, r.Sequence)
	if !batch || len(all) == 0 {
		return false
	}
	content := b.Content()
	return slices.ContainsFunc(all, func(m *match) bool {
		if !m.matchesTime(r.Entry) {
			return false
		}
		for i, read := range content.Reads {
			if m.matchesRead(read, content.Listed(i)) {
				return true
			}
		}
		return false
	})
}

// matchesTime reports whether an entry is within the times of the filter.
func (m *match) matchesTime(entry []byte) bool {
	at := chain.Text(entry, "timestamp")
	return at >= m.since && at <= m.until
}

// matchesRead reports whether one of the reads, or a read of an object in its lists, would match as a
// separate entry.
func (m *match) matchesRead(r reads.Reads, listed []urn.ID) bool {
	matches := func(target urn.ID) bool {
		for _, c := range m.conditions {
			have := "" // reads do not belong to a scope
			switch c[0].Field {
			case fieldActor:
				have = string(r.ActorID)
			case fieldTarget:
				have = string(target)
			}
			if !pseudonym.Matches(m.v, have, c[0].Text) {
				return false
			}
		}
		return true
	}
	return slices.ContainsFunc(r.Targets, func(t reads.Target) bool { return matches(t.ID) }) || slices.ContainsFunc(listed, matches)
}

// maxHolds is the maximum number of hold names. Compaction and pruning compare each entry
// with all holds in force.
const maxHolds = 200

// PlaceInput describes a hold.
type PlaceInput struct {
	Name     string     `json:"name" op:"required,segment,min=1,max=64" doc:"name of the hold: letters, digits and ._:@/-"`
	Reason   string     `json:"reason,omitempty" op:"max=1024" doc:"reason for the hold"`
	TargetID urn.ID     `json:"target_id,omitempty" op:"filter,compared=object_type,max=512" doc:"hold only entries about this target"`
	ActorID  urn.ID     `json:"actor_id,omitempty" op:"filter,compared,max=128,selects" doc:"hold only actions of this principal"`
	ScopeID  urn.ID     `json:"scope_id,omitempty" op:"filter,compared,max=128" doc:"hold only entries of this scope"`
	Since    state.Time `json:"since,omitzero" doc:"hold only entries from this time on"`
	Until    state.Time `json:"until,omitzero" doc:"hold only entries up to this time"`
	op.Strictness
}

var exampleHold = Hold{
	Name: "case-17", Reason: "litigation", ActorID: "alice", PlacedAt: sample.Time, PlacedBy: "usr_01890a5d0c1e7000a000000000000001",
}

// Place places a hold. Placing the same hold again has no effect.
var Place = op.NewCommand(Holds, op.Spec[PlaceInput, Hold]{
	Name:    "place",
	Summary: "Protect audit entries from compaction and pruning, and objects from being purged.",
	Doc: "An entry is held if it matches all given fields; without any, the whole trail is held. An object is held with its files if it is target_id, " +
		"is owned by actor_id, or belongs to or is shared into scope_id; without these three, all objects are held. " +
		"It stays held until the release, also after a transfer or the end of its share. The name of a released hold can be used again.",
	Route:   "POST /v1/audit/holds",
	Status:  201,
	Access:  op.Holding("audit_hold", op.Administer),
	Faults:  []fault.Code{fault.AlreadyExists, fault.LimitExceeded},
	Example: PlaceInput{Name: "case-17", Reason: "litigation", ActorID: "alice"},
	Result:  exampleHold,
	Undo:    op.Final(fault.Reason("it ends by hold.release, which says when", "end the hold with hold.release, which records the time")),
	Explain: func(out *Hold) {
		if out.Warnings != nil {
			*out.Warnings = slicesx.Map(*out.Warnings, fault.Explain)
		}
	},
	Validate: func(in *PlaceInput) *fault.Fault {
		if !chain.IsWord(in.Name) {
			return fault.InvalidAs("/name", "not-a-word", "can contain only letters, digits and ._:@/-")
		}
		if in.Since != 0 && in.Until != 0 && in.Until < in.Since {
			return fault.InvalidAs("/until", "inverted-range", "must not be before since")
		}
		return nil
	},
	Frozen: op.ByOperator,
}, func(tx *op.Tx, in PlaceInput) (Hold, error) {
	h := Hold{
		Name: in.Name, Reason: in.Reason, TargetID: in.TargetID, ActorID: in.ActorID, ScopeID: in.ScopeID,
		Since: in.Since, Until: in.Until, PlacedAt: tx.Time(), PlacedBy: tx.Caller.ID,
	}
	r := op.Record{Action: "audit_hold", Entity: EntityHold, TargetID: urn.ID(h.Name), ScopeID: h.ScopeID, After: &h}
	old, known := holdRows.Find(tx, in.Name)
	switch {
	case known && old.ReleasedAt == 0:
		h.PlacedAt, h.PlacedBy = old.PlacedAt, old.PlacedBy
		if *old != h {
			return Hold{}, fault.New(fault.AlreadyExists, "a different hold with this name is in force; release it first or choose another name")
		}
		return h.withWarnings(tx), nil
	case known:
		r.Before = old
	default:
		if holdRows.Open(tx, state.Range{Prefix: holdRows.Key()}).Count(tx, maxHolds) == maxHolds {
			return Hold{}, fault.New(fault.LimitExceeded, "the limit of %d holds is reached; use the name of a released hold", maxHolds)
		}
	}
	holdRows.Put(tx.Tx, &h)
	tx.Record(r)
	return h.withWarnings(tx), nil
})

var (
	unknownActor  = fault.Reason("hold-unknown-actor", "actor_id is not the ID of a principal, so the hold protects none of its objects; check the ID")
	unknownScope  = fault.Reason("hold-unknown-scope", "scope_id is not the ID of a scope, so the hold protects none of its objects; check the ID")
	unknownObject = fault.Reason("hold-unknown-object", "target_id is not the ID of an existing object; check the ID")
)

// withWarnings returns the hold with a warning for each ID that does not exist. That is valid, since a hold can precede its subject.
func (h Hold) withWarnings(v state.View) Hold {
	if !feature.LastingHolds.Enabled(v) {
		return h
	}

	var warnings []string
	if _, known := identity.Find(v, h.ActorID); !known && h.ActorID != "" && h.ActorID != op.System {
		warnings = append(warnings, unknownActor)
	}

	scope := h.ScopeID
	if urn.IsValid(scope, urn.PrefixEnvironment) {
		scope = objects.HomeOf(scope)
	}

	if _, known := tenancy.Find(v, scope); !known && scope != "" {
		warnings = append(warnings, unknownScope)
	}

	if _, known := objects.Find(v, h.TargetID); !known && strings.HasPrefix(string(h.TargetID), urn.PrefixObject+"_") {
		warnings = append(warnings, unknownObject)
	}

	if warnings != nil {
		h.Warnings = &warnings
	}

	return h
}

// ReleaseInput selects a hold.
type ReleaseInput struct {
	Name string `json:"name" op:"path,min=1,max=64" doc:"the hold"`
}

// Release ends a hold. Releasing it again has no effect.
var Release = op.NewCommand(Holds, op.Spec[ReleaseInput, Hold]{
	Name:    "release",
	Summary: "End a legal hold.",
	Route:   "POST /v1/audit/holds/{name}/release",
	Access:  op.Holding("audit_hold", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: ReleaseInput{Name: "case-17"},
	Result:  exampleHold,
	Undo:    op.Final(fault.Reason("what was dropped since would not come back; place it again", "data that was removed after the release cannot be restored; place a new hold")),
	Frozen:  op.ByOperator,
}, func(tx *op.Tx, in ReleaseInput) (Hold, error) {
	h, ok := holdRows.Find(tx, in.Name)
	if !ok {
		return Hold{}, op.NotFound()
	}
	if h.ReleasedAt != 0 {
		return *h, nil
	}
	before := *h
	h.ReleasedAt, h.ReleasedBy = tx.Time(), tx.Caller.ID
	holdRows.Put(tx.Tx, h)
	tx.Record(op.Record{Action: "audit_hold", Entity: EntityHold, TargetID: urn.ID(h.Name), ScopeID: h.ScopeID, Before: &before, After: h})
	return *h, nil
})

// HoldsInput selects a page of holds.
type HoldsInput struct{ op.Paging }

// ListHolds lists all holds by name, including released ones.
var ListHolds = op.NewQuery(Holds, op.Spec[HoldsInput, op.Page[Hold]]{
	Name:    "list",
	Summary: "List the legal holds, including released ones.",
	Route:   "GET /v1/audit/holds",
	Access:  op.Holding("read", op.ReadAudit),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage([]Hold{exampleHold}, ""),
}, func(v *op.View, in HoldsInput) (op.Page[Hold], error) {
	r := state.AfterPart(in.Cursor, key.AuditHold)
	return op.PageBy(holdRows.Scan(v, r), in.Paging, op.Whole, func(h *Hold) op.Cursor { return op.Cursor(h.Name) }), nil
})
