package inbox

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

const (
	// maxFailures is the number of different failures that a source keeps, for failureRetention.
	maxFailures      = 20
	failureRetention = 7 * state.Day
)

// Failure describes the requests that a source has refused for one reason. It contains no part of them.
type Failure struct {
	Time   state.Time `cbor:"1,keyasint" json:"time" doc:"time of the last such request"`
	Status uint64     `cbor:"2,keyasint" json:"status" doc:"the HTTP status; wrong signatures that were throttled count as 401"`
	Code   string     `cbor:"3,keyasint" json:"code" doc:"the problem code"`
	Detail string     `cbor:"4,keyasint" json:"detail" doc:"the reason"`
	Count  uint64     `cbor:"5,keyasint" json:"count" doc:"the number of such requests"`
}

// NewFailure returns the failure for one request.
func NewFailure(f *fault.Fault, at state.Time) Failure {
	return Failure{Time: at, Status: uint64(f.Status()), Code: string(f.Code), Detail: f.Detail, Count: 1}
}

// Failures are the failures of a source, the newest first.
type Failures struct {
	ID     urn.ID    `cbor:"1,keyasint" json:"id" doc:"the source"`
	Recent []Failure `cbor:"2,keyasint" json:"recent" doc:"its failures"`
}

// Add counts a failure. Failures with one reason share an item, so a flood of wrong signatures displaces no other reason.
func (s *Failures) Add(f Failure) {
	recent := slices.Clone(s.Recent) // a stored row shares it
	same := func(o Failure) bool {
		return o.Code == f.Code && (o.Detail == f.Detail || f.Code == string(fault.RateLimited)) // its detail has the time to wait
	}
	if i := slices.IndexFunc(recent, same); i >= 0 {
		f.Count, f.Time = f.Count+recent[i].Count, max(f.Time, recent[i].Time)
		recent = slices.Delete(recent, i, i+1)
	}
	recent = slices.Insert(recent, 0, f)
	slices.SortStableFunc(recent, func(a, b Failure) int { return cmp.Compare(b.Time, a.Time) })
	s.Recent = recent[:min(len(recent), maxFailures)]
}

var failures = state.TableOn(key.InboxFailures, func(s *Failures) []any { return []any{s.ID} })

// failuresOf returns the failures of a source that have not expired.
func failuresOf(v state.View, now state.Time, id urn.ID) *Failures {
	s := &Failures{ID: id}
	if stored, ok := failures.Find(v, id); ok {
		s.Recent = slices.DeleteFunc(slices.Clone(stored.Recent), func(f Failure) bool { return f.Time+failureRetention <= now })
	}
	return s
}

// Accepts reports whether a source exists for its senders.
func Accepts(v *op.View, id urn.ID) bool {
	_, err := findActive(v, id)
	return err == nil
}

// ReportInput contains the failures that a node has collected.
type ReportInput struct {
	Sources []Failures `json:"sources" op:"required" doc:"the new failures of each source"`
}

// Report stores failures. It leaves no audit entry, since any sender can cause it.
var Report = op.NewCommand(Ops, op.Spec[ReportInput, op.Nothing]{
	Name:    "report",
	Since:   feature.InboundPresets,
	Summary: "Store the requests that sources have refused.",
	Access:  op.Internal("update"),
	Example: ReportInput{Sources: []Failures{{ID: example.ID, Recent: []Failure{NewFailure(fault.New(fault.Unauthenticated, "no signature matches"), example.CreatedAt)}}}},
	Undo:    op.Final(fault.Reason("inbox-failures-kept", "failures remain until they expire")),
	Growth:  true,
}, func(tx *op.Tx, in ReportInput) (op.Nothing, error) {
	for _, reported := range in.Sources {
		state.Charge(tx, state.RecordWork)
		if s, ok := sources.Find(tx, reported.ID); !ok || s.Status != Active {
			continue
		}
		row := failuresOf(tx, tx.Time(), reported.ID)
		for _, f := range slices.Backward(reported.Recent) {
			row.Add(f)
		}
		failures.Put(tx.Tx, row)
	}
	return op.Nothing{}, nil
})
