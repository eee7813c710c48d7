package objects

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// pageBuilder collects the items of a list, with their related objects, until the page has reached a limit.
type pageBuilder struct {
	related *relations
	limit   int
	items   []Object
	bytes   int
	// last is the position after the last item.
	last op.Cursor
	// late is nil unless the list is in the order of creation.
	late *lateItems
}

func newPageBuilder(v *op.View, in *ListInput) (*pageBuilder, error) {
	related, err := newRelations(v, in)
	return &pageBuilder{related: related, limit: in.Size()}, err
}

// add adds an item with the position after it. It returns false if the item belongs on the next page, because its related objects do not fit.
func (b *pageBuilder) add(item Object, after op.Cursor) bool {
	if b.late.fillsPage() || !b.related.add(&item, len(b.items) == 0) {
		return false
	}
	b.items, b.last = append(b.items, item), after
	b.bytes += ShownSize(item.Data, item.Redacted)
	return true
}

// isFull reports whether the page takes no further item.
func (b *pageBuilder) isFull() bool {
	return len(b.items) == b.limit || b.bytes > pageBytes || b.related.isFull()
}

// page records the reads and returns the page. next is empty at the end of the list.
func (b *pageBuilder) page(next op.Cursor) (page op.Page[Object], err error) {
	if next, err = b.late.cursor(b, next); err != nil {
		return page, err
	}

	RecordReads(b.related.v, b.items, func(o *Object) (urn.ID, string) { return o.ID, o.Type })
	page = op.NewPage(b.items, next)
	page.Included, err = b.related.finish(b.items)
	return page, err
}
