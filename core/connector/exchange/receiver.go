package exchange

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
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
	terms     wire.Direction
	flow      *connector.Flow
	epoch     uint64
	changes   []op.ObjectChange
	// written are the imports that wait for the sequence of the receipt, which follows the entries of new object types.
	written []*Import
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
func (r *receiver) receive(a *Arrival, contents []Sealed) uint64 {
	c, f := r.connector, r.flow
	receipt := wire.Receipt{Batch: a.Statement.Hash(), Epoch: a.Epoch, First: a.First(), Last: a.Last(), Exceptions: []wire.Exception{}}
	for i := range a.Items {
		item := &a.Items[i]
		e := wire.Exception{Number: item.Number}
		switch item.Kind {
		case wire.KindObject:
			e.Outcome, e.Code = r.store(item, &contents[i])
		case wire.KindWithdraw:
			r.withdraw(item)
		default:
			e.Outcome = wire.Unsupported
		}
		if e.Outcome != "" {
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
	return row.Sequence
}

// store applies a version of an object. It returns the outcome and its code, or "" if it was applied.
func (r *receiver) store(item *wire.Item, content *Sealed) (outcome, code string) {
	c := r.connector
	terms, allowed := r.terms.Find(item.Type)
	if !allowed {
		return wire.Rejected, wire.CodeTypeNotAllowed
	}
	if _, own := tenancy.Projected(r.tx, c.OutgoingScopeID(), urn.ID(item.ObjectID)); own {
		return wire.Rejected, wire.CodeLoop
	}
	next := objects.Import{
		Type: terms.As, OwnerID: c.PrincipalID(), OrgID: c.OrgID, OriginID: urn.ID(item.ObjectID), OriginVersion: item.Version, Size: content.Size, KeyRef: c.KeyRef,
	}
	commitment, _ := hex.DecodeString(item.Commitment) // the statement is valid
	copy(next.Commitment[:], commitment)
	action := "create"
	row, known := r.find(item)
	if known && row.supersedes(c, &next, r.epoch) {
		return wire.Unchanged, ""
	}
	if content.Code == wire.CodeAbsent {
		return wire.Unchanged, wire.CodeAbsent
	}
	var err error
	if next.Sealed, err = base64.StdEncoding.DecodeString(content.Data); err != nil || content.Code != "" {
		return wire.Rejected, wire.CodeContractViolation
	}
	if known {
		// The type of an object never changes, so a new name in the terms applies to new imports only.
		h, _ := objects.Find(r.tx, row.ObjectID)
		next.ID, next.Type = h.ID, h.Type
		if !row.Withdrawn {
			action = "update"
		}
	}
	if r.denied(action, &next) {
		r.flow.In.Denied = true
		return wire.Rejected, wire.CodeDeniedByRule
	}
	h, f := objects.PutImport(r.tx, next)
	if f != nil {
		return wire.Rejected, wire.CodeTypeNotAllowed
	}
	if !known {
		r.flow.In.Imports++
	}
	r.write(item, action, h, &Import{
		ConnectorID: c.ID, OriginID: next.OriginID, ObjectID: h.ID, Version: item.Version, Commitment: next.Commitment, Epoch: r.epoch,
		Redacted: item.Redacted, KeyRef: laterKey(c),
	})
	return "", ""
}

// supersedes reports whether a version adds nothing to the import. A later epoch may go back, because the partner was restored.
func (i *Import) supersedes(c *connector.Row, next *objects.Import, epoch uint64) bool {
	return i.Epoch == epoch && i.Version > next.OriginVersion || i.held(c) && i.Version == next.OriginVersion && i.Commitment == next.Commitment
}

func (r *receiver) denied(action string, i *objects.Import) bool {
	target := op.Target{Entity: op.EntityObject, ID: i.ID, Type: i.Type, OrgID: i.OrgID}
	_, denied := r.tx.Authorizer.DeniedByRule(r.tx, op.Request{Principal: i.OwnerID, Action: action, Target: target, Time: r.tx.Time()})
	return denied
}

func (r *receiver) withdraw(item *wire.Item) {
	if row, ok := r.find(item); ok && !row.Withdrawn {
		row.Withdrawn = true
		r.write(item, "delete", objects.WithdrawImport(r.tx, row.ObjectID), row)
	}
}

func (r *receiver) write(item *wire.Item, action string, h *objects.Header, row *Import) {
	r.changes = append(r.changes, op.ObjectChange{Number: item.Number, ID: h.ID, Type: h.Type, Action: action, Version: h.Version})
	r.written = append(slices.DeleteFunc(r.written, func(i *Import) bool { return i.OriginID == row.OriginID }), row)
}
