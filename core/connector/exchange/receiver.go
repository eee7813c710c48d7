package exchange

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// receiver applies one batch.
type receiver struct {
	tx        *op.Tx
	connector *connector.Row
	terms     connector.Terms
	flow      *connector.Flow
	epoch     uint64
	changes   []op.ObjectChange
	// written are the imports that wait for the sequence of the receipt, which follows the entries of new object types.
	written []*Import
	// uploaded is the size of the bytes that files have got.
	uploaded int64
}

func (r *receiver) find(item *wire.Item) (*Import, bool) {
	origin := urn.ID(item.ObjectID)
	if at := slices.IndexFunc(r.written, func(i *Import) bool { return i.OriginID == origin }); at >= 0 {
		return r.written[at], true
	}
	return imports.Get(r.tx, importKey(r.connector.ID, origin))
}

// contradiction returns the evidence if the batch gives a version another content than before in this epoch.
func (r *receiver) contradiction(a *Arrival) (connector.Evidence, bool) {
	e := connector.Evidence{Kind: connector.TwoCommitments, Statements: []wire.Statement{a.Statement.Statement}}
	type version struct {
		object string
		number uint64
	}
	stated := map[version]string{}
	for i := range a.Items {
		item := &a.Items[i]
		if item.Kind != wire.KindObject || item.Redacted {
			continue
		}
		if other, ok := stated[version{item.ObjectID, item.Version}]; ok && other != item.Commitment {
			return e, true
		}
		stated[version{item.ObjectID, item.Version}] = item.Commitment
		was, ok := r.find(item)
		if ok && was.Epoch == a.Epoch && was.Version == item.Version && !was.Redacted && hex.EncodeToString(was.Commitment[:]) != item.Commitment {
			if earlier, ok := attached(r.tx, was.Receipt); ok {
				e.Statements = []wire.Statement{*earlier, a.Statement.Statement}
			}
			return e, true
		}
	}
	return e, false
}

// receive gives each item its outcome, and returns the entry of the receipt.
func (r *receiver) receive(a *Arrival, contents []Sealed) (uint64, error) {
	c, f := r.connector, r.flow
	receipt := wire.Receipt{Batch: a.Statement.Hash(), Epoch: a.Epoch, First: a.First(), Last: a.Last(), Exceptions: []wire.Exception{}}

	for i := range a.Items {
		e, err := r.apply(&a.Items[i], &contents[i])
		if err != nil {
			return 0, err
		}

		if e.Outcome != "" {
			e.Number = a.Items[i].Number
			receipt.Exceptions = append(receipt.Exceptions, e)
		}
	}

	row := &batch{ConnectorID: c.ID, Direction: Received, Epoch: a.Epoch, First: a.First(), Last: a.Last(), At: r.tx.Time()}
	body := &op.Body{Text: op.JSON(wire.Encode(receipt)), Attachment: state.MustMarshal(&a.Statement.Statement), Changes: r.changes}
	row.Sequence = c.Record(r.tx, c.PrincipalID(), wire.ActionReceipt, body, append(row.facts(), connector.FactsOf(a.Statement)...)...)
	row.put(r.tx)

	for _, i := range r.written {
		i.Receipt = cmp.Or(i.Receipt, row.Sequence)
		imports.Insert(r.tx.Tx, i)
	}

	f.Log, f.In.Last, f.In.Outcomes = a.Statement.Head, wire.Mark{Epoch: a.Epoch, Number: a.Last()}, f.In.Outcomes.Plus(outcomes(&a.Batch, &receipt))
	f.Save(r.tx)

	return row.Sequence, nil
}

// apply applies an item. The exception is empty for the default outcome. An error undoes the batch.
func (r *receiver) apply(item *wire.Item, content *Sealed) (wire.Exception, error) {
	switch {
	case item.Kind == wire.KindWithdraw:
		return r.withdraw(item)
	case item.Kind != wire.KindObject:
		return wire.Exception{Outcome: wire.Unsupported}, nil
	case !feature.PartnerRecords.Enabled(r.tx):
		return r.store(item, content)
	}

	row, known := r.find(item)
	if known && row.Purged {
		return rejected(wire.CodePurged), nil
	}

	store := r.store
	if item.IsFile() {
		store = r.storeFile
	}

	e, err := store(item, content)
	if err == nil && known && (e.Outcome == wire.Rejected || e.Outcome == wire.Unchanged) {
		err = r.keepBack(item)
	}

	return e, err
}

func rejected(code string) wire.Exception { return wire.Exception{Outcome: wire.Rejected, Code: code} }

func unchanged(code string) wire.Exception {
	return wire.Exception{Outcome: wire.Unchanged, Code: code}
}

// store applies a version of an object.
func (r *receiver) store(item *wire.Item, content *Sealed) (none wire.Exception, _ error) {
	c := r.connector
	terms, allowed := r.terms.Receive.Find(item.Type)
	row, known := r.find(item)
	if !allowed || (known && row.ParentID != "") {
		return rejected(wire.CodeTypeNotAllowed), nil
	}

	if _, own := tenancy.Projected(r.tx, c.OutgoingScopeID(), urn.ID(item.ObjectID)); own {
		return rejected(wire.CodeLoop), nil
	}

	if known && row.supersedes(r.tx, c, item, r.epoch) {
		return unchanged(""), nil
	}

	next, e := r.newVersion(item, content, terms.As)
	if e.Outcome != "" {
		return e, nil
	}

	action := "create"
	if known {
		// The type of an object never changes, so a new name in the terms applies to new imports only.
		h, _ := objects.Find(r.tx, row.ObjectID)
		next.ID, next.Type = h.ID, h.Type
		next.Restarts = row.isNarrowedBy(item)
		if !row.Withdrawn {
			action = "update"
		}
	}

	if r.denied(action, next) {
		return rejected(wire.CodeDeniedByRule), nil
	}

	if known && row.Withdrawn && !r.finishClearing(row.ObjectID) {
		return unchanged(wire.CodeClearing), nil
	}

	h, f := objects.PutImport(r.tx, *next)
	switch {
	case keys.IsOutdated(f.ErrorOrNil()):
		return none, f
	case f != nil:
		return rejected(wire.CodeTypeNotAllowed), nil
	}

	r.stored(item, action, h)
	if action == "create" && r.terms.Files {
		return wire.Exception{Outcome: wire.Applied, Code: wire.CodeNew}, nil
	}

	return none, nil
}

// newVersion returns the version in an item, or the exception if it has no content to store.
func (r *receiver) newVersion(item *wire.Item, content *Sealed, typ string) (*objects.Import, wire.Exception) {
	if content.Code == wire.CodeAbsent {
		return nil, unchanged(wire.CodeAbsent)
	}

	sealed, err := base64.StdEncoding.DecodeString(content.Data)
	if err != nil || content.Code != "" {
		r.flow.In.Denied = r.flow.In.Denied || r.connector.Checks

		e := rejected(wire.CodeContractViolation)
		e.Pointer = wire.Text(content.Pointer)

		return nil, e
	}

	c := r.connector

	return &objects.Import{
		Type: typ, OwnerID: c.PrincipalID(), OrgID: c.OrgID, OriginID: urn.ID(item.ObjectID), OriginVersion: item.Version,
		Size: content.Size, Commitment: commitmentOf(item), KeyRef: SharedKey(r.tx, c), Key: content.Key, Sealed: sealed,
		Redacted: item.Redacted && feature.PartnerRecords.Enabled(r.tx),
	}, wire.Exception{}
}

// denied reports whether a rule denies an action on an import, and notes that for the next change of the rules.
func (r *receiver) denied(action string, i *objects.Import) bool {
	target := op.Target{Entity: op.EntityObject, ID: i.ID, Type: i.Type, OrgID: i.OrgID}
	if i.ParentID != "" && i.ID == "" {
		target = op.FileOf(i.ParentID)
	}

	_, denied := r.tx.Authorizer.DeniedByRule(r.tx, op.Request{Principal: i.OwnerID, Action: action, Target: target, Time: r.tx.Time()})
	r.flow.In.Denied = r.flow.In.Denied || denied

	return denied
}

// stored notes that an import has got the version in an item.
func (r *receiver) stored(item *wire.Item, action string, h *objects.Header) {
	if h.Version == 1 {
		r.flow.In.Imports++
	}

	row := &Import{
		ConnectorID: r.connector.ID, OriginID: urn.ID(item.ObjectID), ObjectID: h.ID, ParentID: h.ParentID,
		Version: item.Version, Commitment: commitmentOf(item), Epoch: r.epoch, Redacted: item.Redacted,
		KeyRef: laterKey(r.connector),
	}
	if feature.PartnerRecords.Enabled(r.tx) {
		row.Mask = item.Mask
		row.Share = item.Share
	}

	r.write(item, action, h, row)
}

// keepBack follows an item that was not applied. The copy must not look current then, nor show a field that the partner
// now hides.
func (r *receiver) keepBack(item *wire.Item) error {
	row, _ := r.find(item)

	switch {
	case !row.exists(r.tx) || row.isNewerThan(item, r.epoch):
	case row.isNarrowedBy(item):
		return r.remove(item, row)
	case !row.Outdated && !row.has(item):
		row.Outdated = true
		r.write(item, "update", objects.MarkOutdated(r.tx, row.ObjectID), row)
	}

	return nil
}

func (r *receiver) write(item *wire.Item, action string, h *objects.Header, row *Import) {
	r.changes = append(r.changes, op.ObjectChange{Number: item.Number, ID: h.ID, Type: h.Type, Action: action, Version: h.Version})
	r.written = append(slices.DeleteFunc(r.written, func(i *Import) bool { return i.OriginID == row.OriginID }), row)
}
