package partner

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
)

// VerifyEvidence checks the evidence for an object with the trusted keys of both sides, and returns the content.
func VerifyEvidence(file []byte, senderKey, receiverKey string) (data string, _ error) {
	var e struct {
		Format, Link, Data, Salt, Commitment, Type string
		ObjectID                                   string `json:"object_id"`
		SenderKey                                  string `json:"sender_key"`
		ReceiverKey                                string `json:"receiver_key"`
		Number, Version                            int64
		Batch, Receipt                             Statement
	}
	if json.Unmarshal(file, &e) != nil || countMembers(file) != 13 || e.Format != "weir-object-evidence/1" {
		return "", errors.New("the file has another format")
	}
	if e.SenderKey != senderKey || e.ReceiverKey != receiverKey || senderKey == receiverKey {
		return "", errors.New("the file has other keys")
	}
	open := func(key string, s Statement, action string, body any) error {
		v, err := Verify(key, s)
		if err != nil {
			return err
		}
		return v.Decode(action, e.Link, body)
	}
	var batch Batch
	var receipt Receipt
	if err := errors.Join(open(senderKey, e.Batch, "connector_batch", &batch), open(receiverKey, e.Receipt, "connector_receipt", &receipt)); err != nil {
		return "", err
	}
	at := slices.IndexFunc(batch.Items, func(i Item) bool { return i.Number == e.Number })
	if at < 0 || receipt.Batch != Digest(e.Batch.Entry) || receipt.Epoch != batch.Epoch ||
		receipt.First != batch.Items[0].Number || receipt.Last != batch.Items[len(batch.Items)-1].Number {
		return "", errors.New("the receipt is not for a batch with this number")
	}
	switch i := batch.Items[at]; {
	case i.Kind != "object" || i.ObjectID != e.ObjectID || i.Type != e.Type || i.Version != e.Version || i.Commitment != e.Commitment:
		return "", errors.New("the batch has another item")
	case slices.ContainsFunc(receipt.Exceptions, func(x Exception) bool { return x.Number == e.Number && x.Outcome != "applied" }):
		return "", errors.New("the item was not applied")
	case len(e.Salt) != 64 || !opens(e.Commitment, e.Salt, e.Data):
		return "", errors.New("the content does not match the commitment")
	}
	return e.Data, nil
}

// countMembers counts the members of a JSON object, including repeated ones.
func countMembers(object []byte) (n int) {
	d := json.NewDecoder(bytes.NewReader(object))
	if _, err := d.Token(); err != nil {
		return 0
	}
	for ; d.More(); n++ {
		if _, err := d.Token(); err != nil || d.Decode(new(json.RawMessage)) != nil {
			return 0
		}
	}
	return n
}
