package objects

import (
	"cmp"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Reader reads many objects with their whole content, for the cache of queries. It is fastest if their IDs ascend. It keeps scans open,
// so it should be closed after some thousand objects.
type Reader struct {
	rows, newest *state.Walk
	// view consists of rows and newest.
	view op.View
	// contentKey is the key that was opened last, and keyRef its name. The imports of a connector share one.
	contentKey *ContentKey
	keyRef     string
	// rowKey and plain are buffers.
	rowKey key.Key
	plain  []byte
}

// NewReader returns a reader of the headers in v.View, and of the versions and keys in v.Now. It must be closed before these views.
func NewReader(v *op.View) *Reader {
	r := &Reader{rows: state.NewWalk(v.View), newest: state.NewWalk(v.Now), view: *v}
	r.view.View, r.view.Now = r.rows, r.newest
	r.rows.Follow(key.Object, NewestIn)
	r.rows.Follow(key.RuleRoster, nil)
	r.newest.Follow(key.ObjectVersion, nil)
	r.newest.Follow(key.ContentKey, nil)
	return r
}

// Close ends the scans of the reader.
func (r *Reader) Close() {
	r.rows.Close()
	r.newest.Close()
}

// View returns the state of the headers. In it, rules.HasBound needs no point read for objects in ascending order.
func (r *Reader) View() state.View { return r.rows }

// Header is Find.
func (r *Reader) Header(id search.ID) (*Header, bool) {
	h, ok := headers.Get(r.rows, r.keyOf(key.Object, id))
	if ok && h.IsFile() {
		return Find(r.rows, h.ID)
	}
	return h, ok
}

// Unmasked returns the content of a version as Version.Unmasked does; nil if it is gone. The next call reuses its memory.
func (r *Reader) Unmasked(id search.ID, h *Header) op.JSON {
	r.rowKey = r.keyOf(key.ObjectVersion, id).Uint64(h.Version)
	row, ok := r.newest.Raw(r.rowKey)
	if !ok {
		return nil
	}
	if body, ok := hotBodyIn(row); ok {
		if !body.sealed {
			return body.bytes
		}
		if !available(r.openKey(cmp.Or(body.keyRef, string(h.ID)))) {
			return nil
		}
		r.plain, ok = r.contentKey.openInto(r.plain[:0], body.bytes, nil)
		if ok && len(r.plain) >= saltSize {
			return r.plain[saltSize:]
		}
	}
	x, _ := versions.Get(r.newest, r.rowKey)
	data, _, _ := x.Unmasked(&r.view)
	return data
}

// keyOf returns the key of an object in a space, in r.rowKey.
func (r *Reader) keyOf(space key.Space, id search.ID) key.Key {
	r.rowKey = append(r.rowKey[:0], key.New(space)...).Fixed16(id)
	return r.rowKey
}

// openKey sets r.contentKey.
func (r *Reader) openKey(ref string) error {
	if ref == r.keyRef {
		return nil
	}
	k, err := openKey(&r.view, ref)
	if err == nil {
		r.contentKey, r.keyRef = k, ref
	}
	return err
}
