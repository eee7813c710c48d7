package branch

import (
	"cmp"
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Request is a call that has changed an object in a branch.
type Request struct {
	RequestID string `json:"request_id,omitempty" doc:"its ID; absent unless you can see its audit entry"`
	Command   uint64 `json:"command,omitempty" doc:"equal for the changes that one atomic command has made together"`
	objects.Author
	Reason string     `json:"reason,omitempty" doc:"the reason that the author has given"`
	At     state.Time `json:"at" doc:"its time"`
}

// maxCoincident is the number of audit entries with the same time among which a version is looked up.
const maxCoincident = 20_000

// trail finds the audit entries of the versions in a branch by their time, so that a write stores nothing for reviews.
type trail struct {
	v       *op.View
	home    urn.ID
	visible func(e *chain.Entry) bool
	moments map[state.Time]*moment
	// read counts the entries.
	read uint64
}

// moment has the entries of one time that are about objects of the branch, and that the caller can see.
type moment struct {
	byVersion map[version]*chain.Entry
	// byCommand lacks the commands whose rows succeed or fail separately.
	byCommand map[uint64][]urn.ID
}

type version struct {
	object urn.ID
	number string
}

func newTrail(v *op.View, home urn.ID) *trail {
	return &trail{v: v, home: home, visible: audit.Visible(v), moments: map[state.Time]*moment{}}
}

func (t *trail) at(time state.Time) *moment {
	if m, known := t.moments[time]; known {
		return m
	}

	m := &moment{byVersion: map[version]*chain.Entry{}, byCommand: map[uint64][]urn.ID{}}
	t.moments[time] = m
	timestamp := time.String()
	first := audit.Before(t.v.Now, time) + 1
	for n := first; n < first+maxCoincident; n++ {
		e, ok := audit.EntryAt(t.v.Now, n)
		if !ok || e.Timestamp != timestamp {
			break
		}

		t.read++
		number := canon.Peek(e.Metadata, "after_version")
		if e.Entity != op.EntityObject || e.ScopeID != t.home || number == nil || !t.visible(e) {
			continue
		}

		key := version{e.TargetID, string(number)}
		m.byVersion[key] = cmp.Or(m.byVersion[key], e)
		if !audit.IsRow(e) {
			m.byCommand[e.Revision] = append(m.byCommand[e.Revision], e.TargetID)
		}
	}

	return m
}

// entryOf returns the entry of a version, or nil, and the objects that its command has changed as one atomic step.
func (t *trail) entryOf(x *objects.Version) (e *chain.Entry, together []urn.ID) {
	m := t.at(x.CreatedAt)
	e = m.byVersion[version{x.ObjectID, strconv.FormatUint(x.Number, 10)}]
	if e == nil {
		return nil, nil
	}

	return e, m.byCommand[e.Revision]
}

// requestsOf returns the newest requests that have changed an object, the oldest first, and whether it may have more.
func (t *trail) requestsOf(h *objects.Header) (requests []Request, more bool) {
	writes, more := h.Writes(t.v)
	for _, x := range writes {
		r := Request{Author: objects.Author{PrincipalID: x.CreatedBy}, At: x.CreatedAt}
		if x.OnBehalfOf != "" {
			r.Author = objects.Author{PrincipalID: x.OnBehalfOf, ActorID: x.CreatedBy}
		}

		if x.HasReason() {
			r.Reason = x.ShownReason(t.v)
		}

		if e, together := t.entryOf(x); e != nil {
			r.RequestID = e.RequestID
			if len(together) > 1 {
				r.Command = e.Revision
			}
		}

		if len(requests) == 0 || requests[len(requests)-1] != r {
			requests = append(requests, r)
		}
	}

	return requests, more
}
