package wire

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// ObjectEvidenceFormat names the format of ObjectEvidence.
const ObjectEvidenceFormat = "weir-object-evidence/1"

// ObjectEvidence proves that a content was sent and received.
type ObjectEvidence struct {
	Format      string    `json:"format" doc:"weir-object-evidence/1"`
	Link        string    `json:"link" doc:"the name of the connector on both clusters"`
	Number      uint64    `json:"number" doc:"the item of the batch"`
	ObjectID    string    `json:"object_id" doc:"the object, by its ID at the sender"`
	Type        string    `json:"type" doc:"its type at the sender"`
	Version     uint64    `json:"version" doc:"its version at the sender"`
	Data        string    `json:"data" doc:"the JSON text that was sent"`
	Salt        string    `json:"salt" doc:"the key of the commitment, in hex"`
	Commitment  string    `json:"commitment" doc:"the HMAC-SHA256 of the data, in hex"`
	SenderKey   string    `json:"sender_key" doc:"the log key that signed the batch"`
	Batch       Statement `json:"batch" doc:"the statement of the sender"`
	ReceiverKey string    `json:"receiver_key" doc:"the log key that signed the receipt"`
	Receipt     Statement `json:"receipt" doc:"the statement of the receiver"`
}

// ParseObjectEvidence parses a file. It refuses further members, which a reader could take for proven.
func ParseObjectEvidence(text []byte) (*ObjectEvidence, error) {
	canonical, f := canon.Canonical(text)
	if f != nil {
		return nil, errors.New("the file is incomplete, is not JSON, or has a field twice")
	}
	e := &ObjectEvidence{}
	err := json.Unmarshal(canonical, e)
	if e.Format != ObjectEvidenceFormat {
		return nil, errors.New("the file does not have the format " + ObjectEvidenceFormat)
	}
	if err != nil || !bytes.Equal(canonical, []byte(Encode(e))) {
		return nil, errors.New("the file lacks a field, or has one that its format does not define in this form")
	}
	return e, nil
}

// causes are the reasons for a failure of the steps 1 to 3 of a statement.
var causes = map[uint64]string{
	StepSignature: "its checkpoint is not signed by the key in the file; the key or the proof was changed",
	StepInclusion: "its entry is not in the signed log; the entry or the proof was changed",
	StepDigest:    "its entry does not commit to its body; the body or the opening was changed",
}

func (e *ObjectEvidence) open(s *Statement, key, action string, body Body) error {
	v, f := s.Verify(key)
	if f == nil && v.Link != e.Link {
		return errors.New("link is not the one of the " + strings.TrimPrefix(action, "connector_"))
	}
	if f == nil {
		f = v.Decode(action, e.Link, body)
	}
	if f == nil {
		return nil
	}
	cause := f.Detail
	if at := slices.IndexFunc(f.Members, func(m fault.Member) bool { return m.Name == "step" }); at >= 0 {
		if step, _ := f.Members[at].Value.(uint64); causes[step] != "" {
			cause = causes[step]
		}
	}
	return errors.New("the " + strings.TrimPrefix(action, "connector_") + " is invalid: " + cause)
}

// Verify checks all members against the two keys in the file, and returns the item. The caller must know whose keys they are.
func (e *ObjectEvidence) Verify() (*Item, error) {
	var batch Batch
	var receipt Receipt
	if err := e.open(&e.Batch, e.SenderKey, ActionBatch, &batch); err != nil {
		return nil, err
	}
	if err := e.open(&e.Receipt, e.ReceiverKey, ActionReceipt, &receipt); err != nil {
		return nil, err
	}
	switch {
	case e.SenderKey == e.ReceiverKey:
		return nil, errors.New("one key has signed both the batch and the receipt")
	case receipt.Batch != e.Batch.Hash() || receipt.Epoch != batch.Epoch || receipt.First != batch.First() || receipt.Last != batch.Last():
		return nil, errors.New("the receipt belongs to another batch")
	case e.Number < batch.First() || e.Number > batch.Last():
		return nil, errors.New("number is not an item of the batch")
	}
	item := &batch.Items[e.Number-batch.First()]
	// A receipt can list a number twice. One refusal is enough.
	receipt.Exceptions = slices.DeleteFunc(receipt.Exceptions, func(x Exception) bool { return x.Outcome == Applied })
	switch outcome, code := receipt.Outcome(item); {
	case item.Kind != KindObject || item.ObjectID != e.ObjectID || item.Type != e.Type || item.Version != e.Version:
		return nil, errors.New("number, object_id, type and version do not match the item of the batch")
	case item.Commitment != e.Commitment:
		return nil, errors.New("commitment is not the one in the batch")
	case outcome != Applied:
		return nil, errors.New("the receiver has not stored the content: its receipt has the outcome " + strings.TrimSpace(outcome+" "+code))
	}
	if _, f := (&Content{Salt: e.Salt, Data: e.Data}).Open(item); f != nil {
		return nil, errors.New("data and salt do not match the commitment; one of them was changed")
	}
	return item, nil
}
