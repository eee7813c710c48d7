package state

import "github.com/weir-store/weir/core/feature"

// Work is counted in units of about 10 ns of CPU time. These are the prices of its parts. Prices and charges decide the outcome of
// logged commands, so changing one of them needs a new feature level.
const (
	// ByteWork is the price of a byte that is parsed, hashed, compared or copied.
	ByteWork = 1
	// StepWork is the price of a step in memory, such as matching a request against one rule.
	StepWork = 16
	// RecordWork is the price of a record that is looked up, visited or written.
	RecordWork = 512

	// Budget is the work that one operation may do, and the work after which a batch starts no further one.
	Budget = 100_000 * RecordWork
	// firstBudget replaces it for the first operation, which its caller cannot split at an index.
	firstBudget = 2 * Budget
	// itemBlock is the unit in which the finished operations of a batch count.
	itemBlock = 128 * RecordWork
	// stepBudget is the work after which a command of a background task leaves the rest to the next one. It equals an ordinary batch.
	stepBudget = Budget / 16
	// entryBudget is the work after which an entry starts no further command.
	entryBudget = Budget / 2
)

// overBudget is the panic value that ends a command whose budget is used up. Handlers cannot ignore it, as they could an error.
type overBudget struct{}

// Charge counts work for the command that reads v, and ends the command if that exceeds its budget. Call it before the work. It has
// no effect outside of a command.
//
// The units must follow from the input and the stored records, such as objects times gates. They must not depend on how rows are
// read or cached, or on the other commands of the entry, since replicas of different releases have to count alike. Writes are
// charged by the transaction.
func Charge(v View, units int) {
	if tx := v.command(); tx != nil {
		tx.charge(units)
	}
}

func (tx *Tx) charge(units int) {
	tx.batch.work += int64(units)
	if tx.bounded && tx.Work() > tx.batch.limit {
		panic(overBudget{})
	}
}

// Work returns the units that the running item was charged so far, including the parts that were undone. A command without a budget
// is one item.
func (tx *Tx) Work() int64 { return tx.batch.work - tx.workBefore }

// HasRoom reports whether a command that works in steps should begin another item, or leave it to its next call. It is always true
// below feature.WorkBudget, and outside of a command.
func HasRoom(v View) bool {
	tx := v.command()
	return tx == nil || !feature.WorkBudget.EnabledAt(tx.head.Format) || tx.Work() < stepBudget
}

// IsBounded reports whether Charge can end the command that reads v.
func IsBounded(v View) bool {
	tx := v.command()
	return tx != nil && tx.bounded
}

// WithinBudget runs an item of a command. It returns false if the earlier items have used up the budget, or as soon as this one
// exceeds it alone. The transaction must then be dropped. Below feature.WorkBudget there is no budget.
//
// The work of earlier items never ends a running one. Otherwise a caller could fill a batch up to the budget, and measure the work of
// an item that fails, which can depend on records that the caller may not see. Blocks make that harder for an item that succeeds,
// but only ChargeIfVisible prevents it.
func (tx *Tx) WithinBudget(item func()) (fits bool) {
	b := tx.batch
	if feature.WorkBudget.EnabledAt(tx.head.Format) && b.finishedWork > Budget {
		return false
	}
	tx.workBefore, b.secondWork, b.leftoversInFull = b.work, 0, b.hadLongSearch
	b.limit = Budget
	if b.finishedWork == 0 {
		b.limit = firstBudget
	}
	fits = tx.runBounded(item)
	b.finishedWork += inBlocks(tx.Work()+b.secondWork, itemBlock)
	return fits
}

// inBlocks rounds units up to at least one whole block.
func inBlocks(units, block int64) int64 { return (units/block + 1) * block }

// runBounded calls part, and ends it as soon as Tx.Work exceeds its limit.
func (tx *Tx) runBounded(part func()) (fits bool) {
	tx.bounded = feature.WorkBudget.EnabledAt(tx.head.Format)
	defer func() {
		tx.bounded = false
		if fits || tx.Work() <= tx.batch.limit {
			return // any other panic continues with its stack
		}
		switch p := recover().(type) {
		case overBudget:
			tx.batch.closeScans()
		default:
			panic(p)
		}
	}()
	part()
	return true
}

// Work returns the units that the commands of the entry were charged so far, including the rejected ones.
func (b *Batch) Work() int64 { return b.work }

// HasRoom reports whether the entry may start another command. Its replies are sent together, so each caller waits for all of them.
func (b *Batch) HasRoom() bool {
	return !feature.WorkBudget.EnabledAt(b.head.Format) || b.work < entryBudget
}
