//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/weir-store/weir/tests/partner"
)

// refusedPairings alters the agreement and the secret of an invitation.
func (s *partnerSite) refusedPairings(t *testing.T) {
	ctx, l := t.Context(), s.unpaired(t)
	file := l.invite(t)
	for _, alter := range []func(*partner.Agreement){
		func(a *partner.Agreement) { a.Terms.InviterSends = partner.Sends("salary") },
		func(a *partner.Agreement) { a.Terms.AcceptorSends = partner.Sends("order") },
		func(a *partner.Agreement) { a.Terms.AcceptorSends = partner.Sends("secret") },
		func(a *partner.Agreement) { a.Terms.AcceptorSends.ObjectsPerMinute++ },
		func(a *partner.Agreement) { a.Terms.LeaseSeconds++ },
		func(a *partner.Agreement) { a.Inviter.Name = "Other" },
		func(a *partner.Agreement) { a.Acceptor.LogKey = a.Inviter.LogKey },
	} {
		_ = refusedWith(t, pair(t, l.Partner, file, alter), 409, "terms-refused")
	}
	var guessed object
	succeeds(t, json.Unmarshal(file, &guessed))
	guessed["secret"] = strings.Repeat("A", 43)
	delete(guessed, "check")
	guessed["check"] = partner.Digest(partner.Canonical(guessed))
	_ = refusedWith(t, pair(t, l.Partner, encoded(t, guessed), nil), 409, "proof-invalid")
	matches(t, l.weir.get(t), object{"state": "invited"})

	succeeds(t, pair(t, l.Partner, file, func(a *partner.Agreement) { a.Terms.InviterSends = partner.Sends() }))
	_ = refusedWith(t, pair(t, s.newPartner(t), file, nil), 409, "invitation-used")
	altered := l.Status().Agreement
	l.approveAtWeir(t, altered)
	altered.Terms.LeaseSeconds++
	succeeds(t, l.Declare(ctx, "approve", partner.Control{Agreement: partner.Digest(partner.Canonical(altered))}))
	matches(t, l.weir.get(t), object{"state": "pending"})
	succeeds(t, l.Declare(ctx, "reject", byOperator))
	if a, err := l.Heartbeat(ctx); err != nil || a.State != "rejected" || l.weir.get(t)["state"] != "rejected" {
		t.Errorf("after the rejection: %+v, %v", a, err)
	}
}

// invalidStatements breaks each step of the verification.
func (s *partnerSite) invalidStatements(t *testing.T) {
	l, other := s.active(t, weirAccepts), s.newPartner(t)
	m, link := l.Misbehave(), l.Status().Link
	m.Set(pausing("heartbeat")) // the stored size stays
	old := m.DataRequest(m.BatchAt(partner.Position{Epoch: 1, Number: 2}, partnerOrder(partner.NewID(), 1)))
	l.apply(t, partnerOrder(partner.NewID(), 1))
	stored := l.Status().LogSize
	m.Grow(3)
	batch := l.Batch(partnerOrder(partner.NewID(), 1))
	foreign := other.Misbehave().ControlRequest("connector_batch", link, batch).Statements[0]
	otherLink, otherAction := m.ControlRequest("connector_batch", random(), batch), m.ControlRequest("connector_receipt", link, batch)
	for name, row := range map[string]struct {
		step  int
		alter func(*partner.DataRequest)
	}{
		"foreign signature": {1, func(r *partner.DataRequest) { r.Statement = foreign }},
		"altered entry":     {2, func(r *partner.DataRequest) { r.Statement.Entry += " " }},
		"altered body":      {3, func(r *partner.DataRequest) { r.Statement.Body += " " }},
		"other link":        {4, func(r *partner.DataRequest) { r.Statement, r.Growth = otherLink.Statements[0], otherLink.Growth }},
		"other action":      {4, func(r *partner.DataRequest) { r.Statement, r.Growth = otherAction.Statements[0], otherAction.Growth }},
		"altered growth":    {5, func(r *partner.DataRequest) { r.Growth.Hashes[0][0]++ }},
		"no growth":         {5, func(r *partner.DataRequest) { r.Growth.Hashes = nil }},
		"old size":          {5, func(r *partner.DataRequest) { *r = old; r.Growth.From = stored }},
		"altered content":   {6, func(r *partner.DataRequest) { r.Contents[0].Data = `{}` }},
		"altered salt":      {6, func(r *partner.DataRequest) { r.Contents[0].Salt = random() + random() }},
		"no content":        {6, func(r *partner.DataRequest) { r.Contents = nil }},
	} {
		t.Run(name, func(t *testing.T) {
			request := m.DataRequest(batch)
			row.alter(&request)
			if e := refusedWith(t, l.post(t, "data", request), 422, "statement-invalid"); e.Step != row.step {
				t.Errorf("%v at step %d, want %d", e, e.Step, row.step)
			}
		})
	}
	request := m.DataRequest(batch)
	request.Growth = partner.Growth{}
	if e := refusedWith(t, l.post(t, "data", request), 409, "growth-mismatch"); e.Seen != stored {
		t.Errorf("seen is %d, want %d", e.Seen, stored)
	}
	request.Protocol = 2
	_ = refusedWith(t, l.post(t, "data", request), 400, "unsupported-protocol")
	_ = refusedWith(t, l.post(t, "data", []int{}), 400, "malformed-request")

	altered := l.Status().Agreement
	altered.Version, altered.Terms.InviterSends = 2, partner.Sends("secret")
	for _, request := range []partner.ControlRequest{
		m.ControlRequest("connector_revoke", random(), byOperator),
		m.ControlRequest("connector_identity", "", other.Status().Identity),
		m.ControlRequest("connector_propose", link, partner.Control{Agreement: partner.Canonical(altered)}),
	} {
		if e := refusedWith(t, l.post(t, "control", request), 422, "statement-invalid"); e.Step != 4 {
			t.Errorf("%s: %v at step %d", request.Statements[0].Entry, e, e.Step)
		}
	}
	succeeds(t, l.post(t, "control", m.ControlRequest("connector_of_a_later_version", link, object{"a": 1})))
	if receipt, err := l.Deliver(t.Context(), batch); err != nil || receipt.First != 2 || len(receipt.Exceptions) > 0 {
		t.Errorf("the unaltered batch: %+v, %v", receipt, err)
	}
}

// numbers sends batches out of order.
func (s *partnerSite) numbers(t *testing.T) {
	ctx, l, id := t.Context(), s.active(t, weirInvites), partner.NewID()
	sendAt := func(epoch, number int64, items ...partner.Item) (partner.Receipt, error) {
		return l.Deliver(ctx, l.Misbehave().BatchAt(partner.Position{Epoch: epoch, Number: number}, items...))
	}
	first := l.Batch(partnerOrder(id, 1), partnerOrder(partner.NewID(), 1))
	stored, err := l.Deliver(ctx, first)
	succeeds(t, err)
	l.apply(t, partnerOrder(id, 2))
	if again, err := l.Deliver(ctx, first); err != nil || again.Batch != stored.Batch {
		t.Errorf("a repeated batch: %+v, %v", again, err)
	}
	if got, err := sendAt(1, 2, partnerOrder(id, 9)); !errors.Is(err, partner.ErrLostHistory) || got.Batch != stored.Batch {
		t.Errorf("another batch with an old number: %+v, %v", got, err)
	}
	for at, want := range map[partner.Position]partner.Position{{Epoch: 1, Number: 5}: {Epoch: 1, Number: 4}, {Epoch: 3, Number: 2}: {Epoch: 3, Number: 1}} {
		_, err := sendAt(at.Epoch, at.Number, partnerOrder(id, 9))
		if e := refusedWith(t, err, 409, "gap"); e.Epoch != want.Epoch || e.Expected != want.Number {
			t.Errorf("at %+v: epoch %d, expected %d", at, e.Epoch, e.Expected)
		}
	}
	backwards := partnerOrder(partner.NewID(), 1)
	backwards.Number = 3
	for _, items := range [][]partner.Item{{partnerOrder(id, 9), backwards}, {partnerOrder("obj_1", 1)}, {partnerOrder(id, 0)}, {}} {
		_, err = sendAt(1, 4, items...)
		_ = refusedWith(t, err, 422, "statement-invalid")
	}
	if got := l.imported(t, id); got != `{"version":2}` {
		t.Errorf("after refused batches: %s", got)
	}
	_, err = sendAt(3, 1, partnerOrder(id, 1))
	succeeds(t, err)
	if _, err := sendAt(1, 4, partnerOrder(id, 9)); refusedWith(t, err, 409, "stale-epoch").Epoch != 3 || l.imported(t, id) != `{"version":1}` {
		t.Errorf("in an old epoch: %v, content %s", err, l.imported(t, id))
	}
}

// outcomes sends the items that Weir itself would not send.
func (s *partnerSite) outcomes(t *testing.T) {
	l, held := s.active(t, weirAccepts), partnerOrder(partner.NewID(), 5)
	l.apply(t, held)
	own := l.weir.share(t, "invoice")
	l.awaitCopy(t, own, 1)
	absent := partnerOrder(partner.NewID(), 1)
	absent.Content = partner.Content{Absent: true}
	fresh := func(objectType, data string) partner.Item {
		return partner.Object(partner.NewID(), objectType, 1, data)
	}
	rows := []struct {
		item          partner.Item
		outcome, code string
	}{
		{held, "unchanged", ""},
		{partnerOrder(held.ObjectID, 4), "unchanged", ""},
		{absent, "unchanged", "absent"},
		{partner.Item{Kind: "file", ObjectID: partner.NewID()}, "unsupported", ""},
		{fresh("secret", `{}`), "rejected", "type-not-allowed"},
		{fresh("weir.file", `{}`), "rejected", "type-not-allowed"},
		{fresh("invoice", `{}`), "rejected", "type-not-allowed"},
		{fresh("customer_order", `{}`), "rejected", "type-not-allowed"},
		{fresh("order", `[1]`), "rejected", "contract-violation"},
		{fresh("order", `{"a":1,"a":2}`), "rejected", "contract-violation"},
		{fresh("order", `{"a":`), "rejected", "contract-violation"},
		{fresh("order", `{"a":1},"type":"x"`), "rejected", "contract-violation"},
		{fresh("order", `{"a":"`+strings.Repeat("x", 256<<10)+`"}`), "rejected", "contract-violation"},
		{partnerOrder(own, 2), "rejected", "loop"},
	}
	var items []partner.Item
	var want []partner.Exception
	for i, row := range rows {
		items, want = append(items, row.item), append(want, partner.Exception{Number: int64(i + 2), Outcome: row.outcome, Code: row.code})
	}
	receipt, err := l.Send(t.Context(), append(items, partnerOrder(partner.NewID(), 1))...)
	if err != nil || !slices.Equal(receipt.Exceptions, want) {
		t.Errorf("error %v, exceptions\n%+v, want\n%+v", err, receipt.Exceptions, want)
	}
	if all := l.weir.imports(t); len(all) != 2 || l.imported(t, held.ObjectID) != `{"version":5}` {
		t.Errorf("want two copies, got %v", all)
	}
}

// rates exceeds each rate of the terms.
func (s *partnerSite) rates(t *testing.T) {
	for _, limits := range []object{{"objects_per_minute": 2}, {"bytes_per_minute": 30}} {
		l := s.active(t, weirInvites)
		l.weir.must(t, "PATCH", l.weir.path+"/terms", object{"limits": limits})
		l.apply(t, partnerOrder(partner.NewID(), 1), partnerOrder(partner.NewID(), 1), partnerOrder(partner.NewID(), 1)) // nothing is used yet
		_, err := l.Send(t.Context(), partnerOrder(partner.NewID(), 1))
		if e, n := refusedWith(t, err, 429, "rate-limited"), len(l.weir.imports(t)); e.RetryAfter == "" || n != 3 {
			t.Errorf("with %v: Retry-After %q and %d copies", limits, e.RetryAfter, n)
		}
	}
}

// evidenceFile is an item of GET /v1/connectors/{id}/evidence.
type evidenceFile struct {
	Growth     partner.Growth
	LogKey     string `json:"log_key"`
	Notes      []string
	Statements []partner.Statement
}

// contradictions checks that each contradiction suspends the connector, and leaves evidence that tlog and note confirm.
func (s *partnerSite) contradictions(t *testing.T) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for name, row := range map[string]struct {
		misbehave func(*testing.T, *partnerLink, partner.Backup)
		proves    func(evidenceFile, *testing.T)
	}{
		"fork in an answer": {func(_ *testing.T, l *partnerLink, _ partner.Backup) { l.Misbehave().Fork() }, evidenceFile.provesFork},
		"fork in a request": {func(t *testing.T, l *partnerLink, before partner.Backup) {
			l.Misbehave().Set(pausing("heartbeat"))
			l.Misbehave().Rewind(before)
			_, err := l.Send(t.Context(), partnerOrder(partner.NewID(), 1))
			_ = refusedWith(t, err, 422, "statement-invalid")
		}, evidenceFile.provesFork},
		"fork in a receipt": {func(t *testing.T, l *partnerLink, before partner.Backup) {
			l.Misbehave().Set(pausing("heartbeat"))
			l.Misbehave().Rewind(before)
			l.weir.share(t, "invoice")
		}, evidenceFile.provesFork},
		"old size": {func(_ *testing.T, l *partnerLink, before partner.Backup) { l.Misbehave().Rewind(before) }, evidenceFile.provesNoGrowth},
		"no proof": {func(_ *testing.T, l *partnerLink, _ partner.Backup) {
			l.Misbehave().Set(partner.Faults{Answer: partner.WithoutProof})
			l.Misbehave().Grow(2)
		}, evidenceFile.provesNoGrowth},
		"foreign signature": {func(_ *testing.T, l *partnerLink, _ partner.Backup) { l.Misbehave().ForeignLogKey() }, evidenceFile.hasOnlyStored},
		"two commitments": {func(t *testing.T, l *partnerLink, _ partner.Backup) {
			for id := range l.weir.imports(t) {
				if receipt, err := l.Send(t.Context(), partner.Object(id, "order", 1, `{"other":true}`)); err == nil && len(receipt.Exceptions) == 0 {
					t.Error("the second commitment was applied")
				}
			}
		}, evidenceFile.provesTwoCommitments},
	} {
		wg.Go(func() {
			t.Run(name, func(t *testing.T) {
				l := s.active(t, len(name)%2 == 0)
				key, before := l.Status().Identity.LogKey, l.Backup()
				l.apply(t, partnerOrder(partner.NewID(), 1))
				row.misbehave(t, l, before)
				l.weir.do(t, "retry")
				l.weir.reaches(t, object{"state": "suspended"})
				var evidence struct{ Items []evidenceFile }
				a := l.weir.ask(t, "GET", l.weir.path+"/evidence", nil)
				if err := json.Unmarshal(a.body, &evidence); err != nil || len(evidence.Items) != 1 || evidence.Items[0].LogKey != key {
					t.Fatalf("want one file with the key %s: %v, %v", key, a, err)
				}
				row.proves(evidence.Items[0], t)
				if body := l.awaitStatement(t, "connector_suspend"); body.Reason != "evidence" || len(l.weir.imports(t)) != 0 {
					t.Errorf("suspension %+v, copies %v", body, l.weir.imports(t))
				}
			})
		})
	}
}

// trees opens the notes of a file with the package note.
func (f evidenceFile) trees(t *testing.T, want int) (trees []tlog.Tree) {
	t.Helper()
	for _, signed := range f.Notes {
		tree, err := partner.OpenCheckpoint(f.LogKey, signed)
		succeeds(t, err)
		trees = append(trees, tree)
	}
	if len(trees) != want {
		t.Fatalf("want %d notes: %+v", want, f)
	}
	return trees
}

func (f evidenceFile) provesFork(t *testing.T) {
	if trees := f.trees(t, 2); trees[0].N != trees[1].N || trees[0].Hash == trees[1].Hash {
		t.Errorf("not a fork: %v", trees)
	}
}

func (f evidenceFile) provesNoGrowth(t *testing.T) {
	if trees := f.trees(t, 2); f.Growth.From != trees[0].N || tlog.CheckTree(f.Growth.Hashes, trees[1].N, trees[1].Hash, trees[0].N, trees[0].Hash) == nil {
		t.Errorf("the proof is valid, or is for another size: %+v", f)
	}
}

// hasOnlyStored is for a note with a foreign signature, which proves nothing about the partner.
func (f evidenceFile) hasOnlyStored(t *testing.T) { f.trees(t, 1) }

func (f evidenceFile) provesTwoCommitments(t *testing.T) {
	if len(f.Statements) != 2 {
		t.Fatalf("want two statements: %+v", f)
	}
	var batches [2]partner.Batch
	for i, statement := range f.Statements {
		v, err := partner.Verify(f.LogKey, statement)
		succeeds(t, err)
		succeeds(t, v.Decode("connector_batch", v.Link, &batches[i]))
	}
	if a, b := batches[0].Items[0], batches[1].Items[0]; batches[0].Epoch != batches[1].Epoch || a.ObjectID != b.ObjectID || a.Version != b.Version || a.Commitment == b.Commitment {
		t.Errorf("not a contradiction: %+v", batches)
	}
}
