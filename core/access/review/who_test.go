package review_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// Auditors and admins of the object may ask about others. Their questions are in the trail before the answer.
func TestRightsToAsk(t *testing.T) {
	s := sharing{testkit.New(t), t}
	object, scope := s.share()
	for who, want := range map[urn.ID]fault.Code{"auditor": "", "admin": "", "viewer": fault.PermissionDenied, "stranger": fault.NotFound} {
		as := s.User(who)
		switch who {
		case "auditor":
			testkit.Do(s.tb, s.Admin(), identity.Permit.Call, identity.PermitInput{ID: who, Permission: op.ReadAudit})
		case "admin", "viewer":
			testkit.Do(s.tb, s.Admin(), tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: who, Role: tenancy.Role(who)})
		}
		_, readers := review.Readers.Call(t.Context(), as, review.WhoInput{ID: object})
		_, history := review.History.Call(t.Context(), as, review.HistoryInput{PrincipalID: "root", ObjectID: object})
		for _, err := range []error{readers, history} {
			if want == "" && err != nil || want != "" && !fault.Is(err, want) {
				t.Errorf("%s: %v, want %q", who, err, want)
			}
		}
		if got := testkit.Do(s.tb, s.Admin(), audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{ActorID: who}}).Items; want == "" && len(got) != 2 {
			t.Errorf("%s left the entries %+v", who, got)
		}
	}
}

// A tuple that ended before a period counts from the rollback that restores it.
func TestRestoredTupleInPeriod(t *testing.T) {
	s := sharing{testkit.New(t), t}
	object, _ := s.share()
	user := testkit.Do(s.tb, s.Admin(), identity.Create.Call, identity.CreateInput{Kind: identity.KindUser}).ID
	made := testkit.Do(s.tb, s.Admin(), tuple.Create.Call, tuple.CreateInput{KeyInput: tuple.KeyInput{
		SubjectType: urn.PrefixUser, SubjectID: user, Relation: "viewer", ObjectType: urn.PrefixObject, ObjectID: object,
	}})
	testkit.Do(s.tb, s.Admin(), tuple.Delete.Call, tuple.DeleteInput{ID: made.ID})
	deletion := testkit.Do(s.tb, s.Admin(), audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{Action: "tuple_delete"}}).Items[0]
	since := state.Time(s.Clock.Now().Add(time.Minute).UnixMicro())
	s.Clock.Advance(time.Hour)
	testkit.Do(s.tb, s.Admin(), temporal.Create.Call, temporal.CreateInput{EntryID: deletion.ID})
	got := testkit.Do(s.tb, s.Admin(), review.Readers.Call, review.WhoInput{ID: object, Since: since}).Items
	if !slices.ContainsFunc(got, func(r review.Reader) bool { return r.PrincipalID == user && r.From > since }) {
		t.Errorf("the readers are %+v", got)
	}
}
