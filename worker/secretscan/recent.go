package secretscan

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// Writes from before to after the time of a fingerprint are searched for it; those since near come first.
	before = 5 * state.Minute
	after  = state.Minute
	near   = 10 * state.Second
	// gather is how long a new fingerprint waits for others that share its search.
	gather = 2 * state.Second
	// storeEvery is the work after which the position is stored even without findings.
	storeEvery = 32 * batchWork
	// chunk is the number of audit entries between two checks of the work.
	chunk = 128
)

// recent reads the audit trail for writes that may have raced new fingerprints, and for imports, which no node checks.
type recent struct {
	leak.Position
	// due is the time at which new fingerprints have waited long enough; 0 if there are none.
	due state.Time
	// unstored is the work since the position was stored.
	unstored int
}

// search reads the next entries.
func (r *recent) search(b *batch) (more bool) {
	v, was := b.view, r.Position
	size, totals := audit.Size(v), fingerprint.TotalsOf(v)
	imports := totals.Watched > 0 && len(connector.Open(v)) > 0
	if imports && r.Next == 0 {
		r.Next = firstSince(v, v.Time-near)
	}
	end, windowEnd := size+1, uint64(0)
	if r.Until != 0 {
		windowEnd = firstSince(v, r.Until+1)
	}
	if !imports {
		end = windowEnd
	}
	if r.Next != 0 {
		r.Next = b.read(r.Next, end, windowEnd)
	}
	if more = r.Next != 0 && r.Next < end; !more {
		if windowEnd <= size { // a later entry exists, so no more can fall into the window
			r.Until = 0
		}
		if r.Until == 0 && !imports {
			r.Next = 0
		}
		more = r.rewind(v, totals)
	}
	if !more && r.OlderEnd != 0 {
		if r.OlderNext = b.read(r.OlderNext, r.OlderEnd, r.OlderEnd); r.OlderNext >= r.OlderEnd {
			r.OlderNext, r.OlderEnd = 0, 0
		}
		more = r.OlderEnd != 0
	}
	r.unstored += b.work
	if len(b.found) > 0 || r.unstored >= storeEvery || r.Position != was && r.Until == 0 && r.OlderEnd == 0 && (was.Until != 0 || was.OlderEnd != 0) {
		b.progress, r.unstored = &leak.ReportInput{Position: new(r.Position)}, 0
	}
	return more
}

// rewind extends the search to the windows of all new fingerprints, once the first has waited. It reports whether it did.
func (r *recent) rewind(v *op.View, totals fingerprint.Totals) bool {
	r.due = 0
	if totals.Last == r.Known {
		return false
	}
	var first state.Time
	if f, ok := state.First(fingerprint.After(v, r.Known)); ok {
		first = f.AddedAt
	}
	if v.Time < first+gather {
		r.due = first + gather
		return false
	}
	r.Known = totals.Last
	if first == 0 {
		return false // they were deleted
	}
	oldest, nearest := firstSince(v, first-before), firstSince(v, first-near)
	r.Next, r.Until = min(cmp.Or(r.Next, nearest), nearest), v.Time+after
	r.OlderNext, r.OlderEnd = min(cmp.Or(r.OlderNext, oldest), oldest), max(r.OlderEnd, nearest)
	return true
}

// firstSince returns the sequence of the first entry at or after a time, which need not exist yet.
func firstSince(v state.View, t state.Time) uint64 { return audit.Before(v, t) + 1 }

// read searches the entries from next until before end, as far as the batch goes, and returns the next one. From windowEnd on, it
// searches only imports.
func (b *batch) read(next, end, windowEnd uint64) uint64 {
	if next < end {
		next = max(next, audit.Pruned(b.view)+1)
	}
	for ; next < end && !b.full(); next = min(next+chunk, end) {
		audit.Each(b.view, next, min(next+chunk, end)-1, func(sequence uint64, entry []byte) { b.readEntry(sequence, entry, sequence < windowEnd) })
	}
	return next
}

// readEntry searches the versions that an entry created. Parsing each entry would take longer than the search.
func (b *batch) readEntry(sequence uint64, entry []byte, inWindow bool) {
	b.work++
	switch chain.Text(entry, "entity") {
	case op.EntityObject:
		if inWindow {
			b.readVersion(urn.ID(chain.Text(entry, "target_id")), canon.Peek(entry, "metadata.after_version"), false)
		}
	case audit.EntityStatement:
		statement, _ := audit.EntryAt(b.view, sequence)
		for _, c := range audit.Listed(b.view, statement) {
			b.readVersion(c.Entry.TargetID, canon.Peek(c.Entry.Metadata, "after_version"), true)
		}
	}
}

func (b *batch) readVersion(object urn.ID, digits []byte, imported bool) {
	number, err := strconv.ParseUint(string(digits), 10, 64)
	if err != nil || !urn.IsValid(object, urn.PrefixObject) {
		return // the entry wrote no version
	}
	version, ok := objects.FindVersion(b.view, object, number)
	if !ok {
		return
	}
	content, _, _ := version.Unmasked(b.view)
	wanted := func(s *secrets.Row, f *fingerprint.Row) bool {
		h, _ := objects.Find(b.view, object)
		inWindow := version.CreatedAt >= f.AddedAt-before && version.CreatedAt <= f.AddedAt+after
		return (imported || inWindow) && leak.MayFind(b.view, s, f.Version, h)
	}
	// A finding in a field that is hidden from the owner of a secret would confirm a guess, so such owners get a search of their part.
	var masked []urn.ID
	b.search(object, number, content, func(s *secrets.Row, f *fingerprint.Row) bool {
		found := wanted(s, f)
		if found && b.as(s.OwnerID).Mask(object) != nil {
			found, masked = false, append(masked, s.OwnerID)
		}
		return found
	})
	slices.Sort(masked)
	for _, owner := range slices.Compact(masked) {
		asOwner := b.as(owner)
		b.search(object, number, asOwner.Redact(asOwner.Mask(object), content), func(s *secrets.Row, f *fingerprint.Row) bool { return s.OwnerID == owner && wanted(s, f) })
	}
}
