package connector

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Flow is the volatile progress of a connector.
type Flow struct {
	ID urn.ID `cbor:"1,keyasint"`
	// Delivered is the last own statement that the partner has handled, and Handled the last one of the partner that was handled here.
	Delivered uint64 `cbor:"2,keyasint,omitempty"`
	Handled   uint64 `cbor:"3,keyasint,omitempty"`
	// Known is the incarnation of this cluster that the partner has accepted.
	Known uint64 `cbor:"4,keyasint,omitempty"`
	// Log is the newest checkpoint of the partner. It is proven to extend all earlier ones.
	Log        wire.Head  `cbor:"5,keyasint"`
	AnsweredAt state.Time `cbor:"6,keyasint,omitempty"`
	// Attempt increases when the reason for a refusal may be gone. Reports of the leader about an earlier attempt are ignored.
	Attempt uint64   `cbor:"7,keyasint,omitempty"`
	Problem *Problem `cbor:"8,keyasint,omitempty"`
	Out     Outgoing `cbor:"9,keyasint"`
	In      Incoming `cbor:"10,keyasint"`
	// Restored has the last items in the backup from which this cluster was restored.
	Restored *wire.Marks `cbor:"11,keyasint,omitempty"`
	// ActiveAt is when the connector last became active.
	ActiveAt state.Time `cbor:"12,keyasint,omitempty"`
	// Stored is the used part of the rate of control statements at StoredAt, in bytes.
	Stored   uint64     `cbor:"13,keyasint,omitempty"`
	StoredAt state.Time `cbor:"14,keyasint,omitempty"`
}

// Problem is a refusal of the partner after which nothing is sent until connector.retry.
type Problem struct {
	Code   string     `cbor:"1,keyasint" json:"code" op:"required,max=64" doc:"the code of the refusal"`
	Detail string     `cbor:"2,keyasint,omitempty" json:"detail,omitempty" op:"max=1024" doc:"its explanation"`
	At     state.Time `cbor:"3,keyasint" json:"at,omitzero" doc:"when it occurred"`
}

// Outgoing is the progress of the objects that are sent.
type Outgoing struct {
	// Last is the last item that has a number.
	Last wire.Mark `cbor:"1,keyasint"`
	// InFlight is the batch that has no receipt yet.
	InFlight *Flight `cbor:"2,keyasint,omitempty"`
	// Position is the audit entry up to which all changes are in batches, or left to the comparison.
	Position uint64 `cbor:"3,keyasint,omitempty"`
	// Round counts the comparisons that were started. While Comparing, the objects above Upto are done.
	Round      uint64      `cbor:"4,keyasint,omitempty"`
	Comparing  bool        `cbor:"5,keyasint,omitempty"`
	Upto       string      `cbor:"6,keyasint,omitempty"`
	Withdrawal *Withdrawal `cbor:"7,keyasint,omitempty"`
	// Dropped counts the objects that may not leave, by reason, since the last comparison began.
	Dropped   Counts     `cbor:"8,keyasint,omitempty"`
	Outcomes  Counts     `cbor:"9,keyasint,omitempty"`
	ReceiptAt state.Time `cbor:"10,keyasint,omitempty"`
	// Again is the time of the first change of a rule during the comparison, which starts another one after it. Frequent changes would
	// otherwise keep it from ending.
	Again state.Time `cbor:"11,keyasint,omitempty"`
	// Purges counts the purged objects for which the partner has not confirmed the purge.
	Purges uint64 `cbor:"12,keyasint,omitempty"`
	// Files counts the files whose bytes the partner waits for, and FilesSince is when it last was 0.
	Files      uint64     `cbor:"13,keyasint,omitempty"`
	FilesSince state.Time `cbor:"14,keyasint,omitempty"`
}

// Flight is a batch that was committed.
type Flight struct {
	Sequence uint64     `cbor:"1,keyasint"`
	Items    uint64     `cbor:"2,keyasint"`
	At       state.Time `cbor:"3,keyasint"`
}

// Withdrawal describes the withdrawals that the partner has not confirmed. Leases of the partner end as if the link was cut at Since.
type Withdrawal struct {
	// Since is not after the oldest of them, and Revision is the revision of the newest.
	Since    state.Time `cbor:"1,keyasint"`
	Revision uint64     `cbor:"2,keyasint"`
	// Skipped reports that only the comparison finds some of them.
	Skipped bool `cbor:"3,keyasint,omitempty"`
}

// Incoming is the progress of the objects that are received.
type Incoming struct {
	Last wire.Mark `cbor:"1,keyasint"`
	// Objects and Bytes are the used parts of the rates at ReceiptAt.
	Objects   uint64     `cbor:"2,keyasint,omitempty"`
	Bytes     uint64     `cbor:"3,keyasint,omitempty"`
	ReceiptAt state.Time `cbor:"4,keyasint,omitempty"`
	Outcomes  Counts     `cbor:"5,keyasint,omitempty"`
	// Imports counts all imports, including withdrawn ones.
	Imports uint64 `cbor:"6,keyasint,omitempty"`
	// Denied reports that a rule or a schema has rejected an item since the partner was last asked to compare.
	Denied bool `cbor:"7,keyasint,omitempty"`
	// Destroyed is the origin of the last import that the purge of the ended connector has destroyed.
	Destroyed urn.ID `cbor:"8,keyasint,omitempty"`
	// FilesDestroyedAt is when it has reached the last file so far.
	FilesDestroyedAt state.Time `cbor:"9,keyasint,omitempty"`
}

// Counts are numbers of items by outcome or reason.
type Counts map[string]uint64

// Plus returns the sums. It changes neither operand, since decoded rows are shared.
func (c Counts) Plus(more Counts) Counts {
	sum := Counts{}
	maps.Copy(sum, c)
	for _, name := range slices.Sorted(maps.Keys(more)) {
		sum[name] += more[name]
	}
	return sum
}

var flows = state.NewTable(state.Spec[Flow]{
	Space:      key.ConnectorFlow,
	Parts:      func(f *Flow) []any { return []any{f.ID} },
	References: func(f *Flow, to func(key.Key)) { to(state.Key(key.Connector, f.ID)) },
})

// FlowOf returns the progress of a connector. The view must be of the newest state.
func FlowOf(v state.View, id urn.ID) *Flow {
	return flows.FindOr(v, &Flow{ID: id})
}

// Save stores the progress.
func (f *Flow) Save(tx *op.Tx) { flows.Put(tx.Tx, f) }

func updateFlow(tx *op.Tx, id urn.ID, change func(f *Flow)) {
	f := FlowOf(tx, id)
	change(f)
	f.Save(tx)
}

// retry lets the leader try again after a refusal.
func (f *Flow) retry() {
	f.Attempt++
	f.Problem = nil
}

// Compare starts a comparison, or starts the running one again.
func (o *Outgoing) Compare() {
	o.Round++
	o.Comparing, o.Again, o.Upto, o.Dropped = true, 0, "", nil
}

// Withdraw records that objects were withdrawn since a time. If skipped is set, only a comparison finds them.
func (o *Outgoing) Withdraw(tx *op.Tx, since state.Time, skipped bool) {
	if o.Last.Epoch == 0 {
		return // nothing was sent yet
	}
	if w := o.Withdrawal; w != nil {
		since, skipped = min(since, w.Since), skipped || w.Skipped
	}
	o.Withdrawal = &Withdrawal{Since: since, Revision: tx.Revision(), Skipped: skipped}
}

// Skip leaves all changes up to an entry to a new comparison.
func (o *Outgoing) Skip(position uint64) {
	o.Compare()
	o.Position = position
	if w := o.Withdrawal; w != nil {
		o.Withdrawal = &Withdrawal{Since: w.Since, Revision: w.Revision, Skipped: true}
	}
}

// StartEpoch starts an epoch above its own and another one, and gives up the batch in flight.
func (o *Outgoing) StartEpoch(tx *op.Tx, above uint64) {
	o.Last, o.InFlight = wire.Mark{Epoch: max(o.Last.Epoch, above) + 1}, nil
	o.Skip(audit.Size(tx))
}

// restart starts an epoch after one side was restored. The partner may then hold any object that was withdrawn, so it gets no lease
// before the comparison is complete.
func (o *Outgoing) restart(tx *op.Tx) {
	if o.Last.Epoch > 0 {
		o.Withdraw(tx, 1, true)
		o.StartEpoch(tx, 0)
	}
}

// NoteWithdrawal notes that an object has left the outgoing scope of a connector.
func NoteWithdrawal(tx *op.Tx, outgoing urn.ID) {
	f := FlowOf(tx, OfOutgoing(outgoing))
	f.Out.Withdraw(tx, tx.Time(), false)
	if f.Out.Withdrawal != nil {
		f.Save(tx)
	}
}
