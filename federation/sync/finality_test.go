package sync

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/retention"
)

// sendAll runs the data lane until it rests. The receiver does no work of its own meanwhile.
func (s *sending) sendAll() {
	s.t.Helper()

	for steps := 0; s.step(); steps++ {
		if steps == 50 {
			s.t.Fatal("the lane does not come to rest")
		}
	}
}

// check has the receiver apply a schema to patients.
func (s *sending) check(schema doc) {
	b := s.Other
	b.Store.Call(b.Store.Admin(), "contract.set", doc{"type": "patient", "schema": schema})
	do(s.t, b, "connector.set_terms", doc{"id": b.ID, "checks": true})
	s.settle()
}

func TestHidingAnotherFieldWithAnUpdate(t *testing.T) {
	t.Parallel()

	for _, isRejected := range []bool{false, true} {
		inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
			if isRejected {
				s.check(doc{"required": []string{"iban"}})
			}

			s.hide("allergy")
			id := s.Share("patient", `{"allergy":"nuts","iban":"DE1","n":1}`)
			s.settle()
			s.update(id, `{"allergy":"nuts","iban":"DE1","n":2}`)
			s.settle()
			copied := s.Other.Imports()[id].ID
			testkit.EqualText(t, history(s.Other, copied), `{"iban":"DE1","n":1} {"iban":"DE1","n":2}`)

			s.hide("iban")
			s.update(id, `{"allergy":"nuts","iban":"DE1","n":3}`)
			s.settle()

			if !isRejected {
				testkit.EqualText(t, history(s.Other, copied), `- - {"n":3}`)
			} else if kept, ok := s.Other.Imports()[id]; ok {
				t.Errorf("the copy still has %s", kept.Data)
			}
		})
	}
}

func TestHidingAFieldBeforeTheCopyHasItsOwnKey(t *testing.T) {
	t.Parallel()

	s := toOldPartner(t)
	s.hide("iban")
	id := s.Share("patient", `{"allergy":"nuts","n":1}`)
	s.settle()
	if strings.Contains(s.told, `"mask"`) {
		t.Errorf("a partner without extensions has got %s", s.told)
	}

	raise(t, s.Other)
	s.hide("allergy")
	s.settle()
	reseal(t, s.Other)
	testkit.EqualText(t, history(s.Other, s.Other.Imports()[id].ID), `- {"n":1}`)
}

func TestEachObjectOfABatchHasItsOwnBudgetForChecks(t *testing.T) {
	t.Parallel()

	a, b := testkit.Sides(t)
	a.Connect(connector.TermsInput{Send: []string{"patient"}})
	s := sendingOf(t, a)
	costly := slices.Repeat([]doc{{"minimum": 0}}, 60)
	s.check(doc{"properties": doc{"values": doc{"items": doc{"allOf": costly}}}})

	const count = 40
	for range count {
		s.Share("patient", `{"values":[`+strings.Repeat("1,", 1500)+`1]}`)
	}

	s.settle()
	if got := len(b.Imports()); got != count {
		t.Errorf("%d valid objects have arrived, want %d", got, count)
	}
}

func TestSharingAgainReplacesTheFiles(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{}`)
		s.put(id, "wrong", "another patient")
		s.settle()

		s.unshare(id)
		do(t, s.Side, "file.delete", doc{"id": id, "key": "wrong"})
		s.put(id, "right", "this patient")
		s.View(func(v *op.View) { s.reader.read(v) })
		s.share(id)

		s.sendAll()
		s.wantOutcome(id, "applied new")
		s.wantFiles(id, map[string]string{"right": "this patient"})
	})
}

func TestManyWithdrawnFilesDelayNoOtherWithdrawal(t *testing.T) {
	t.Parallel()

	a, b := testkit.Sides(t)
	a.Connect(connector.TermsInput{Send: []string{"patient"}, Extras: withFiles})
	s := sendingOf(t, a)
	id := s.Share("patient", `{}`)
	other := s.Share("patient", `{}`)

	want := map[string]string{}
	for n := range 200 { // more than one step removes
		want[fmt.Sprint(n)] = ""
		s.put(id, fmt.Sprint(n), "")
	}

	s.settle()
	s.unshare(id)
	s.sendAll()
	s.share(id)
	s.unshare(other)
	s.sendAll()

	s.wantOutcome(id, "unchanged clearing")
	if _, ok := b.Imports()[other]; ok {
		t.Error("the other object is not withdrawn")
	}

	for b.Store.RunDeadlines("connector_files") > 0 {
	}

	s.wantFiles(id, want)
}

func TestPurgeIsConfirmedAfterTheBytesAreRemoved(t *testing.T) {
	t.Parallel()

	for _, purged := range []string{"object", "file"} {
		inBothModes(t, withFiles, func(_ *testing.T, s *sending) {
			id := s.Share("patient", `{}`)
			ids := map[string]urn.ID{"object": id, "file": s.put(id, "scan", "bytes")}
			s.settle()

			s.purge(ids[purged])
			s.sendAll()
			s.wantOutcome(ids[purged], "withdrawn purging")

			s.settle()
			s.wantStored(0)
			s.lane.purges.next = time.Time{}
			s.sendAll()
			s.wantOutcome(ids[purged], "withdrawn purged")
		})
	}
}

func TestRevocationIsConfirmedAfterTheBytesAreRemoved(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		b := s.Other
		s.put(s.Share("patient", `{}`), "scan", "bytes")
		s.settle()

		do(t, b, "connector.revoke", doc{"id": b.ID})
		b.Store.RunDeadlines("")
		if b.Row().End.Purged.Local {
			t.Error("the purge is stated while the bytes have their key")
		}

		if err := retention.Sweep(t.Context(), b.Store.Gateway); err != nil {
			t.Fatal(err)
		}

		b.Store.Clock.Advance(time.Second)
		b.Store.RunDeadlines("")
		if !b.Row().End.Purged.Local {
			t.Error("the purge is not stated")
		}
	})
}

func TestPurgeEndsATransferThatHasOutlastedTheTerm(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		file := s.put(s.Share("patient", `{}`), "scan", large(3))
		s.untilBytes()
		s.stepFiles()

		do(t, s.Side, "connector.set_terms", doc{"id": s.ID, "files": false})
		s.Settle()
		s.purge(file)
		s.settle()

		s.wantOutcome(file, "withdrawn purged")
		s.Other.View(func(v *op.View) {
			if _, ok := state.First(blob.StartedTransfers(v, s.Other.Row().PrincipalID())); ok {
				t.Error("the transfer is left")
			}
		})
	})
}

func TestIncomingScopeHasTheEventsOfPurges(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		b := s.Other
		purged := s.Share("patient", `{}`)
		parent := s.Share("patient", `{}`)
		s.put(parent, "scan", "bytes")
		s.settle()

		s.purge(purged)
		do(t, s.Side, "file.delete", doc{"id": parent, "key": "scan"})
		s.settle()

		filter := events.Filter{Type: "object.deleted", ScopeID: b.Row().IncomingScopeID}
		if got := testkit.Must(b, events.List.Call, events.ListInput{Filter: filter}).Items; len(got) != 2 {
			t.Errorf("the scope has %d deletions, want one of the object and one of the file", len(got))
		}
	})
}

func TestWithdrawalDuringASuspension(t *testing.T) {
	t.Parallel()

	inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{"n":"wrong"}`)
		s.settle()

		do(t, s.Other, "connector.suspend", doc{"id": s.Other.ID})
		s.Settle()
		s.unshare(id)
		s.update(id, `{"n":"right"}`)
		s.share(id)
		do(t, s.Other, "connector.resume", doc{"id": s.Other.ID})
		s.settle()

		testkit.EqualText(t, history(s.Other, s.Other.Imports()[id].ID), `- {"n":"right"}`)

		in := objects.DiffInput{ID: s.Other.Imports()[id].ID, From: 1, To: 2}
		if _, err := objects.Diff.Call(t.Context(), s.Other.Owner, in); !fault.Is(err, fault.Erased) {
			t.Errorf("the comparison with a withdrawn version fails with %v, want erased", err)
		}
	})
}
