//go:build e2e

package acceptance_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/partner"
)

// exactContent changes if it is escaped for HTML or decoded into floating point numbers.
const exactContent = `{"big":12345678901234567890,"price":1.10,"title":"<script>Größe & \"x\"</script>"}`

var byOperator = partner.Control{Reason: "operator"}

// lifecycle pairs, exchanges objects byte for byte, suspends and revokes. The inviter revokes.
func (s *partnerSite) lifecycle(invites bool) func(*testing.T) {
	return func(t *testing.T) {
		ctx, l, order := t.Context(), s.pending(t, invites), partner.NewID()
		first := l.Batch(partner.Object(order, "order", 1, exactContent))
		if _, err := l.Deliver(ctx, first); refusedWith(t, err, 409, "not-active").State != "pending" {
			t.Errorf("before the approvals: %v", err)
		}
		l.activate(t)
		_, err := l.Deliver(ctx, first)
		succeeds(t, err)
		invoice := l.weir.shareData(t, "invoice", json.RawMessage(exactContent))
		if here, there := l.imported(t, order), l.awaitCopy(t, invoice, 1).Content.Data; here != exactContent || there != exactContent {
			t.Errorf("Weir has %s and the partner %s, want %s", here, there, exactContent)
		}
		l.checkReceiptFile(t, invoice)
		l.checkEvidence(t, invoice, l.Status().Remote.LogKey, l.Status().Identity.LogKey)
		l.checkEvidence(t, l.weir.all(t, l.weir.path+"/traffic?object_id="+order)[0]["import_id"].(string), l.Status().Identity.LogKey, l.Status().Remote.LogKey)
		l.apply(t, partnerOrder(order, 2))
		l.weir.must(t, "PUT", "/v1/objects/"+invoice, object{"data": object{"paid": true}})
		if here, there := l.imported(t, order), l.awaitCopy(t, invoice, 2).Content.Data; here != `{"version":2}` || there != `{"paid":true}` {
			t.Errorf("after the updates, Weir has %s and the partner %s", here, there)
		}
		withdrawn, withdrawnOrder := l.weir.share(t, "invoice"), partner.NewID()
		l.awaitCopy(t, withdrawn, 1)
		l.weir.withdraw(t, withdrawn)
		l.awaitCopy(t, withdrawn, 0)
		l.apply(t, partnerOrder(withdrawnOrder, 1))
		l.apply(t, partner.Withdraw(withdrawnOrder), partner.Withdraw(partner.NewID()))
		if ids := l.weir.imports(t); len(ids) != 1 || ids[order] == nil {
			t.Errorf("after the withdrawal: %v", ids)
		}
		l.suspendAndResume(t, order)
		l.revoke(t, invites)
		l.conforms(t)
	}
}

func (l *partnerLink) suspendAndResume(t *testing.T, order string) {
	t.Helper()
	ctx, next := t.Context(), l.Batch(partnerOrder(order, 3))
	succeeds(t, l.Declare(ctx, "suspend", byOperator))
	l.weir.do(t, "suspend")
	succeeds(t, l.Declare(ctx, "resume", byOperator))
	if _, err := l.Deliver(ctx, next); refusedWith(t, err, 409, "not-active").State != "suspended" || len(l.weir.imports(t)) != 0 {
		t.Errorf("while Weir suspends: %v, copies %v", err, l.weir.imports(t))
	}
	if body := l.awaitStatement(t, "connector_suspend"); body != byOperator {
		t.Errorf("suspension: %+v", body)
	}
	l.weir.do(t, "resume")
	l.awaitStatement(t, "connector_resume")
	_, err := l.Deliver(ctx, next)
	succeeds(t, err)
	l.await(t, "the copy", func() bool { return len(l.weir.imports(t)) == 1 })
}

func (l *partnerLink) revoke(t *testing.T, atWeir bool) {
	t.Helper()
	ctx, revoker := t.Context(), l.Status().Identity.LogKey
	if atWeir {
		revoker = l.Status().Remote.LogKey
		l.weir.do(t, "revoke")
	} else {
		succeeds(t, l.Declare(ctx, "revoke", byOperator))
	}
	if state, ids := l.weir.get(t)["state"], l.weir.imports(t); state != "revoked" || len(ids) != 0 {
		t.Errorf("after the revocation: %v with the copies %v", state, ids)
	}
	if purge := l.awaitStatement(t, "connector_purge"); purge.Objects == nil || *purge.Objects != 2 {
		t.Errorf("purge: %s, want the copy and the withdrawn one", encoded(t, purge))
	}
	_, heartbeat := l.Heartbeat(ctx)
	_, data := l.Send(ctx, partnerOrder(partner.NewID(), 1))
	_, compare := l.Compare(ctx)
	for _, err := range []error{heartbeat, data, compare} {
		statement := refusedWith(t, err, 410, "revoked").Statement
		if statement == nil {
			t.Fatal("the answer has no statement")
		}
		if v, err := partner.Verify(revoker, *statement); err != nil || v.Action != "connector_revoke" {
			t.Errorf("statement %+v: %v", v, err)
		}
	}
	succeeds(t, l.Flush(ctx))
	matches(t, l.weir.get(t), object{"purged.local": true, "purged.remote": true})
}

// checkReceiptFile verifies the file with the partner's receipt for the first item, and the batch that it refers to.
func (l *partnerLink) checkReceiptFile(t *testing.T, id string) {
	t.Helper()
	var file answer
	l.await(t, "the receipt", func() bool {
		file = l.weir.ask(t, "GET", l.weir.path+"/receipts/1/1", nil)
		return file.status != 404
	})
	var statement partner.Statement
	var sent partner.DataRequest
	var receipt partner.Receipt
	succeeds(t, json.Unmarshal(file.body, &statement))
	succeeds(t, json.Unmarshal(l.received("data")[0].Request, &sent))
	v, err := partner.Verify(l.Status().Identity.LogKey, statement)
	succeeds(t, err)
	succeeds(t, v.Decode("connector_receipt", l.Status().Link, &receipt))
	if receipt.Batch != partner.Digest(sent.Statement.Entry) || !strings.Contains(sent.Statement.Body, id) {
		t.Errorf("the receipt %+v is not for the batch %s", receipt, sent.Statement.Body)
	}
}

// checkEvidence verifies the evidence for an object without code of Weir.
func (l *partnerLink) checkEvidence(t *testing.T, id, senderKey, receiverKey string) {
	t.Helper()
	file := l.weir.ask(t, "GET", "/v1/objects/"+id+"/evidence", nil).body
	if data, err := partner.VerifyEvidence(file, senderKey, receiverKey); err != nil || data != exactContent {
		t.Errorf("the evidence %s proves %s: %v", file, data, err)
	}
	if _, err := partner.VerifyEvidence(bytes.Replace(file, []byte("1.10"), []byte("1.11"), 1), senderKey, receiverKey); err == nil {
		t.Error("the evidence also proves another content")
	}
	if _, err := partner.VerifyEvidence(append([]byte(`{"data":"{}",`), file[1:]...), senderKey, receiverKey); err == nil {
		t.Error("the evidence can have a second content")
	}
}

// revocationByHeartbeat shows that Weir learns of a revocation from the answer to its own request.
func (s *partnerSite) revocationByHeartbeat(t *testing.T) {
	l, other := s.active(t, weirInvites), s.newPartner(t)
	refuse := func(by *partner.Partner) {
		statement := by.Misbehave().ControlRequest("connector_revoke", l.Status().Link, byOperator).Statements[0]
		l.Misbehave().Set(refusing("heartbeat", &partner.Error{Status: 410, Code: "revoked", Statement: &statement}))
		l.weir.do(t, "retry")
	}
	refuse(other)
	l.await(t, "two heartbeats", func() bool {
		return len(slices.DeleteFunc(l.received("heartbeat"), func(x partner.Exchange) bool { return x.Status != 410 })) >= 2
	})
	if l.weir.get(t)["state"] == "revoked" {
		t.Error("a statement of another log revoked the connector")
	}
	refuse(l.Partner)
	l.weir.reaches(t, object{"state": "revoked"})
}

// confidentiality searches the decrypted traffic for everything that must stay in the cluster.
func (s *partnerSite) confidentiality(t *testing.T) {
	l := s.active(t, weirInvites)
	neighbor := &partnerLink{s.newPartner(t), new(*l.weir)}
	invitation := neighbor.invite(t)
	succeeds(t, pair(t, neighbor.Partner, invitation, func(a *partner.Agreement) { a.Acceptor.Name = "Gamma Neighbor" }))
	neighbor.activate(t)
	var secret struct{ Secret string }
	succeeds(t, json.Unmarshal(invitation, &secret))

	author := l.weir.account
	author.within = l.weir.org
	private := author.must(t, "POST", "/v1/objects", object{"type": "invoice", "data": object{"note": "not in the scope"}})["id"].(string)
	inOrg := author.must(t, "POST", "/v1/objects", object{"type": "invoice", "data": object{"note": "in the scope above"}})["id"].(string)
	l.weir.must(t, "POST", "/v1/scopes/"+l.weir.org+"/projections", object{"object_id": inOrg, "level": "read"})
	otherType, elsewhere := l.weir.shareData(t, "memo", json.RawMessage(`{"note":"not in the terms"}`)), neighbor.weir.shareData(t, "invoice", json.RawMessage(`{"note":"for the neighbor"}`))
	neighbor.awaitCopy(t, elsewhere, 1)
	l.awaitCopy(t, l.weir.shareData(t, "invoice", json.RawMessage(`{"note":"shared"}`)), 1)
	l.apply(t, partnerOrder(partner.NewID(), 1))
	_, err := l.Compare(t.Context())
	succeeds(t, err)
	_, err = l.Heartbeat(t.Context())
	succeeds(t, err)
	l.weir.must(t, "PATCH", l.weir.path+"/terms", object{"receive": []string{}})
	l.weir.do(t, "suspend")
	l.weir.do(t, "revoke")
	l.awaitStatement(t, "connector_purge")

	var traffic []byte
	for _, x := range l.Traffic() {
		traffic = slices.Concat(traffic, x.Request, x.Answer)
	}
	if !bytes.Contains(traffic, []byte("shared")) {
		t.Error("the traffic lacks the shared object")
	}
	for _, text := range []string{
		private, inOrg, otherType, elsewhere, "not in the", "scope above", "for the neighbor",
		l.weir.id[4:], "usr_", l.weir.reader.id[4:], "credential_id", strings.Split(l.weir.token, "_")[1], secret.Secret,
		"Gamma Neighbor", "connector-" + l.weir.org, neighbor.Status().Link, neighbor.weir.connector[4:],
	} {
		if at := bytes.Index(traffic, []byte(text)); at >= 0 {
			t.Errorf("the traffic contains %q: %s", text, traffic[max(0, at-200):min(len(traffic), at+200)])
		}
	}
	if found := planted.in(traffic); len(found) > 0 {
		t.Errorf("the traffic contains %v", found)
	}
}

// terms covers restrictions and proposals of both sides.
func (s *partnerSite) terms(t *testing.T) {
	ctx, l := t.Context(), s.active(t, weirInvites)
	outcome := func(objectType string) string {
		receipt, err := l.Send(ctx, partner.Object(partner.NewID(), objectType, 1, `{}`))
		succeeds(t, err)
		return append(receipt.Exceptions, partner.Exception{Code: "applied"})[0].Code
	}
	agreed := l.Status().Terms
	wider := agreed
	wider.AcceptorSends.Types = append(slices.Clone(agreed.AcceptorSends.Types), partner.Type{Type: "quote", As: "quote"})
	succeeds(t, l.Declare(ctx, "restrict", partner.Control{Terms: &wider}))
	succeeds(t, l.Propose(ctx, wider))
	if got := outcome("quote"); got != "type-not-allowed" {
		t.Errorf("before Weir has approved the wider terms: %s", got)
	}
	next := l.Status().Agreement
	next.Version, next.Terms = 2, wider
	l.approveAtWeir(t, next)
	if got := outcome("quote"); got != "applied" {
		t.Errorf("after both approvals: %s", got)
	}

	l.weir.must(t, "PATCH", l.weir.path+"/terms", object{"receive": []string{"quote"}})
	if got := outcome("order"); got != "type-not-allowed" {
		t.Errorf("after the restriction by Weir: %s", got)
	}
	l.awaitStatement(t, "connector_restrict")
	if s := l.Status(); s.Agreement.Version != 2 || !slices.Equal(s.Terms.AcceptorSends.Types, wider.AcceptorSends.Types[1:]) {
		t.Errorf("the partner has version %d with the terms %+v", s.Agreement.Version, s.Terms)
	}

	invoice := l.weir.share(t, "invoice")
	l.awaitCopy(t, invoice, 1)
	narrower := wider
	narrower.InviterSends = partner.Sends()
	succeeds(t, l.Declare(ctx, "restrict", partner.Control{Terms: &narrower}))
	l.awaitCopy(t, invoice, 0)

	memo := l.weir.share(t, "memo")
	l.weir.must(t, "PATCH", l.weir.path+"/terms", object{"send": []string{"invoice:supplier_invoice", "memo"}})
	l.awaitStatement(t, "connector_propose")
	succeeds(t, l.Approve(ctx))
	l.awaitCopy(t, memo, 1)
	l.awaitCopy(t, invoice, 1) // a new version has no restrictions
	l.conforms(t)
}

// comparison compares in both directions.
func (s *partnerSite) comparison(t *testing.T) {
	l := s.active(t, weirAccepts)
	var want []partner.Held
	for range 5 {
		var items []partner.Item
		for range 210 {
			item := partnerOrder(partner.NewID(), 7)
			items, want = append(items, item), append(want, partner.Held{ObjectID: item.ObjectID, Version: 7, Commitment: item.Commitment})
		}
		l.apply(t, items...)
	}
	l.apply(t, partner.Withdraw(want[0].ObjectID))
	want = slices.SortedFunc(slices.Values(want[1:]), func(a, b partner.Held) int { return strings.Compare(b.ObjectID, a.ObjectID) })
	if held, err := l.Compare(t.Context()); err != nil || !slices.Equal(held, want) {
		t.Errorf("Weir holds %d objects, want %d in descending order: %v", len(held), len(want), err)
	}

	kept, lost := l.weir.share(t, "invoice"), l.weir.share(t, "invoice")
	l.awaitCopy(t, lost, 1)
	before := l.awaitCopy(t, kept, 1)
	l.Misbehave().Drop(lost)
	l.weir.must(t, "POST", l.weir.path+"/retry", object{"compare": true})
	l.awaitCopy(t, lost, 1)
	if got := l.Status().Received; got != (partner.Position{Epoch: before.Epoch, Number: 3}) {
		t.Errorf("the last item is %+v, want only the lost object again", got)
	}
	l.conforms(t)
}

// senderErrors checks the reactions of Weir to the errors of a receiver.
func (s *partnerSite) senderErrors(t *testing.T) {
	l := s.active(t, weirInvites)
	l.awaitCopy(t, l.weir.share(t, "invoice"), 1)
	// shareWith replaces the next receipt with an error, and returns the request that got it and the following one.
	shareWith := func(e *partner.Error) (first, second partner.DataRequest) {
		l.Misbehave().Set(partner.Faults{Answer: func(honest any) any {
			if _, isReceipt := honest.(partner.DataAnswer); isReceipt && e != nil {
				honest, e = e, nil
			}
			return honest
		}})
		n := len(l.received("data"))
		l.weir.share(t, "invoice")
		l.await(t, "a second request", func() bool { return len(l.received("data")) >= n+2 })
		succeeds(t, json.Unmarshal(l.received("data")[n].Request, &first))
		succeeds(t, json.Unmarshal(l.received("data")[n+1].Request, &second))
		return first, second
	}
	for _, e := range []*partner.Error{{Status: 429, Code: "rate-limited", RetryAfter: "1"}, {Status: 409, Code: "growth-mismatch", Seen: 1}} {
		if first, second := shareWith(e); first.Statement.Entry != second.Statement.Entry {
			t.Errorf("after %s, Weir sent %s instead of %s", e.Code, second.Statement.Body, first.Statement.Body)
		}
	}
	for i, e := range []*partner.Error{{Status: 409, Code: "stale-epoch", Epoch: 7}, {Status: 409, Code: "gap", Epoch: 8, Expected: 1}} {
		l.Misbehave().Set(refusing("data", e))
		compared, sent := len(l.received("compare")), len(l.received("data"))
		id := l.weir.share(t, "invoice")
		l.await(t, "the refusal", func() bool { // a request of the previous comparison can arrive before it
			return slices.ContainsFunc(l.received("data")[sent:], func(x partner.Exchange) bool { return x.Status == e.Status })
		})
		l.await(t, "a comparison in a new epoch", func() bool { return len(l.received("compare")) > compared })
		l.Misbehave().Set(partner.Faults{})
		if got := l.awaitCopy(t, id, 1); got.Epoch < int64(8+i) {
			t.Errorf("after %s, the epoch is %d", e.Code, got.Epoch)
		}
	}
	l.conforms(t)
	l.Misbehave().Set(refusing("data", &partner.Error{Status: 422, Code: "statement-invalid", Step: 6}))
	id := l.weir.share(t, "invoice")
	l.weir.reaches(t, object{"problem.code": "statement-invalid"})
	l.Misbehave().Set(partner.Faults{})
	l.weir.do(t, "retry")
	l.awaitCopy(t, id, 1)
}

// withdrawal withdraws an object while only heartbeats get through.
func (s *partnerSite) withdrawal(t *testing.T) {
	l := s.active(t, weirAccepts)
	l.Misbehave().Set(pausing("data"))
	id := l.weir.share(t, "invoice")
	l.await(t, "the batch", func() bool { return len(l.received("data")) > 0 })
	l.weir.withdraw(t, id)
	l.await(t, "a shorter lease", func() bool {
		a, err := l.Heartbeat(t.Context())
		succeeds(t, err)
		return a.LeaseSeconds < longLease
	})
	l.Misbehave().Set(partner.Faults{})
	l.weir.do(t, "retry")
	l.awaitPartner(t, "the withdrawal", func(s partner.Status) bool { return s.Received.Number == 2 })
	if !slices.ContainsFunc(l.received("data"), func(x partner.Exchange) bool {
		return x.Status == 200 && bytes.Contains(x.Request, []byte(`"contents":[{"number":1,"absent":true}]`))
	}) {
		t.Error("the repeated batch still had the content")
	}
	l.await(t, "a full lease", func() bool {
		a, err := l.Heartbeat(t.Context())
		succeeds(t, err)
		return a.LeaseSeconds == longLease
	})
}

// keys rotates the TLS key of the partner.
func (s *partnerSite) keys(t *testing.T) {
	l := s.active(t, weirAccepts)
	old := l.Misbehave().Client()
	defer old.Close()
	heartbeat := encoded(t, partner.HeartbeatRequest{Header: l.Status().Header})
	_, err := old.Post(t.Context(), "heartbeat", heartbeat)
	succeeds(t, err)
	succeeds(t, l.RotateKey(t.Context()))
	l.apply(t, partnerOrder(partner.NewID(), 1))
	l.awaitCopy(t, l.weir.share(t, "invoice"), 1)
	_, err = old.Post(t.Context(), "heartbeat", heartbeat) // on the connection that is still open
	_ = refusedWith(t, err, 404, "unknown-link")
}

// lease shows that copies are hidden while the partner is silent.
func (s *partnerSite) lease(t *testing.T) {
	l, id := s.active(t, weirAccepts), partner.NewID()
	l.apply(t, partnerOrder(id, 1))
	if a, err := l.Heartbeat(t.Context()); err != nil || a.LeaseSeconds != longLease || a.Received.Number != 1 || !l.Status().Readable {
		t.Errorf("heartbeat %+v, error %v", a, err)
	}
	path := l.weir.receives(t, id)
	l.endLease(t)
	l.weir.reader.everywhere(t, path, 404)
	l.grant(t, 1<<40)
	l.await(t, "a new lease", func() bool { return l.secondsLeft(t) > 2 })
	l.weir.reader.everywhere(t, path, 200)
	if l.secondsLeft(t) > longLease {
		t.Error("the lease is longer than the terms allow")
	}
}

// cosignatures shows that each side witnesses the log of the other.
func (s *partnerSite) cosignatures(t *testing.T) {
	l := s.active(t, weirInvites)
	l.Misbehave().Grow(5)
	size := l.Status().LogSize
	l.await(t, "a cosignature of Weir", func() bool {
		l.weir.do(t, "retry")
		return l.Status().Cosigned >= size
	})
	witness, _, _ := strings.Cut(l.Status().Identity.WitnessKey, "+")
	l.await(t, "a stored cosignature of the partner", func() bool {
		s.root().ask(t, "GET", "/v1/audit/checkpoint?fresh=true", nil).is(t, 200, "") // Weir keeps cosignatures of stored checkpoints
		for range 2 {
			_, err := l.Heartbeat(t.Context())
			succeeds(t, err)
		}
		return bytes.Contains(s.root().ask(t, "GET", "/v1/audit/checkpoints?limit=200", nil).body, []byte(witness))
	})
	l.conforms(t)
}

// succession restores the partner from a backup.
func (s *partnerSite) succession(t *testing.T) {
	ctx, l, kept, lost := t.Context(), s.active(t, weirAccepts), partner.NewID(), partner.NewID()
	l.apply(t, partnerOrder(kept, 1))
	backup, size := l.Backup(), l.Status().LogSize
	l.apply(t, partnerOrder(kept, 5), partnerOrder(lost, 1))
	invoice := l.weir.share(t, "invoice")
	epoch := l.awaitCopy(t, invoice, 1).Epoch

	l.Restore(backup)
	succeeds(t, l.Flush(ctx))
	var confirmed struct {
		Lost struct {
			FirstEntry int64 `json:"first_entry"`
			Sent       struct{ After, Upto partner.Position }
		}
	}
	for _, x := range l.Traffic() {
		if bytes.Contains(x.Request, []byte("weir-succession/1")) && !x.Incoming && x.Status == 200 {
			succeeds(t, json.Unmarshal(x.Answer, &confirmed))
			succeeds(t, l.post(t, "control", json.RawMessage(x.Request))) // a repetition
		}
	}
	if loss := confirmed.Lost; loss.FirstEntry != size+1 || loss.Sent.After.Number != 1 || loss.Sent.Upto.Number != 3 {
		t.Errorf("lost: %+v, want the entries from %d and the items 2 and 3", loss, size+1)
	}
	matches(t, l.weir.get(t), object{"state": "suspended", "suspended_by.reason": "restored", "partner.log_key": l.Status().Identity.LogKey})
	succeeds(t, l.Declare(ctx, "resume", byOperator))
	if receipt := l.apply(t, partnerOrder(kept, 2), partner.Withdraw(lost)); receipt.Epoch != 2 {
		t.Errorf("receipt: %+v", receipt)
	}
	if got := l.imported(t, kept); got != `{"version":2}` {
		t.Errorf("a later epoch must replace any version, got %s", got)
	}
	if got := l.awaitCopy(t, invoice, 1); got.Epoch <= epoch {
		t.Errorf("Weir continued in the epoch %d", got.Epoch)
	}

	l.Restore(backup) // the first key names a second successor
	_ = refusedWith(t, l.Flush(ctx), 409, "superseded")
}
