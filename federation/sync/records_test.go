package sync

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/retention"
)

type doc = map[string]any

// inBothModes runs a test with a receiver that seals content, and with one that does not. The sender seals, so that it
// can purge.
func inBothModes(t *testing.T, terms connector.Extras, test func(t *testing.T, s *sending)) {
	t.Helper()

	for _, isSealed := range []bool{false, true} {
		t.Run(fmt.Sprint("sealed=", isSealed), func(t *testing.T) {
			t.Parallel()

			a, b := testkit.Sides(t)
			a.Store.Seal()
			if isSealed {
				b.Store.Seal()
			}

			a.Connect(connector.TermsInput{Send: []string{"patient"}, Extras: terms})
			s := sendingOf(t, a)
			s.settle()

			test(t, s)
			s.verify()
		})
	}
}

// settle runs the lanes and the tasks of both sides until they rest.
func (s *sending) settle() {
	s.t.Helper()

	for rounds, more := 0, true; more; rounds++ {
		if rounds == 2000 {
			s.t.Fatal("the lanes do not come to rest")
		}

		s.Settle()
		s.lane.nextSweep = time.Time{}
		more = s.step()
		more = s.stepFiles() || more
		s.Other.Store.RunDeadlines("")
	}

	for _, side := range []*testkit.Side{s.Side, s.Other} {
		if err := retention.Sweep(s.t.Context(), side.Store.Gateway); err != nil {
			s.t.Fatal(err)
		}
	}

	s.Other.Store.System(connector.Renew.Operation, s.Other.Heartbeat())
}

func (s *sending) stepFiles() bool {
	s.t.Helper()

	_, more, err := s.files.step(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}

	return more
}

// verify runs all compliance checks of both sides, and verifies their trails.
func (s *sending) verify() {
	s.t.Helper()

	for _, side := range []*testkit.Side{s.Side, s.Other} {
		side.Store.Verify()

		for _, r := range testkit.Checks(s.t, side.Store.Admin()) {
			if r.Outcome == compliance.Failed {
				s.t.Errorf("the check %s fails: %q", r.Check, r.Violations)
			}
		}
	}
}

// do runs an operation as the owner of a side's organization.
func do(t *testing.T, side *testkit.Side, name string, in doc) doc {
	t.Helper()

	return testkit.Call(t, side.Owner, op.Call{Op: name}, in)
}

func (s *sending) update(id urn.ID, data string) {
	testkit.Must(s.Side, objects.Update.Call, objects.UpdateInput{ID: id, Data: op.JSON(data)})
}

func (s *sending) share(id urn.ID) {
	testkit.Must(s.Side, tenancy.Project.Call, tenancy.ProjectInput{ID: s.Row().OutgoingScopeID(), ObjectID: id})
}

func (s *sending) unshare(id urn.ID) {
	testkit.Must(s.Side, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: s.Row().OutgoingScopeID(), ObjectID: id})
}

func (s *sending) purge(id urn.ID) {
	do(s.t, s.Side, "object.delete", doc{"id": id})
	do(s.t, s.Side, "object.purge", doc{"id": id})
}

// hide binds a redaction rule for one path to the connector.
func (s *sending) hide(path string) {
	admin := s.Store.Admin()
	rule := testkit.Call(s.t, admin, op.Call{Op: "rule.create"}, doc{
		"name": path, "rule_type": "redaction", "effect": "deny",
		"conditions": doc{"redactions": doc{path: doc{"strategy": "omit"}}},
	})
	binding := doc{"id": rule["id"], "target_type": "connector", "target_id": s.ID}
	testkit.Call(s.t, admin, op.Call{Op: "rule.bind"}, binding)
}

// history returns the data of each version of a copy, with a dash for one that cannot be read.
func history(side *testkit.Side, id urn.ID) string {
	var all []string
	for _, x := range testkit.Must(side, objects.Versions.Call, objects.VersionsInput{ID: id}).Items {
		if x.Erased && x.Data == nil {
			all = append(all, "-")
		} else {
			all = append(all, string(x.Data))
		}
	}

	return strings.Join(all, " ")
}

// lastItem returns the newest item about an object in the traffic of the sender.
func (s *sending) lastItem(id urn.ID) exchange.Item {
	s.t.Helper()

	items := testkit.Must(s.Side, exchange.Traffic.Call, exchange.TrafficInput{ID: s.ID, ObjectID: string(id)}).Items
	if len(items) == 0 {
		s.t.Fatalf("the traffic has no item about %s", id)
	}

	return items[0]
}

func (s *sending) wantOutcome(id urn.ID, want string) {
	s.t.Helper()

	item := s.lastItem(id)
	if got := strings.TrimSpace(item.Outcome + " " + item.Code + " " + item.Pointer); got != want {
		s.t.Errorf("the last item has the outcome %q, want %q", got, want)
	}
}

func hasKey(side *testkit.Side, ref urn.ID) (has bool) {
	side.View(func(v *op.View) { has = objects.HasContentKey(v, string(ref)) })

	return has
}

func TestWithdrawnVersionsStayUnreadable(t *testing.T) {
	t.Parallel()

	inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{"n":"wrong"}`)
		other := s.Share("patient", `{"n":"other"}`)
		s.settle()
		copied := s.Other.Imports()[id].ID
		revision := s.Other.Store.Published()

		s.unshare(id)
		s.settle()
		if hasKey(s.Other, copied) {
			t.Error("the withdrawn copy still has a key")
		}

		s.update(id, `{"n":"right"}`)
		s.share(id)
		s.settle()

		testkit.EqualText(t, history(s.Other, copied), `- {"n":"right"}`)
		testkit.EqualText(t, history(s.Other, s.Other.Imports()[other].ID), `{"n":"other"}`)

		for _, name := range []string{"object.get", "object.list"} {
			in := doc{"id": copied}
			if name == "object.list" {
				in = doc{"type": "patient", "filter": "data.n = 'wrong'"}
			}

			out, _ := testkit.Try(t, s.Other.Owner, op.Call{Op: name, At: fmt.Sprint(revision)}, in)
			if text := fmt.Sprint(out); strings.Contains(text, "wrong") {
				t.Errorf("%s in the past returns the withdrawn version: %s", name, text)
			}
		}
	})
}

func TestPurgeReachesThePartner(t *testing.T) {
	t.Parallel()

	inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
		live := s.Share("patient", `{"n":1}`)
		former := s.Share("patient", `{"n":2}`)
		neverSent := s.Share("note", `{"n":3}`)
		s.settle()
		copies := s.Other.Imports()

		s.unshare(former)
		s.settle()
		for _, id := range []urn.ID{live, former, neverSent} {
			s.purge(id)
		}

		if got := s.Connector().UnconfirmedPurges; got != 2 {
			t.Errorf("%d purges are unconfirmed before the batch, want 2", got)
		}

		s.settle()
		for _, id := range []urn.ID{live, former} {
			s.wantOutcome(id, "withdrawn purged")
			s.Other.View(func(v *op.View) {
				x, _ := objects.FindVersion(v, copies[id].ID, 1)
				if objects.CheckErased(v, x.ObjectID) == nil || len(x.Body.Bytes) > 0 {
					t.Errorf("the copy of %s is not purged, or still has its ciphertext", id)
				}
			})
		}

		if got := s.Connector().UnconfirmedPurges; got != 0 || strings.Contains(s.told, string(neverSent)) {
			t.Errorf("%d purges are unconfirmed, or the partner has learned the ID of an object that could never leave", got)
		}
	})
}

func TestReceiverPurgesACopy(t *testing.T) {
	t.Parallel()

	inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{"n":1}`)
		s.settle()
		b := s.Other
		copied := s.Other.Imports()[id].ID

		const reader = "usr_01890a5d0c1e7000a0000000000000a1"
		member := connectors.Member(b, reader, tenancy.Admin)
		do(t, b, "scope.add_member", doc{"id": b.Row().IncomingScopeID, "principal_id": reader, "role": "viewer"})
		_, err := testkit.Try(t, member, op.Call{Op: "object.purge"}, doc{"id": copied})
		if !strings.Contains(fmt.Sprint(err), "only an owner") {
			t.Errorf("the purge by a reader has the error %v", err)
		}

		b.Store.Call(b.Store.Admin(), "hold.place", doc{"name": "case", "target_id": copied})
		testkit.Refused(t, "legal-hold", b.Owner, "object.purge", doc{"id": copied})
		b.Store.Call(b.Store.Admin(), "hold.release", doc{"name": "case"})
		do(t, b, "object.purge", doc{"id": copied})

		s.update(id, `{"n":2}`)
		s.settle()
		s.wantOutcome(id, "rejected purged")

		s.unshare(id)
		s.settle()
		s.share(id)
		s.settle()

		s.wantOutcome(id, "rejected purged")
		if len(b.Imports()) != 0 || hasKey(b, copied) {
			t.Errorf("the purged copy is readable or has a key: %v", b.Imports())
		}
	})
}

func TestSendersRedactionIsMarked(t *testing.T) {
	t.Parallel()

	inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{"allergy":"nuts","iban":"DE1","n":1}`)
		s.settle()
		if whole := s.Other.Imports()[id]; whole.Origin.Redacted || whole.Redacted != nil {
			t.Errorf("a whole copy is marked as redacted: %+v", whole)
		}

		s.hide("allergy")
		s.settle()
		s.update(id, `{"allergy":"nuts","iban":"DE1","n":2}`)
		s.settle()

		copied := s.Other.Imports()[id]
		testkit.EqualText(t, history(s.Other, copied.ID), `- {"iban":"DE1","n":1} {"iban":"DE1","n":2}`)
		if !copied.Origin.Redacted || !slices.Equal(copied.Redacted, []string{"*"}) {
			t.Errorf("the copy is not marked as redacted: %+v", copied)
		}

		for name, in := range map[string]doc{
			"object.list": {"type": "patient"}, "object.export": {"type": "patient"},
			"object.versions": {"id": copied.ID}, "object.diff": {"id": copied.ID, "from": 2, "to": 3},
		} {
			if text := fmt.Sprint(do(t, s.Other, name, in)); !strings.Contains(text, "redacted:[*]") {
				t.Errorf("%s has no mark: %s", name, text)
			}
		}

		s.hide("iban")
		s.settle()
		testkit.EqualText(t, history(s.Other, copied.ID), `- - - {"n":2}`)
	})
}

func TestChecksOfTheReceiver(t *testing.T) {
	t.Parallel()

	inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
		b := s.Other
		setSchema := func(kind string) {
			fields := doc{"n": doc{"type": kind}, "map": doc{"additionalProperties": false}}
			b.Store.Call(b.Store.Admin(), "contract.set", doc{"type": "patient", "schema": doc{"properties": fields}})
		}
		setChecks := func(on bool) {
			do(t, b, "connector.set_terms", doc{"id": b.ID, "checks": on})
			s.settle()
		}
		setSchema("integer")
		setChecks(true)

		id := s.Share("patient", `{"n":1}`)
		secretName := s.Share("patient", `{"map":{"penicillin":1}}`)
		s.settle()
		s.wantOutcome(secretName, "rejected contract-violation /data/map")

		s.update(id, `{"n":"two"}`)
		s.settle()
		s.wantOutcome(id, "rejected contract-violation /data/n")
		if copied := b.Imports()[id]; !copied.Origin.Outdated || string(copied.Data) != `{"n":1}` {
			t.Errorf("after a rejected version, the copy is %s with the origin %+v", copied.Data, copied.Origin)
		}

		counted := do(t, b, "object.count", doc{"type": "patient", "filter": "data.n = 1"})
		testkit.EqualText(t, fmt.Sprint(counted["count"]), "1")

		setChecks(false)
		if copied := b.Imports()[id]; copied.Origin.Outdated || string(copied.Data) != `{"n":"two"}` {
			t.Errorf("without checks, the copy is %s with the origin %+v", copied.Data, copied.Origin)
		}
	})
}

func TestRejectedRedactionWithdrawsTheCopy(t *testing.T) {
	t.Parallel()

	inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
		b := s.Other
		b.Store.Call(b.Store.Admin(), "contract.set", doc{"type": "patient", "schema": doc{"required": []string{"allergy"}}})
		do(t, b, "connector.set_terms", doc{"id": b.ID, "checks": true})
		s.Share("patient", `{"allergy":"nuts"}`)
		s.settle()

		s.hide("allergy")
		s.settle()

		if copies := b.Imports(); len(copies) != 0 {
			t.Errorf("the receiver still reads the hidden field: %+v", copies)
		}
	})
}
