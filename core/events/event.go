// Package events derives events from the audit trail, and decides which principals see them. Only custom and inbound
// events store data of their own.
package events

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops contains the operations on events.
var Ops = &op.Set{Noun: "event", Group: "Events", Short: "List, follow and emit events", InOrgs: true, Doc: "An event reports a change to the " +
	"principals that have access to its target."}

// Prefix is the prefix of event IDs.
const Prefix = urn.PrefixEvent

// Event is a change, as the principals with access to its target see it.
type Event struct {
	ID          urn.ID     `json:"id" doc:"ID of the event; it has the digits of its audit entry, and a dot and a number if that entry has several events"`
	Type        string     `json:"type" doc:"what happened, such as object.updated; see event.types"`
	Effect      string     `json:"effect,omitempty" doc:"for an event about an object: created, updated or deleted, as its live readers experience the change, whatever command has made it"`
	Time        state.Time `json:"time" doc:"time of the change"`
	Sequence    uint64     `json:"sequence" doc:"position in the audit trail; it never decreases from one event to the next"`
	Revision    uint64     `json:"revision" doc:"revision of the state after the change"`
	ActorID     urn.ID     `json:"actor_id" doc:"the principal that made the change; system for the cluster itself; for the public of a scope, empty unless it is the owner of the object"`
	TargetType  string     `json:"target_type" doc:"for objects the type that the application chose, otherwise the entity"`
	TargetID    urn.ID     `json:"target_id" doc:"the record that changed"`
	ScopeID     urn.ID     `json:"scope_id,omitempty" doc:"the scope that the target belongs to"`
	OrgID       urn.ID     `json:"org_id,omitempty" doc:"the organization that the target belongs to"`
	Version     uint64     `json:"version,omitempty" doc:"the version of an object after the change"`
	Data        *op.JSON   `json:"data" doc:"IDs and details of the change, or the data of a custom or inbound event; null if that has expired or you may not read it"`
	DataExpired bool       `json:"data_expired,omitempty" doc:"whether the data was deleted, which happens after 90 days"`
	DataOmitted bool       `json:"data_omitted,omitempty" doc:"only in a stream: whether the data is null because the event has 1 MiB or more; event.get returns it"`
	Hops        uint64     `json:"hops,omitempty" doc:"for an inbound event or a dead delivery, the number of webhooks of Weir that led to it; at 4, no webhook delivers it"`

	// Entry is the audit entry of the event. It is not part of replies.
	Entry *chain.Entry `json:"-"`
	// Number is the number at the end of the ID, or 0.
	Number uint64 `json:"-"`
}

// Columns implements op.Tabular.
func (Event) Columns() []string {
	return []string{"time", "type", "actor_id", "target_type", "target_id", "id"}
}

// Of returns the event of an audit entry, if it has one. Show completes it for a caller.
func Of(entry *chain.Entry) (*Event, bool) {
	name := typeOf(entry)
	if name == "" {
		return nil, false
	}
	return newEvent(entry, name)
}

// WithoutType returns an audit entry that has no event in the form of one.
func WithoutType(entry *chain.Entry) *Event {
	e, _ := newEvent(entry, "") // the trail has only valid times

	return e
}

func newEvent(entry *chain.Entry, name string) (*Event, bool) {
	at, f := state.ParseLoggedTime(entry.Timestamp)
	target := entry.TargetID
	if entry.Entity == flow.EntityStage {
		target = urn.ID(fact(entry, audit.FactObject))
	}
	return &Event{
		Hops: hopsOf(entry), ID: IDOf(entry.ID), Type: name, Time: at, Sequence: entry.Sequence, Revision: entry.Revision, ActorID: entry.ActorID,
		TargetType: entry.TargetType, TargetID: target, ScopeID: entry.ScopeID, OrgID: urn.ID(fact(entry, factOrg)), Entry: entry,
	}, f == nil
}

// All returns the events of an audit entry in order: its own, or one for each change that it lists. The view must be of
// the newest state.
func All(v state.View, entry *chain.Entry) (all []*Event) {
	if e, ok := Of(entry); ok {
		return []*Event{e}
	}
	for _, c := range audit.Listed(v, entry) {
		if e, ok := Of(c.Entry); ok {
			e.ID, e.Number = e.ID.WithNumber(c.Number), c.Number
			all = append(all, e)
		}
	}
	return all
}

// Untyped returns the events that an audit entry can have, by their IDs and without their types. Commands can use it, since
// only the types depend on the release.
func Untyped(v state.View, sequence uint64) map[urn.ID]*Event {
	entry, ok := audit.EntryAt(v, sequence)
	if !ok {
		return nil
	}
	all := map[urn.ID]*Event{}
	add := func(entry *chain.Entry, number uint64) {
		if e, ok := newEvent(entry, ""); ok {
			e.ID, e.Number = e.ID.WithNumber(number), number
			all[e.ID] = e
		}
	}
	add(entry, 0)
	for _, c := range audit.Listed(v, entry) {
		add(c.Entry, c.Number)
	}
	return all
}

// IDOf returns the ID of the event of an audit entry.
func IDOf(entry urn.ID) urn.ID { return Prefix + entry[len(urn.PrefixAudit):] }

// CompareIDs compares events by their order in the trail.
func CompareIDs(a, b urn.ID) int {
	a, m := a.CutNumber()
	b, n := b.CutNumber()
	return cmp.Or(cmp.Compare(a, b), cmp.Compare(m, n))
}

// SequenceOf returns the audit entry of an event. The view must be of the newest state.
func SequenceOf(v state.View, id urn.ID) (sequence uint64, found bool) {
	if id, _ = id.CutNumber(); !urn.IsValid(id, Prefix) {
		return 0, false
	}
	return audit.SequenceOf(v, id.WithPrefix(urn.PrefixAudit))
}

// Find returns the event with an ID, without checking access.
func Find(v *op.View, id urn.ID) (*Event, bool) {
	sequence, ok := SequenceOf(v.Now, id)
	if !ok {
		return nil, false
	}
	entry, _ := audit.EntryAt(v.Now, sequence)
	return slicesx.Find(All(v.Now, entry), func(e *Event) bool { return e.ID == id })
}

// Members of the metadata of audit entries.
const (
	factOrg       = "org_id"
	factVersion   = "after_version"
	factLifecycle = "lifecycle"
	factName      = "name"

	factEarlierVersion = "before_version"
	factReceiver       = "receiver_id"
)

// fact returns a member of an entry's metadata, or "". IDs and words contain no escaped characters.
func fact(entry *chain.Entry, name string) string {
	return strings.Trim(string(canon.Peek(entry.Metadata, name)), `"`)
}

// Fact returns an ID, a word or a number in the metadata of the event's entry, or "".
func (e *Event) Fact(name string) string { return fact(e.Entry, name) }

// Shared returns the object whose shares decide in which scopes an event about an object is: the target, or the parent of a file.
func (e *Event) Shared() urn.ID {
	return cmp.Or(urn.ID(fact(e.Entry, objects.FactParent)), e.TargetID)
}

// target returns the record that the event is about.
func (e *Event) target() op.Target {
	switch {
	case e.Entry.Entity == flow.EntityStage:
		return op.Object(e.TargetID)
	case e.Entry.Entity != Entity:
		return op.Target{Entity: e.Entry.Entity, ID: e.TargetID}
	case e.Entry.Action == ActionReceive:
		return op.Scope(e.ScopeID) // only administrators can read the source
	}
	return targetOf(e.TargetID)
}

// targetOf returns the object, scope or principal with an ID.
func targetOf(id urn.ID) op.Target {
	switch {
	case urn.IsValid(id, urn.PrefixObject):
		return op.Object(id)
	case urn.IsValid(id, urn.PrefixScope, urn.PrefixOrg):
		return op.Scope(id)
	}
	return op.Principal(id)
}

var exampleData = op.JSON(`{"before_version":1}`)

// Example is an event for the documentation.
var Example = Event{
	ID: "evt_01890a5d0c1e7000a000000000000006", Type: "object.updated", Time: sample.Time, Sequence: 42, Revision: 80,
	Effect: Updated, ActorID: "alice", TargetType: "note", TargetID: sample.Object, Version: 2, Data: &exampleData,
}
