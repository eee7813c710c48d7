package rewrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// rewrite is one run of the command.
type rewrite struct {
	*options
	transform transform
	// reader waits for rate limits, and writer returns them.
	reader, writer op.Runner
	history        *history
	guards         *guards
	moves          moves
	refusals       refusals
	report         *report
	progress       *terminal.Bar
	// total is the expected number of objects; 0 if it is unknown.
	total int64
	// readsOnly is set in a dry run whose caller may not write.
	readsOnly atomic.Bool
}

// transform computes the new data of objects. It is safe for concurrent use.
type transform interface {
	// check returns an error if the transform is probably not meant for the first objects.
	check(first []objects.Object) error
	// apply returns a result for each object. Its error stops the rewrite.
	apply(ctx context.Context, page []objects.Object) ([]result, error)
}

// result is the new data of an object as JSON, or the reason why there are none.
type result struct {
	data []byte
	skip *reason
}

// run reads the pages in order, and changes the objects of several pages at the same time.
func (r *rewrite) run(ctx context.Context) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(r.parallel + 1)
	group.Go(func() error {
		return r.readPages(groupCtx, func(page []objects.Object) {
			group.Go(func() error { return r.changePage(groupCtx, page) })
		})
	})

	if err := group.Wait(); err != nil {
		return err
	}

	return r.writeDeferred(ctx)
}

func (r *rewrite) readPages(ctx context.Context, start func(page []objects.Object)) error {
	in := r.list
	in.Limit = op.MaxLimit

	for checked := false; ; {
		page, err := objects.List.Call(ctx, r.reader, in)
		if err != nil {
			return err
		}

		if !checked && len(page.Items) > 0 {
			if err := r.transform.check(page.Items); err != nil {
				return err
			}
			checked = true
			r.report.start(r.history.id)
		}

		// A batch of the interrupted run can still have been on its way, so the history is read after the objects.
		if r.resume != "" {
			if err := r.history.refresh(ctx); err != nil {
				return err
			}
		}

		r.report.addPage(&page)
		start(page.Items)
		if !page.HasMore {
			return nil
		}

		in.Cursor = string(page.NextCursor)
	}
}

func (r *rewrite) changePage(ctx context.Context, page []objects.Object) error {
	changes, err := r.plan(ctx, page)
	if err != nil {
		return err
	}

	if err := r.write(ctx, changes); err != nil {
		return err
	}

	done, text := r.report.progress()
	r.progress.Show(done, r.total, text)

	return nil
}

// change is a patch for the version of an object that was read.
type change struct {
	id      urn.ID
	version uint64
	patch   op.JSON
	// tenant is the organization of the object, or else its owner.
	tenant urn.ID
	// size is the number of bytes that the store handles for the change.
	size int
	// before has the data that were read. Only a dry run keeps them.
	before op.JSON
	// conflicts counts the earlier patches that another caller has overtaken.
	conflicts int
	// uncertain reports that a call with this change may have taken effect without a reply.
	uncertain bool
	// limited is the refusal by a rate limit for which the change was deferred, or nil.
	limited *fault.Fault
}

// plan returns the changes for some objects, and reports the objects that get none.
func (r *rewrite) plan(ctx context.Context, page []objects.Object) (changes []*change, _ error) {
	var readable []objects.Object
	for _, o := range page {
		switch {
		case r.history.has(&o):
			r.report.add(&r.report.ChangedEarlier, 1)
		case len(o.Redacted) > 0:
			r.report.skip(o.ID, hiddenPaths(o.Redacted))
		case o.Data == nil:
			r.report.skip(o.ID, &reason{causeNoContent, "the content is erased or cannot be read"})
		default:
			readable = append(readable, o)
		}
	}

	results, err := r.transform.apply(ctx, readable)
	if err != nil {
		return nil, err
	}

	var edits []*edit
	for i, o := range readable {
		e, skip := editFor(&o, results[i])
		switch {
		case skip != nil:
			r.report.skip(o.ID, skip)
		case len(e.patch.Members) == 0:
			r.report.add(&r.report.Unchanged, 1)
		default:
			edits = append(edits, e)
		}
	}

	return r.admit(ctx, edits)
}

// edit is the result of the transform for an object, before the guards are checked.
type edit struct {
	object               *objects.Object
	before, after, patch canon.Value
	// skip is set by a check that the edit fails.
	skip *reason
}

// admit returns the changes for the edits that pass the checks, and reports the others.
func (r *rewrite) admit(ctx context.Context, edits []*edit) (changes []*change, _ error) {
	if err := r.checkMoves(ctx, edits); err != nil {
		return nil, err
	}

	for _, e := range edits {
		if e.skip != nil {
			r.report.skip(e.object.ID, e.skip)
			continue
		}

		if r.dryRun {
			r.guards.predictWarning(e.after)
		}

		changes = append(changes, r.newChange(e.object, e.patch.Append(nil)))
	}

	return changes, nil
}

func (r *rewrite) newChange(o *objects.Object, patch op.JSON) *change {
	c := &change{id: o.ID, version: o.Version, patch: patch, size: len(o.Data) + len(patch)}
	c.tenant = cmp.Or(o.OrgID, o.OwnerID)
	if r.dryRun {
		c.before = o.Data
	}

	return c
}

// editFor returns the edit from the data of an object to a result.
func editFor(o *objects.Object, to result) (*edit, *reason) {
	if to.skip != nil {
		return nil, to.skip
	}

	before, f := canon.Parse(o.Data)
	if f != nil {
		return nil, &reason{causeNoContent, "the content cannot be read: " + f.Detail}
	}

	after, f := canon.Parse(to.data)
	if f != nil {
		return nil, &reason{causeInvalidResult, "the result cannot be stored: " + f.Detail}
	}

	if after.Kind != canon.Object {
		return nil, &reason{causeNotOneObject, "the result is not a JSON object; return the whole new data"}
	}

	patch, ok := canon.MergePatch(before, after)
	if !ok {
		return nil, &reason{causeNullMember, "the result sets data" + newNull(before, after) + " to null, which a patch " +
			"cannot do; remove the field instead, or leave out the objects that lack its source"}
	}

	return &edit{object: o, before: before, after: after, patch: patch}, nil
}

// newNull returns the path of the first member that only the second value has as null; empty if there is none.
func newNull(before, after canon.Value) string {
	for _, m := range after.Members {
		was, had := before.Get(m.Name)
		if m.Value.Kind == canon.Null && (!had || was.Kind != canon.Null) {
			return "." + m.Name
		}
		if path := newNull(was, m.Value); path != "" {
			return "." + m.Name + path
		}
	}

	return ""
}

var errNotSelected = errors.New("the object is deleted, or no longer satisfies the filter")

// readAgain returns the newest version of an object, or errNotSelected.
func (r *rewrite) readAgain(ctx context.Context, id urn.ID) (objects.Object, error) {
	in := r.list
	in.Filter = fmt.Sprintf("id = '%s'", id)
	if r.list.Filter != "" {
		in.Filter += " AND (" + r.list.Filter + ")"
	}

	page, err := objects.List.Call(ctx, r.reader, in)
	if err != nil {
		return objects.Object{}, err
	}
	if page.Denied > 0 {
		return objects.Object{}, fault.New(fault.PermissionDenied, "a rule denies you to read the object")
	}
	if len(page.Items) == 0 {
		return objects.Object{}, errNotSelected
	}

	return page.Items[0], nil
}
