package erasure

import (
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

func isOrg(id urn.ID) bool { return urn.IsValid(id, urn.PrefixOrg) }

// subjectOf returns a subject in a view. It remembers the answers that many rows need.
func subjectOf(v state.View, at state.Time, keyring op.Sealer, id urn.ID) *personal.Subject {
	s, is := &personal.Subject{ID: id, View: v}, map[urn.ID]bool{id: true, "": false}
	s.Is = func(principal urn.ID) bool {
		if _, known := is[principal]; !known {
			p, ok := identity.Find(v, principal)
			is[principal] = ok && (p.OrgID == id || p.UserID != "" && s.Is(p.UserID))
		}
		return is[principal]
	}
	s.HasScope = privateScopesOf(v, at, id).has
	s.In = func(scope urn.ID) bool {
		if !isOrg(id) {
			return s.HasScope(scope)
		}
		org, _ := tenancy.OrgOf(v, scope)
		return org == id
	}
	s.Had = func(login op.Digest) bool { return identifier.Had(v, id, login) }
	s.IsAddress = func(sealed op.Sealed) bool {
		if keyring == nil {
			return true
		}
		text, opened := keyring.Unseal(sealed)
		address, err := keyring.Identifier(text)
		return opened && err == nil && s.Had(address.Login)
	}
	s.HasObject = func(object urn.ID) bool {
		h, ok := objects.Find(v, object)
		return ok && belongs(s, h)
	}
	return s
}

// One call of Scan.Next reads at most scanRows rows, and one step names at most stepObjects objects or stepRows rows.
const (
	scanRows    = 5000
	stepObjects = 200
	stepRows    = 100
)

// Scan is the position of the leader's search for the data of a subject. It is not stored, since a search skips erased rows.
// The zero Scan starts at the beginning.
type Scan struct {
	step   string
	level  uint64
	object urn.ID
	table  int
	row    key.Key
	entry  uint64
	// searched is set at the end of the audit trail. held counts the objects or entries so far that holds protect.
	searched bool
	held     uint64
	// heldHomes are the private environments so far that contain a held object.
	heldHomes map[urn.ID]bool
}

// Open returns the erasures that have a step left.
func Open(v state.View) []*Row { return slices.Collect(open.Under(v)) }

// Active is Open without the erasures that wait for a rotation, which can take months.
func Active(v state.View) []*Row {
	return slices.DeleteFunc(Open(v), func(e *Row) bool {
		_, certifiable := e.certifiable(v)
		return e.Step == StepKeys && !certifiable
	})
}

// Next continues the search of an active erasure. It returns the input of Step, if there is something to do, and the position once that is complete.
// If idle is true, nothing else can be done before the state changes or the wait ends.
func (s Scan) Next(v *op.View, e *Row) (in *StepInput, next Scan, idle bool) {
	if level := v.Now.FeatureLevel(); s.step != e.Step || s.level != level {
		s = Scan{step: e.Step, level: level}
	}

	if e.awaitsLevel(v.Now) {
		return nil, s, true
	}

	in = &StepInput{ID: e.ID, Step: e.Step}
	subject := subjectOf(v.Now, v.Time, v.Sealer, e.SubjectID)
	switch e.Step {
	case StepWait:
		_, paused := system.Paused(v) // a restored cluster may have lost the cancellation
		idle = v.Time < e.StartsAt || paused
	case StepObjects:
		if in.Objects = s.objects(subject, e.ID); len(in.Objects) == 0 && s.object != "" {
			return nil, s, false
		}
		if s.object == "" {
			in.Done, in.Held, in.HeldScopes = true, s.held, privateScopesOf(v.Now, v.Time, e.SubjectID).countHeld(s.heldHomes)
			in.Copies = feature.PartnerRecords.Enabled(v.Now)
			s.held, s.heldHomes = 0, nil
			idle = len(in.Objects) == 0 && e.isHeld() && in.Held == e.HeldObjects && in.HeldScopes == e.HeldScopes
		}
	case StepRecords:
		s.records(subject, in)
		if len(in.Rows)+len(in.Entries) == 0 && !in.Done {
			return nil, s, false
		}
		idle = in.Done && !lifecycle.Removed(v, e.PurgedAt) // that destroys the keys of files
	}

	if idle {
		return nil, s, true
	}

	return in, s, false
}

// objects returns the next objects to erase, and clears s.object at the end. erasure is empty for a preview.
func (s *Scan) objects(subject *personal.Subject, erasure urn.ID) (found []urn.ID) {
	if s.heldHomes == nil {
		s.heldHomes = map[urn.ID]bool{}
	}

	holds, read := lifecycle.LoadHolds(subject.View), 0
	for h := range objects.HeadersAfter(subject.View, s.object) {
		if h.HomeID != "" && h.ErasedAt == 0 && holds.Protect(h) && subject.HasScope(h.HomeID) {
			s.heldHomes[h.HomeID] = true
		}

		switch {
		case erasure != "" && hasUnnotedCopies(subject, erasure, h):
			found = append(found, h.ID)
		case !erasable(subject, h):
		case holds.Protect(h):
			s.held++
		default:
			found = append(found, h.ID)
		}

		read++
		if read == scanRows || len(found) == stepObjects {
			s.object = h.ID
			return found
		}
	}

	s.object = ""
	return found
}

// erasable reports whether an object is still to be erased. Files are erased with their parent.
func erasable(s *personal.Subject, h *objects.Header) bool {
	return h.ErasedAt == 0 && !h.IsFile() && belongs(s, h)
}

// belongs reports whether an object is erased with a subject.
func belongs(s *personal.Subject, h *objects.Header) bool {
	return s.Has(h.ID, h.OwnerID, h.OrgID) && !onlyOffered(s.View, h)
}

// onlyOffered reports whether the owner of a personal object has not accepted it. That is also true once the offer is declined.
func onlyOffered(v state.View, h *objects.Header) bool {
	// The time matters only in an organization.
	return h.OrgID == "" && !h.Accepted(v, 0) && feature.OfferedObjectsStay.Enabled(v)
}

// records adds the next rows to a step, then the audit entries, and finally sets Done.
func (s *Scan) records(subject *personal.Subject, in *StepInput) {
	switch tables := personal.Tables(subject.View); {
	case s.table < len(tables):
		s.row = tables[s.table].Find(subject, s.row, scanRows, func(k key.Key) bool {
			in.Rows = append(in.Rows, hex.EncodeToString(k))
			return len(in.Rows) < stepRows
		})
		if s.row == nil {
			s.table++
		}
	case !s.searched:
		var held uint64
		in.Entries, held, s.entry = audit.FindErasable(subject.View, subject.ID, s.entry, scanRows)
		s.held, s.searched = s.held+held, s.entry == 0
	default:
		in.Done, in.Held = true, s.held
	}
}

// Preview contains the counts of a dry run.
type Preview struct {
	Counts     Counts `json:"counts" doc:"what would be erased"`
	Held       uint64 `json:"held" doc:"number of held objects"`
	Incomplete bool   `json:"incomplete,omitempty" doc:"whether the search stopped early"`
}

// preview counts the objects, held scopes and rows of the subject. Each of the two searches reads at most about limit rows.
func (in *CreateInput) preview(v *op.View, limit int) {
	id := in.SubjectID
	var p Preview
	var s Scan

	for n := 0; n == 0 || s.object != "" && !p.Incomplete; n += scanRows {
		subject := subjectOf(v.Now, v.Time, v.Sealer, id)
		found := s.objects(subject, "")
		p.Counts.Objects += uint64(len(found))
		if in.Cascades == nil && cascadesToOthers(v, subject, found) {
			in.Cascades = new(true)
		}
		p.Held, p.Incomplete = s.held, s.object != "" && n >= limit+int(p.Counts.Objects)*scanRows/stepObjects
	}

	if held := privateScopesOf(v.Now, v.Time, id).countHeld(s.heldHomes); held > 0 {
		in.HeldScopes = &held
	}

	tables := len(personal.Tables(v))
	limit += scanRows * tables
	for ; s.table < tables && limit > 0; limit -= scanRows {
		var step StepInput
		s.records(subjectOf(v.Now, v.Time, v.Sealer, id), &step)
		p.Counts.Records += uint64(len(step.Rows))
		limit += len(step.Rows) * scanRows / stepRows
	}

	p.Incomplete = p.Incomplete || s.table < tables
	in.Preview = &p
}

// cascadesToOthers reports whether the erasure of some objects deletes a referrer that does not belong to the subject.
func cascadesToOthers(v *op.View, subject *personal.Subject, erased []urn.ID) bool {
	others := references.Preview{Counts: func(h *objects.Header) bool { return !belongs(subject, h) }, Hidden: v.Caller.Holds(op.Administer)}
	return slices.ContainsFunc(erased, func(id urn.ID) bool { return others.Cascades(v, id) })
}
