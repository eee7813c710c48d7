package bulk

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
	"github.com/weir-store/weir/internal/sleep"
)

// Limits of a batch. Its log entry also holds the errors of the items, and its JSON has few enough names for the store's parser.
const (
	batchItems = 500
	batchBytes = 512 << 10
	batchNames = canon.MaxKeys - 10
)

// sender sends the records of a file in batches. The batches and their idempotency keys depend only on the file, the options and the
// results of earlier calls, so a resumed import repeats the same calls, and the store answers those that it has run from its records.
type sender struct {
	runner   op.Runner
	progress *terminal.Bar
	options  *importOptions
	// plan is nil for --by-id, and targets unless rows can refer to each other.
	plan    *importplan.Plan
	targets *targets
	id      string
	digest  [32]byte
	// expires is when the store may forget the calls of a resumed import; zero for a new one.
	expires time.Time
	// fresh counts the calls that the store had not run before.
	fresh atomic.Int64
	// public is the public access of a scope that objects are shared into, if it has any.
	public atomic.Pointer[tenancy.Public]
	// cannotListShares reports whether the permission scopes of the caller have prevented that.
	cannotListShares atomic.Bool
	// findings come from all calls. They are printed once, and not for each row.
	findings   []op.GuardFinding
	findingsMu sync.Mutex
}

// keepFindings adds the findings of a call. Of those with the same code and fix, the last one stays.
func (s *sender) keepFindings(found []op.GuardFinding) {
	s.findingsMu.Lock()
	defer s.findingsMu.Unlock()

	s.findings = slices.DeleteFunc(s.findings, func(old op.GuardFinding) bool {
		return slices.ContainsFunc(found, func(f op.GuardFinding) bool { return f.Code == old.Code && f.Fix == old.Fix })
	})
	s.findings = append(s.findings, found...)
}

// row is a record with its result. The status is empty while it has none.
type row struct {
	datafile.Record
	portable.ImportResult
	placement
	formerID string
	object   *object
	// last reports whether it is the last record of its object, and deleted whether the object was then deleted.
	last, deleted bool

	// index is the position of the record in the file. source is its data there, if links change them.
	index  int
	source []byte
	// key has its values of --key, if rows can change their order. needs are the indexes of its missing targets.
	key   string
	needs []int
	// isDeferred reports whether the row is completed after all batches.
	isDeferred         bool
	isMoved, isUnmoved bool
}

func (r *row) fail(detail string) {
	r.Status = portable.Failed
	r.Error = &portable.ItemError{Detail: detail}
}

// formerObject returns the ID in the package of the object that the row belongs to.
func (r *row) formerObject() string { return cmp.Or(r.Parent, r.Record.ID) }

// object is shared by the versions and the files of an object.
type object struct {
	id                  urn.ID
	created, isDeferred bool
}

type batch struct {
	number       int
	rows         []*row
	bytes, names int
	// previous is closed when the batch with the earlier rows of the first object is done; nil if there are none.
	previous chan struct{}
	done     chan struct{}
}

// add adds a row if it fits.
func (b *batch) add(r *row) bool {
	size, names := b.bytes+len(r.Data)+len(r.Reason)+len(r.Type)+100, b.names+bytes.Count(r.Data, []byte(`":`))+4
	if len(b.rows) > 0 && (len(b.rows) == batchItems || size > batchBytes || names > batchNames) {
		return false
	}
	b.rows, b.bytes, b.names = append(b.rows, r), size, names
	return true
}

// send imports a file, and calls report with each row in the order of the file.
func (s *sender) send(ctx context.Context, file *datafile.File, report func(*row) error) error {
	if s.options.links.imported != nil || s.plan.HasReferences() {
		s.targets = &targets{results: map[int]targetResult{}, keys: map[string]bool{}}
		if err := s.indexRows(file); err != nil {
			return err
		}
	}

	if err := s.plan.WarnOfLaterChanges(ctx, s.options.links.translateRecord); err != nil {
		return err
	}

	if s.targets == nil {
		return s.sendBatches(ctx, file, report)
	}

	// The rows from the first deferred one on are reported at the end.
	var held []*row
	err := s.sendBatches(ctx, file, func(r *row) error {
		if held == nil && !r.isDeferred {
			return report(r)
		}

		held = append(held, r)

		return nil
	})
	if err == nil {
		err = s.runDeferred(ctx)
	}

	for _, r := range held {
		if r.Status != "" {
			err = cmp.Or(err, report(r))
		}
	}

	return err
}

func (s *sender) sendBatches(ctx context.Context, file *datafile.File, report func(*row) error) error {
	parallel := s.options.parallel
	if s.options.input.Key != "" || s.targets != nil {
		parallel = 1 // of two rows with one key, the later one must win; a referrer needs the result of its target
	}

	group, ctx := errgroup.WithContext(ctx)
	slots, started := make(chan struct{}, parallel), make(chan *batch, parallel)
	group.Go(func() error {
		defer close(started)
		return s.batches(file, func(b *batch) error {
			if b.previous != nil && !sleep.Until(ctx, b.previous) {
				return ctx.Err()
			}
			select {
			case slots <- struct{}{}:
			case <-ctx.Done():
				return ctx.Err()
			}
			started <- b
			group.Go(func() error { return s.run(ctx, b) })
			return nil
		})
	})
	group.Go(func() error {
		for b := range started {
			if !sleep.Until(ctx, b.done) {
				return ctx.Err()
			}
			for _, r := range b.rows {
				if err := report(r); err != nil {
					return err
				}
			}
			<-slots
		}
		return nil
	})
	return group.Wait()
}

// batches calls start with each batch of a file.
func (s *sender) batches(file *datafile.File, start func(*batch) error) error {
	b, before, skipped := &batch{done: make(chan struct{})}, &row{}, ""
	index := -1
	err := file.Each(func(record datafile.Record) error {
		index++
		switch only := s.options.objectType; {
		case record.Parent != "":
			if s.options.files == "" || record.Parent == skipped {
				return nil
			}
		case record.Type == "":
			record.Type = only
		case only != "" && canon.NormalizeText(record.Type) != only:
			skipped = record.ID
			return nil
		}

		r := &row{Record: record, object: before.object, formerID: s.options.links.formerID(&record), index: index}
		if s.options.links.isSet() || s.targets != nil {
			r.source = record.Data
		}

		if s.targets != nil || s.options.links.hasPlaces() {
			r.key = s.plan.KeyValues(&record)
		}

		if before.last = record.ID == "" || r.formerObject() != before.formerObject(); before.last {
			r.object = &object{}
		}
		if record.Err != nil {
			r.fail(record.Err.Error())
		}
		before = r
		if b.add(r) {
			return nil
		}
		full := b
		b = &batch{number: full.number + 1, done: make(chan struct{})}
		if !full.rows[len(full.rows)-1].last {
			b.previous = full.done
		}
		b.add(r)
		return start(full)
	})
	before.last = true
	if err != nil || len(b.rows) == 0 {
		return err
	}
	return start(b)
}

// run imports a batch. The later versions of an object need its new ID, and so do its referrers, so they follow in another round.
// Its files follow at the end.
func (s *sender) run(ctx context.Context, b *batch) error {
	if err := s.findTargets(ctx, b.rows); err != nil {
		return err
	}

	for round := 0; ; round++ {
		ready := s.nextRound(b)
		if len(ready) == 0 {
			break
		}

		if err := s.importRound(ctx, ready, fmt.Sprint(b.number, round)); err != nil {
			return err
		}
	}

	if s.targets != nil {
		s.targets.keepResults(b.rows)
		s.deferRest(b)
	}

	for i, r := range b.rows {
		if r.isDeferred {
			continue
		}

		if err := s.complete(ctx, r, strconv.Itoa(b.number), i); err != nil {
			return err
		}
	}

	close(b.done)

	return nil
}

// complete imports the file of a row, or deletes its object as in the package.
func (s *sender) complete(ctx context.Context, r *row, batchName string, position int) error {
	switch {
	case r.Status == "":
		return s.importFile(ctx, r, fmt.Sprint(batchName, "file", position))
	case r.last && r.Deleted && r.object.created:
		return s.delete(ctx, r, fmt.Sprint(batchName, "delete", position))
	}

	return nil
}

// nextRound returns the rows of a batch that need no further result, with their links applied.
func (s *sender) nextRound(b *batch) (ready []*row) {
	if s.targets != nil {
		s.targets.keepResults(b.rows)
	}

	// The rows of blocked follow its first version, or a version that waits for a target.
	var blocked *object

	waitingKeys := map[string]bool{}
	order := newKeyOrder(s.options.input.Key != "" && !s.plan.KnowsKey())
	for _, r := range b.rows {
		if r.Status != "" || r.Parent != "" || r.object == blocked || r.object.isDeferred {
			continue
		}

		waits := waitingKeys[r.key] || order.isHeld(r) || (s.targets != nil && s.targets.keys[r.key])
		waits = waits || (len(r.needs) > 0 && !s.targets.isDone(r.needs[0]))
		if !waits && r.source != nil {
			data, ok := s.link(r)
			if !ok {
				continue
			}

			r.Data = data.Append(nil)
			waits = len(r.needs) > 0
		}

		waits = waits || !order.admit(r)
		if !waits {
			ready = append(ready, r)
		} else if r.key != "" {
			waitingKeys[r.key] = true
		}

		if waits || r.object.id == "" {
			blocked = r.object
		}
	}

	return ready
}

// importRound imports rows that need nothing from each other, with a call for each owner and scope.
func (s *sender) importRound(ctx context.Context, ready []*row, round string) error {
	for _, rows := range byPlacement(ready) {
		name := round
		if p := rows[0].placement; p != (placement{}) { // not its position, which can differ when the import is resumed
			name = fmt.Sprintf("%s %q %q", name, p.owner, p.scope)
		}

		if s.options.move && !s.options.input.DryRun {
			if err := s.move(ctx, rows); err != nil {
				return err
			}

			if rows = slices.DeleteFunc(rows, func(r *row) bool { return r.Status != "" }); len(rows) == 0 {
				continue
			}
		}

		if err := s.importRows(ctx, rows, name, 0); err != nil {
			return err
		}

		if s.options.input.Key != "" {
			if err := s.findUnmoved(ctx, rows); err != nil {
				return err
			}
		}
	}

	return nil
}

// importRows sets the results of rows. If the store refuses the call for its size, it sends the halves. The first half keeps the
// idempotency key, so that a resumed import cannot run the whole after a half, or a half after the whole.
func (s *sender) importRows(ctx context.Context, rows []*row, name string, offset int) error {
	var out portable.ImportOutput
	call := &op.Call{Op: portable.Import.Name, Operation: portable.Import.Operation, Input: s.input(rows), ActAs: rows[0].owner}
	reply, err := keyed{s, fmt.Sprint(name, " ", offset)}.Run(ctx, call)
	if err == nil {
		err = op.Unmarshal(reply.Output, &out)
	}
	f, _ := fault.Of(err)
	tooLarge := f != nil && slices.Contains([]fault.Code{fault.PayloadTooLarge, fault.LimitExceeded, fault.EvaluationLimit}, f.Code)
	switch half := len(rows) / 2; {
	case half > 0 && (tooLarge || fault.Is(err, fault.IdempotencyKeyReused)):
		if err := s.importRows(ctx, rows[:half], name, offset); err != nil {
			return err
		}
		return s.importRows(ctx, rows[half:], name, offset+half)
	case tooLarge:
		rows[0].Status, rows[0].Error = portable.Failed, new(op.ItemErrorOf(f))
		return nil
	case s.refusesPlacement(f):
		for _, r := range rows {
			r.Status, r.Error = portable.Failed, &portable.ItemError{Code: string(f.Code), Detail: r.refusal(f)}
		}
		return nil
	case err != nil:
		return err
	case len(out.Items) != len(rows):
		return errors.New("the response does not have one result for each item")
	}

	if out.Public != nil {
		s.public.Store(out.Public)
	}
	if out.Findings != nil {
		s.keepFindings(*out.Findings)
	}

	for i, r := range rows {
		r.ImportResult = out.Items[i]
		r.Warning = verbs.OwnWarning(r.Warning, optional.Or(out.Findings, nil))
		if s.options.input.DryRun {
			r.excuseNulls()
		}

		if r.Status == portable.Failed {
			continue
		}
		if r.object.created { // a dry run has no ID to update, and sends each version as a new object
			r.Status = portable.Updated
		}

		r.object.id = r.ImportResult.ID
		r.object.created = true
		if imported := s.options.links.imported; imported != nil {
			imported[r.formerID] = string(r.object.id)
		}
	}
	return nil
}

// input returns a portable.ImportInput in canonical form, which the client sends without parsing it.
func (s *sender) input(rows []*row) op.JSON {
	in := &s.options.input
	b := fmt.Appendf(make([]byte, 0, len(rows)*(len(rows[0].Data)+64)), `{"dry_run":%t`, in.DryRun)
	text := func(name, value string) {
		if value != "" {
			b = canon.AppendString(append(b, name...), value)
		}
	}
	text(`,"environment_id":`, string(in.EnvironmentID))
	b = append(b, `,"items":[`...)
	for _, r := range rows {
		b = append(append(b, `{"data":`...), r.Data...)
		text(`,"id":`, string(r.object.id))
		text(`,"reason":`, r.Reason)
		text(`,"type":`, r.Type)
		b = append(b, "},"...)
	}
	b[len(b)-1] = ']'
	text(`,"key":`, in.Key)
	if s.options.links.scope == "" || rows[0].scope != "" {
		text(`,"level":`, in.Level)
	}
	text(`,"scope_id":`, string(cmp.Or(rows[0].scope, in.ScopeID)))
	return append(b, '}')
}

// delete deletes the object of a row that was deleted in the package.
func (s *sender) delete(ctx context.Context, r *row, name string) (err error) {
	if !s.options.input.DryRun {
		_, err = objects.Delete.Call(ctx, keyed{s, name}, objects.DeleteInput{ID: r.object.id, Reason: "imported: deleted before the export"})
	}
	f, ok := fault.Of(err)
	if ok && slices.Contains([]fault.Code{fault.PermissionDenied, fault.InsufficientScope, fault.PreconditionRequired, fault.NotFound}, f.Code) {
		r.Status, r.Error = portable.Failed, &portable.ItemError{Code: string(f.Code), Detail: "the object was imported, but not deleted again: " + f.Detail}
		return nil
	}
	r.deleted = err == nil
	return err
}

// keyed runs the call of an import that has a name.
type keyed struct {
	*sender
	name string
}

// Run implements op.Runner.
func (k keyed) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	// After more new calls than can be in flight, a resumed import has passed all calls of its earlier runs.
	if !k.expires.IsZero() && k.fresh.Load() <= maxParallel && time.Now().After(k.expires) {
		return nil, errExpired
	}
	if call.Operation.Kind != op.KindCommand {
		return k.runner.Run(ctx, call)
	}
	call.RequestID, call.IdempotencyKey = k.id, fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %x %s", k.id, k.digest, k.name)))
	reply, err := k.runner.Run(ctx, call)
	if err == nil && !reply.Replayed {
		k.fresh.Add(1)
	}
	return reply, err
}
