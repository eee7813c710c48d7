package leak

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Position is the progress of the search in the writes that may have raced new fingerprints. Each position is a valid place to
// continue from, so the position of a deposed leader only repeats work.
type Position struct {
	Known uint64 `cbor:"1,keyasint,omitempty" json:"known,omitempty" doc:"the newest fingerprint that the other fields account for"`
	// Next and Until describe the entries around the newest fingerprints, which are read first.
	Next  uint64     `cbor:"2,keyasint,omitempty" json:"next,omitempty" doc:"the next entry of the audit trail to read; absent if there is none"`
	Until state.Time `cbor:"3,keyasint,omitempty" json:"until,omitzero" doc:"the time of the last entry to read"`
	// OlderNext and OlderEnd describe the entries before those.
	OlderNext uint64 `cbor:"4,keyasint,omitempty" json:"older_next,omitempty" doc:"the next of the older entries to read"`
	OlderEnd  uint64 `cbor:"5,keyasint,omitempty" json:"older_end,omitempty" doc:"the entry after the last of the older ones"`
}

var position = state.SingleRow[Position](key.SecretScanPosition)

// PositionOf returns the stored position. The view must be of the newest state.
func PositionOf(v state.View) Position {
	return *state.OrZero(position.Find(v))
}

func requestKey(secret urn.ID) key.Key { return state.Key(key.SecretScanRequest, secret) }

func scanning(v state.View, secret urn.ID) bool {
	return fingerprint.Requests.Has(v, requestKey(secret))
}

// MaxReported is the limit of both lists of a ReportInput.
const MaxReported = 500

// ReportInput is the result of a part of a search.
type ReportInput struct {
	Found    []Found   `json:"found,omitempty" op:"max=500" doc:"the places where values were found"`
	Position *Position `json:"position,omitempty" doc:"the progress of the search in recent writes"`
	Scanned  []urn.ID  `json:"scanned,omitempty" op:"max=500,id=sec" doc:"the secrets whose search in all objects has advanced"`
	After    urn.ID    `json:"after,omitempty" op:"id=obj" doc:"the last object that was searched for them; absent if the search is complete"`
}

// Report stores the findings and the progress of the leader's search.
var Report = op.NewCommand(secrets.Ops, op.Spec[ReportInput, op.Nothing]{
	Name:    "report_scan",
	Since:   feature.Secrets,
	Summary: "Store the findings and the progress of the search for secrets in objects.",
	Access:  op.Internal(Action),
	Example: ReportInput{Found: []Found{example.Found}},
	Undo:    op.Final("a finding can only be dismissed"),
}, func(tx *op.Tx, in ReportInput) (op.Nothing, error) {
	addFindings(tx, in.Found)
	if in.Position != nil {
		position.Put(tx.Tx, in.Position)
	}
	for _, id := range in.Scanned {
		state.Charge(tx, state.RecordWork)
		r, ok := fingerprint.Requests.Get(tx, requestKey(id))
		if in.After == "" {
			fingerprint.Requests.Delete(tx.Tx, requestKey(id))
		} else if ok && r.After < in.After {
			r.After = in.After
			fingerprint.Requests.Put(tx.Tx, r)
		}
	}
	return op.Nothing{}, nil
})

// addFindings stores the new findings, and records one audit entry for each of their secrets. The entries name no object, since
// the managers of a secret can read them.
func addFindings(tx *op.Tx, all []Found) {
	var added []urn.ID
	for _, f := range all {
		state.Charge(tx, 2*state.RecordWork)
		s, isSecret := secrets.Find(tx, f.SecretID)
		if h, isObject := objects.Find(tx, f.ObjectID); isSecret && isObject && h.ErasedAt == 0 && !Reported(tx, f.SecretID, f.ObjectID) && hasRoom(tx, s) {
			growth.Writes.Charge(tx.Tx, s.OwnerID, findingBytes)
			(&Occurrence{Found: f, FoundAt: tx.Time()}).put(tx)
			added = append(added, f.SecretID)
		}
	}
	slices.Sort(added)
	for len(added) > 0 {
		n := 1
		for n < len(added) && added[n] == added[0] {
			n++
		}
		s, _ := secrets.Find(tx, added[0])
		tx.Record(s.Record(Action, kindFact("finding"), fault.Member{Name: "findings", Value: uint64(n)}))
		added = added[n:]
	}
}

// findingBytes is the estimated size of a finding.
const findingBytes = 256

// hasRoom reports whether a secret can have another finding. The first one is always stored, so that each leak is reported.
func hasRoom(tx *op.Tx, s *secrets.Row) bool {
	if growth.Writes.Until(tx, tx.Time(), growth.Account{Owner: s.OwnerID}) == 0 {
		return true
	}
	_, reported := state.First(findings.Under(tx, s.ID))
	return !reported
}
