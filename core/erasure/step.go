package erasure

import (
	"bytes"
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/results"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// StepInput is a batch of one step. Apply checks each item again.
type StepInput struct {
	ID         urn.ID   `json:"id" op:"required,id=ers" doc:"the erasure"`
	Step       string   `json:"step" op:"required,enum=wait|archive|objects|records|keys" doc:"its current step"`
	Objects    []urn.ID `json:"objects,omitempty" op:"max=200,id=obj" doc:"objects to erase"`
	Rows       []string `json:"rows,omitempty" op:"max=100" doc:"keys of rows to erase, in hex"`
	Entries    []uint64 `json:"entries,omitempty" op:"max=500" doc:"audit entries that lose the key of their commitments"`
	Done       bool     `json:"done,omitempty" doc:"whether the search of the step has reached its end"`
	Held       uint64   `json:"held,omitempty" doc:"with done: the number of objects or entries that holds protect"`
	HeldScopes uint64   `json:"held_scopes,omitempty" op:"schema=2,since=12" doc:"with done in the step objects: the number of private scopes that holds protect"`

	Copies bool `json:"copies,omitempty" op:"schema=3,since=13" doc:"whether the search has looked for partners' copies"`
}

// Progress is the result of a batch.
type Progress struct {
	Complete bool `json:"complete" doc:"whether all items were erased"`
	Failed   bool `json:"failed,omitempty" doc:"whether the batch was undone; see last_error"`
}

var final = op.Final(fault.Reason("erasure-final", "erased data cannot be restored"))

// Step runs a batch of an erasure.
var Step = op.NewCommand(Ops, op.Spec[StepInput, Progress]{
	Name:    "step",
	Since:   feature.Erasures,
	Schema:  3,
	Summary: "Run one batch of the current step of an erasure.",
	Access:  op.Internal(Entity),
	Example: StepInput{ID: example.ID, Step: StepArchive},
	Result:  Progress{Complete: true},
	Undo:    final,
}, func(tx *op.Tx, in StepInput) (out Progress, _ error) {
	stored, ok := rows.Find(tx, in.ID)
	if !ok || stored.Step != in.Step {
		return out, nil
	}
	e := *stored
	e.LastError = ""
	err := tx.Attempt(func() (err error) {
		out.Complete, err = e.run(tx, &in)
		return err
	})
	f, failed := fault.Of(err)
	switch {
	case failed:
		e, out.Failed = *stored, true
		if e.LastError = string(f.Code); e.LastError != stored.LastError {
			e.record(tx, "erasure_fail", fault.Member{Name: "code", Value: e.LastError})
		}
	case err != nil:
		return out, err
	case len(tx.Records()) == 0 && (tx.AuditedChanges() > 0 || len(in.Rows)+len(in.Entries) > 0):
		e.record(tx, "erasure_batch")
	}
	rows.Put(tx.Tx, &e)
	return out, nil
})

func (e *Row) record(tx *op.Tx, action string, facts ...fault.Member) {
	tx.Record(e.entry(action, facts...))
}

// entry returns an audit record. It never contains the reason, which could not be erased there.
func (e *Row) entry(action string, facts ...fault.Member) op.Record {
	facts = append(facts, fault.Member{Name: "subject_id", Value: string(e.SubjectID)}, fault.Member{Name: "step", Value: e.Step})
	return op.Record{Action: action, Entity: Entity, TargetID: e.ID, Metadata: facts}
}

// advance records the end of the current step, and begins the next one.
func (e *Row) advance(tx *op.Tx, step, status string, facts ...fault.Member) {
	e.record(tx, "erasure_"+e.Step, facts...)
	e.Step, e.Status, e.After = step, status, nil
}

func (e *Row) run(tx *op.Tx, in *StepInput) (complete bool, _ error) {
	switch e.Step {
	case StepWait:
		if tx.Time() >= e.StartsAt {
			e.advance(tx, StepArchive, Running)
		}
	case StepArchive:
		return true, e.archive(tx)
	case StepObjects:
		return e.eraseObjects(tx, in)
	case StepRecords:
		return e.eraseRecords(tx, in), nil
	case StepKeys:
		return true, e.certify(tx)
	}
	return true, nil
}

func (e *Row) archive(tx *op.Tx) error {
	if more, err := e.declineOffers(tx); more || err != nil {
		return err
	}
	if len(tx.Records()) > 0 { // archiving may need the whole command
		return nil
	}
	if err := tx.Attempt(func() error { return e.end(tx, e.succession(tx, tx.Time())) }); err != nil {
		if !e.Restored || isOrg(e.SubjectID) {
			return err
		}
		identity.Force(tx, e.SubjectID, identity.Archived)
	}
	tx.MarkFinal(e.SubjectID)
	e.HoldsDigest = e.digestOfHolds(tx)
	e.advance(tx, StepObjects, Running)
	return nil
}

// declineOffers declines some offers to the subject, and reports whether more may follow.
func (e *Row) declineOffers(tx *op.Tx) (more bool, _ error) {
	for _, s := range consent.Sources(tx) {
		var after urn.ID
		if last, _, _ := bytes.Cut(e.After, []byte("_")); s.Prefix < string(last) {
			continue
		} else if s.Prefix == string(last) {
			after = urn.ID(e.After)
		}
		var ids []urn.ID
		for id := range s.Candidates(tx, e.SubjectID, after) {
			ids = append(ids, id)
			if len(ids) == stepRows {
				break
			}
		}
		for _, id := range ids {
			state.Charge(tx, 2*state.RecordWork)
			if o, ok := s.Find(tx.View(), id); ok && !o.Accepted && o.ReceiverID == e.SubjectID {
				if err := s.Decline(tx, o); err != nil {
					return false, err
				}
			}
			e.After = []byte(id)
			if !tx.EraseHasRoom() || !state.HasRoom(tx) || len(tx.Records()) >= stepRows {
				return true, nil
			}
		}
		if len(ids) == stepRows {
			return true, nil
		}
	}
	return false, nil
}

func (e *Row) eraseObjects(tx *op.Tx, in *StepInput) (complete bool, _ error) {
	if f := objects.RequireSealed(tx); f != nil { // after the restore of an older backup
		return false, f
	}
	if done, err := e.passToOrgOwners(tx); !done {
		return false, err
	}
	s, holds := subjectOf(tx, tx.Time(), nil, e.SubjectID), lifecycle.LoadHolds(tx)
	before := e.Counts.Objects
	for _, id := range in.Objects {
		state.Charge(tx, state.RecordWork)
		h, ok := objects.Find(tx, id)
		if ok && hasUnnotedCopies(s, e.ID, h) {
			if !tx.EraseHasRoom() {
				return false, nil
			}

			exchange.PurgeAtPartners(tx, h, e.ID)
		}

		if !ok || !erasable(s, h) {
			continue
		}
		if holds.Protect(h) || !tx.EraseHasRoom() || e.Counts.Objects > before && !state.HasRoom(tx) {
			return false, nil
		}
		lifecycle.Erase(tx, h, fault.Member{Name: "erasure_id", Value: string(e.ID)})
		if hasUnnotedCopies(s, e.ID, h) {
			exchange.PurgeAtPartners(tx, h, e.ID)
		}

		e.Counts.Objects++
	}
	if in.Done {
		e.HeldObjects, e.HeldScopes = in.Held, in.HeldScopes
		if outdated := e.refreshHolds(tx); !outdated && !e.isHeld() {
			e.PurgedAt = tx.Time()
			e.KnowsCopies = in.Copies
			e.advance(tx, StepRecords, Running, fault.Member{Name: "objects", Value: e.Counts.Objects})
		}
	}
	return true, nil
}

func (e *Row) eraseRecords(tx *op.Tx, in *StepInput) (complete bool) {
	if len(in.Rows) > 0 && e.refreshHolds(tx) {
		e.Step, e.After = StepObjects, nil
		return false
	}
	tx.MarkErased(e.SubjectID, e.SubjectID)
	s, tables, erased := subjectOf(tx, tx.Time(), nil, e.SubjectID), personal.Tables(tx), 0
	for _, text := range in.Rows {
		state.Charge(tx, state.RecordWork)
		k, _ := hex.DecodeString(text) // a key that is not valid belongs to no table
		i := slices.IndexFunc(tables, func(t personal.Table) bool { return t.Space().ID == key.SpaceID(k) })
		if i >= 0 && tx.EraseHasRoom() && (erased == 0 || state.HasRoom(tx)) && tables[i].Erase(tx, s, k) {
			erased++
		}
	}
	e.Counts.Records += uint64(erased)
	e.Counts.Entries += audit.EraseOpenings(tx, e.SubjectID, in.Entries)
	if !in.Done || !lifecycle.Removed(tx, e.PurgedAt) {
		return erased == len(in.Rows)
	}
	if e.After = results.Erase(tx.Tx, e.After, func(_ state.Time, outputs []byte) bool { return e.concerns(s, outputs) }); e.After == nil {
		e.ErasedAt, e.Revision, e.HeldEntries = tx.Time(), tx.Revision(), in.Held
		if e.isOwnRequest() {
			e.Reason = ""
		}
		keys.RequestRotation(tx)
		e.advance(tx, StepKeys, Erased, fault.Member{Name: "records", Value: e.Counts.Records})
	}
	return true
}

// concerns reports whether the outputs of a command name the subject or one of its erased entities. The outputs of the erasure
// itself have nothing that it does not keep, except for the reason of a user's own request.
func (e *Row) concerns(s *personal.Subject, outputs []byte) bool {
	if bytes.Contains(outputs, []byte(e.ID)) {
		requester, _ := op.Marshal(e.SubjectID)
		return feature.ScopeErasure.Enabled(s.View) &&
			bytes.Contains(outputs, append([]byte(`"requested_by":`), requester...))
	}
	if quoted, _ := op.Marshal(e.SubjectID); bytes.Contains(outputs, quoted) {
		return true
	}
	for text := range bytes.SplitSeq(outputs, []byte(`"`)) {
		if _, digits, _ := bytes.Cut(text, []byte("_")); len(digits) == 32 && s.Erased(urn.ID(text)) {
			return true
		}
	}
	return false
}
