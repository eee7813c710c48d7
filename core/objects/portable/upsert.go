package portable

import (
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// UpsertInput is the input of Upsert.
type UpsertInput struct {
	Type    string  `json:"type" op:"path,compared=object_type,segment,min=1,max=128" doc:"the type of the object"`
	Key     string  `json:"key" op:"required,compared,min=1,max=64" doc:"the name of a unique constraint of the type; its values in data select the object"`
	Data    op.JSON `json:"data" op:"required,content,max=256KiB" doc:"the content of a new object, or the fields to merge into the existing one"`
	Reason  string  `json:"reason,omitempty" op:"content,max=1024" doc:"reason for the change, kept in the history"`
	ScopeID urn.ID  `json:"scope_id,omitempty" op:"id=scp|org" doc:"a scope to share a new object into; an existing one can be another principal's if it is shared there with the level write or admin"`
	Level   string  `json:"level,omitempty" op:"enum=read|write|admin" doc:"highest level for the members of the scope; read if absent"`
}

// Upserted is the output of Upsert.
type Upserted struct {
	objects.Object
	Existing bool `json:"existing" doc:"false if the object was created"`
}

// AppendJSON implements op.JSONAppender.
func (u Upserted) AppendJSON(b []byte) []byte {
	b = u.Object.AppendJSON(b)
	b = append(b[:len(b)-1], `,"existing":`...)
	return append(strconv.AppendBool(b, u.Existing), '}')
}

// Upsert is one item of Import with a key, and returns the object.
var Upsert = op.NewCommand(Ops, op.Spec[UpsertInput, Upserted]{
	Name:    "upsert",
	Since:   feature.Upserts,
	Summary: "Create an object, or merge data into the one that has the same unique values.",
	Doc: "The status is 201 for a new object and 200 for an existing one, into which data are merged (RFC 7396). Equal data create no version. " +
		"The existing object must be your own, or shared into scope_id with the level write or admin; otherwise the call fails like object.create, " +
		"with already-exists. Data without all values of the key create an object. " +
		"If you cannot read the object with the same API key, the reply has no data, and equal data also create a version. " +
		objects.ScopeSelectsOrg,
	Route:  "POST /v1/object-types/{type}/objects",
	Status: 201,
	Access: op.Anyone("create").RulesInHandler().Impersonable().Delegable(),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.PreconditionRequired, fault.TenantContextMissing, fault.OrgNotActive,
		fault.ScopeFrozen, fault.AlreadyExists, fault.PayloadTooLarge, fault.LimitExceeded, fault.OrgMismatch, fault.FlowBlocked,
	},
	Example:    UpsertInput{Type: "note", Key: "title", Data: op.JSON(`{"title":"draft"}`)},
	Result:     Upserted{Object: objects.Create.Result.(objects.Object)},
	Undo:       op.Reversible("rollback.create with the ID of the request"),
	Validate:   func(in *UpsertInput) *fault.Fault { return objects.ValidateShare(in.ScopeID, in.Level, "") },
	NeedsBasis: func(*op.View, any) bool { return true },
	Options: []op.Option{
		op.WithScopeOfNew(func(in UpsertInput) urn.ID { return in.ScopeID }),
		op.TestsContent,
	},
}, upsert)

func upsert(tx *op.Tx, in UpsertInput) (Upserted, error) {
	state.Charge(tx, itemWork)
	if in.ScopeID != "" {
		if err := tenancy.MayShare(tx, in.ScopeID); err != nil {
			return Upserted{}, err
		}
	}
	m := &importer{tx: tx, in: ImportInput{Key: in.Key, ScopeID: in.ScopeID}}
	item := ImportItem{Type: in.Type, Data: in.Data, Reason: in.Reason}
	holder, err := m.holder(item)
	if err != nil {
		return Upserted{}, err
	}
	// For an object that is hidden or not trusted, the creation fails. The caller thus learns only what object.create would reveal.
	if h, ok := objects.Find(tx, holder); ok {
		if err := m.mayMerge(h); err == nil {
			o, err := m.mergeAndShow(h, item)
			if err == nil && in.ScopeID != "" && !isShared(tx, in.ScopeID, h.ID) {
				err = o.WarnOf(tx, notShared)
			}
			return Upserted{Object: o, Existing: true}, err
		} else if !fault.Is(err, fault.AlreadyExists) {
			return Upserted{}, err
		}
	}
	o, err := m.creator.Create(tx, objects.CreateInput{Type: in.Type, Data: in.Data, Reason: in.Reason})
	if err != nil {
		return Upserted{}, explainCreation(err)
	}
	if in.ScopeID != "" {
		err = tenancy.ShareNew(tx, &o, in.ScopeID, in.Level)
	}
	if err == nil && !objects.MayRead(tx.View(), o.ID) { // a repeat of the call has no data either
		o.Data, o.Redacted = nil, nil
	}
	return Upserted{Object: o}, err
}

var notShared = fault.Reason("upsert-not-shared", "the existing object is not shared into scope_id, which applies only to a new one; share it with scope.project")

func isShared(v state.View, scope, object urn.ID) bool {
	p, ok := tenancy.Projected(v, scope, object)
	return ok && p.Live()
}

var noMatch = fault.Reason("upsert-no-match", "selects no object that is your own or shared into scope_id with the level write, so data must be valid for a new object")

// explainCreation adds to the error for invalid data that they were not merged, since the caller may have sent only a patch. The error
// is the same whether or not another principal's object has the key.
func explainCreation(err error) error {
	if f, ok := fault.Of(err); ok && f.Code == fault.ValidationFailed && len(f.Items) > 0 && strings.HasPrefix(f.Items[0].Pointer, "/data") {
		// A copy would no longer be the refusal of the rehearsal, and would enter the log.
		f.Items = append(f.Items, fault.Item{Pointer: "/key", Code: "no-match", Detail: noMatch})
	}
	return err
}

// mergeAndShow merges an item into an object, and returns it. A caller that cannot read the object always writes a version, since the
// number in the reply would confirm a guess.
func (m *importer) mergeAndShow(h *objects.Header, item ImportItem) (objects.Object, error) {
	state.Charge(m.tx, itemWork)
	if objects.MayRead(m.tx.View(), h.ID) {
		same, err := m.isUnchanged(h, item)
		if err != nil {
			return objects.Object{}, err
		}
		if same {
			recordRead(m.tx, h)
			return h.Show(m.tx.View(), objects.Recipient{}), nil
		}
	}
	out, err := op.Execute(objects.Patch.Operation, m.tx, objects.PatchInput{ID: h.ID, Patch: item.Data, Reason: item.Reason})
	o, _ := out.(objects.Object)
	return o, err
}

// recordRead records the reply of a call that changes nothing, if a strict policy covers the object.
func recordRead(tx *op.Tx, h *objects.Header) {
	v := tx.View()
	v.AllReasons = true
	record, decision := h.ReadRecord(), v.Decide("read", op.Read, op.Object(h.ID))
	if reads.Mode(tx, &tx.Caller, &record, &decision) == reads.Strict {
		tx.Record(record)
	}
}
