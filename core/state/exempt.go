package state

import "iter"

// Some work must not decide whether a command fits into its budget. It still counts for the log entry.

const (
	// maxLeftoverWork is the part of the budget that one search can spend on Leftovers.
	maxLeftoverWork = Budget / 8
	// hiddenBlock is the unit in which hidden and missing targets are charged. An ordinary one needs less, and the 2,000 entries
	// of a cascading rollback fit.
	hiddenBlock = 48 * RecordWork
)

// commandWork is the state of a command's work beside Tx.Work.
type commandWork struct {
	// limit is the budget that Tx.Work is compared with.
	limit int64
	// finishedWork is the work of the items that have ended.
	finishedWork int64
	// secondWork is the used part of the running item's second budget. deciding is true within ChargeIfVisible.
	secondWork int64
	deciding   bool
	// hadLongSearch is set when a search exceeds maxLeftoverWork, and leftoversInFull from the next item on.
	hadLongSearch, leftoversInFull bool
}

// ChargeExempt is Charge for work on offers, with which a stranger could otherwise use up the budget of their receiver. The number
// of these offers must have a limit, and the work must be done within OncePerCommand.
func ChargeExempt(v View, units int) {
	tx := v.command()
	if tx == nil {
		return
	}
	if tx.bounded {
		tx.workBefore += int64(units)
	}
	tx.charge(units)
}

// Leftovers charges one search for the records that it has to skip, and that their principal cannot remove, such as its ended
// memberships. Their number has no limit, so they count up to a part of the budget, and the search fits. After an item with a longer
// search they count in full, so that a batch cannot repeat it.
type Leftovers struct{ units int }

// Charge counts work on such a record.
func (l *Leftovers) Charge(v View, units int) {
	tx := v.command()
	if tx == nil || tx.batch.leftoversInFull {
		Charge(v, units)
		return
	}
	counted := min(units, maxLeftoverWork-l.units)
	l.units += counted
	if counted < units {
		tx.batch.hadLongSearch = true
	}
	ChargeExempt(v, units-counted)
	Charge(v, counted)
}

// ChargeLeftovers returns the rows of a search, and charges each as a record of Leftovers.
func ChargeLeftovers[R any](v View, rows iter.Seq[*R]) iter.Seq[*R] {
	return func(yield func(*R) bool) {
		var work Leftovers
		rows(func(row *R) bool {
			work.Charge(v, RecordWork)
			return yield(row)
		})
	}
}

// AsExempt calls a search among the records of others, and treats all of its charges as ChargeExempt. The search must have a limit.
func AsExempt(v View, search func()) { ChargeExempt(v, measure(v, search)) }

// measure calls a search, and returns its work instead of charging it.
func measure(v View, search func()) (units int) {
	tx := v.command()
	if tx == nil {
		search()
		return 0
	}
	bounded, before := tx.bounded, tx.batch.work
	tx.bounded = false
	search()
	units = int(tx.batch.work - before)
	tx.bounded, tx.batch.work = bounded, before
	return units
}

// AsLeftovers calls a search, and treats all of its charges as Leftovers.
func AsLeftovers(v View, search func()) {
	tx := v.command()
	if tx == nil || tx.batch.leftoversInFull {
		search()
		return
	}
	new(Leftovers).Charge(tx, measure(v, search))
}

// ChargeIfVisible calls part, which reports whether its target is visible to the caller. If not, the charges of part go to
// the second budget of the item, in whole blocks. Otherwise an item that names a target many times would show by its work whether
// the target is hidden or missing. Of nested calls, the outermost decides.
func ChargeIfVisible(v View, part func() (visible bool)) {
	tx := v.command()
	if tx == nil || !tx.bounded || tx.batch.deciding {
		part()
		return
	}
	own, second, limit := tx.Work(), tx.batch.secondWork, tx.batch.limit
	tx.workBefore, tx.batch.limit = tx.batch.work-second, Budget
	tx.batch.deciding = true
	visible := part()
	tx.batch.deciding = false
	units := tx.Work() - second
	if visible {
		own += units
	} else {
		tx.batch.secondWork += inBlocks(units, hiddenBlock)
		tx.workBefore = tx.batch.work - tx.batch.secondWork
		tx.charge(0)
	}
	tx.workBefore, tx.batch.limit = tx.batch.work-own, limit
	tx.charge(0)
}

// WithinSecondBudget is WithinBudget for the checks after the last item of a command. They use the second budget of that item, so that
// items that fit are not refused for ordinary checks.
func (tx *Tx) WithinSecondBudget(part func()) (fits bool) {
	own, second := tx.Work(), tx.batch.secondWork
	tx.workBefore, tx.batch.limit = tx.batch.work-second, Budget
	tx.batch.leftoversInFull = false // the checks are not a further item
	fits = tx.runBounded(part)
	tx.batch.secondWork = tx.Work()
	tx.workBefore = tx.batch.work - own
	return fits
}
