package connectors

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
)

const testOrigin = "weir/b/1"

func testKey(tb testing.TB, seed byte) *chain.Key {
	tb.Helper()
	key, err := chain.NewKey(testOrigin, [32]byte{seed})
	if err != nil {
		tb.Fatal(err)
	}
	return key
}

func sign(tb testing.TB, size uint64, root [32]byte) string {
	tb.Helper()
	note, err := testKey(tb, 1).Sign(&chain.Checkpoint{Origin: testOrigin, Size: size, Root: root})
	if err != nil {
		tb.Fatal(err)
	}
	return string(note)
}

// stated returns the only statement of a log.
func stated(tb testing.TB, action string, body any) wire.Statement {
	tb.Helper()
	text := wire.Encode(body)
	entry := fmt.Sprintf(`{"action":%q,"after_digest":%q,"metadata.link":"7d1f","sequence":1}`, action, chain.Digest([]byte{1}, "after", []byte(text)))
	return wire.Statement{Entry: entry, Proof: chain.FormatProof(0, nil, []byte(sign(tb, 1, chain.Leaf([]byte(entry))))), Body: text, Opening: "01"}
}

func TestVerifyStatement(t *testing.T) {
	type object = map[string]any
	receipt := stated(t, wire.ActionReceipt, wire.Receipt{Epoch: 3, First: 8, Last: 9, Exceptions: []wire.Exception{{Number: 9, Outcome: wire.Rejected, Code: "loop"}}})
	file := wire.Encode(receipt)
	batch := func(commitment string, redacted bool) wire.Statement {
		return stated(t, wire.ActionBatch, wire.Batch{Epoch: 1, Items: []wire.Item{{
			Kind: wire.KindObject, Number: 1, ObjectID: "obj_" + strings.Repeat("0", 32), Type: "a", Version: 4, Commitment: wire.Digest(commitment), Redacted: redacted,
		}}})
	}
	evidence := func(e connector.Evidence) string { return wire.Encode(object{"items": []any{e}}) }
	update := stated(t, "update", object{})
	entry := wire.Encode(object{"kind": "entry", "entry": update.Entry, "proof": update.Proof})
	one, other := sign(t, 5, [32]byte{1}), sign(t, 5, [32]byte{2})

	for _, row := range []struct {
		name, file string
		valid      bool
		want       string
	}{
		{"receipt", file, true, "received items 8-9 of epoch 3, in the batch ; item 9: rejected loop"},
		{"purge", wire.Encode(stated(t, wire.ActionBatch, wire.Batch{Epoch: 3, Items: []wire.Item{
			{Kind: wire.KindWithdraw, Number: 8, ObjectID: "obj_" + strings.Repeat("1", 32)},
			{Kind: wire.KindWithdraw, Number: 9, ObjectID: "obj_" + strings.Repeat("2", 32), Purge: true},
		}})), true, "sent items 8-9 of epoch 3; item 9: purge of obj_2222"},
		{"codes of extensions", wire.Encode(stated(t, wire.ActionReceipt, wire.Receipt{
			Epoch: 3, First: 8, Last: 9, Exceptions: []wire.Exception{
				{Number: 8, Outcome: wire.Withdrawn, Code: wire.CodePurged},
				{Number: 9, Outcome: wire.Rejected, Code: wire.CodeContractViolation, Pointer: "/data/n"},
			},
		})), true, "item 8: withdrawn purged; item 9: rejected contract-violation /data/n"},
		{"saved on Windows", "\uFEFF" + strings.ReplaceAll(file, `","`, "\",\r\n  \""), true, "received items"},
		{"page", wire.Encode(object{"items": []any{object{"statement": stated(t, wire.ActionPurge, wire.Purge{Objects: 2})}}}), true, "destroyed 2 copies"},
		{"terminal codes", wire.Encode(stated(t, wire.ActionRevoke, wire.Transition{Reason: "\x1b[2J"})), true, "revoked the connector (reason: \uFFFD[2J)"},
		{"changed checkpoint", strings.Replace(file, `/1\n1\n`, `/1\n2\n`, 1), false, "step 1"},
		{"changed entry", strings.Replace(file, "7d1f", "7d1e", 1), false, "step 2"},
		{"changed body", strings.Replace(file, "loop", "pool", 1), false, "step 3"},
		{"wrong form", wire.Encode(stated(t, wire.ActionBatch, object{})), false, "step 4"},
		{"another entry", wire.Encode(update), false, "step 4"},
		{"entry alone", entry, true, `log records the action "update"`},
		{"changed entry alone", strings.Replace(entry, "update", "delete", 1), false, "step 2"},
		{"receipt without its body", wire.Encode(object{"entry": receipt.Entry, "proof": receipt.Proof}), false, "step 3"},
		{"cut", file[:99], false, "is incomplete"},
		{"empty page", `{"items":[]}`, false, "contains no statement"},
		{"UTF-16", "\xFF\xFE{\x00", false, "UTF-16"},
		{"fork", evidence(connector.Evidence{Kind: connector.Fork, Notes: []string{one, other}}), true, "two different logs of 5 entries"},
		{"no fork", evidence(connector.Evidence{Kind: connector.Fork, Notes: []string{one, one}}), false, "does not prove"},
		{"growth", evidence(connector.Evidence{Kind: connector.NoGrowth, Notes: []string{one, sign(t, 7, [32]byte{3})}}), true, "only that the signer"},
		{"commitments", evidence(connector.Evidence{Kind: connector.TwoCommitments, Statements: []wire.Statement{batch("a", false), batch("b", false)}}), true, "version 4"},
		{"redacted", evidence(connector.Evidence{Kind: connector.TwoCommitments, Statements: []wire.Statement{batch("a", false), batch("b", true)}}), false, "does not prove"},
	} {
		t.Run(row.name, func(t *testing.T) {
			verify := func(seed byte) (string, error) {
				var out strings.Builder
				c := &cobra.Command{}
				c.SetIn(strings.NewReader(row.file))
				c.SetOut(&out)
				err := VerifyStatement(c, output.Table, "-", testKey(t, seed).VerifierKey())
				return out.String(), err
			}
			if out, err := verify(1); (err == nil) != row.valid || !strings.Contains(fmt.Sprint(out, err), row.want) {
				t.Errorf("got %s%v, want %q", out, err, row.want)
			}
			if out, err := verify(2); err == nil || out != "" {
				t.Errorf("another key is accepted: %s", out)
			}
		})
	}
}

func FuzzDocument(f *testing.F) {
	f.Add(wire.Encode(stated(f, wire.ActionPurge, wire.Purge{})))
	f.Add(wire.Encode(connector.Evidence{Kind: connector.NoGrowth, Notes: []string{sign(f, 1, [32]byte{}), sign(f, 2, [32]byte{})}}))
	signer, stranger := testKey(f, 1).VerifierKey(), testKey(f, 2).VerifierKey()
	f.Fuzz(func(t *testing.T, text string) {
		var d document
		if json.Unmarshal([]byte(text), &d) != nil {
			return
		}
		for _, key := range []string{signer, stranger} {
			if proofs, err := d.verify(key); err == nil && len(proofs) > 0 && key == stranger {
				t.Errorf("a key that has signed nothing proves %v", proofs)
			}
		}
	})
}

func TestPartnerCannotControlTheTerminal(t *testing.T) {
	const hostile = "a\x1b[2J\u202E\nb"
	c := connector.Connector{Name: hostile, Partner: &connector.ShownPartner{Partner: connector.Partner{Name: hostile, Endpoints: []string{hostile}}}}
	c.LastError, c.Problem = hostile, &connector.Problem{Code: hostile, Detail: hostile}
	c.Agreement = &connector.ShownAgreement{ShownTerms: connector.ShownTerms{Receive: []string{hostile}}}
	text := describe(&c) + describeDiagnosis(&connector.Diagnosis{Findings: []connector.Finding{{Cause: hostile}}})
	if strings.ContainsAny(text, "\x1b\u202E") || strings.Count(text, "[2J\uFFFD b") != 8 {
		t.Errorf("%q", text)
	}
}
