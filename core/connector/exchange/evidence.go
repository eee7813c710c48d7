package exchange

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxSearched and maxSearchedItems limit the batches that one search for a version reads.
const (
	maxSearched      = 4096
	maxSearchedItems = 50_000
)

// EvidenceInput selects a version of an object.
type EvidenceInput struct {
	ID          urn.ID `json:"id" op:"path,id=obj" doc:"an object that you have sent, or an import"`
	Version     uint64 `json:"version,omitempty" op:"query,min=1" doc:"its version in this cluster; the newest if absent"`
	ConnectorID urn.ID `json:"connector_id,omitempty" op:"query,id=con" doc:"the connector, if the object was shared with several"`
	Sequence    uint64 `json:"sequence,omitempty" op:"query,min=1" doc:"the sequence of its item in connector.traffic, if it was sent too long after its change to be found"`
}

// ObjectEvidence returns the proof that a version was sent and received.
var ObjectEvidence = op.NewQuery(Ops, op.Spec[EvidenceInput, wire.ObjectEvidence]{
	Name:    "object_evidence",
	Summary: "Get the proof that the content of an object was sent and received, as a file that others can verify.",
	Doc: "The file contains the content, and the IDs and types of the other objects of its batch. So you must be able to read all of the " +
		"object, and administer the organization of the connector. Verify it with weir connector verify-evidence.",
	Route:   "GET /v1/objects/{id}/evidence",
	Access:  op.May("read", op.Read, func(in EvidenceInput) op.Target { return op.Object(in.ID) }),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ValidationFailed, fault.DependencyUnavailable},
	Needs:   []op.Service{op.ServiceOf[witness.Seeds]()},
	Example: EvidenceInput{ID: sample.Object},
	Result: wire.ObjectEvidence{
		Format: wire.ObjectEvidenceFormat, Link: wire.Digest("")[:32], Number: 918, ObjectID: string(sample.Object), Type: "invoice", Version: 4, Data: `{"total":1.10}`,
		Salt: wire.Digest("salt"), Commitment: wire.Digest("data"), SenderKey: "weir/9b…", Batch: connector.ExampleStatement, ReceiverKey: "weir/4c…", Receipt: connector.ExampleStatement,
	},
}, func(v *op.View, in EvidenceInput) (none wire.ObjectEvidence, _ error) {
	h, ok := objects.Find(v, in.ID)
	if !ok {
		return none, op.NotFound()
	}
	c, err := in.connector(v, h)
	if err != nil {
		return none, err
	}
	x, ok := objects.FindVersion(v, h.ID, cmp.Or(in.Version, h.Version))
	if !ok {
		return none, op.NotFound()
	}

	if x.Outdated { // it repeats the version before it, which has the receipt
		x, _ = objects.FindVersion(v, h.ID, x.Number-1)
	}

	out := x.Output(v, objects.Recipient{Verbatim: true})
	if out.Err != nil {
		return none, fault.New(fault.NotFound, "the content of this version was destroyed")
	}
	if out.Mask != nil {
		return none, fault.New(fault.PermissionDenied, "a part of the content is hidden from you, and the evidence contains all of it")
	}
	whole := sent{data: out.Data, salt: out.Salt, commitment: hex.EncodeToString(x.Commitment[:])}
	content := whole
	if !h.IsImport() { // first in the form that the partner gets now
		content, _ = masked(v, x, Select(v, c).mask(h.ID))
	}
	b, item, ok := in.find(v.Now, c, h, x, content.commitment)
	if !ok && content.redacted {
		content = whole
		b, item, ok = in.find(v.Now, c, h, x, content.commitment)
	}
	if !ok {
		return none, fault.New(fault.NotFound, "no receipt for version %d was found: it is not delivered yet, was skipped or rejected, was sent under other "+
			"redaction rules, or the audit trail was compacted; connector.traffic lists the applied versions, which version and sequence select", x.Number)
	}
	e := wire.ObjectEvidence{
		Format: wire.ObjectEvidenceFormat, Link: c.Link, Number: item.Number, ObjectID: item.ObjectID, Type: item.Type, Version: item.Version,
		Data: string(content.data), Salt: hex.EncodeToString(content.salt[:]), Commitment: item.Commitment,
	}
	if err := b.sign(v, c, &e); err != nil {
		return none, err
	}
	v.AuditContentRead(h.ReadRecord())
	return e, nil
})

// connector returns the connector of an object. Those that the caller does not manage count as absent.
func (in *EvidenceInput) connector(v *op.View, h *objects.Header) (*connector.Row, error) {
	if in.ConnectorID != "" {
		return connector.FindManaged(v, "read", in.ConnectorID)
	}
	if h.IsImport() {
		return connector.FindManaged(v, "read", h.ConnectorID())
	}

	var found []*connector.Row
	for scope := range tenancy.SharedInto(v.Now, h.Granting(v.Now).ID) {
		if c, ok := connector.Find(v, connector.OfOutgoing(scope)); ok {
			if _, err := connector.FindManaged(v, "read", c.ID); err == nil {
				found = append(found, c)
			}
		}
	}

	switch len(found) {
	case 0:
		return nil, fault.New(fault.NotFound, "the object was not shared with a connector of an organization that you administer")
	case 1:
		return found[0], nil
	}

	return nil, fault.Invalid("/connector_id", "is required, because the object was shared with several connectors")
}

// find returns a batch whose receipt confirms that a version was applied, and its item. Nothing is stored for a sent object, so
// the search begins at the moments at which a version is usually sent.
func (in *EvidenceInput) find(v state.View, c *connector.Row, h *objects.Header, x *objects.Version, commitment string) (*batch, *wire.Item, bool) {
	direction, id, version := Sent, h.ID, x.Number
	if h.IsImport() {
		direction, id, version = Received, h.Origin.ObjectID, x.OriginVersion
	}

	starts := []uint64{cmp.Or(in.Sequence, firstSince(v, c.ID, x.CreatedAt))}
	p, shared := tenancy.Projected(v, c.OutgoingScopeID(), h.Granting(v).ID)
	if shared && p.ProjectedAt > x.CreatedAt && in.Sequence == 0 {
		starts = slices.Insert(starts, 0, firstSince(v, c.ID, p.ProjectedAt))
	}

	for _, start := range starts {
		var items uint64
		for _, b := range state.Take(oldestFirst(v, c.ID, start), maxSearched) {
			if b.Direction != direction {
				continue
			}
			items += b.Last - b.First + 1
			if items > maxSearchedItems {
				break
			}
			text, ok := b.text(v)
			if !ok || !bytes.Contains(text, []byte(commitment)) {
				continue
			}
			receipt, confirmed := b.receipt(v)
			for _, item := range parse[wire.Batch](text).Items {
				if confirmed && item.Kind == wire.KindObject && item.ObjectID == string(id) && item.Version == version && item.Commitment == commitment {
					if outcome, _ := receipt.Outcome(&item); outcome == wire.Applied {
						return b, &item, true
					}
				}
			}
		}
	}

	return nil, nil, false
}

// oldestFirst returns the batches of a connector from an entry on, which is at least 1.
func oldestFirst(v state.View, id urn.ID, from uint64) iter.Seq[*batch] {
	return byEntry.Scan(v, state.Range{Prefix: state.Key(key.ConnectorTraffic, id), After: entryKey(id, from-1)})
}

// firstSince returns the entry from which the batches of a connector are not older than a time.
func firstSince(v state.View, id urn.ID, at state.Time) uint64 {
	low, high := uint64(1), audit.Size(v)+1
	for low < high {
		middle := low + (high-low)/2
		if b, ok := state.First(oldestFirst(v, id, middle)); ok && b.At < at {
			low = b.Sequence + 1
		} else {
			high = middle
		}
	}
	return low
}

// sign adds the statements of both sides about a batch, with their keys.
func (b *batch) sign(v *op.View, c *connector.Row, e *wire.ObjectEvidence) error {
	p, err := connector.NewKeys(op.UseIn[witness.Seeds](v)).Prover(v)
	if err != nil {
		return err
	}
	own, proven := p.Statement(b.Sequence)
	theirs, stored := attached(v.Now, cmp.Or(b.Acknowledged, b.Sequence))
	if !proven || !stored {
		return fault.New(fault.NotFound, "the audit trail does not contain the delivery: it was compacted, or the revision is earlier")
	}
	e.Batch, e.SenderKey, e.Receipt, e.ReceiverKey = *own, p.LogKey, *theirs, c.SignerOf(v.Now, theirs)
	if b.Direction == Received {
		e.Batch, e.SenderKey, e.Receipt, e.ReceiverKey = e.Receipt, e.ReceiverKey, e.Batch, e.SenderKey
	}
	return nil
}
