package rowfile

import (
	"context"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

type objectPage = op.Page[objects.Object]

// list returns the next objects. The first page fixes the revision of the others, unless that would lose rows: public
// access covers only the newest state.
func (r *renderer) list(ctx context.Context, limit int) (objectPage, error) {
	switch {
	case r.in.Cursor == "":
		return r.firstPage(ctx, limit)
	case r.from.revision == 0:
		return r.publicPage(ctx, limit)
	}

	page, _, err := r.run(ctx, r.continued(r.count), limit)

	return page, err
}

func (r *renderer) firstPage(ctx context.Context, limit int) (page objectPage, err error) {
	public := false
	if r.in.ScopeID != "" && r.in.AsOf == "" {
		if public, err = r.caller.IsPublic(r.in.ScopeID); err != nil {
			return page, err
		}
	}

	page, r.from.revision, err = r.run(ctx, &op.Call{At: r.in.AsOf, Count: r.count || public}, limit)
	if err != nil || !public {
		return page, err
	}

	total := *page.Total
	if !r.count {
		page.Total = nil
	}

	if page.NextCursor == "" {
		return page, nil
	}

	asMember, _, err := r.run(ctx, r.continued(true), 1)
	if err == nil && *asMember.Total != total {
		r.from.revision = 0
	}

	return page, err
}

// publicPage returns a later page from the newest state. Without public access, the list would end as if it were whole.
func (r *renderer) publicPage(ctx context.Context, limit int) (objectPage, error) {
	page, _, err := r.run(ctx, &op.Call{Count: r.count}, limit)
	if err != nil {
		return page, err
	}

	public, err := r.caller.IsPublic(r.in.ScopeID)
	if err == nil && !public {
		err = fault.New(fault.NotFound, "public access to the scope has ended, so the file is incomplete; discard it")
	}

	return page, err
}

// continued returns a call at the revision of the first page.
func (r *renderer) continued(count bool) *op.Call {
	revision := r.from.revision

	return &op.Call{At: strconv.FormatUint(revision, 10), MinRevision: revision, Count: count, Continues: r.in.AsOf == ""}
}

// run completes a call of object.list, and returns its page and its revision.
func (r *renderer) run(ctx context.Context, call *op.Call, limit int) (page objectPage, revision uint64, err error) {
	in := &r.in
	call.Op = objects.List.Name
	call.Operation = objects.List.Operation
	call.Input, err = op.Marshal(objects.ListInput{
		Type: in.Type, OwnedOnly: in.OwnedOnly, Include: in.Include, Order: in.Order, Where: in.Where,
		CreatedAfter: in.CreatedAfter, CreatedBefore: in.CreatedBefore,
		UpdatedAfter: in.UpdatedAfter, UpdatedBefore: in.UpdatedBefore,
		AllData: in.AllData,
		Paging:  op.Paging{Limit: limit, Cursor: r.from.cursor},
		Related: objects.Related{Expand: expansion(r.columns)},

		QueryOptions: in.QueryOptions,
	})
	if err != nil {
		return page, 0, err
	}

	reply, err := r.caller.Run(ctx, call)
	if f, ok := fault.Of(err); ok && len(f.Items) == 1 && f.Items[0].Parameter == "at" {
		return page, 0, fault.InvalidInput("/as_of", f.Items[0].Code, f.Items[0].Detail)
	}
	if err != nil {
		return page, 0, err
	}

	r.held = max(r.held, 2*len(reply.Output))
	if err := r.caller.Reserve(r.held); err != nil {
		return page, 0, err
	}

	err = op.Unmarshal(reply.Output, &page)

	return page, reply.Revision, err
}
