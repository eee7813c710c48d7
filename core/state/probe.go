package state

import "github.com/weir-store/weir/storage"

// Revisions opens the stored state as of earlier revisions.
type Revisions interface {
	Snapshot(revision uint64) (storage.Snapshot, error)
}

// freeProbeWork is the work of each run that does not count for the budget of its Probe. Refusing a hidden target needs less, so it
// costs as much as refusing a missing one.
const freeProbeWork = 256 * RecordWork

// Probe lets a query start commands to learn whether they would be refused. Its transaction ends each of them at its first write, so
// the state never changes. All runs share one Budget.
type Probe struct {
	tx *Tx
	// left is the rest of the budget, and rows the number of rows that the current run has read.
	left, rows int64
}

// ProbeResult reports how a run of a Probe has ended.
type ProbeResult uint8

// The values of ProbeResult.
const (
	// Returned means that the function has returned without a write.
	Returned ProbeResult = iota
	// Ended means that it has reached a write or EndProbe.
	Ended
	// Exhausted means that the budget is used up. The Probe must not run anything else.
	Exhausted
)

// probeEnd is the panic value that ends a run.
type probeEnd struct{}

// EndProbe ends the run of a Probe that reads v, and does nothing for other views.
func EndProbe(v View) {
	if tx := v.command(); tx != nil && tx.probing {
		panic(probeEnd{})
	}
}

// NewProbe returns a probe of the newest state at a time. Without revisions, a run ends at a read of the past as it does at a write.
// Close must be called.
func NewProbe(newest View, at Time, revisions Revisions) *Probe {
	head, err := LoadHead(newest)
	if err != nil {
		panic(&EngineError{err})
	}
	b := NewBatch(newest.stored(), head, newest.wiring())
	b.WithPast(func(uint64) (storage.Snapshot, error) { panic(probeEnd{}) })
	if revisions != nil {
		b.WithPast(revisions.Snapshot)
	}
	p := &Probe{tx: b.Begin(at, nil), left: Budget}
	p.tx.probing = true
	b.OnRow(p.countRow)
	return p
}

// countRow bounds the handlers of queries, which do not charge their work.
func (p *Probe) countRow() {
	p.rows++
	if p.rows*RecordWork > p.left+freeProbeWork {
		panic(overBudget{})
	}
}

// Run calls part with the transaction.
func (p *Probe) Run(part func(tx *Tx)) ProbeResult {
	b := p.tx.batch
	before := b.work
	p.rows = 0
	p.tx.workBefore, p.tx.bounded = before, true
	b.commandWork = commandWork{limit: p.left + freeProbeWork}
	result := p.untilWrite(part)
	b.closeScans()
	if b.cache.computing != nil { // the run has ended within OncePerCommand
		b.cache.reset()
	}
	work := max(p.rows*RecordWork, b.work-before)
	p.left -= max(0, work-freeProbeWork)
	if p.left < 0 {
		return Exhausted
	}
	return result
}

func (p *Probe) untilWrite(part func(tx *Tx)) (result ProbeResult) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case probeEnd:
			result = Ended
		case overBudget:
			result = Exhausted
		default:
			panic(cause)
		}
	}()
	part(p.tx)
	return Returned
}

// Close releases the snapshots that the runs have opened.
func (p *Probe) Close() { p.tx.batch.Close() }
