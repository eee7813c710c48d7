package exchange

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxEscaped limits the contents as JSON strings, so that a request with its statement has at most 1 MiB.
const maxEscaped = 760 << 10

// Step identifies the progress on which a command of the leader is based.
type Step struct {
	ID    urn.ID    `json:"id" op:"required,id=con" doc:"the connector"`
	Last  wire.Mark `json:"last" op:"required" doc:"the last item that has a number"`
	Round uint64    `json:"round" doc:"the number of comparisons that were started"`
}

// StepOf returns the current step.
func StepOf(f *connector.Flow) Step { return Step{ID: f.ID, Last: f.Out.Last, Round: f.Out.Round} }

// open returns the connector if it is active and still at the step.
func (s *Step) open(tx *op.Tx) (*connector.Row, *connector.Flow, error) {
	c, err := connector.FindInternal(tx, s.ID)
	if err != nil {
		return nil, nil, err
	}
	f := connector.FlowOf(tx, c.ID)
	if c.State != connector.Active || StepOf(f) != *s {
		return nil, nil, moved()
	}
	return c, f, nil
}

func moved() *fault.Fault {
	return fault.New(fault.VersionConflict, "the connector has changed since the leader read it")
}

// Change is an object that was changed, shared or unshared.
type Change struct {
	ObjectID urn.ID `json:"object_id" op:"required,id=obj" doc:"the object"`
	Sequence uint64 `json:"sequence" op:"required,min=1" doc:"the oldest entry about it that is not in a batch"`
}

// Comparison is the progress of a comparison.
type Comparison struct {
	Differences []string         `json:"differences,omitempty" op:"max=256" doc:"objects that the partner lacks, has in another version, or must not have"`
	Upto        string           `json:"upto,omitempty" doc:"the object at which the comparison continues"`
	Done        bool             `json:"done,omitempty" doc:"whether it is complete"`
	Dropped     connector.Counts `json:"dropped,omitempty" doc:"the objects that it has left out since the last batch, by reason"`
}

// CommitInput lists the objects for the next batch.
type CommitInput struct {
	Step
	Changes    []Change    `json:"changes,omitempty" op:"max=256" doc:"the changes, oldest first"`
	Position   uint64      `json:"position" doc:"the entry up to which there are no other changes"`
	Comparison *Comparison `json:"comparison,omitempty" doc:"the progress of the comparison"`
	Withdrawn  uint64      `json:"withdrawn,omitempty" op:"schema=2,since=11" doc:"the entry up to which all withdrawals are in earlier batches"`
	Swept      *Sweep      `json:"swept,omitempty" op:"schema=2,since=11" doc:"a search for withdrawals whose results are all in earlier batches"`
	Redacted   []Redacted  `json:"redacted,omitempty" op:"max=512,schema=2,since=11" doc:"the sealed versions that have a mask"`
}

// Sweep is a search of the partner's objects for those that must be withdrawn.
type Sweep struct {
	Revision uint64     `json:"revision" doc:"the revision of the newest withdrawal before it"`
	At       state.Time `json:"at" doc:"when it began"`
}

// confirm updates the unconfirmed withdrawals by those that went ahead of the backlog.
func (in *CommitInput) confirm(tx *op.Tx, o *connector.Outgoing) {
	switch w := o.Withdrawal; {
	case w == nil || in.Swept == nil:
	case w.Revision == in.Swept.Revision:
		o.Withdrawal = nil
	default:
		o.Withdrawal = &connector.Withdrawal{Since: max(w.Since, in.Swept.At), Revision: w.Revision, Skipped: w.Skipped}
	}
	if in.Withdrawn > o.Position {
		settle(tx, o, min(in.Withdrawn, audit.Size(tx)))
	}
}

// Committed reports how many objects were handled before the batch was full.
type Committed struct {
	Changes     int `json:"changes" doc:"the number of changes"`
	Differences int `json:"differences" doc:"the number of differences"`
}

// Commit assigns numbers to the newest versions of objects, and to withdrawals. If none remain, it only moves the positions.
var Commit = op.NewCommand(Ops, op.Spec[CommitInput, Committed]{
	Name:    "commit_batch",
	Schema:  2,
	Since:   feature.Connectors,
	Summary: "Write the statement of the next batch.",
	Access:  op.Internal(wire.ActionBatch),
	Faults:  []fault.Code{fault.NotFound, fault.VersionConflict},
	Example: CommitInput{Step: Step{ID: connector.ExampleID, Last: wire.Mark{Epoch: 1}}, Position: 42},
	Undo:    connector.Stated,
}, func(tx *op.Tx, in CommitInput) (done Committed, _ error) {
	c, f, err := in.open(tx)
	if err != nil {
		return done, err
	}
	if f.Out.InFlight != nil {
		return done, moved()
	}
	in.confirm(tx, &f.Out)
	b := newBuilder(Select(tx.View(), c), f.Out.Last, in.Redacted)
	position := min(in.Position, audit.Size(tx))
	for _, change := range in.Changes {
		if !hasRoom(tx) || !b.add(string(change.ObjectID), false) {
			position = change.Sequence - 1
			break
		}
		done.Changes++
	}
	f.Out.Position = max(f.Out.Position, position)
	if p := in.Comparison; p != nil && done.Changes == len(in.Changes) {
		for done.Differences < len(p.Differences) && hasRoom(tx) && b.add(p.Differences[done.Differences], true) {
			done.Differences++
		}
		if done.Differences == len(p.Differences) {
			f.Out.Upto, f.Out.Comparing, b.dropped = p.Upto, !p.Done, b.dropped.Plus(p.Dropped)
		}
	}

	in.follow(tx, f, done, b.Items)
	f.Out.Dropped = f.Out.Dropped.Plus(b.dropped)
	if w := f.Out.Withdrawal; w != nil && !f.Out.Comparing {
		f.Out.Withdrawal = &connector.Withdrawal{Since: max(w.Since, f.Out.Again), Revision: w.Revision, Skipped: f.Out.Again != 0}
	}
	if f.Out.Again != 0 && !f.Out.Comparing {
		f.Out.Compare()
	}
	if len(b.Items) == 0 {
		settle(tx, &f.Out, f.Out.Position)
	} else {
		row := &batch{ConnectorID: c.ID, Direction: Sent, Epoch: b.Epoch, First: b.First(), Last: b.Last(), At: tx.Time()}
		row.Sequence = c.Record(tx, op.System, wire.ActionBatch, &op.Body{Text: op.JSON(wire.Encode(b.Batch))}, row.facts()...)
		row.put(tx)
		f.Out.Last.Number, f.Out.InFlight = row.Last, &connector.Flight{Sequence: row.Sequence, Items: uint64(len(b.Items)), At: row.At}
	}
	f.Save(tx)
	return done, nil
})

// follow updates the rows of the files, reshares and purges that a command has handled.
func (in *CommitInput) follow(tx *op.Tx, f *connector.Flow, done Committed, items []wire.Item) {
	for _, change := range in.Changes[:done.Changes] {
		endAwaiting(tx, f, change.ObjectID)
		endReshare(tx, f.ID, change.ObjectID, items)
	}

	for i := range items {
		id := urn.ID(items[i].ObjectID)
		endAwaiting(tx, f, id)

		if items[i].Purge {
			advancePurge(tx, f, id, PurgeSent)
		}
	}
}

// builder collects the items of a batch.
type builder struct {
	wire.Batch
	selection *Selection
	last      uint64
	seen      map[string]bool
	dropped   connector.Counts
	redacted  []Redacted
	// size and escaped are the bytes of the contents, as stored and as sent.
	size, escaped int
}

func newBuilder(s *Selection, last wire.Mark, redacted []Redacted) *builder {
	return &builder{Batch: wire.Batch{Epoch: last.Epoch}, selection: s, last: last.Number, seen: map[string]bool{}, dropped: connector.Counts{}, redacted: redacted}
}

// add adds the item for an object, if it needs one, and reports whether there was room. held reports that the partner may have the
// object whatever its type. Otherwise the ID of an object that could never leave stays here too.
func (b *builder) add(id string, held bool) bool {
	terms := &b.selection.terms.Send
	if b.seen[id] || !wire.IsObjectID(id) {
		return true
	}
	if uint64(len(b.Items)) >= min(wire.MaxItems, terms.ObjectsPerMinute) {
		return false
	}
	item := wire.Item{Kind: wire.KindWithdraw, Number: b.last + uint64(len(b.Items)) + 1, ObjectID: id}
	h, reason := b.selection.judge(urn.ID(id))
	if reason != "" { // otherwise the access decision was charged
		state.Charge(b.selection.view, state.RecordWork)
	}

	item.Purge = wire.Flag(reason != "" && purges.Has(b.selection.view, purges.Key(b.selection.connector.ID, urn.ID(id))))
	switch {
	case reason == "":
		x, mask := b.selection.newest(h)
		objects.HashWork.Charge(b.selection.view, x.Size)
		c, ok := b.summarize(x, mask)
		item.Share, item.Mask = b.selection.periodsOf(h, mask)

		size := b.size + c.Size
		escaped := b.escaped + c.Escaped
		if item.Share != "" { // maxEscaped leaves no room for these texts, with their names, beside the longest types
			escaped += 3*len(item.Share+item.Mask) + len(h.Type)
		}

		if !ok || b.size > 0 && (uint64(size) > min(wire.MaxContent, terms.BytesPerMinute) || escaped > maxEscaped) {
			return false
		}
		b.size, b.escaped = size, escaped
		item.Kind, item.Type, item.Version, item.Commitment, item.Redacted = wire.KindObject, h.Type, c.Version, c.Commitment, mask != nil
		item.ParentID = wire.Text(h.ParentID)
	case held, bool(item.Purge):
	case reason != reasonGone:
		b.dropped[reason]++
		return true
	case h == nil || (!h.IsFile() && b.selection.judgeType(h.Type) != ""):
		return true
	}
	b.Items, b.seen[id] = append(b.Items, item), true
	return true
}

// summarize returns false if the input lacks a sealed version under its current mask; the leader then tries again. The input may have an
// earlier version, so that an object that changes all the time cannot stall the connector. Its next change is still in the backlog.
func (b *builder) summarize(x *objects.Version, mask *redaction.Mask) (Summary, bool) {
	if mask == nil || !x.Sealed() {
		return b.selection.summarize(x, mask), true
	}
	i := slices.IndexFunc(b.redacted, func(r Redacted) bool { return r.ObjectID == x.ObjectID })
	if i < 0 || b.redacted[i].Mask != digestOf(mask) {
		return Summary{}, false
	}
	return b.redacted[i].Summary, true
}

// settle updates the unconfirmed withdrawals when no batch is in flight, and those up to an entry were in batches.
func settle(v state.View, o *connector.Outgoing, position uint64) {
	w := o.Withdrawal
	if w == nil || w.Skipped {
		return
	}
	next := audit.After(v, audit.Position{Incarnation: audit.End(v).Incarnation, Sequence: position}, 1)
	switch {
	case next.Gap != "":
	case len(next.Entries) == 0 || next.Entries[0].Revision > w.Revision:
		o.Withdrawal = nil
	default:
		at, _ := state.ParseTime(next.Entries[0].Timestamp)
		o.Withdrawal = &connector.Withdrawal{Since: max(w.Since, at), Revision: w.Revision}
	}
}

// The reasons for a new comparison.
const (
	// RulesChanged may change which objects leave, and which are accepted.
	RulesChanged = "rules"
	// Overflow means that the leader has not kept all changes.
	Overflow = "backlog"
	// Diverged means that the sides disagree about the numbers. It starts an epoch.
	Diverged = "epoch"
)

// RestartInput starts a comparison.
type RestartInput struct {
	Step
	Reason string     `json:"reason" op:"required,enum=rules|backlog|epoch" doc:"why the objects must be compared"`
	Epoch  uint64     `json:"epoch,omitempty" op:"max=9007199254740000" doc:"the epoch of the partner"`
	Since  state.Time `json:"since,omitzero" doc:"when the rules changed"`
}

// Restart starts a comparison, and an epoch if necessary.
var Restart = op.NewCommand(Ops, op.Spec[RestartInput, op.Nothing]{
	Name:    "restart",
	Since:   feature.Connectors,
	Summary: "Start a comparison with the partner, or an epoch.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.NotFound, fault.VersionConflict},
	Example: RestartInput{Step: Step{ID: connector.ExampleID, Last: wire.Mark{Epoch: 1}}, Reason: RulesChanged},
	Undo:    op.Final("a comparison changes nothing by itself"),
}, func(tx *op.Tx, in RestartInput) (op.Nothing, error) {
	c, f, err := in.open(tx)
	if err != nil {
		return op.Nothing{}, err
	}
	switch in.Reason {
	case Diverged:
		f.Out.StartEpoch(tx, in.Epoch)
	case Overflow:
		f.Out.Skip(audit.Size(tx))
	case RulesChanged:
		f.Out.Withdraw(tx, min(cmp.Or(in.Since, tx.Time()), tx.Time()), true)
		if f.Out.Comparing {
			f.Out.Again = cmp.Or(f.Out.Again, tx.Time())
		} else {
			f.Out.Compare()
		}
	}
	denied := f.In.Denied // the backlog may have contained a change of the rules
	f.In.Denied = false
	f.Save(tx)
	if denied {
		c.AskToCompare(tx)
	}
	return op.Nothing{}, nil
})

// hasRoom reports whether the command can afford one more object. Below feature.WorkBudget, only the masks are limited.
func hasRoom(tx *op.Tx) bool { return tx.Masks.HasRoom() && state.HasRoom(tx) }
