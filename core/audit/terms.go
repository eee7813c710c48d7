package audit

import (
	"hash/crc32"
	"strconv"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The fields that are indexed. Most are members of an entry.
const (
	fieldActor   = "actor_id"
	fieldTarget  = "target_id"
	fieldType    = "target_type"
	fieldEntity  = "entity"
	fieldScope   = "scope_id"
	fieldParent  = "parent_trace_id"
	fieldAction  = "action"
	fieldRequest = "request_id"
	// fieldObject is the object of an entry about a share: a projection, relationship or link.
	fieldObject = "metadata." + FactObject
	// fieldMembers is the scope of an entry about a membership.
	fieldMembers = "members_of"
	// fieldRead is a target whose content was read. An entry can record reads of many.
	fieldRead = "read"
)

// actionRead is the action of entries that record reads.
const actionRead = "read"

// FactObject is the name of the metadata member with the object that was shared.
const FactObject = "object_id"

var indexed = []string{fieldActor, fieldTarget, fieldType, fieldEntity, fieldScope, fieldParent, fieldAction, fieldRequest, fieldObject, fieldMembers}

// TermsVersion is the version of the terms of an entry. An index with another version is built
// again.
const TermsVersion = 2

// Terms returns the index terms of an entry, possibly repeated.
func Terms(v state.View, sequence uint64, entry []byte) []op.Term {
	terms := make([]op.Term, 0, len(indexed))
	for _, field := range indexed {
		if text := termText(entry, field); text != "" {
			terms = append(terms, indexTerm(op.Term{Field: field, Text: text}))
		}
	}
	if !recordsRead(entry) {
		return append(append(terms, listedTerms(v, sequence, entry)...), jobTerms(v, sequence, entry)...)
	}
	add := func(id urn.ID) {
		if id != "" { // a list has no target
			terms = append(terms, op.Term{Field: fieldRead, Text: string(id)})
		}
	}
	b, ok := reads.Find(v, sequence)
	if !ok {
		add(urn.ID(chain.Text(entry, fieldTarget)))
		return terms
	}
	content := b.Content()
	for _, r := range content.Reads {
		for _, t := range r.Targets {
			add(t.ID)
		}
	}
	for _, l := range content.Lists {
		for _, id := range l.IDs {
			add(id)
		}
	}
	return terms
}

// indexTerm returns the term under which the index has entries with a term. Few entries have the
// same request, so requests share 256 lists.
func indexTerm(t op.Term) op.Term {
	if t.Field == fieldRequest {
		t.Text = strconv.Itoa(int(crc32.ChecksumIEEE([]byte(t.Text)) % 256))
	}
	return t
}

// termText returns the text that an entry has in a field.
func termText(entry []byte, field string) string {
	if field != fieldMembers {
		return chain.Text(entry, field)
	}
	if chain.Text(entry, fieldEntity) != tenancy.EntityMembership {
		return ""
	}
	return chain.Text(entry, fieldScope)
}

// recordsRead reports whether an entry records reads of data, not of the trail itself.
func recordsRead(entry []byte) bool {
	return chain.Text(entry, fieldAction) == actionRead && chain.Text(entry, "outcome") == chain.OK && chain.Text(entry, fieldEntity) != EntityAudit
}
