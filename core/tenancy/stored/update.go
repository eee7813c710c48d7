package stored

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Change is the change of one counter.
type Change struct {
	Name string
	// OrgID is Name if the counter is an organization's.
	OrgID         urn.ID
	Before, After Amount
}

// Update counts the writes of a command since the last call, and returns the counters that they changed. countersOf returns the
// names that a new object counts towards for its whole life, besides its organization.
func Update(tx *op.Tx, countersOf func(*objects.Header) []string) []Change {
	updates := tx.TakeUpdates()
	if !feature.StoredBytes.Enabled(tx) {
		return nil
	}

	// Each pass reads the newest rows of the passes before it, and the earlier counts of the passes after it.
	l := ledger{tx: tx}
	for _, u := range updates {
		if before, ok := u.Before.(*tenancy.Header); ok && before != nil && before.Kind == tenancy.KindEnvironment {
			l.environment(before, u.After.(*tenancy.Header))
		}
	}

	for _, u := range updates {
		switch after, ok := u.After.(*objects.Header); {
		case !ok || after.IsFile():
		case !after.IsImport():
			l.object(u.Before.(*objects.Header), after, countersOf)
		case after.ErasedAt != 0:
			l.purgedImport(after)
		}
	}

	if feature.Oversight.Enabled(tx) {
		addOwners(tx, updates)
	}

	if feature.MemberCounts.Enabled(tx) {
		l.members(updates)
	}

	for _, u := range updates {
		if after, ok := u.After.(*objects.Header); ok && after.IsFile() {
			parent, _ := objects.Find(tx, after.ParentID)
			l.addExtra(parent, size(after)-size(u.Before.(*objects.Header)))
		}
	}

	return l.save()
}

// size returns the bytes that the header of an object counts; 0 for nil.
func size(h *objects.Header) int64 {
	if h == nil || h.ErasedAt != 0 {
		return 0
	}
	return int64(h.Bytes)
}

// ledger collects differences, so that each counter is written once.
type ledger struct {
	tx *op.Tx
	// deltas have Since only if they took effect before the command.
	deltas []counter
	// positions indexes deltas by home and name, once there are more than maxSearched.
	positions map[[2]string]int
}

// maxSearched is the number of deltas up to which a search is cheaper than a map.
const maxSearched = 16

// find returns the position of a counter in deltas.
func (l *ledger) find(home urn.ID, name string) (i int, ok bool) {
	if len(l.deltas) <= maxSearched {
		i = slices.IndexFunc(l.deltas, func(c counter) bool { return c.Name == name && c.HomeID == home })
		return i, i >= 0
	}
	if l.positions == nil {
		l.positions = map[[2]string]int{}
	}
	for n := len(l.positions); n < len(l.deltas); n++ {
		l.positions[[2]string{string(l.deltas[n].HomeID), l.deltas[n].Name}] = n
	}
	i, ok = l.positions[[2]string{string(home), name}]
	return i, ok
}

func (l *ledger) add(home urn.ID, name string, a Amount) {
	if name == "" {
		return
	}
	if i, ok := l.find(home, name); ok {
		l.deltas[i].Amount = l.deltas[i].Amount.plus(a)
	} else {
		l.deltas = append(l.deltas, counter{HomeID: home, Name: name, Amount: a})
	}
}

// environment subtracts the objects of an environment that was discarded, and adds them if it has returned.
func (l *ledger) environment(before, after *tenancy.Header) {
	if before.Archived == after.Archived {
		return
	}
	for c := range counters.Under(l.tx, string(after.ID)) {
		if after.Archived {
			c.Amount.Objects = -c.Amount.Objects
		}
		l.add("", c.Name, c.Amount)
	}
}

// object counts the change of an object. before is nil for a new one.
func (l *ledger) object(before, after *objects.Header, countersOf func(*objects.Header) []string) {
	l.add("", string(after.OrgID), Amount{Bytes: size(after)})
	if before == nil {
		names := countersOf(after)
		if len(names) > 0 {
			extras.Insert(l.tx.Tx, &extra{ID: after.ID, Counters: names})
		}
		if after.Unsummed() == 0 { // a batch can raise the feature level after a create
			l.addObject(after, names, 1)
		}
		return
	}
	l.add("", string(before.OrgID), Amount{Bytes: -size(before)})
	if before.OrgID == after.OrgID && before.HomeID == after.HomeID && before.Lifecycle == after.Lifecycle && before.ErasedAt == after.ErasedAt {
		return
	}
	e := extraOf(l.tx, after.ID)
	l.add("", string(before.OrgID), Amount{Bytes: -e.Bytes})
	if after.ErasedAt == 0 {
		l.add("", string(after.OrgID), Amount{Bytes: e.Bytes})
	} else {
		extras.Delete(l.tx.Tx, extras.Key(e.ID))
	}
	if after.Unsummed() == 0 || ProgressOf(l.tx).reached(after.ID) {
		l.addObject(before, e.Counters, -1)
		l.addObject(after, e.Counters, 1)
	}
}

// purgedImport subtracts the files of an import, which are all of it that counts.
func (l *ledger) purgedImport(h *objects.Header) {
	if e, ok := extras.Find(l.tx, h.ID); ok {
		l.add("", string(h.OrgID), Amount{Bytes: -e.Bytes})
		extras.Delete(l.tx.Tx, extras.Key(e.ID))
	}
}

// addObject adds n to the objects of the organization and of other counters, if the object is active.
func (l *ledger) addObject(h *objects.Header, names []string, n int64) {
	if h.Lifecycle != objects.Active {
		return
	}
	discarded := state.OrZero(tenancy.Find(l.tx, h.HomeID)).Archived
	for _, name := range append([]string{string(h.OrgID)}, names...) {
		if h.HomeID != "" {
			l.add(h.HomeID, name, Amount{Objects: n})
		}
		if !discarded {
			l.add("", name, Amount{Objects: n})
		}
	}
}

// addExtra adds to the bytes of an object that are not in its header. A purge has subtracted all of them.
func (l *ledger) addExtra(h *objects.Header, bytes int64) {
	if bytes != 0 && h.ErasedAt == 0 {
		e := extraOf(l.tx, h.ID)
		e.Bytes += bytes
		extras.Put(l.tx.Tx, e)
		l.add("", string(h.OrgID), Amount{Bytes: bytes})
	}
}

// save writes the counters, and returns the changes without the parts of environments.
func (l *ledger) save() (changes []Change) {
	for _, d := range l.deltas {
		if d.Amount == (Amount{}) {
			continue
		}
		k := counterKey(d.HomeID, d.Name)
		c, ok := counters.Get(l.tx, k)
		if !ok {
			c = &counter{HomeID: d.HomeID, Name: d.Name}
		}
		after := c.Amount.plus(d.Amount)
		if d.HomeID == "" {
			change := Change{Name: d.Name, Before: c.Amount, After: after}
			if isOrg(d.Name) {
				change.OrgID = urn.ID(d.Name)
				c.advance(l.tx, cmp.Or(d.Since, l.tx.Time()))
				c.Peak = c.Peak.max(after)
			}
			changes = append(changes, change)
		}
		c.Amount = after
		if after == (Amount{}) && c.Since == 0 {
			c = nil
		}
		counters.PutWithoutHistory(l.tx.Tx, k, c)
	}
	return changes
}
