package connectors

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
)

func TestOuterMembersMustBeTheSignedOnes(t *testing.T) {
	key := testKey(t, 1).VerifierKey()
	verify := func(file string) (string, error) {
		var out strings.Builder
		c := &cobra.Command{}
		c.SetIn(strings.NewReader(file))
		c.SetOut(&out)
		err := VerifyStatement(c, output.Table, "-", key)
		return out.String(), err
	}
	reply := func(v any) string {
		text, err := op.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}

	row := erasure.Row{
		ID: "ers_01890a5d0c1e7000a000000000000001", SubjectID: "sam", Status: erasure.Confirmed, Reason: "ticket 17", RequestedBy: "root",
		CreatedAt: sample.Time, StartsAt: sample.Time, ErasedAt: sample.Time, ConfirmedAt: sample.Time, Counts: erasure.Counts{Objects: 7},
	}
	remains := []string{"exports_and_archives", "older_backups"}
	certificate := stated(t, erasure.ActionCertify, erasure.Certificate{
		ID: row.ID, SubjectID: row.SubjectID, RequestedAt: row.CreatedAt, ErasedAt: row.ErasedAt, ConfirmedAt: row.ConfirmedAt, Counts: row.Counts, Remains: remains,
	})
	own := wire.Identity{Endpoints: []string{"b.example:8443"}, LogKey: key, Protocols: []uint64{wire.Protocol}, TLSKeys: []string{wire.Digest("")}}
	announced, purge := stated(t, wire.ActionIdentity, own), stated(t, wire.ActionPurge, wire.Purge{Objects: 2})
	fork := connector.Evidence{Format: connector.EvidenceFormat, Kind: connector.Fork, LogKey: key, Notes: []string{sign(t, 5, [32]byte{1}), sign(t, 5, [32]byte{2})}}

	for name, c := range map[string]struct {
		file string
		// changes has pairs of a text in the file and its replacement.
		changes []string
	}{
		"erasure": {reply(erasure.Erasure{Row: row, WaitingFor: []string{}, Remains: remains, Certificate: &certificate}), []string{
			`"subject_id":"sam"`, `"subject_id":"kim"`, `"objects":7`, `"objects":8`, `"objects":7`, `"objects":7,"files":1`, `,"older_backups"`, ``,
			`"id":"ers_0`, `"id":"ers_1`, `"confirmed"`, `"running"`, `"confirmed_at":"2026`, `"confirmed_at":"2025`, `"created_at":"2026`, `"created_at":"2025`,
			`"subject_id":"sam"`, `"Subject_ID":"kim"`, `"subject_id":"sam"`, `"subject_id":"kim","subject_id":"sam"`, `"certificate":{`, `"Certificate":{`,
			`"certificate":{`, `"certificate":{"subject_id":"kim",`, `"status"`, `"held_audit_entries":3,"status"`,
		}},
		"identity": {reply(connector.Identity{Identity: own, Words: wire.Words(key), Statement: &announced}), []string{
			`"b.example:8443"`, `"c.example:8443"`, `"words":"`, `"words":"a `, `"words"`, `"witness_key":"k","words"`,
		}},
		"page": {reply(op.NewPage([]connector.PartnerStatement{{Sequence: 3, Action: wire.ActionPurge, Statement: purge}}, "")), []string{
			`"action":"connector_purge"`, `"action":"connector_approve"`, `"sequence":3`, `"objects":9`, `"items":[`, `"items":[],"Items":[`,
		}},
		"statement": {reply(purge), []string{`"body":`, `"body":"{}","Body":`, `"body":`, `"body":"{}","body":`}},
		"entry":     {reply(map[string]string{"kind": kindEntry, "entry": purge.Entry, "proof": purge.Proof}), []string{`"kind"`, `"body":"{}","kind"`}},
		"evidence":  {reply(fork), []string{`"log_key":"weir/b`, `"log_key":"weir/c`, `"kind"`, `"statements":[{"body":"{}"}],"kind"`}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, file := range []string{c.file, "\uFEFF" + strings.Replace(c.file, "{", "{\r\n  ", 1)} {
				if _, err := verify(file); err != nil {
					t.Errorf("%s: %v", file, err)
				}
			}
			changes := append([]string{`{`, `{"note":"approved",`}, c.changes...)
			for i := 0; i < len(changes); i += 2 {
				out, err := verify(strings.Replace(c.file, changes[i], changes[i+1], 1))
				if !strings.Contains(fmt.Sprint(err), "the file is invalid") {
					t.Errorf("with %s for %s: %s%v", changes[i+1], changes[i], out, err)
				}
			}
		})
	}

	later := erasure.Erasure{Row: row, WaitingFor: []string{}, Remains: []string{remains[0], "partner_copies", remains[1]}, Certificate: &certificate}
	if out, err := verify(reply(later)); err != nil || !strings.Contains(out, "reason, requested_by, starts_at") {
		t.Errorf("a certificate that was fetched after the first connector: %s%v", out, err)
	}
}
