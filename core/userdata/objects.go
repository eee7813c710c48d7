package userdata

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const kindObject = "object"

// Version is the data of an item of the kind object or file.
type Version struct {
	portable.ExportedVersion
	// ParentID is the object of a file.
	ParentID urn.ID `json:"parent_id,omitempty"`
}

// objectPosition is the last version of an object, or of one of its files.
type objectPosition struct {
	objects.Position
	FileID  urn.ID
	Version uint64
}

// objectWalk adds versions of objects, each followed by the versions of its files.
type objectWalk struct {
	*page
	shown []portable.ExportedVersion
	err   error
}

func (p *page) ownedObjects() (bool, error) {
	w := &objectWalk{page: p}
	ended := w.objectsOf(p.user, p.at.Object.Position)
	portable.RecordReads(p.then, w.shown)
	return ended, w.err
}

// environmentObjects adds the user's objects in environments, which are not listed under their owner. The position has the last
// membership whose scope is complete.
func (p *page) environmentObjects() (bool, error) {
	w := &objectWalk{page: p}
	defer func() { portable.RecordReads(p.then, w.shown) }()
	scopes := 0
	for m := range tenancy.OfAfter(p.then, p.user, p.at.ScopeID, p.at.MembershipID) {
		if scopes == op.PageScan || m.ScopeID != p.at.ScopeID && !w.objectsIn(m.ScopeID) {
			return false, w.err
		}
		p.at.place = place{ScopeID: m.ScopeID, MembershipID: m.ID}
		scopes++
	}
	return true, nil
}

// objectsIn continues with the objects of an environment and then with its drafts, and reports whether they have ended.
func (w *objectWalk) objectsIn(home urn.ID) (ended bool) {
	if !w.atDraft() && !w.objectsOf(home, w.at.Object.Position) {
		return false
	}
	if !home.IsBranch() {
		return true
	}
	var after objects.Position
	if w.atDraft() {
		after = w.at.Object.Position
	}
	return w.objectsOf(objects.DraftHolder(home), after)
}

// atDraft reports whether the last object of the walk is a draft.
func (w *objectWalk) atDraft() bool { return objects.OriginalOf(w.then, w.at.Object.ID) != "" }

// objectsOf continues with the objects of an owner or an environment, and reports whether they have ended.
func (w *objectWalk) objectsOf(holder urn.ID, after objects.Position) (ended bool) {
	if h, ok := objects.Find(w.then, w.at.Object.ID); ok && w.isUsers(h) && !w.object(h) {
		return false
	}
	ended = true
	objects.OwnedAfter(w.then, holder, "", after, func(h *objects.Header) bool {
		if w.full() {
			ended = false
			return false
		}
		w.at.Object = objectPosition{Position: h.Position()}
		if w.isUsers(h) {
			ended = w.object(h)
		} else {
			w.examined++
		}
		return ended
	})
	return ended
}

// isUsers reports whether an object belongs to the user, is not only offered, and has not been purged.
func (w *objectWalk) isUsers(h *objects.Header) bool {
	return h.OwnerID == w.user && h.ErasedAt == 0 && h.Accepted(w.then, w.then.At)
}

// object continues with an object and its files, and reports whether they are complete.
func (w *objectWalk) object(h *objects.Header) bool {
	kind, current := kindObject, h
	if file, ok := objects.Find(w.then, w.at.Object.FileID); ok {
		kind, current = KindFile, file
	}
	if !w.versions(kind, current) {
		return false
	}
	for stored := range objects.FilesAfter(w.then, h.ID, w.at.Object.FileID) {
		w.at.Object.FileID, w.at.Object.Version = stored.ID, 0
		file, _ := objects.Find(w.then, stored.ID) // with the owner of its parent
		if !w.versions(KindFile, file) {
			return false
		}
	}
	return true
}

// versions continues with the versions of an object or a file, and reports whether they are complete. If the caller may not read it,
// it counts as one record.
func (w *objectWalk) versions(kind string, h *objects.Header) bool {
	at := &w.at.Object
	readable := objects.MayRead(w.then, h.ID)
	for at.Version < h.Version {
		if w.full() || w.err != nil {
			return false
		}
		if !readable {
			at.Version = h.Version
			w.withhold(kind)
			break
		}
		at.Version++
		w.err = w.version(kind, h, at.Version)
	}
	return w.err == nil
}

func (w *objectWalk) version(kind string, h *objects.Header, number uint64) error {
	x, ok := objects.FindVersion(w.then, h.ID, number)
	if !ok {
		w.examined++
		return nil
	}
	e := portable.Exported(w.then, h, x)
	w.size += objects.ShownSize(e.Data, e.Redacted) - len(e.Data) // the work for hidden paths
	if _, hasSecret := leak.Known(w.then, h.ID, e.Data); hasSecret && !e.Erased {
		w.withhold(kind)
		return nil
	}
	w.shown = append(w.shown, e)
	return w.addValue(kind, Version{e, h.ParentID})
}
