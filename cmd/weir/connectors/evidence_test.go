package connectors

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector/wire"
)

// statedBy returns the only statement of a log with a key.
func statedBy(tb testing.TB, seed byte, action string, body any) wire.Statement {
	tb.Helper()
	s := stated(tb, action, body)
	note, err := testKey(tb, seed).Sign(&chain.Checkpoint{Origin: testOrigin, Size: 1, Root: chain.Leaf([]byte(s.Entry))})
	if err != nil {
		tb.Fatal(err)
	}
	s.Proof = chain.FormatProof(0, nil, note)
	return s
}

func testEvidence(tb testing.TB) (wire.ObjectEvidence, wire.Receipt) {
	tb.Helper()
	const data = `{"total":1.10,"note":"Größe\n"}`
	sum := canon.Commit([32]byte{}, []byte(data))
	e := wire.ObjectEvidence{
		Format: wire.ObjectEvidenceFormat, Link: "7d1f", Number: 7, ObjectID: fmt.Sprintf("obj_%032x", 1), Type: "invoice", Version: 4, Data: data,
		Salt: strings.Repeat("0", 64), Commitment: hex.EncodeToString(sum[:]), SenderKey: testKey(tb, 1).VerifierKey(), ReceiverKey: testKey(tb, 2).VerifierKey(),
	}
	e.Batch = statedBy(tb, 1, wire.ActionBatch, wire.Batch{Epoch: 1, Items: []wire.Item{
		{Kind: wire.KindObject, Number: 7, ObjectID: e.ObjectID, Type: e.Type, Version: e.Version, Commitment: e.Commitment},
		{Kind: wire.KindWithdraw, Number: 8, ObjectID: e.ObjectID},
	}})
	receipt := wire.Receipt{Batch: e.Batch.Hash(), Epoch: 1, First: 7, Last: 8}
	e.Receipt = statedBy(tb, 2, wire.ActionReceipt, receipt)
	return e, receipt
}

func verifyEvidence(file string, flags ...string) (string, error) {
	var out strings.Builder
	c := newVerifyEvidence(&remote.Target{Output: output.Table})
	c.SetIn(strings.NewReader(file))
	c.SetOut(&out)
	c.SetArgs(append(flags, "-"))
	c.SilenceErrors, c.SilenceUsage = true, true
	err := c.Execute()
	return out.String(), err
}

func TestVerifyEvidence(t *testing.T) {
	t.Parallel()
	good, receipt := testEvidence(t)
	file := wire.Encode(good)
	var indented bytes.Buffer
	if err := json.Indent(&indented, []byte(file), "", "\t"); err != nil {
		t.Fatal(err)
	}
	for _, saved := range []string{file, "\uFEFF" + strings.ReplaceAll(indented.String(), "\n", "\r\n") + "\r\n", strings.ReplaceAll(file, "ö", `\u00f6`)} {
		if out, err := verifyEvidence(saved); err != nil || !strings.Contains(out, good.Data) || !strings.Contains(out, "only if you trust") || !strings.Contains(out, wire.Words(good.ReceiverKey)) {
			t.Errorf("got %s%v", out, err)
		}
	}
	for link, want := range map[string]string{"": "only if the link", good.Link: "valid: this content", "8e2f": "another connector"} {
		if out, err := verifyEvidence(file, "--sender-key", good.SenderKey, "--receiver-key", good.ReceiverKey, "--link", link); !strings.Contains(fmt.Sprint(out, err), want) {
			t.Errorf("with both keys and the link %q: %s%v", link, out, err)
		}
	}
	if _, err := verifyEvidence(file, "--receiver-key", good.SenderKey); !strings.Contains(fmt.Sprint(err), "not signed by --receiver-key") {
		t.Errorf("with another key: %v", err)
	}
	type evidence = wire.ObjectEvidence
	changed := func(change func(e *evidence)) string {
		e := good
		change(&e)
		return wire.Encode(e)
	}
	otherReceipt := func(seed byte, change func(r *wire.Receipt)) string {
		r := receipt
		change(&r)
		return changed(func(e *evidence) {
			e.Receipt, e.ReceiverKey = statedBy(t, seed, wire.ActionReceipt, r), testKey(t, seed).VerifierKey()
		})
	}
	for _, c := range [][2]string{
		{file[:len(file)/2], "incomplete"},
		{`[]`, "does not have the format"},
		{`{"data":"{}",` + file[1:], "field twice"},
		{`{"Data":"{}",` + file[1:], "does not define"},
		{strings.Replace(file, `"version":4`, `"version":"4"`, 1), "does not define"},
		{changed(func(e *evidence) { e.Data = strings.Replace(e.Data, "1.10", "1.1", 1) }), "data and salt"},
		{changed(func(e *evidence) { e.Salt = strings.Repeat("1", 64) }), "data and salt"},
		{changed(func(e *evidence) { e.Commitment = wire.Digest("") }), "commitment is not"},
		{changed(func(e *evidence) { e.Link = "8e2f" }), "link is not"},
		{changed(func(e *evidence) { e.Number = 9 }), "not an item"},
		{changed(func(e *evidence) { e.Number = 8 }), "do not match the item"},
		{changed(func(e *evidence) { e.ObjectID += "0" }), "do not match the item"},
		{changed(func(e *evidence) { e.Type = "order" }), "do not match the item"},
		{changed(func(e *evidence) { e.Version++ }), "do not match the item"},
		{changed(func(e *evidence) { e.SenderKey = e.ReceiverKey }), "batch is invalid: its checkpoint"},
		{changed(func(e *evidence) { e.Batch.Entry += " " }), "batch is invalid: its entry is not in"},
		{changed(func(e *evidence) { e.Batch.Body += " " }), "batch is invalid: its entry does not commit"},
		{changed(func(e *evidence) { e.Receipt.Proof = e.Batch.Proof }), "receipt is invalid: its checkpoint"},
		{changed(func(e *evidence) { e.Receipt.Opening = "02" }), "receipt is invalid: its entry does not commit"},
		{otherReceipt(1, func(*wire.Receipt) {}), "one key"},
		{otherReceipt(2, func(r *wire.Receipt) { r.Batch = wire.Digest("") }), "another batch"},
		{otherReceipt(2, func(r *wire.Receipt) {
			r.Exceptions = []wire.Exception{{Number: 7, Outcome: wire.Unchanged, Code: wire.CodeAbsent}}
		}), "unchanged absent"},
		{otherReceipt(2, func(r *wire.Receipt) {
			r.Exceptions = []wire.Exception{{Number: 7, Outcome: wire.Applied}, {Number: 7, Outcome: wire.Unchanged, Code: wire.CodeAbsent}}
		}), "unchanged absent"},
	} {
		if out, err := verifyEvidence(c[0]); out != "" || !strings.Contains(fmt.Sprint(err), c[1]) {
			t.Errorf("got %s%v, want an error with %q", out, err, c[1])
		}
	}
}

func FuzzVerifyEvidence(f *testing.F) {
	good, _ := testEvidence(f)
	f.Add(wire.Encode(good))
	f.Fuzz(func(t *testing.T, file string) {
		if out, err := verifyEvidence(file, "--sender-key", good.SenderKey, "--receiver-key", good.ReceiverKey); err == nil && !strings.Contains(out, good.Data) {
			t.Errorf("another content is valid: %s", out)
		}
	})
}
