package sync

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/erasure"
	"github.com/weir-store/weir/worker/sealing"
)

// toOldPartner returns a sender whose receiver is at the released feature level.
func toOldPartner(t *testing.T) *sending {
	t.Helper()

	old := testkit.At(t, 12)
	_, a := testkit.NewSides(old, old.Token(testkit.OrgOwner))
	a.Store.Seal()
	a.Connect(connector.TermsInput{Send: []string{"patient"}, Extras: withFiles})

	return sendingOf(t, a)
}

// raise raises the feature level of a side, which then announces its extensions.
func raise(t *testing.T, side *testkit.Side) {
	t.Helper()

	testkit.Do(t, side.Store.Admin(), system.RaiseLevel.Call, system.RaiseLevelInput{Level: system.Level})
	side.Store.System(connector.Announce.Operation, side.Announcement())
}

// reseal gives all imports of a side their own keys.
func reseal(t *testing.T, side *testkit.Side) {
	t.Helper()

	var position exchange.Resealing
	for steps := 0; hasKey(side, urn.ID(side.Row().KeyRef)); steps++ {
		if err := sealing.ImportsStep(t.Context(), side.Store.Gateway, &position); err != nil || steps == 20 {
			t.Fatalf("the shared key is left after %d steps: %v", steps, err)
		}
	}
}

func TestNewTermsNeedThePartnersSupport(t *testing.T) {
	t.Parallel()

	s := toOldPartner(t)
	if s.Connector().Terms.Files {
		t.Error("files are agreed with a partner that does not support them")
	}

	for _, term := range []string{"files", "routing", "receive_routing"} {
		testkit.Refused(t, "terms-refused", s.Owner, "connector.set_terms", doc{"id": s.ID, term: true})
	}

	raise(t, s.Other)
	s.settle()
	do(t, s.Side, "connector.set_terms", doc{"id": s.ID, "files": true, "routing": true})
	s.settle()
	s.Other.Approve()
	s.settle()

	if terms := s.Other.Connector().Terms; !terms.Files || !terms.ReceiveRouting || terms.Routing {
		t.Errorf("after the approval, the receiver has the terms %+v", terms)
	}
}

func TestUnconfirmedPurgesWakeTheLane(t *testing.T) {
	t.Parallel()

	s := toOldPartner(t)
	id := s.Share("patient", `{}`)
	s.settle()
	s.purge(id)
	raise(t, s.Other)
	s.settle()
	s.wantOutcome(id, "withdrawn purging")

	reseal(t, s.Other)
	for s.Connector().UnconfirmedPurges > 0 {
		<-s.lane.work
		s.settle()
	}
}

func TestCopiesOfAnEarlierLevelGetTheirOwnKeys(t *testing.T) {
	t.Parallel()

	s := toOldPartner(t)
	b := s.Other
	s.hide("allergy")
	again := s.Share("patient", `{"n":"wrong"}`)
	kept := s.Share("patient", `{"n":1}`)
	purged := s.Share("patient", `{}`)
	s.settle()

	s.unshare(again)
	s.update(kept, `{"n":2}`)
	s.settle()
	s.update(again, `{"n":"right"}`)
	s.share(again)
	s.purge(purged)
	s.settle()

	wantCopies := func(when, ofKept string) {
		t.Helper()

		copies := b.Imports()
		got := history(b, copies[again].ID) + " | " + history(b, copies[kept].ID)
		if want := `- {"n":"right"} | ` + ofKept; got != want || !copies[kept].Origin.Redacted {
			t.Errorf("%s, the versions are %s, want %s with the mark; the origin is %+v", when, got, want, copies[kept].Origin)
		}
	}
	wantCopies("at level 12", `{"n":1} {"n":2}`)
	s.wantOutcome(purged, "withdrawn")

	raise(t, b)
	s.update(kept, `{"n":3}`)
	s.lane.purges = purgeRounds{}
	s.settle()
	s.wantOutcome(purged, "withdrawn purging")
	wantCopies("with both keys", `{"n":1} {"n":2} {"n":3}`)

	reseal(t, b)
	s.lane.purges = purgeRounds{}
	s.settle()
	s.wantOutcome(purged, "withdrawn purged")
	wantCopies("with their own keys", `{"n":1} {"n":2} {"n":3}`)

	if differences := s.Differences(); len(differences) > 0 {
		t.Errorf("the sides differ in %q", differences)
	}

	s.verify()
}

// patient adds a user who shares a personal object with the partner.
func (s *sending) patient(id urn.ID) (object urn.ID, user op.Runner) {
	s.t.Helper()

	user = connectors.Member(s.Side, id, tenancy.Editor)
	scope := s.Row().OutgoingScopeID()
	do(s.t, s.Side, "scope.add_member", doc{"id": scope, "principal_id": id, "role": "editor"})
	created := testkit.Call(s.t, user, op.Call{Op: "object.create"}, doc{"type": "patient", "data": doc{}})
	testkit.Call(s.t, user, op.Call{Op: "scope.project"}, doc{"id": scope, "object_id": created["id"]})

	return urn.ID(created["id"].(string)), user
}

// erase runs the erasure of a subject without any contact with the partner. It returns a function that reports whether
// the erasure lists partner_copies.
func (s *sending) erase(subject urn.ID) (listsCopies func() bool) {
	s.t.Helper()

	admin := s.Store.Admin()
	e := testkit.Do(s.t, admin, erasure.Create.Call, erasure.CreateInput{SubjectID: subject, Reason: "request"})

	var eraser worker.Eraser
	for more := true; more; {
		var err error
		if more, _, err = eraser.Round(s.t.Context(), s.Store.Gateway); err != nil {
			s.t.Fatal(err)
		}
	}

	return func() bool {
		remains := s.Store.Call(admin, "erasure.get", doc{"id": e.ID})["remains"].([]any)

		return slices.Contains(remains, any("partner_copies"))
	}
}

func TestErasureListsOnlyUnconfirmedCopies(t *testing.T) {
	t.Parallel()

	const shared, purgedEarlier, uninvolved = "usr_01890a5d0c1e7000a0000000000000a1",
		"usr_01890a5d0c1e7000a0000000000000a2", "usr_01890a5d0c1e7000a0000000000000a3"

	s := toOldPartner(t)
	s.patient(shared)
	object, user := s.patient(purgedEarlier)
	connectors.Member(s.Side, uninvolved, tenancy.Editor)
	s.settle()

	for _, name := range []string{"object.delete", "object.purge"} {
		testkit.Call(t, user, op.Call{Op: name}, doc{"id": object})
	}

	lists := []func() bool{s.erase(shared), s.erase(purgedEarlier), s.erase(uninvolved)}
	want := func(when string, wanted ...bool) {
		t.Helper()

		if got := []bool{lists[0](), lists[1](), lists[2]()}; !slices.Equal(got, wanted) {
			t.Errorf("%s, the erasures list partner_copies: %v, want %v", when, got, wanted)
		}
	}
	want("before any batch", true, true, false)

	s.settle()
	want("after plain withdrawals", true, true, false)

	raise(t, s.Other)
	reseal(t, s.Other)
	s.lane.purges = purgeRounds{}
	s.settle()
	want("after the receipts", false, false, false)
}
