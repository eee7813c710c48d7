package rewrite

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

const (
	// batchSize keeps a usual batch below the 5 ms from which the leader throttles it while other tenants write.
	batchSize = 20
	// batchBytes and batchNames keep a batch within the limits of a request, with the last patch of a dry run.
	// itemNames are those around each patch.
	batchBytes = 512 << 10
	batchNames = canon.MaxKeys - 10 - itemNames
	itemNames  = 8
	// maxConflicts is the number of patches after which an object that others keep changing is skipped.
	maxConflicts = 50
	// unreachedVersion is a version that no object has.
	unreachedVersion = 1<<53 - 1
)

// write sends changes until each has a result or is deferred. A batch is atomic, so after a refusal it sends the
// changes before the refused one, and then lets the batches grow again.
func (r *rewrite) write(ctx context.Context, changes []*change) error {
	for limit := batchSize; len(changes) > 0; {
		if err := ctx.Err(); err != nil {
			return err
		}

		var batch []*change
		batch, changes = r.nextBatch(changes, limit)
		err := r.send(ctx, batch)
		if err == nil {
			limit = min(2*limit, batchSize)
			continue
		}

		f, ok := fault.Of(err)
		if !ok || stopsRewrite(f) {
			return err
		}

		index, named := fault.BatchIndex(f, len(batch))
		switch {
		case f.Code == fault.RateLimited && !named && !isByRule(f): // the limit is the caller's own
			err = waitFor(ctx, f)
		case len(batch) > 1 && (!named || slices.Contains(sizeCodes, f.Code)):
			limit = len(batch) / 2
			err = nil
		default:
			if index > 0 {
				limit = index
			} else if len(batch) > 1 {
				limit = len(batch) / 2
			}
			err = r.refused(ctx, batch[index], f)
			refused := batch[index]
			batch = slices.Delete(batch, index, index+1)
			changes = r.skipFrozen(changes, refused, f)
		}
		if err != nil {
			return err
		}

		changes = append(batch, changes...)
	}

	return nil
}

// skipFrozen skips the changes in an organization that a refusal has shown to be frozen, and returns the others.
// Without all_data, the refusal can be about one scope.
func (r *rewrite) skipFrozen(changes []*change, refused *change, f *fault.Fault) []*change {
	if f.Code != fault.ScopeFrozen || !r.list.AllData || !urn.IsValid(refused.tenant, urn.PrefixOrg) {
		return changes
	}

	return slices.DeleteFunc(changes, func(c *change) bool {
		if c.tenant == refused.tenant {
			r.report.skip(c.id, reasonOf(f))
		}

		return c.tenant == refused.tenant
	})
}

// nextBatch returns the first change, with the others that can be sent together with it.
func (r *rewrite) nextBatch(changes []*change, limit int) (batch, rest []*change) {
	if r.refusals.isLikely(changes[0]) {
		return changes[:1:1], changes[1:]
	}

	var size, names int
	for i, c := range changes {
		if i > 0 && r.refusals.isLikely(c) {
			rest = append(rest, c)
			continue
		}

		size += c.size + len(r.reason)
		names += bytes.Count(c.patch, []byte(`":`)) + itemNames
		if i > 0 && (len(batch) == limit || size > batchBytes || names > batchNames) {
			return batch, append(rest, changes[i:]...)
		}

		batch = append(batch, c)
	}

	return batch, rest
}

// send makes one call. An interruption lets it finish, so that the numbers of the report are right.
func (r *rewrite) send(ctx context.Context, batch []*change) error {
	if r.dryRun {
		return r.try(ctx, batch)
	}

	reply, err := r.call(context.WithoutCancel(ctx), batch)
	if f, ok := fault.Of(err); ok && f.Member("earlier_attempt") != nil {
		for _, c := range batch {
			c.uncertain = true
		}
	}
	if err != nil {
		return err
	}

	r.refusals.accepted(batch[0])
	r.report.addReply(len(batch), reply)

	return nil
}

// try is send for a dry run. It ends the batch with a patch that always fails, so the store checks the changes and then
// drops them. An error that names this patch shows that all others have passed.
func (r *rewrite) try(ctx context.Context, batch []*change) error {
	if r.readsOnly.Load() {
		r.report.addPlanned(batch)
		return nil
	}

	abort := &change{id: batch[0].id, version: unreachedVersion, patch: op.JSON("{}")}

	_, err := r.call(ctx, append(slices.Clip(batch), abort))
	if f, ok := fault.Of(err); ok && (f.Code == fault.InsufficientScope || f.Member("missing_permissions") != nil) {
		r.report.warn("you may not write these objects, so the changes were only computed, and no guard has checked them")
		r.readsOnly.Store(true)

		return r.try(ctx, batch)
	}

	if index, _ := fault.BatchIndex(err, len(batch)+1); index != len(batch) {
		return cmp.Or(err, errors.New("the server has accepted a batch that had to fail; check the history of its objects"))
	}

	r.refusals.accepted(batch[0])
	r.report.addPlanned(batch)

	return nil
}

func (r *rewrite) call(ctx context.Context, batch []*change) (*op.Reply, error) {
	call := &op.Call{RequestID: r.history.id, IdempotencyKey: rand.Text()}
	for _, c := range batch {
		in := objects.PatchInput{ID: c.id, Patch: c.patch, Version: c.version, Reason: r.reason, AllData: r.list.AllData}
		input, err := op.Marshal(in)
		if err != nil {
			return nil, err
		}

		call.Items = append(call.Items, op.Item{Op: objects.Patch.Name, Input: input})
	}

	return r.writer.Run(ctx, call)
}

// refused handles the fault for one change.
func (r *rewrite) refused(ctx context.Context, c *change, f *fault.Fault) error {
	// A deletion since the read gives one of these too.
	if f.Code == fault.VersionConflict || f.Code == fault.NotFound || f.Code == fault.IsolationViolation {
		return r.repeat(ctx, c, f)
	}

	r.refusals.add(c)
	if f.Code == fault.RateLimited {
		return r.limited(ctx, c, f)
	}

	r.report.skip(c.id, reasonOf(f))

	return nil
}

// repeat reads an object again after a fault, and changes its new version.
func (r *rewrite) repeat(ctx context.Context, c *change, f *fault.Fault) error {
	o, err := r.readAgain(ctx, c.id)
	gone := errors.Is(err, errNotSelected)
	if denial, ok := fault.Of(err); ok && denial.Code == fault.PermissionDenied && !stopsRewrite(denial) {
		r.report.skip(c.id, reasonOf(denial))
		return nil
	}
	if err != nil && !gone {
		return err
	}

	// The new version can be this rewrite's own.
	if c.uncertain || r.resume != "" {
		o.ID = c.id
		if err := r.history.refreshObject(ctx, &o); err != nil {
			return err
		}
	}

	switch {
	case r.history.has(&o) && c.uncertain:
		r.report.add(&r.report.Changed, 1)
	case r.history.has(&o):
		r.report.add(&r.report.ChangedEarlier, 1)
	case gone:
		r.report.add(&r.report.NoLongerSelected, 1)
	case o.Version == c.version, c.conflicts == maxConflicts:
		r.refusals.add(c)
		r.report.skip(c.id, reasonOf(f))
	default:
		changes, err := r.plan(ctx, []objects.Object{o})
		if err != nil || len(changes) == 0 {
			return err
		}
		changes[0].conflicts = c.conflicts + 1
		return r.write(ctx, changes)
	}

	return nil
}
