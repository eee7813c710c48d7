package audit

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Filter selects entries. Empty fields are ignored.
type Filter struct {
	TargetID       urn.ID     `json:"target_id,omitempty" op:"query,max=512" doc:"only entries about this target; for an object, also about its shares, and about the members of the scopes that it was shared into at that time"`
	ActorID        urn.ID     `json:"actor_id,omitempty" op:"query,max=128" doc:"only actions of this principal"`
	ImpersonatorID urn.ID     `json:"impersonator_id,omitempty" op:"query,max=128" doc:"only actions of this host on behalf of users"`
	Action         string     `json:"action,omitempty" op:"query,max=512" doc:"only this action, or several separated by commas"`
	Entity         string     `json:"entity,omitempty" op:"query,max=64" doc:"only this kind of record"`
	TargetType     string     `json:"target_type,omitempty" op:"query,compared=object_type,max=128" doc:"only targets of this type"`
	ScopeID        urn.ID     `json:"scope_id,omitempty" op:"query,max=128" doc:"only entries of this scope"`
	RequestID      string     `json:"request_id,omitempty" op:"query,max=128" doc:"only entries of this request"`
	ParentTraceID  urn.ID     `json:"parent_trace_id,omitempty" op:"query,max=128" doc:"only entries that this entry caused"`
	Outcome        string     `json:"outcome,omitempty" op:"query,enum=ok|denied" doc:"ok for completed requests, denied for rejected ones"`
	Operation      string     `json:"operation,omitempty" op:"query,max=64" doc:"only this operation"`
	Since          state.Time `json:"since,omitzero" op:"query" doc:"only from this time on"`
	Until          state.Time `json:"until,omitzero" op:"query" doc:"only up to this time"`
}

func (f *Filter) validate() *fault.Fault {
	if f.Since != 0 && f.Until != 0 && f.Until < f.Since {
		return invertedRange("until", "must not be before since")
	}
	return nil
}

// condition is met by entries that have one of several terms.
type condition []op.Term

// find returns the first term of the condition that an entry has.
func (c condition) find(entry []byte) (op.Term, bool) {
	field, text := "", ""
	for _, t := range c {
		if t.Field != field {
			field, text = t.Field, termText(entry, t.Field)
		}
		if t.Text == text {
			return t, true
		}
	}
	return op.Term{}, false
}

// conditions returns the conditions of the filter. The most selective fields come first, so the
// target is the first one.
func (f *Filter) conditions(v state.View) []condition {
	var all []condition
	for _, t := range []op.Term{
		{Field: fieldTarget, Text: string(f.TargetID)},
		{Field: fieldRequest, Text: f.RequestID},
		{Field: fieldParent, Text: string(f.ParentTraceID)},
		{Field: fieldActor, Text: string(f.ActorID)},
		{Field: fieldScope, Text: string(f.ScopeID)},
		{Field: fieldType, Text: f.TargetType},
		{Field: fieldEntity, Text: f.Entity},
		{Field: "impersonator_id", Text: string(f.ImpersonatorID)},
		{Field: "operation", Text: f.Operation},
		{Field: "outcome", Text: f.Outcome},
	} {
		if t.Text != "" {
			all = append(all, withPseudonym(v, t))
		}
	}
	if f.Action != "" {
		var actions condition
		for action := range strings.SplitSeq(f.Action, ",") {
			actions = append(actions, op.Term{Field: fieldAction, Text: strings.TrimSpace(action)})
		}
		all = append(all, actions)
	}
	return all
}

// withPseudonym returns the condition that an entry has a term, or the pseudonym of its text.
func withPseudonym(v state.View, t op.Term) condition {
	if digest, ok := pseudonym.Find(v, t.Text); ok {
		return condition{t, {Field: t.Field, Text: digest}}
	}
	return condition{t}
}

// match is a prepared filter. Times are compared as strings, since all have the same
// format.
type match struct {
	conditions   []condition
	since, until string
	// object is the target if it is an object. Statements in v can list changes of it.
	object urn.ID
	v      state.View
	// job is the target if it is a job. Entries about several jobs list it. Legal holds do not set it.
	job urn.ID
	// read selects entries that record reads of this target, if it is set. The index finds
	// them; matches does not check it.
	read urn.ID
	// shared reports whether a scope contained the object of the filter at a revision. It is
	// nil if the filter does not select memberships.
	shared func(scope urn.ID, revision uint64) bool
}

func newMatch(v state.View, f *Filter) *match {
	m := &match{conditions: f.conditions(v), until: state.MaxTime.String(), v: v}
	if urn.IsValid(f.TargetID, urn.PrefixObject) {
		m.object = f.TargetID
	}
	if f.Since != 0 {
		m.since = f.Since.String()
	}
	if f.Until != 0 {
		m.until = f.Until.String()
	}
	return m
}

// matches reports whether an entry matches the filter. outside is true if the entry is
// beyond the times of the filter, so no later entry of the walk can match.
func (m *match) matches(r *row, descending bool) (passes, outside bool) {
	at := chain.Text(r.Entry, "timestamp")
	switch {
	case at > m.until:
		return false, !descending
	case at < m.since:
		return false, descending
	}
	for i, c := range m.conditions {
		t, met := c.find(r.Entry)
		if !met && (i > 0 || !m.lists(r)) || t.Field == fieldMembers && !m.shared(urn.ID(t.Text), r.Revision) {
			return false, false
		}
	}
	return true, false
}

// postings returns the index lists that together contain all entries that can match, or
// none if no condition is indexed.
func (m *match) postings(look op.IndexReader) intersection {
	var lists intersection
	if m.read != "" {
		var forms union
		for _, t := range withPseudonym(m.v, op.Term{Field: fieldRead, Text: string(m.read)}) {
			forms = append(forms, look.Find(t))
		}
		lists = append(lists, forms)
	}
	for _, c := range m.conditions {
		if !slices.Contains(indexed, c[0].Field) {
			continue
		}
		var alternatives union
		for _, t := range c {
			alternatives = append(alternatives, look.Find(indexTerm(t)))
			if t.Field == fieldTarget && urn.IsValid(urn.ID(t.Text), urn.PrefixJob) {
				alternatives = append(alternatives, look.Find(op.Term{Field: fieldJobs, Text: t.Text[:jobTermSize]}))
			}
		}
		lists = append(lists, alternatives)
	}
	return lists
}

// union contains the entries that are in any of its lists.
type union []op.PostingList

// Seek implements op.PostingList.
func (u union) Seek(from uint64, descending bool) (best uint64, err error) {
	for _, list := range u {
		n, err := list.Seek(from, descending)
		if err != nil {
			return 0, err
		}
		if n != 0 && (best == 0 || (n > best) == descending) {
			best = n
		}
	}
	return best, nil
}

// intersection contains the entries that are in all of its lists.
type intersection []op.PostingList

// seek returns the next entry that is in all lists, like op.PostingList. It stops at a
// position without agreement after the maximum number of steps.
func (x intersection) seek(from uint64, descending bool, steps *int) (sequence uint64, agreed bool, err error) {
	for agree := 0; agree < len(x); {
		for _, list := range x {
			n, err := list.Seek(from, descending)
			if err != nil || n == 0 {
				return 0, false, err
			}
			if n == from {
				agree++
			} else {
				from, agree = n, 1
			}
			*steps--
			if agree == len(x) {
				break
			}
		}
		if *steps <= 0 && agree < len(x) {
			return from, false, nil
		}
	}
	return from, true, nil
}
