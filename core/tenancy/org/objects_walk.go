package org

import (
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
)

// objectPosition is the last step of a walk through the objects of an organization. The zero value is the beginning.
type objectPosition struct {
	// holder is an owner, the scope of an environment, or the objects.DraftHolder of one. object and file are empty until the walk has reached one of them.
	holder, object, file urn.ID
}

func (p objectPosition) cursor() op.Cursor {
	return op.Cursor(p.object + " " + p.file + " " + p.holder)
}

func parseObjectPosition(cursor string) (p objectPosition, ok bool) {
	if cursor == "" {
		return p, true
	}
	parts := strings.SplitN(cursor, " ", 3)
	if len(parts) < 3 {
		return p, false
	}
	p = objectPosition{object: urn.ID(parts[0]), file: urn.ID(parts[1]), holder: urn.ID(parts[2])}
	valid := func(id urn.ID) bool { return id == "" || urn.IsValid(id, urn.PrefixObject) }
	return p, valid(p.object) && valid(p.file)
}

// objectWalk visits the objects that can pass the filters of a call: first by owner, then by environment.
type objectWalk struct {
	v  state.View
	in *ObjectsInput
	// visit is called for each step until it returns false. h is nil for the step to the next holder, which thus counts towards a page.
	visit func(h *objects.Header, at objectPosition) bool
}

// run continues the walk after a position.
func (w *objectWalk) run(from objectPosition) {
	if from.object != "" && !w.files(from) {
		return
	}
	if w.in.ObjectID != "" {
		if h, ok := objects.Find(w.v, w.in.ObjectID); ok && h.OrgID == w.in.ID && from.object == "" {
			w.object(h, h.OwnerID)
		}
		return
	}
	if from.holder != "" && (!w.objects(from) || !w.drafts(from.holder)) {
		return
	}
	for holder := range w.holdersAfter(objects.WithoutDrafts(from.holder)) {
		if !w.holder(holder) || !w.drafts(holder) {
			return
		}
	}
}

// holder visits all objects of a holder.
func (w *objectWalk) holder(id urn.ID) bool {
	at := objectPosition{holder: id}
	return w.visit(nil, at) && w.objects(at)
}

// drafts visits the drafts of a holder that is the scope of a branch.
func (w *objectWalk) drafts(holder urn.ID) bool {
	return !urn.IsValid(holder, urn.PrefixScope) || !holder.IsBranch() || w.holder(objects.DraftHolder(holder))
}

func isScope(holder urn.ID) bool { return urn.IsValid(objects.WithoutDrafts(holder), urn.PrefixScope) }

// holdersAfter returns the owners and the child scopes of the organization that follow a holder, which may be empty.
func (w *objectWalk) holdersAfter(after urn.ID) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		if w.in.EnvironmentID != "" {
			home, ok := tenancy.Find(w.v, objects.HomeOf(w.in.EnvironmentID))
			if ok && home.ParentID == w.in.ID && after == "" {
				yield(home.ID)
			}
			return
		}
		if !isScope(after) {
			for owner := range w.ownersAfter(after) {
				if !yield(owner) {
					return
				}
			}
			after = ""
		}
		tenancy.Below(w.v, w.in.ID, after).IDs(urn.PrefixScope)(yield)
	}
}

func (w *objectWalk) ownersAfter(after urn.ID) iter.Seq[urn.ID] {
	if w.in.OwnerID == "" {
		return stored.OwnersAfter(w.v, w.in.ID, after)
	}
	var only []urn.ID
	if after == "" {
		only = append(only, w.in.OwnerID)
	}
	return slices.Values(only)
}

// objects visits the objects of a holder after a position. Like object and files, it reports whether the walk goes on.
func (w *objectWalk) objects(from objectPosition) bool {
	query := op.ObjectQuery{Principal: from.holder, After: from.object, ByType: true}
	if !isScope(from.holder) {
		query.OrgID = w.in.ID
	}
	if w.in.Type != objects.FileType {
		query.Type = w.in.Type
	}
	for h := range objects.Owned(w.v, query)[0].Each {
		if !w.object(h, from.holder) {
			return false
		}
	}
	return true
}

// object visits an object and its files.
func (w *objectWalk) object(h *objects.Header, holder urn.ID) bool {
	at := objectPosition{holder: holder, object: h.ID}
	return w.visit(h, at) && w.files(at)
}

// files visits the files of an object after a position, if the call asks for files.
func (w *objectWalk) files(at objectPosition) bool {
	if w.in.Type != objects.FileType {
		return true
	}
	for row := range objects.FilesAfter(w.v, at.object, at.file) {
		at.file = row.ID
		file, _ := objects.Find(w.v, row.ID) // with the properties of its parent
		if !w.visit(file, at) {
			return false
		}
	}
	return true
}
