package sync

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/federation/protocol"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// batchEvery is the shortest time between two batches that are not full. Each costs three log entries and several signatures.
	batchEvery = 25 * time.Millisecond
	// ratePause is the time between two batches, or two attempts, while a rate limits them.
	ratePause = 250 * time.Millisecond
	// comparePause precedes each request for intervals, so that a partner with endless ones cannot keep the leader busy.
	comparePause = 10 * time.Millisecond
	// witnessEvery is the shortest time between two stored cosignatures of one partner.
	witnessEvery = 10 * time.Second
)

// dataLane sends the objects of one connector, one batch at a time.
type dataLane struct {
	*link
	scanning   chan struct{}
	comparison *comparison
	// compareNext gives the comparison every second turn while changes wait.
	compareNext bool
	// rules is the last change of a rule for which a comparison was started, and withdrawn the last reported CommitInput.Withdrawn.
	rules, withdrawn                 uint64
	committed, diverged, witnessedAt time.Time
	sweep                            *sweep
	nextSweep                        time.Time
	terms                            wire.Direction
	used                             usage
	purges                           purgeRounds
	// sendsFiles reports that the terms include files.
	sendsFiles bool
}

func newDataLane(l *link, scanning chan struct{}) *dataLane {
	return &dataLane{link: l, scanning: scanning}
}

// step sends the batch in flight, or commits the next one.
func (d *dataLane) step(ctx context.Context) (*call, bool, error) {
	var request *wire.DataRequest
	var head wire.Head
	ready, seen := false, d.seen.Load() // before the view, which must not be older
	c, err := d.open(ctx, func(v *op.View, c *call) error {
		// The partner judges a batch by the terms that it knows, so control statements go first.
		ready = c.State == connector.Active && c.flow.Problem == nil && len(connector.Undelivered(v, c.flow)) == 0
		terms := c.Terms(v)
		d.terms = terms.Send
		d.sendsFiles = terms.Files
		if last := c.flow.Out.ReceiptAt; d.used.at.IsZero() && last != 0 { // an earlier leader has sent an unknown amount
			d.used = exhausted(&d.terms, time.Now().Add(time.Duration(last-v.Time)*time.Microsecond))
		}

		if !ready {
			return nil
		}

		if c.flow.Out.InFlight == nil {
			d.offerPurges(v, c)
			d.offerReshared(v, c)
			return nil
		}

		p, err := d.config.Keys.Prover(v)
		if err != nil {
			return err
		}
		batch, stored := exchange.BatchAt(v, c.flow.Out.InFlight.Sequence)
		if s, proven := p.Statement(c.flow.Out.InFlight.Sequence); stored && proven {
			head = p.Head
			request = &wire.DataRequest{Growth: p.Growth(seen), Seen: c.flow.Log.Size, Statement: *s, Contents: exchange.Select(v, c.Row).Contents(batch)}
		}
		return nil
	})
	q := d.queue.Load()
	if err != nil || q == nil {
		return c, false, err
	}
	// A rule can withdraw objects, which must shorten the lease of the partner even if no batch can be sent.
	if changed := q.ruleChange(); changed.sequence > max(d.rules, c.flow.Out.Position) && c.State == connector.Active {
		in := exchange.RestartInput{Step: exchange.StepOf(c.flow), Reason: exchange.RulesChanged, Since: changed.at}
		if _, err = exchange.Restart.Call(ctx, c.system(d.config.Store), in); err == nil {
			d.rules = changed.sequence
		}
		return c, true, err
	}
	switch {
	case !ready:
		return c, false, nil
	case c.flow.Out.InFlight == nil:
		more, err := d.commit(ctx, c, q)
		return c, more, err
	case request == nil: // the batch was compacted while it waited
		return c, true, d.restart(ctx, c, exchange.Diverged, 0)
	}
	return c, true, d.send(ctx, c, request, head)
}

// offerReshared adds the objects that were shared again before their withdrawal had a receipt.
func (d *dataLane) offerReshared(v *op.View, c *call) {
	if q := d.queue.Load(); q != nil && q.withdrawals() < wire.MaxItems {
		withdraw, send := exchange.Select(v, c.Row).Reshared()
		q.offer(v.Time, true, withdraw...)
		q.offer(v.Time, false, send...)
	}
}

func (d *dataLane) restart(ctx context.Context, c *call, reason string, epoch uint64) error {
	_, err := exchange.Restart.Call(ctx, c.system(d.config.Store), exchange.RestartInput{Step: exchange.StepOf(c.flow), Reason: reason, Epoch: epoch})
	return err
}

// commit commits the next batch, or a position.
func (d *dataLane) commit(ctx context.Context, c *call, q *queue) (more bool, err error) {
	out := &c.flow.Out
	next := q.peek(out.Position)
	if wait := batchEvery - time.Since(d.committed); wait > 0 && len(next.changes) > 0 && len(next.changes) < wire.MaxItems && !out.Comparing {
		sleep.For(ctx, wait)
		next = q.peek(out.Position)
	}
	switch {
	case next.skipped > out.Position:
		return true, d.restart(ctx, c, exchange.Overflow, 0)
	case next.rules > max(d.rules, out.Position):
		return true, nil // the position must not pass it before the next step has handled it
	}
	in := exchange.CommitInput{Step: exchange.StepOf(c.flow), Changes: next.changes, Position: next.through}
	if w := out.Withdrawal; w != nil && !w.Skipped && c.reportsWithdrawals && next.withdrawn > d.withdrawn {
		in.Withdrawn = next.withdrawn
	}
	turn := d.compareNext
	source, withdrawals, err := d.addDifferences(ctx, c, &in, next.withdrawals)
	if err != nil {
		return false, err
	}
	limited, err := d.limit(ctx, c, &in, withdrawals)
	if err != nil {
		return false, err
	}
	empty, confirms := len(in.Changes) == 0 && in.Comparison == nil, in.Swept != nil || in.Withdrawn > out.Position
	settles := out.Withdrawal != nil && !out.Withdrawal.Skipped && in.Position > out.Position
	switch {
	case limited && in.Swept == nil && (empty && (!confirms || withdrawals > 0) || time.Since(d.committed) < ratePause && !confirms && withdrawals == 0):
		d.compareNext = turn
		if d.sweep == nil || withdrawals > 0 {
			sleep.For(ctx, ratePause)
		}
		return true, nil
	case empty && !confirms && !settles && in.Position < out.Position+reportEvery:
		return out.Comparing, nil
	}
	done, err := d.commitUnheld(ctx, c, in)
	if err != nil {
		return false, err
	}
	d.committed, d.withdrawn = time.Now(), max(d.withdrawn, in.Withdrawn)
	q.drop(in.Changes[:done.Changes])
	if in.Comparison != nil && done.Changes == len(in.Changes) {
		source.committed(in.Comparison, done.Differences)
	}
	if in.Swept != nil {
		d.swept()
	}
	return true, nil
}

// addDifferences adds the results of the sweep or else of the comparison to a command that begins with a number of withdrawals. It
// returns their source, and the number of withdrawals with which the command then begins.
func (d *dataLane) addDifferences(ctx context.Context, c *call, in *exchange.CommitInput, withdrawals int) (*comparison, int, error) {
	out := &c.flow.Out
	sweeping, err := d.findWithdrawals(ctx, c)
	switch {
	case err != nil:
		return nil, 0, err
	case !sweeping:
		if in.Comparison, err = d.compare(ctx, c, len(in.Changes) > 0); in.Comparison != nil && d.compareNext {
			in.Changes, in.Position = in.Changes[:withdrawals], out.Position // changes can fill every batch
		}
		return d.comparison, withdrawals, err
	case len(d.sweep.differences) > 0:
		found := d.sweep.differences[:min(len(d.sweep.differences), wire.MaxItems)]
		in.Changes, in.Position, in.Comparison = in.Changes[:withdrawals], out.Position, &exchange.Comparison{Differences: found, Upto: out.Upto}
		withdrawals += len(found)
	case d.sweep.done:
		in.Swept = &d.sweep.basis
	}
	return d.sweep.comparison, withdrawals, nil
}

// limit shortens a command to the batch that the partner accepts now, and reports whether a rate has shortened it.
func (d *dataLane) limit(ctx context.Context, c *call, in *exchange.CommitInput, withdrawals int) (limited bool, err error) {
	var differences []string
	if in.Comparison != nil {
		differences = in.Comparison.Differences
	}
	n, items := 0, len(in.Changes)+len(differences)
	if items == 0 {
		return false, nil
	}
	err = d.config.Store.Leading(ctx, func(v *op.View) error {
		selection := exchange.Select(v, c.Row)
		// An object that was shared again has content, for which true withdrawals must not wait.
		slices.SortStableFunc(in.Changes[:min(withdrawals, len(in.Changes))], func(a, b exchange.Change) int {
			return cmp.Compare(selection.Size(a.ObjectID), selection.Size(b.ObjectID))
		})
		n, limited = d.used.drained(&d.terms, time.Now()).fit(&d.terms, withdrawals, items, func(i int) uint64 {
			if i < len(in.Changes) {
				return selection.Size(in.Changes[i].ObjectID)
			}
			return selection.Size(urn.ID(differences[i-len(in.Changes)]))
		})
		return nil
	})
	switch {
	case n == items:
	case n < len(in.Changes):
		in.Changes, in.Position, in.Comparison = in.Changes[:n], in.Changes[n].Sequence-1, nil
	case n == len(in.Changes):
		in.Comparison = nil
	default:
		in.Comparison = &exchange.Comparison{Differences: differences[:n-len(in.Changes)], Upto: c.flow.Out.Upto}
	}
	return limited, err
}

// compare advances the comparison, if one runs, and returns what it has to commit.
func (d *dataLane) compare(ctx context.Context, c *call, changesWait bool) (*exchange.Comparison, error) {
	out := &c.flow.Out
	if !out.Comparing {
		d.comparison = nil
		return nil, nil
	}
	if d.comparison == nil || d.comparison.round != out.Round {
		d.comparison = newComparison(out.Round, out.Upto)
	}
	d.compareNext = !d.compareNext
	if d.comparison.due() == nil && (d.compareNext || !changesWait) {
		if err := d.advanceComparison(ctx, c); err != nil {
			return nil, err
		}
	}

	return d.comparison.due(), nil
}

// advanceComparison does one step of the comparison, which begins with the search for files.
func (d *dataLane) advanceComparison(ctx context.Context, c *call) error {
	files := &d.comparison.files
	if files.Done || !d.sendsFiles {
		return d.comparison.advance(d.asker(ctx, c), func(below, above string) (exchange.Part, error) {
			return d.scan(ctx, below, above, files.Found)
		})
	}

	err := d.readForComparison(ctx, func(v *op.View, c *call) { files.Advance(v, c.Row) })
	if files.Done {
		slices.SortFunc(files.Found, exchange.CompareIDs)
	}

	return err
}

func (d *dataLane) asker(ctx context.Context, c *call) askFunc {
	return func(in wire.CompareRequest) (answer wire.CompareAnswer, err error) {
		if !in.Items {
			sleep.For(ctx, comparePause)
		}
		err = c.client.Call(ctx, wire.CallCompare, in, &answer)
		return answer, err
	}
}

// scan reads the next own objects for the comparison.
func (d *dataLane) scan(ctx context.Context, below, above string, files [][16]byte) (part exchange.Part, err error) {
	err = d.readForComparison(ctx, func(v *op.View, c *call) {
		part = exchange.Select(v, c.Row).Scan(below, above, wire.IntervalSize+1, files...)
	})

	return part, err
}

// readForComparison calls read when no other comparison reads the state.
func (d *dataLane) readForComparison(ctx context.Context, read func(v *op.View, c *call)) error {
	select {
	case d.scanning <- struct{}{}:
		defer func() { <-d.scanning }()
	case <-ctx.Done():
		return ctx.Err()
	}

	_, err := d.open(ctx, func(v *op.View, c *call) error {
		if c.State != connector.Active {
			return fault.New(fault.VersionConflict, "the connector is not active any more")
		}

		read(v, c)

		return nil
	})

	return err
}

// send delivers the batch in flight, and stores its receipt.
func (d *dataLane) send(ctx context.Context, c *call, request *wire.DataRequest, head wire.Head) error {
	var answer wire.DataAnswer
	err := c.client.Call(ctx, wire.CallData, request, &answer)
	if p, ok := errors.AsType[*protocol.Problem](err); ok && (p.Code == fault.Gap || p.Code == fault.StaleEpoch) {
		// All earlier batches have their receipt, so the partner has lost history, or this side has.
		return d.diverge(ctx, c, p.Epoch)
	}
	if p, ok := errors.AsType[*protocol.Problem](err); ok && p.Code == fault.RateLimited {
		d.used = exhausted(&d.terms, time.Now().Add(p.RetryAfter))
	}
	if err != nil {
		return err
	}
	d.used.add(&d.terms, time.Now(), c.flow.Out.InFlight.Items, request.Contents)
	d.seen.Store(head.Size)
	in := exchange.AcknowledgeInput{ID: d.id, Growth: answer.Growth, Statement: answer.Statement}
	now := c.side
	err = d.config.Store.Look(func(v state.View) error {
		now.flow = connector.FlowOf(v, d.id)
		if _, f := exchange.CheckReceipt(v, now.Row, now.flow, &in); f != nil {
			return f
		}
		return nil
	})
	if fault.Is(err, fault.StaleEpoch) {
		return d.diverge(ctx, c, 0)
	}
	if err := keepFork(ctx, d.config.Store, now, err); err != nil {
		return err
	}
	if _, err := exchange.Acknowledge.Call(ctx, c.system(d.config.Store), in); err != nil {
		return err
	}
	return d.witness(ctx, c, head, answer.Cosignature)
}

// diverge starts an epoch. The pause keeps a partner that refuses every epoch from filling the log.
func (d *dataLane) diverge(ctx context.Context, c *call, epoch uint64) error {
	if time.Since(d.diverged) < longestPause {
		sleep.For(ctx, firstPause)
	}
	d.diverged = time.Now()
	return d.restart(ctx, c, exchange.Diverged, epoch)
}

// witness stores the checkpoint of a request with the partner's cosignature, unless a newer one is stored.
func (d *dataLane) witness(ctx context.Context, c *call, head wire.Head, line string) error {
	if time.Since(d.witnessedAt) < witnessEvery {
		return nil
	}
	line, valid := cosignature(c.side, head.Note, line)
	signed, err := runner.Read(d.config.Store, audit.LastSigned)
	if err != nil || !valid || signed >= head.Size {
		return err
	}
	d.witnessedAt = time.Now()
	_, err = connector.Witness.Call(ctx, c.system(d.config.Store), connector.WitnessInput{ID: d.id, Checkpoint: head.Note, Size: head.Size, Line: line})
	if fault.Is(err, fault.PreconditionFailed) {
		return nil
	}
	return err
}
