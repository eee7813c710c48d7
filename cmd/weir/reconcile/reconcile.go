// Package reconcile joins the exported audit trails of both sides of a connector, and reports where they differ.
package reconcile

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
)

// The kinds of findings that make a report invalid.
const (
	// Gap is a missing item or entry.
	Gap = "gap"
	// Overlap is an item number that was used twice.
	Overlap = "overlap"
	// Mismatch is a receipt or an acknowledgement that differs from its batch.
	Mismatch = "mismatch"
	// Fork is a recorded root that the other trail does not have.
	Fork = "fork"
)

// The kinds of findings that have a harmless cause.
const (
	InFlight  = "in-flight"
	Abandoned = "abandoned"
	Newer     = "newer"
	Pruned    = "pruned"
	Filtered  = "filtered"
	Lost      = "lost"
)

const (
	kindSuccession = "succession"
	actionRepin    = "repin"
)

// Finding is a run of entries of one trail with the same difference.
type Finding struct {
	Kind    string `json:"kind"`
	Problem bool   `json:"problem"`
	// Side is the trail that has the entries: local or remote.
	Side       string `json:"side"`
	Action     string `json:"action"`
	FirstEntry uint64 `json:"first_entry"`
	LastEntry  uint64 `json:"last_entry"`
	// Direction, as the local side sees it, Epoch, First and Last are set for items.
	Direction string `json:"direction,omitempty"`
	Epoch     uint64 `json:"epoch,omitempty"`
	First     uint64 `json:"first,omitempty"`
	Last      uint64 `json:"last,omitempty"`
	Detail    string `json:"detail"`
}

// Traffic counts the batches of one direction that have both a receipt and an acknowledgement.
type Traffic struct {
	Batches uint64 `json:"batches"`
	Items   uint64 `json:"items"`
}

// Report is the result of Join.
type Report struct {
	Valid    bool    `json:"valid"`
	Link     string  `json:"link"`
	Local    Export  `json:"local"`
	Remote   Export  `json:"remote"`
	Sent     Traffic `json:"sent"`
	Received Traffic `json:"received"`
	// Statements is the number of references that were found in the other trail, and Roots the number of roots that were recomputed.
	Statements uint64    `json:"statements"`
	Roots      uint64    `json:"roots"`
	Findings   []Finding `json:"findings"`
}

// Join verifies two exports and joins their entries about a connector, given by its local ID or its link. It reads the own export twice,
// and keeps only the entries of the connector in memory.
func Join(name string, own, peer Source) (*Report, error) {
	local, err := read(own, connector.Local, name, nil)
	if err != nil {
		return nil, err
	}
	remote, err := read(peer, connector.Remote, local.name, local)
	if err != nil {
		return nil, err
	}
	if a, b := logOf(local), logOf(remote); a == b {
		return nil, fmt.Errorf("%s: the export is of your own cluster; ask the partner for the output of weir audit export", peer.Flag)
	}
	if local, err = read(own, connector.Local, local.name, remote); err != nil {
		return nil, err
	}
	return join(local, remote), nil
}

func logOf(l *log) string {
	name, _ := wire.Origin(l.Origin)
	return name
}

func join(local, remote *log) *Report {
	r := &Report{Link: local.name, Local: local.Export, Remote: remote.Export, Findings: []Finding{}}
	r.Sent, r.Received = r.checkBatches(local, remote), r.checkBatches(remote, local)
	for _, pair := range [][2]*log{{local, remote}, {remote, local}} {
		r.checkNumbers(pair[0], wire.ActionBatch)
		r.checkNumbers(pair[0], wire.ActionReceipt)
		r.checkReferences(pair[0], pair[1])
	}
	r.Valid = !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Problem })
	return r
}

// add reports an entry, or extends a recent finding that it continues.
func (r *Report) add(kind string, l *log, e *entry, detail string) {
	f := Finding{
		Kind: kind, Problem: slices.Contains([]string{Gap, Overlap, Mismatch, Fork}, kind), Side: l.side, Action: e.Action,
		FirstEntry: e.Sequence, LastEntry: e.Sequence, Epoch: e.Epoch, First: e.First, Last: e.Last, Detail: detail,
	}
	if e.Epoch != 0 {
		f.Direction = exchange.Sent
		if (e.Action == wire.ActionReceipt) == (l.side == connector.Local) {
			f.Direction = exchange.Received
		}
	}
	const recent = 8 // runs of several actions and kinds alternate
	for i := len(r.Findings) - 1; i >= max(len(r.Findings)-recent, 0); i-- {
		p := &r.Findings[i]
		if p.Detail == detail && p.Side == f.Side && p.Action == f.Action && p.Epoch == f.Epoch && (f.Epoch == 0 || p.Last+1 == f.First) {
			p.Last, p.LastEntry = f.Last, f.LastEntry
			return
		}
	}
	r.Findings = append(r.Findings, f)
}

func (l *log) all(action string) []*entry {
	return slices.DeleteFunc(slices.Clone(l.entries), func(e *entry) bool { return e.Action != action })
}

// checkNumbers checks that the batches or receipts of a trail have consecutive numbers.
func (r *Report) checkNumbers(l *log, action string) {
	var at wire.Mark
	for i, e := range l.all(action) {
		if e.Epoch > at.Epoch {
			at = wire.Mark{Epoch: e.Epoch}
		}
		part := *e
		switch {
		case i == 0 && l.First > 1: // the earlier ones are before the export
		case e.Epoch < at.Epoch:
			r.add(Overlap, l, e, "the epoch had ended before")
			continue
		case e.First <= at.Number:
			part.Last = min(e.Last, at.Number)
			r.add(Overlap, l, &part, "the numbers were used before")
		case e.First > at.Number+1:
			part.First, part.Last = at.Number+1, e.First-1
			r.add(Gap, l, &part, "the numbers before this entry are missing")
		}
		at.Number = max(at.Number, e.Last)
	}
}

// checkBatches finds the receipt and the acknowledgement of each batch. checkReferences reports receipts that the receiver lacks.
func (r *Report) checkBatches(sender, receiver *log) (t Traffic) {
	receipts, acknowledgements := map[string]*entry{}, map[string]*entry{}
	for _, e := range receiver.all(wire.ActionReceipt) {
		receipts[e.Statement] = e
	}
	for _, e := range sender.all(exchange.ActionAcknowledge) {
		acknowledgements[e.Batch] = e
	}
	batches := sender.all(wire.ActionBatch)
	for i, b := range batches {
		receipt, ack, last := receipts[b.hash], acknowledgements[b.hash], i == len(batches)-1
		differs := func(e *entry) bool { return e != nil && (e.Epoch != b.Epoch || e.First != b.First || e.Last != b.Last) }
		switch {
		case differs(receipt) || differs(ack):
			r.add(Mismatch, sender, b, "the receipt has other numbers than the batch")
		case ack != nil && receiver.statements[ack.Statement] == nil:
		case ack != nil && receiver.statements[ack.Statement] != receipt:
			r.add(Mismatch, sender, b, "the acknowledged entry is not the receipt of the batch")
		case ack != nil:
			t.Batches, t.Items = t.Batches+1, t.Items+b.Last-b.First+1
		case !last && batches[i+1].Epoch == b.Epoch:
			r.add(Gap, sender, b, "the sender continued without an acknowledgement")
		case !last || slices.ContainsFunc(sender.restores, func(x restore) bool { return x.at > b.Sequence }):
			r.add(Abandoned, sender, b, "a new epoch began before the acknowledgement")
		case sender.ended:
			r.add(Abandoned, sender, b, "the connector ended before the acknowledgement")
		default:
			r.add(InFlight, sender, b, "not acknowledged yet")
		}
	}
	return t
}

// checkReferences checks the statements and checkpoints that one trail has recorded against the other trail.
func (r *Report) checkReferences(l, other *log) {
	for _, e := range l.entries {
		if e.Statement == "" {
			continue
		}
		s := other.statements[e.Statement]
		switch {
		case s != nil && e.Action == wire.ActionReceipt && s.Action != wire.ActionBatch:
			r.add(Mismatch, l, e, "the receipt is not for a batch")
		case s != nil:
			r.Statements++
		case l.lost(e, e.PartnerSequence, other):
			r.add(Lost, l, e, "the other side lost its entry in a restore")
		case e.PartnerSequence > other.Last:
			r.add(Newer, l, e, "the other export ends before its entry")
		case e.PartnerSequence < other.First:
			r.add(Pruned, l, e, "the other export begins after its entry")
		case other.Filtered && e.Epoch == 0 && (e.Kind == "" || e.Kind == "identity"):
			r.add(Filtered, l, e, "the filter of the other export omits identity statements")
		case other.Filtered:
			r.add(Gap, l, e, "the other export lacks its entry; its filter must match all entries of the connector")
		default:
			r.add(Gap, l, e, "the other trail lacks its entry")
		}
		switch root := other.tree.roots[e.PartnerSize]; {
		case root == e.PartnerRoot:
			r.Roots++
		case root != "" && !l.lost(e, e.PartnerSize, other):
			r.add(Fork, l, e, "the other trail does not have the root that was signed then")
		}
	}
}

// lost reports whether a restore of the other side explains that its entry at a sequence is not the one that e has recorded.
func (l *log) lost(e *entry, sequence uint64, other *log) bool {
	for _, pin := range l.pins {
		if pin.Sequence > e.Sequence && (pin.Action == actionRepin || pin.PartnerSize < sequence) {
			return true
		}
	}
	// Otherwise this side must not have known the restore yet. A log that was restored has another origin.
	_, incarnation := wire.Origin(other.Origin)
	return incarnation > 1 && slices.ContainsFunc(other.restores, func(x restore) bool {
		return x.kept < sequence && !slices.ContainsFunc(l.pins, func(pin *entry) bool { return pin.Sequence <= e.Sequence && pin.PartnerSize >= x.kept })
	})
}
