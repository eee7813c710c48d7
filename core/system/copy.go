package system

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Copy describes a cluster that was restored as a copy of another one, its original. Earlier releases cannot decode it, so
// a copy can be at any feature level: none of them runs it.
type Copy struct {
	// Of is the ID of the original.
	Of string `cbor:"1,keyasint" json:"of"`
	// Revision is the first revision of the copy, and At its time.
	Revision uint64     `cbor:"2,keyasint" json:"revision"`
	At       state.Time `cbor:"3,keyasint" json:"at"`
	// Mail is set once an administrator has allowed the copy to send e-mail.
	Mail bool `cbor:"4,keyasint,omitempty" json:"mail,omitempty"`
}

// CopyOf returns the zero value unless the cluster is a copy.
func CopyOf(v state.View) Copy {
	return state.OrZero(Load(v)).Copy
}

// CopyID returns the ID of the cluster if it is a copy, and otherwise "". A record that names an external system stores it
// in the content that a rollback restores, whenever a caller sets that system; see Inherited.
func CopyID(v state.View) string {
	if s, founded := Load(v); founded && s.Copy.Of != "" {
		return s.ClusterID
	}
	return ""
}

// Inherited reports whether settings with this CopyID come from an original. They must have no effect outside the cluster.
func Inherited(v state.View, configuredIn string) bool { return configuredIn != CopyID(v) }

// BeginCopy is BeginIncarnation for a copy. The cluster gets another ID, and skips the pending work of the original.
func BeginCopy(tx *op.Tx, incarnation uint64, clusterID string) (before, after *Settings, f *fault.Fault) {
	if before, after, f = BeginIncarnation(tx, incarnation); f != nil {
		return nil, nil, f
	}
	after.ClusterID, after.SkippedAt = clusterID, tx.Revision()
	after.Copy = Copy{Of: before.ClusterID, Revision: tx.Revision(), At: tx.Time()}
	settings.Put(tx.Tx, after)
	return before, after, nil
}

// MailOff reports whether the cluster is a copy that must not send e-mail.
func MailOff(v state.View) bool {
	c := CopyOf(v)
	return c.Of != "" && !c.Mail
}

// EnableMail lets a copy send e-mail.
func EnableMail(tx *op.Tx) {
	if MailOff(tx) {
		s, _ := Load(tx)
		before := *s
		s.Copy.Mail = true
		s.put(tx)
		tx.Record(op.Record{Action: "update", Entity: Entity, TargetID: Entity, Before: &before, After: s})
	}
}

// Inheritable is a kind of records that are off in a copy until they are configured again. Declare it with op.Declare.
type Inheritable struct {
	Kind, Remedy string
	// Prefix is the prefix of the IDs; empty if they are names.
	Prefix string
	// Scan calls add with the records after an ID, in order, until it returns false.
	Scan func(v state.View, after urn.ID, add func(id urn.ID, off bool) bool)
}

// InheritedRecord is a record of the original that is off in a copy.
type InheritedRecord struct {
	Kind   string `json:"kind" doc:"connector, identity-provider, mail, org-identity-provider, rotation, target, webhook or witness"`
	ID     urn.ID `json:"id" doc:"the ID or the name of the record"`
	Remedy string `json:"remedy" doc:"how to turn it on"`
}

// Columns implements op.Tabular.
func (InheritedRecord) Columns() []string { return []string{"kind", "id", "remedy"} }

// InheritedInput selects a page.
type InheritedInput struct{ op.Paging }

// position returns the index of the kind in the cursor, and the last ID.
func (in *InheritedInput) position(inheritables []Inheritable) (int, urn.ID, *fault.Fault) {
	if in.Cursor == "" {
		return 0, "", nil
	}
	kind, id, _ := strings.Cut(in.Cursor, ".")
	i := slices.IndexFunc(inheritables, func(k Inheritable) bool {
		return k.Kind == kind && (k.Prefix == "" || urn.IsValid(urn.ID(id), k.Prefix))
	})
	if i < 0 {
		return 0, "", op.ForeignCursor()
	}
	return i, urn.ID(id), nil
}

// ListInherited lists the records that are off because the cluster is a copy.
var ListInherited = op.NewQuery(Ops, op.Spec[InheritedInput, op.Page[InheritedRecord]]{
	Name:    "inherited",
	Summary: "List what is off because this cluster is a copy, and how to turn it on.",
	Doc: "After backup restore --as-copy, the settings of the original have no effect outside the cluster until they are set again. " +
		"The list is empty in other clusters.",
	Route:  "GET /v1/cluster/inherited",
	Access: op.Holding("list", op.Administer),
	Faults: []fault.Code{fault.InvalidCursor},
	Result: op.NewPage([]InheritedRecord{{Kind: "witness", ID: "partner", Remedy: "weir witness add --name NAME --url URL --verifier-key KEY"}}, ""),
}, func(v *op.View, in InheritedInput) (op.Page[InheritedRecord], error) {
	page := op.PageBuilder[InheritedRecord]{Paging: in.Paging}
	inheritables := slices.SortedFunc(op.Declared[Inheritable](v), func(a, b Inheritable) int { return cmp.Compare(a.Kind, b.Kind) })
	i, after, f := in.position(inheritables)
	if f != nil {
		return page.Page(), f
	}
	for more := CopyID(v) != ""; more && i < len(inheritables); i, after = i+1, "" {
		k := inheritables[i]
		k.Scan(v, after, func(id urn.ID, off bool) bool {
			more = page.Add(InheritedRecord{k.Kind, id, k.Remedy}, off, op.Cursor(k.Kind+"."+string(id)))
			return more
		})
	}
	return page.Page(), nil
})
