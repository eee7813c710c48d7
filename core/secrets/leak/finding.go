package leak

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Found is a place where the value of a secret is stored.
type Found struct {
	SecretID      urn.ID `cbor:"1,keyasint" json:"secret_id" op:"required,id=sec" doc:"ID of the secret"`
	Version       uint64 `cbor:"2,keyasint" json:"version" doc:"the version of the secret"`
	ObjectID      urn.ID `cbor:"3,keyasint" json:"object_id,omitempty" op:"id=obj" doc:"the object that contains the value; absent if you may not read it"`
	ObjectVersion uint64 `cbor:"4,keyasint" json:"object_version,omitempty" doc:"the version of the object in which it was found"`
	Pointer       string `cbor:"5,keyasint,omitempty" json:"pointer,omitempty" doc:"JSON Pointer of the text that contains it, starting with /data"`
}

// Occurrence is a finding: an object contains the value of a secret. There is at most one for each pair.
type Occurrence struct {
	Found       `cbor:"1,keyasint"`
	FoundAt     state.Time `cbor:"2,keyasint" json:"found_at" doc:"time at which it was found"`
	DismissedAt state.Time `cbor:"3,keyasint,omitempty" json:"dismissed_at,omitzero" doc:"time at which the finding was dismissed"`
	DismissedBy urn.ID     `cbor:"4,keyasint,omitempty" json:"dismissed_by,omitempty" doc:"the principal that dismissed it"`
	// Indexed is set in rows that were written from feature.HeldLeaks on.
	Indexed bool `cbor:"5,keyasint,omitempty" json:"-"`
}

// Columns implements op.Tabular.
func (Occurrence) Columns() []string {
	return []string{"object_id", "object_version", "pointer", "version", "found_at"}
}

var findings = state.NewTable(state.Spec[Occurrence]{
	Space:   key.SecretFinding,
	Parts:   func(f *Occurrence) []any { return []any{f.SecretID, f.ObjectID} },
	Indexes: []*state.Index[Occurrence]{openByObject, byDismissal},
	References: func(f *Occurrence, to func(key.Key)) {
		to(state.Key(key.Secret, f.SecretID))
		to(state.Key(key.Object, f.ObjectID))
	},
})

func (f *Occurrence) put(tx *op.Tx) {
	f.Indexed = feature.HeldLeaks.Enabled(tx)
	findings.Put(tx.Tx, f)
	if f.Indexed && f.DismissedAt != 0 {
		dismissals.Put(tx.Tx, &dismissal{f.ObjectID, f.SecretID})
	}
}

// Visible reports whether the caller may learn that the object of a finding has it, and dismiss it.
func (f *Occurrence) Visible(v *op.View) bool {
	s, _ := secrets.Find(v.Now, f.SecretID)
	return objects.CheckErased(v.Now, f.ObjectID) == nil && (owns(v, f.ObjectID) || s.Manageable(v) && reads(v, f.ObjectID))
}

func find(v state.View, secret, object urn.ID) (*Occurrence, bool) {
	if !urn.IsValid(object, urn.PrefixObject) {
		return nil, false
	}
	return findings.Find(v, secret, object)
}

func isDismissed(v state.View, secret, object urn.ID) bool {
	f, ok := find(v, secret, object)
	return ok && f.DismissedAt != 0
}

// Reported reports whether a secret and an object have a finding, even a dismissed one. A finding of an original covers its drafts.
func Reported(v state.View, secret, object urn.ID) bool {
	_, ok := find(v, secret, object)
	if !ok {
		_, ok = find(v, secret, objects.OriginalOf(v, object))
	}
	return ok
}

func reads(v *op.View, object urn.ID) bool {
	return v.Decide("read", op.Read, op.Object(object)).Allowed
}

var example = Occurrence{
	Found:   Found{SecretID: secrets.ExampleID, Version: 1, ObjectID: sample.Object, ObjectVersion: 1, Pointer: "/data/dsn"},
	FoundAt: sample.Time,
}

// FindingsInput selects a page of the findings of a secret.
type FindingsInput struct {
	secrets.Input
	Status string `json:"status,omitempty" op:"query,enum=open|dismissed" doc:"open (default) or dismissed"`
	op.Paging
}

// FindingsPage is a page of findings.
type FindingsPage struct {
	Scanning bool `json:"scanning" doc:"whether the search that secret.create started with scan is still running"`
	op.Page[Occurrence]
}

// Counted returns the page with the length of the whole list.
func (p FindingsPage) Counted(total int64) any {
	p.Total = &total
	return p
}

// Signed returns the page with a signed cursor.
func (p FindingsPage) Signed(sign func(op.Cursor) op.Cursor) any {
	p.Page, _ = p.Page.Signed(sign).(op.Page[Occurrence])
	return p
}

// Findings lists the objects that contain the value of a secret.
var Findings = op.NewQuery(secrets.Ops, op.Spec[FindingsInput, FindingsPage]{
	Name:    "findings",
	Summary: "List the objects in which the value of a secret was found.",
	Doc: "Managers of the secret see all findings, but only the objects that they can read. Other principals see the findings in " +
		"objects that they own. A finding stays until it is dismissed or the object is purged, because earlier versions of the object keep the value.",
	Route:   "GET /v1/secrets/{id}/findings",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.NotFound},
	Example: FindingsInput{Input: secrets.Input{ID: secrets.ExampleID}},
	Result:  FindingsPage{Page: op.NewPage([]Occurrence{example}, "")},
	Cursor:  []string{urn.PrefixObject},
}, func(v *op.View, in FindingsInput) (FindingsPage, error) {
	s, ok := secrets.Find(v.Now, in.ID)
	if !ok {
		return FindingsPage{}, system.MissingTarget(v, "list", secrets.Target(in.ID))
	}
	manages, known := s.Manageable(v), in.Cursor != "" || s.Visible(v)
	page := op.PageBy(findings.After(v, urn.ID(in.Cursor), in.ID), in.Paging,
		func(row *Occurrence) (Occurrence, bool) {
			f, sees := *row, manages || owns(v, row.ObjectID)
			if objects.CheckErased(v.Now, row.ObjectID) != nil {
				return f, false
			}
			known = known || sees
			if sees && !reads(v, f.ObjectID) {
				f.Found, f.DismissedBy = Found{SecretID: f.SecretID, Version: f.Version}, ""
			}
			return f, sees && (f.DismissedAt != 0) == (in.Status == "dismissed")
		},
		func(f *Occurrence) op.Cursor { return op.Cursor(f.ObjectID) })
	if !known {
		return FindingsPage{}, system.MissingTarget(v, "list", secrets.Target(in.ID))
	}
	return FindingsPage{Scanning: manages && scanning(v.Now, in.ID), Page: page}, nil
})

// DismissInput names a finding.
type DismissInput struct {
	secrets.Input
	ObjectID urn.ID `json:"object_id" op:"path,id=obj" doc:"the object of the finding"`
}

// ActionDismiss is the action of the audit entry of Dismiss.
const ActionDismiss = "secret_finding_dismiss"

// Dismiss accepts that an object contains a value.
var Dismiss = op.NewCommand(secrets.Ops, op.Spec[DismissInput, Occurrence]{
	Name:    "dismiss",
	Since:   feature.Secrets,
	Summary: "Dismiss a finding: it is not reported again, and the object may keep the value.",
	Doc:     "For the owner of the object, and for managers of the secret that can read the object.",
	Route:   "POST /v1/secrets/{id}/findings/{object_id}/dismiss",
	Access:  op.Anyone(ActionDismiss),
	Faults:  []fault.Code{fault.NotFound},
	Example: DismissInput{Input: secrets.Input{ID: secrets.ExampleID}, ObjectID: example.ObjectID},
	Result:  Occurrence{Found: example.Found, FoundAt: example.FoundAt, DismissedAt: example.FoundAt, DismissedBy: "alice"},
	Undo:    op.Final("later versions of the object may contain the value"),
	Options: []op.Option{op.WithCheck(checkFindings)},
}, func(tx *op.Tx, in DismissInput) (Occurrence, error) {
	v := tx.View()
	f, ok := find(tx, in.ID, in.ObjectID)
	if !ok || !f.Visible(v) {
		return Occurrence{}, system.MissingTarget(v, ActionDismiss, secrets.Target(in.ID))
	}
	if f.DismissedAt == 0 {
		f.DismissedAt, f.DismissedBy = tx.Time(), tx.Caller.ID
		f.put(tx)
		s, _ := secrets.Find(tx, in.ID)
		tx.Record(s.Record(ActionDismiss)) // without the object, which managers may not be able to read
	}
	return *f, nil
})

// checkFindings returns an error unless the caller sees an open finding of a secret.
func checkFindings(tx *op.Tx, id urn.ID) error {
	in := FindingsInput{Paging: op.Paging{Limit: 1}}
	in.ID = id
	page, err := Findings.Answer(tx.View(), in)
	if err == nil && len(page.(FindingsPage).Items) == 0 {
		return op.NotFound()
	}
	return err
}
