package events

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// Show returns an event with its data, for a caller that may see it.
func Show(v *op.View, e *Event) Event {
	shown := *e
	shown.Effect = EffectOf(v, e)
	if e.Entry.Entity == op.EntityObject {
		shown.Version = versionOf(v, e)
	} else {
		shown.OrgID = OrgOf(v, e)
	}

	if e.Entry.Entity != Entity {
		data := details(v, e)
		shown.Data = &data
		return shown
	}

	switch row, ok := stored.Find(v.Now, e.ID); {
	case !ok || v.Time >= e.Time+retention:
		shown.DataExpired = true
	case hasAccess(v, e): // audit.read shows the event, but no content
		shown.Data = row.whole(v.Now)
	}
	return shown
}

// details returns the IDs and words in the metadata of an event's entry.
func details(v *op.View, e *Event) op.JSON {
	facts, f := op.ParseInput(e.Entry.Metadata)
	if f != nil {
		panic(state.Damaged(f))
	}
	facts.Members = slices.DeleteFunc(facts.Members, func(m canon.Member) bool {
		return m.Name == factOrg || m.Name == factVersion || m.Name == "commitment" || strings.HasPrefix(m.Value.Text, audit.DigestPrefix)
	})
	if strings.HasSuffix(e.Type, lifecycleChanged) && fact(e.Entry, factLifecycle) == "" {
		facts = facts.With(factLifecycle, canon.Value{Kind: canon.String, Text: lifecycleOf(v, e)})
	}
	if e.Entry.Entity == flow.EntityStage && e.Entry.Action != flow.ActionMove {
		facts = withMove(v, e, facts)
	}
	return facts.Append(nil)
}

// versionOf returns the version of an object after an event. The entries of rollbacks do not contain it.
func versionOf(v *op.View, e *Event) uint64 {
	if version, err := strconv.ParseUint(fact(e.Entry, factVersion), 10, 64); err == nil {
		return version
	}
	return stateAfter(v, e).Version
}

// lifecycleOf returns the status of the target after an event.
func lifecycleOf(v *op.View, e *Event) string {
	if e.Entry.Action == actionLeaseLost {
		return "hidden"
	}
	var s struct {
		State     string `json:"state"`
		Lifecycle string `json:"lifecycle"`
		Status    string `json:"status"`
		Frozen    bool   `json:"frozen"`
	}
	if raw, err := op.Marshal(stateAfter(v, e).State); err != nil || op.Unmarshal(raw, &s) != nil {
		return ""
	}
	if s.Frozen {
		return cmp.Or(s.Status, tenancy.StatusFrozen)
	}
	return cmp.Or(s.State, s.Status, s.Lifecycle, tenancy.StatusActive)
}

func stateAfter(v *op.View, e *Event) (known op.EntityState) {
	if entity, declared := v.Catalog.Entity(e.Entry.Entity); declared {
		v.AtRevision(e.Revision, func(past state.View) { known, _ = entity.Load(past, e.Entry.TargetID) })
	}
	return known
}
