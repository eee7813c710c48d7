package connector

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// EntityStatement is the entity of the audit entries that partners see.
const EntityStatement = audit.EntityStatement

// control is a control statement of one side.
type control struct {
	ConnectorID urn.ID `cbor:"1,keyasint"`
	Side        string `cbor:"2,keyasint"`
	// Sequence is the statement's entry, or for one of the partner the entry that recorded it.
	Sequence uint64          `cbor:"3,keyasint"`
	Action   string          `cbor:"4,keyasint"`
	Partner  *wire.Statement `cbor:"5,keyasint,omitempty"`
}

// statementWork is the price of verifying the signature and the proof of a statement.
const statementWork = 24 * state.RecordWork

func controlKey(id urn.ID, side string, sequence uint64) key.Key {
	return state.Key(key.ConnectorStatement, id, side, sequence)
}

var controls = state.NewTable(state.Spec[control]{
	Space:      key.ConnectorStatement,
	Key:        func(s *control) key.Key { return controlKey(s.ConnectorID, s.Side, s.Sequence) },
	References: func(s *control, to func(key.Key)) { to(state.Key(key.Connector, s.ConnectorID)) },
	Trail:      true,
})

func controlsAfter(v state.View, id urn.ID, side string, sequence uint64) iter.Seq[*control] {
	return controls.Scan(v, state.Range{Prefix: state.Key(key.ConnectorStatement, id, side), After: controlKey(id, side, sequence)})
}

// ForgetStatement removes the row of the statement whose audit entry loses its body.
func ForgetStatement(tx *op.Tx, e *chain.Entry) {
	if !urn.IsValid(e.TargetID, urn.PrefixConnector) {
		return
	}
	if k := controlKey(e.TargetID, Local, e.Sequence); controls.Has(tx, k) {
		controls.PutWithoutHistory(tx.Tx, k, nil)
	}
}

// nextEntry returns the sequence that the next record of the command will have.
func nextEntry(tx *op.Tx) uint64 { return tx.Head().Sequence + uint64(len(tx.Records())) + 1 }

// Record adds an entry that the partner can see, and returns its sequence. It names neither the caller nor the request.
func (c *Row) Record(tx *op.Tx, actor urn.ID, action string, body *op.Body, facts ...fault.Member) uint64 {
	sequence := nextEntry(tx)
	tx.Record(op.Record{
		Action: action, Entity: EntityStatement, TargetID: c.ID, ScopeID: c.OrgID, Body: body, By: &op.Actor{Caller: op.Caller{ID: actor}},
		Metadata: append([]fault.Member{{Name: "link", Value: c.Link}}, facts...),
	})
	return sequence
}

// FactsOf returns what an entry records about the statement of the partner that caused it.
func FactsOf(s *wire.Verified) []fault.Member {
	return []fault.Member{
		{Name: "statement", Value: s.Hash()},
		{Name: "partner_sequence", Value: s.Sequence},
		{Name: "partner_size", Value: s.Head.Size},
		{Name: "partner_root", Value: chain.HexBytes(s.Head.Root[:])},
	}
}

// inform adds a control statement, which the leader delivers, and returns its sequence.
func (c *Row) inform(tx *op.Tx, action string, body wire.Body) uint64 {
	actor := op.System
	if action == wire.ActionPurge {
		actor = c.PrincipalID()
	}
	sequence := c.Record(tx, actor, action, &op.Body{Text: op.JSON(wire.Encode(body)), Lasting: true})
	controls.Insert(tx.Tx, &control{ConnectorID: c.ID, Side: Local, Sequence: sequence, Action: action})
	return sequence
}

// Undelivered returns the entries of the next statements that the partner has not handled, in order. Of the identity statements, only
// the newest counts. The view must be of the newest state.
func Undelivered(v state.View, f *Flow) (sequences []uint64) {
	for _, s := range state.Take(controlsAfter(v, f.ID, Local, f.Delivered), wire.MaxStatements) {
		sequences = append(sequences, s.Sequence)
	}
	if own := OwnIdentity(v); own.Sequence > f.Delivered {
		sequences = append(sequences, own.Sequence)
		slices.Sort(sequences)
	}
	return sequences[:min(len(sequences), wire.MaxStatements)]
}

// Revocation returns the statement that ended the connector, made by the side that ended it.
func (c *Row) Revocation(v state.View, p *Prover) (found *wire.Statement) {
	for s := range controls.Before(v, "", c.ID, c.End.Side) {
		if s.Action != wire.ActionRevoke && s.Action != wire.ActionReject {
			continue
		}
		if found = s.Partner; found == nil {
			found, _ = p.Statement(s.Sequence)
		}
		break
	}
	return found
}

// SignerOf returns the log key of the partner that has signed a stored statement: the pinned one, or one from before a restore.
func (c *Row) SignerOf(v state.View, s *wire.Statement) string {
	signed := func(logKey string) bool { _, f := s.VerifyEntry(logKey); return f == nil }
	if signed(c.Partner.LogKey) {
		return c.Partner.LogKey
	}
	var first wire.Agreement
	if a, ok := c.Agreement(v, c.InForce); ok && wire.Decode(a.Text, &first) { // later versions keep the keys of the pairing
		for _, party := range []wire.Party{first.Inviter, first.Acceptor} {
			if signed(party.LogKey) {
				return party.LogKey
			}
		}
	}
	for stated := range controlsAfter(v, c.ID, Remote, 0) {
		var i wire.Identity
		if stated.Action == wire.ActionIdentity && wire.Decode(stated.Partner.Body, &i) && signed(i.LogKey) {
			return i.LogKey
		}
	}
	return ""
}

// PartnerStatement is a control statement of the partner.
type PartnerStatement struct {
	Sequence  uint64         `json:"sequence" doc:"the audit entry of this cluster that recorded it"`
	Action    string         `json:"action" doc:"what the partner did, such as connector_approve"`
	Statement wire.Statement `json:"statement" doc:"the statement, for weir audit verify --statement"`
}

// Columns implements op.Tabular.
func (PartnerStatement) Columns() []string { return []string{"sequence", "action"} }

// Statements lists what the partner has stated.
var Statements = op.NewQuery(Ops, op.Spec[PageInput, op.Page[PartnerStatement]]{
	Name:    "statements",
	Summary: "List the partner's approvals, suspensions and other control statements, with their proofs.",
	Route:   "GET /v1/connectors/{id}/statements",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidCursor},
	Example: PageInput{ID: ExampleID},
	Result:  op.NewPage([]PartnerStatement{{Sequence: 42, Action: wire.ActionApprove, Statement: ExampleStatement}}, ""),
}, func(v *op.View, in PageInput) (op.Page[PartnerStatement], error) {
	c, after, err := in.Open(v)
	if err != nil {
		return op.Page[PartnerStatement]{}, err
	}
	show := func(s *control) (PartnerStatement, bool) {
		return PartnerStatement{s.Sequence, s.Action, *s.Partner}, true
	}
	return op.PageBy(controlsAfter(v, c.ID, Remote, after), in.Paging, show, func(s *control) op.Cursor { return op.CursorOf(s.Sequence) }), nil
})
