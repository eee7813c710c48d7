package audit

import (
	"errors"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Append writes the entries of one command in the order of its records, and updates the
// head: the hash chain, the tree and its complete tiles. The first entry is the parent of
// the others, except for records with an actor of their own (Record.By). It returns the
// sequence of the first entry, or 0 if there are no records. A fault means that a record
// cannot be written, because it contains a secret or the operation has a defect; the
// command must then be dropped.
func Append(tx *state.Tx, caller op.Caller, requestID string, trace op.Trace, records []op.Record) (first uint64, f *fault.Fault) {
	self := op.Actor{Caller: caller, RequestID: requestID, Trace: trace}
	for i := range records {
		w := writer{tx: tx, record: &records[i], actor: self}
		if w.record.By != nil {
			w.actor = *w.record.By
		}
		if w.record.ByCluster {
			w.actor.Caller = op.Caller{ID: op.System}
		}
		if first == 0 || w.record.By != nil {
			w.linkParent()
		}
		id, err := w.write()
		if errors.Is(err, errSecret) {
			return 0, fault.New(fault.ValidationFailed, "the request contains a text that looks like a bearer token; remove it, since "+
				"names, descriptions and metadata must not contain secrets")
		}
		if err != nil {
			return 0, fault.New(fault.Internal, "the operation produced an invalid audit entry; nothing was changed").Wrap(err)
		}
		if first == 0 {
			first = tx.Head().Sequence
			self.Trace.ParentID = id
		}
	}
	return first, nil
}

// factDryRun marks the entries of DryRunRecord.
const factDryRun = "dry_run"

// DryRunRecord returns the record of a dry run in a scope, which may be empty. Like other checks, it is not a change.
func DryRunRecord(operation string, scope urn.ID, facts ...fault.Member) op.Record {
	return op.Record{
		Action: op.ActionAccessCheck, Entity: "operation", TargetID: urn.ID(operation), ScopeID: scope,
		Metadata: append(facts, fault.Member{Name: factDryRun, Value: true}),
	}
}

// IsDryRun reports whether an entry was written for DryRunRecord.
func IsDryRun(e *chain.Entry) bool {
	return e.Action == op.ActionAccessCheck && factOf(e, factDryRun) == "true"
}

// writer writes one entry.
type writer struct {
	tx     *state.Tx
	record *op.Record
	actor  op.Actor
	// opening is the key of the digests. It is stored only if a digest was computed.
	opening []byte
	opened  bool
}

var errSecret = errors.New("audit: a record contains a text that looks like a bearer token")

func (w *writer) write() (urn.ID, error) {
	salt := w.tx.Random()
	w.opening = salt[16:]
	e := w.entry()
	e.Salt = chain.HexBytes(salt[:16])
	var err error
	if e.BeforeDigest, err = w.state("before", w.record.Before); err != nil {
		return "", err
	}
	if e.AfterDigest, err = w.after(e.Sequence); err != nil {
		return "", err
	}
	facts, err := w.facts()
	if err != nil {
		return "", err
	}
	b, err := e.Encode(facts)
	if err != nil {
		return "", err
	}
	if urn.ContainsToken(b) {
		return "", errSecret
	}
	r := &row{Sequence: e.Sequence, Revision: e.Revision, Entry: b}
	if w.opened {
		r.Opening = w.opening
	}
	w.keepNames(r, e)
	entries.Insert(w.tx, r)
	grow(w.tx, b)
	return e.ID, nil
}

// linkParent stores a link from the parent trace that the caller named, so that it can be
// followed in both directions. The id of an entry that does not exist is dropped;
// CheckParentTrace has checked it at the gateway.
func (w *writer) linkParent() {
	named := &w.actor.Trace.ParentID
	if *named == "" {
		return
	}
	parent, found := SequenceOf(w.tx, *named)
	if !found {
		*named = ""
		return
	}
	links.Insert(w.tx, &link{Parent: parent, Child: w.tx.Head().Sequence + 1})
}

// entry returns the entry without the digests of states.
func (w *writer) entry() *chain.Entry {
	r, d, h := w.record, &w.actor, w.tx.Head()
	id := r.ID
	if id == "" {
		id = w.tx.NewID(urn.PrefixAudit)
	}
	e := &chain.Entry{
		Sequence: h.Sequence + 1, ID: id, Revision: w.tx.Revision(), Timestamp: w.tx.Time().String(),
		Action: r.Action, Operation: r.Operation, Outcome: chain.OK,
		ActorID: d.Caller.Actor(), ImpersonatorID: d.Caller.Host, CredentialID: d.Caller.Credential,
		RequestID: w.textOrDigest("request_id", d.RequestID), Client: w.textOrDigest("client", d.Trace.Client),
		Entity: r.Entity, TargetType: w.textOrPseudonym(fieldType, r.TargetType),
		TargetID:      urn.ID(w.textOrDigest("target_id", string(r.TargetID))),
		ScopeID:       urn.ID(w.textOrPseudonym(fieldScope, string(r.ScopeID))),
		EnvironmentID: urn.ID(w.textOrDigest("environment_id", string(d.Trace.EnvironmentID))),
		TraceScopeID:  urn.ID(w.textOrDigest("trace_scope_id", string(d.Trace.ScopeID))),
		ParentTraceID: urn.ID(w.textOrDigest("parent_trace_id", string(d.Trace.ParentID))),
		Previous:      chain.Hex(h.Chain),
	}
	if r.Denied {
		e.Outcome = chain.Denied
	}
	return e
}

// impersonationFacts returns the facts of an action of an agent or under an impersonation. They are
// metadata and not new members of the entry, so existing verifiers keep working.
func impersonationFacts(c *op.Caller) []fault.Member {
	if c.OnBehalfOf() == "" {
		return nil
	}
	facts := []fault.Member{{Name: op.FactOnBehalfOf, Value: string(c.OnBehalfOf())}}
	if c.Impersonation != nil {
		facts = append(facts, fault.Member{Name: op.FactImpersonation, Value: string(c.Impersonation.ID)})
	}
	return facts
}

// state returns the digest of a state, or "" for no state.
func (w *writer) state(name string, value any) (string, error) {
	if value == nil {
		return "", nil
	}
	canonical, err := op.MarshalCanonical(value)
	if err != nil {
		return "", err
	}
	return w.commit(name, canonical)
}

// after returns the digest of the state after the action, and stores the body if there is one.
func (w *writer) after(sequence uint64) (string, error) {
	b := w.record.Body
	if b == nil {
		return w.state("after", w.record.After)
	}
	bodies.Insert(w.tx, &body{Sequence: sequence, Text: b.Text, Attachment: b.Attachment, Changes: b.Changes, Lasting: b.Lasting})
	return w.commit("after", b.Text)
}

// commit returns the digest of an encoded state.
func (w *writer) commit(name string, encoded []byte) (string, error) {
	if urn.ContainsToken(encoded) {
		return "", errSecret
	}
	return w.digest(name, encoded), nil
}

func (w *writer) digest(name string, content []byte) string {
	w.opened = true
	return chain.Digest(w.opening, name, content)
}

// facts returns the metadata of the record as facts of the entry.
func (w *writer) facts() ([]chain.Fact, error) {
	facts := make([]chain.Fact, 0, len(w.record.Metadata))
	for _, m := range append(slices.Clip(w.record.Metadata), impersonationFacts(&w.actor.Caller)...) {
		fact := chain.Fact{Name: m.Name}
		switch v := m.Value.(type) {
		case string:
			// The text of a denied request or a read comes from its caller and is not a
			// defect of an operation.
			if w.record.By == nil && containsToken(v) {
				return nil, errSecret
			}
			fact.Text = w.textOrDigest(m.Name, v)
		case bool:
			fact.Text = strconv.FormatBool(v)
		case int64:
			fact.Number, fact.IsNumber = v, true
		case uint64:
			if v > canon.MaxInt {
				return nil, errors.New("audit: a fact is larger than 2^53")
			}
			fact.Number, fact.IsNumber = int64(v), true
		default:
			return nil, errors.New("audit: the fact " + m.Name + " is not a string, number or boolean")
		}
		facts = append(facts, fact)
	}
	return facts, nil
}
