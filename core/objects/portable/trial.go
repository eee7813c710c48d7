package portable

import (
	"cmp"
	"errors"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// trial counts the items of a dry run for one organization or environment, or for personal objects if scope is empty. A dry run
// shows which unique values are taken, so each trial gets an audit entry that the administrators of the scope see.
type trial struct {
	scope        urn.ID
	items, taken uint64
}

// countTrial adds an item of a dry run with its error. Denied items have an entry of their own.
func (m *importer) countTrial(item ImportItem, err error) {
	if _, denied := errors.AsType[*op.AccessDenied](err); denied || !m.in.DryRun || !feature.DryRunEntries.Enabled(m.tx) {
		return
	}
	scope := m.scopeOf(item)
	i := slices.IndexFunc(m.trials, func(t trial) bool { return t.scope == scope })
	if i < 0 {
		i, m.trials = len(m.trials), append(m.trials, trial{scope: scope})
	}
	m.trials[i].items++
	if fault.Is(err, fault.AlreadyExists) {
		m.trials[i].taken++
	}
}

// scopeOf returns the environment or else the organization of an item that was not denied.
func (m *importer) scopeOf(item ImportItem) urn.ID {
	if h, ok := objects.Find(m.tx, item.ID); ok {
		return cmp.Or(h.HomeID, h.OrgID)
	}
	if environment := cmp.Or(m.in.EnvironmentID, m.tx.Workspace()); environment != "" {
		return objects.HomeOf(environment)
	}
	org, _ := m.tx.OrgOfNew() // the item has failed with the same error
	return org
}

func (m *importer) recordTrials() {
	for _, t := range m.trials {
		m.tx.Record(audit.DryRunRecord("object.import", t.scope, fault.Member{Name: "items", Value: t.items}, fault.Member{Name: "taken_items", Value: t.taken}))
	}
}
