package registry

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// QueryInput contains filters. An entry must match all of them.
type QueryInput struct {
	Kind         string `json:"kind,omitempty" op:"query,max=64" doc:"only entries of this kind"`
	Namespace    string `json:"namespace,omitempty" op:"query,max=128" doc:"only entries in this namespace"`
	Tag          string `json:"tag,omitempty" op:"query,max=64" doc:"only entries with this tag"`
	Lifecycle    string `json:"lifecycle,omitempty" op:"query,enum=draft|active|deprecated|archived" doc:"only entries in this lifecycle; all except archived when absent"`
	TargetEntity string `json:"target_entity,omitempty" op:"query,max=64" doc:"only entries for this type of record; requires target_id"`
	TargetID     urn.ID `json:"target_id,omitempty" op:"query,max=128" doc:"only entries for this record"`
	op.Paging
}

// Query lists entries in the order of their registration.
var Query = op.NewQuery(Ops, op.Spec[QueryInput, op.Page[Entry]]{
	Name:    "query",
	Summary: "List the registry entries that are visible to you.",
	Doc:     "These are entries whose record you can see, entries that you registered, and entries without a record. Cluster administrators and holders of audit.read see all entries.",
	Route:   "GET /v1/registry/entries",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.InvalidCursor, fault.ValidationFailed},
	Example: QueryInput{Kind: "model", Tag: "money"},
	Result:  op.NewPage([]Entry{example}, ""),
	Validate: func(in *QueryInput) *fault.Fault {
		switch {
		case in.Cursor != "" && !urn.IsValid(urn.ID(in.Cursor), urn.PrefixRegistry):
			return op.ForeignCursor()
		case (in.TargetEntity == "") != (in.TargetID == ""):
			return incompleteTarget()
		}
		return nil
	},
}, func(v *op.View, in QueryInput) (op.Page[Entry], error) {
	show := func(e *Entry) (Entry, bool) {
		s, ok := visible(v, e, in.wants(e))
		if !ok {
			return Entry{}, false
		}
		return *s, true
	}
	return op.PageOf(in.walk(v), in.Paging, show), nil
})

// walk scans the index that is likely to match the fewest entries. All index keys end with the
// entry ID, so the same cursor works with every index.
func (in *QueryInput) walk(v state.View) iter.Seq[*Entry] {
	along := func(x *state.Index[Entry], parts ...any) iter.Seq[*Entry] {
		return x.After(v, urn.ID(in.Cursor), parts...)
	}
	tag := in.Tag
	if tag != "" {
		tag = state.Spelling(v, state.Key(key.RegistryTag), tag)
	}
	switch {
	case in.TargetID != "":
		return along(byTarget, in.TargetEntity, string(in.TargetID))
	case in.Lifecycle != "" && in.Lifecycle != Active:
		return along(byLifecycle, in.Lifecycle)
	case tag != "":
		return along(byTag, tag)
	case in.Namespace != "":
		return along(byNamespace, in.Namespace)
	case in.Kind != "":
		return along(byKind, in.Kind)
	}
	return entries.After(v, urn.ID(in.Cursor))
}

func (in *QueryInput) wants(e *Entry) bool {
	for _, f := range [...]struct{ want, have string }{
		{in.Kind, e.Kind},
		{in.Namespace, e.Namespace},
		{in.Lifecycle, e.Lifecycle},
		{in.TargetEntity, e.TargetEntity},
		{string(in.TargetID), string(e.TargetID)},
	} {
		if f.want != "" && f.want != f.have {
			return false
		}
	}
	tagged := in.Tag == "" || slices.ContainsFunc(e.Tags, func(t string) bool { return canon.NormalizeText(t) == canon.NormalizeText(in.Tag) })
	return tagged && (in.Lifecycle != "" || e.Lifecycle != Archived)
}

// ChangesInput selects entries by the revision of their last change.
type ChangesInput struct {
	Since uint64 `json:"since_revision,omitempty" op:"query" doc:"only entries registered or changed after this revision"`
	op.Paging
}

// Changes lists entries in the order of their last change. A client can follow the registry by
// repeating the call with the revision of the last entry it received. It then receives every entry
// at least once after its last change.
var Changes = op.NewQuery(Ops, op.Spec[ChangesInput, op.Page[Entry]]{
	Name:     "changes",
	Summary:  "List entries that were registered or changed after a revision, ordered by their last change.",
	Route:    "GET /v1/registry/changes",
	Access:   op.Holding("list", op.Administer),
	Faults:   []fault.Code{fault.InvalidCursor},
	Example:  ChangesInput{Since: 41},
	Result:   op.NewPage([]Entry{example}, ""),
	Validate: func(in *ChangesInput) *fault.Fault { _, _, f := in.place(); return f },
}, func(v *op.View, in ChangesInput) (op.Page[Entry], error) {
	revision, id, f := in.place()
	if f != nil {
		return op.Page[Entry]{}, f
	}
	r := state.Range{Prefix: state.Key(key.RegistryChange)}
	if id != "" {
		r.After = state.Key(key.RegistryChange, revision, id)
	} else {
		r.After = state.Key(key.RegistryChange, revision+1)
	}
	show := func(e *Entry) (Entry, bool) { return e.shown(), true }
	cursor := func(e *Entry) op.Cursor { return op.CursorOf(e.Revision) + "." + op.Cursor(e.ID) }
	return op.EagerPageBy(byChange.Scan(v, r), in.Paging, show, cursor), nil
})

// place returns the position at which the page begins: after an entry, or after a whole revision.
func (in *ChangesInput) place() (revision uint64, id urn.ID, f *fault.Fault) {
	if in.Cursor == "" {
		return in.Since, "", nil
	}
	number, rest, _ := strings.Cut(in.Cursor, ".")
	revision, err := strconv.ParseUint(number, 10, 64)
	if err != nil || !urn.IsValid(urn.ID(rest), urn.PrefixRegistry) {
		return 0, "", op.ForeignCursor()
	}
	return revision, urn.ID(rest), nil
}
