package access

import (
	"cmp"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// fileReasons returns the reasons for access to a file: those for its parent, if that had the lifecycle of the file.
// A deleted parent hides its files, except from a rollback, which may also restore the parent.
func fileReasons(v state.View, r op.Request, file *objects.Header, enough func(why []op.Reason) bool) []op.Reason {
	parent, ok := objects.Find(v, file.ParentID)
	if !ok {
		return nil
	}
	hidden := parent.Lifecycle == objects.Tombstoned && r.Action != "rollback" && r.Action != RollbackContent
	if hidden && !r.Explain {
		return nil
	}
	deleted := parent.Lifecycle == objects.Active && file.Lifecycle == objects.Tombstoned && !undoesDeletion(v, r, file)
	if deleted {
		parent.Lifecycle = objects.Tombstoned
	}
	why := headerReasons(v, r, parent, enough)
	for i := range why {
		if way := &why[i]; way.Level > op.None && (hidden || deleted && way.Via == op.ViaTuple) {
			way.Level, way.Cut = op.None, cutTombstoned
		}
	}
	return why
}

// neededLevel returns the level that a request needs. Deleting a file, and undoing one's own deletion of it, only change its parent.
// No principal has the level owner on an import, so sharing one needs admin.
func neededLevel(v state.View, r *op.Request) op.Level {
	if r.Need == op.Own && asksToRoute(v, r) {
		return op.Admin
	}

	if r.Need != op.Admin || r.Target.Entity != op.EntityObject {
		return r.Need
	}
	if h, ok := objects.Find(v, r.Target.ID); ok && h.IsFile() && (r.Action == "delete" || undoesDeletion(v, *r, h)) {
		return op.Write
	}
	return r.Need
}

// passesOnFile reports whether a request would share or transfer a file.
func passesOnFile(v state.View, r *op.Request) bool {
	if r.Target.Entity != op.EntityObject || r.Action != "projection" && r.Action != "ownership_transfer" {
		return false
	}
	h, ok := objects.Find(v, r.Target.ID)
	return ok && h.IsFile()
}

// fileSelection implements objects.Selection for the files of one object. Those without rules of their own share one decision.
type fileSelection struct {
	reader
	source objects.Source
	// active and deleted are the admissions of such files.
	active, deleted search.Admission
	// mask is their mask, if it affects the query.
	mask *redaction.Mask
}

// SelectFiles implements objects.Selector.
func (a Authorizer) SelectFiles(v state.View, g op.ObjectQuery, parent urn.ID, deleted search.Admission, affected objects.Affected) objects.Selection {
	s := &fileSelection{reader: newReader(v, g)}
	h, ok := objects.Find(v, parent)
	if !ok || h.Lifecycle != objects.Active || s.judge == nil || s.judge.principal.IsConnector() {
		return s
	}
	d := a.Decide(v, s.request(op.FileOf(parent)))
	if !d.Allowed {
		return s
	}
	s.source, s.redactions, s.affected = objects.Source{Prefix: objects.FilesPrefix(parent), Tenant: cmp.Or(h.OrgID, h.OwnerID)}, rules.LoadRedactions(v), affected
	s.active = search.Cached
	if s.redactions != nil {
		all := s.request(op.FileOf(parent))
		all.Brief = false
		file := &objects.Header{Type: objects.FileType, ParentID: parent, HomeID: h.HomeID, OrgID: h.OrgID, OwnerID: h.OwnerID}
		s.mask = s.affectingMask(file, live(slices.Clone(a.Decide(v, all).Reasons)))
	}
	if s.mask != nil {
		s.active = search.Masked
	}
	if d.Level == op.Own && deleted != search.Skip {
		s.deleted = max(deleted, s.active)
	}
	return s
}

func (s *fileSelection) Sources() []objects.Source {
	if s.active == search.Skip {
		return nil
	}
	return []objects.Source{s.source}
}

func (s *fileSelection) Cacheable() bool { return true }

func (s *fileSelection) IsOffered(int) bool { return false }

func (s *fileSelection) Gate([]*search.Table) search.Gate { return s }

// admit reads only the flags of the class. Its organization and the owner are outdated after a transfer of the parent.
func (s *fileSelection) admit(class search.Value) search.Admission {
	how := s.active
	if class[0]&classDeleted != 0 {
		how = s.deleted
	}
	if how != search.Skip && class[0]&classRuled != 0 && s.hasRules() {
		return search.Single
	}
	return how
}

func (s *fileSelection) Plain(_ int, class search.Value) bool { return s.admit(class) <= search.Cached }

func (s *fileSelection) Admit(_ int, row *search.Row) (search.Admission, *redaction.Mask) {
	return s.admit(row.Class()), s.mask
}

func (s *fileSelection) Others() iter.Seq[urn.ID] { return func(func(urn.ID) bool) {} }

func (s *fileSelection) Required(int) (iter.Seq[urn.ID], bool) { return nil, false }

func (s *fileSelection) Reads(h *objects.Header) bool {
	switch {
	case s.active == search.Skip, h.Lifecycle == objects.Tombstoned && s.deleted == search.Skip:
		return false
	case s.judge.denials == nil:
		return true
	}
	return Authorizer{}.Decide(s.view, s.request(op.Object(h.ID))).Allowed
}
