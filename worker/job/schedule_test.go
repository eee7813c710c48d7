package job_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestNextFollowsDaylightSaving(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, c := range []struct{ zone, cron, day, want string }{
			{"America/New_York", "30 2 * * *", "2026-03-08", "03:30:00-04:00"},
			{"America/New_York", "30 1 * * *", "2026-11-01", "01:30:00-04:00"},
			{"America/New_York", "*/30 1 * * *", "2026-11-01", "01:00:00-04:00 01:30:00-04:00 01:00:00-05:00 01:30:00-05:00"},
			{"Australia/Lord_Howe", "15 2 * * *", "2026-10-04", "02:45:00+11:00"},
			{"Australia/Lord_Howe", "45 1 * * *", "2026-04-05", "01:45:00+11:00"},
		} {
			s := w.create(settings{Timing: scheduling.Timing{Cron: c.cron, Timezone: c.zone}})
			day, _ := state.ParseTime(c.day + "T00:00:00Z")
			var got []string
			for _, at := range testkit.Do(w.t, w.alice, scheduling.Next.Call, scheduling.NextInput{Input: scheduling.Input{ID: s.ID}, After: day - 24*3600e6}).Items {
				if clock, ok := strings.CutPrefix(at, c.day+"T"); ok {
					got = append(got, clock)
				}
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("%+v: got %v", c, got)
			}
		}
	})
}

func TestInvalidTimingsStoreNothing(t *testing.T) {
	inWorld(t, func(w *world) {
		s := w.create(settings{Timing: every(10)})
		for _, timing := range []scheduling.Timing{
			{Cron: "0 0 30 2 *"},
			{Cron: "0 0 * * *", Timezone: "Mars/Base"},
			{Cron: "CRON_TZ=UTC 0 0 * * *"},
			{Cron: "@daily", IntervalSeconds: 60},
			{},
			{IntervalSeconds: 60, Timezone: "Europe/Berlin"},
		} {
			_ = testkit.Fails(w.t, fault.ValidationFailed, w.alice, scheduling.Create.Call, input(settings{Timing: timing}))
			in := scheduling.UpdateInput{ID: s.ID, Cron: op.Put(timing.Cron), Timezone: op.Put(timing.Timezone), IntervalSeconds: op.Clear[int]()}
			if timing.IntervalSeconds != 0 {
				in.IntervalSeconds = op.Put(timing.IntervalSeconds)
			}
			_ = testkit.Fails(w.t, fault.ValidationFailed, w.alice, scheduling.Update.Call, in)
		}
		if all := testkit.Do(w.t, w.alice, scheduling.List.Call, scheduling.ListInput{}).Items; len(all) != 1 || all[0].Version != 1 {
			t.Errorf("stored: %+v", all)
		}
	})
}

func TestUpdatePauseAndTrigger(t *testing.T) {
	inWorld(t, func(w *world) {
		s := w.create(settings{Timing: every(10), Misfire: "all"})
		id := scheduling.Input{ID: s.ID}
		w.lead(15 * time.Second)
		testkit.Do(w.t, w.alice, scheduling.Pause.Call, id)
		w.lead(12 * time.Second)
		testkit.Do(w.t, w.alice, scheduling.Trigger.Call, id)
		testkit.Do(w.t, w.alice, scheduling.Resume.Call, scheduling.ResumeInput{Input: id})
		w.lead(6 * time.Second)
		testkit.Do(w.t, w.alice, scheduling.Update.Call, scheduling.UpdateInput{ID: s.ID, IntervalSeconds: op.Put(20)})
		w.lead(25 * time.Second)
		w.ran(s, 10, 27, 30, 53)
		testkit.Do(w.t, w.alice, scheduling.Update.Call, scheduling.UpdateInput{ID: s.ID, Cron: op.Put("0 9 * * *")})
		got := testkit.Do(w.t, w.alice, scheduling.Update.Call, scheduling.UpdateInput{ID: s.ID, Timezone: op.Put("Asia/Kolkata")})
		if got.IntervalSeconds != 0 || !strings.Contains(got.NextRunAt.String(), "T03:30:00") {
			t.Errorf("after a change to cron: %+v", got)
		}
		testkit.Do(w.t, w.alice, scheduling.Archive.Call, id)
		_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, scheduling.Trigger.Call, id)
		w.lead(48 * time.Hour)
		w.ran(s, 10, 27, 30, 53)
	})
}

func TestRollbackContinuesFromNow(t *testing.T) {
	inWorld(t, func(w *world) {
		s := w.create(settings{Timing: scheduling.Timing{Cron: "* * * * *"}, Misfire: "all"})
		w.lead(time.Minute)
		testkit.Do(w.t, w.alice, scheduling.Archive.Call, scheduling.Input{ID: s.ID})
		w.lead(10 * time.Minute)
		archived := testkit.Do(w.t, w.alice, events.List.Call, events.ListInput{Filter: events.Filter{Type: "schedule.archived"}}).Items[0]
		testkit.Do(w.t, w.alice, temporal.Create.Call, temporal.CreateInput{EntryID: "aud" + archived.ID[3:]})
		w.lead(time.Minute)
		if runs := w.runs(s.ID); len(runs) != 2 || runs[1]-runs[0] != 11*60e6 {
			t.Errorf("jobs for %v", runs)
		}
	})
}

func TestScheduleActsWithTheAccessOfItsOwner(t *testing.T) {
	inWorld(t, func(w *world) {
		scope := w.sharedScope()
		s := w.create(settings{Timing: every(10), ScopeID: scope, Misfire: "all"})
		testkit.Do(w.t, w.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "alice"})
		w.lead(25 * time.Second)
		_ = testkit.Fails(w.t, fault.PermissionDenied, w.bob, scheduling.Trigger.Call, scheduling.Input{ID: s.ID})
		testkit.Do(w.t, w.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: "alice"})
		w.skipped(s.ID, "access-revoked")
		w.lead(10 * time.Second)
		testkit.Do(w.t, w.bob, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: scope, PrincipalID: "alice"})
		w.lead(20 * time.Second)
		w.ran(s, 30)
		if skips := testkit.Do(w.t, w.alice, events.List.Call, events.ListInput{Filter: events.Filter{Type: "schedule.skipped"}}).Items; len(skips) != 2 {
			t.Errorf("%d events for two periods without access", len(skips))
		}
	})
}

func TestWhoManagesASchedule(t *testing.T) {
	inWorld(t, func(w *world) {
		scope, carol := w.sharedScope(), w.User("carol")
		shared, private := w.create(settings{Timing: every(10), ScopeID: scope}), w.create(settings{Timing: every(10)})
		own := testkit.Do(w.t, w.bob, scheduling.Create.Call, input(settings{Timing: every(10), ScopeID: scope}))
		id := scheduling.Input{ID: shared.ID}
		_ = testkit.Fails(w.t, fault.NotFound, carol, scheduling.Create.Call, input(shared.Settings))
		_ = testkit.Fails(w.t, fault.NotFound, carol, scheduling.Get.Call, id)
		_ = testkit.Fails(w.t, fault.NotFound, w.Admin(), scheduling.Next.Call, scheduling.NextInput{Input: id})
		_ = testkit.Fails(w.t, fault.NotFound, w.alice, scheduling.Pause.Call, scheduling.Input{ID: own.ID})
		_ = testkit.Fails(w.t, fault.PermissionDenied, w.bob, scheduling.Update.Call, scheduling.UpdateInput{ID: shared.ID, Name: op.Put("mine")})
		if len(shared.Job.Payload) == 0 || len(testkit.Do(w.t, w.bob, scheduling.Pause.Call, id).Job.Payload)+len(testkit.Do(w.t, w.bob, scheduling.Trigger.Call, id).Payload) > 0 {
			t.Error("exactly the owner must see the payload")
		}
		users := map[urn.ID]op.Runner{"alice": w.alice, "bob": w.bob, "carol": carol}
		for who, want := range map[urn.ID][]urn.ID{"alice": {shared.ID, private.ID}, "bob": {shared.ID, own.ID}, "carol": nil} {
			var got []urn.ID
			for in := (scheduling.ListInput{Paging: op.Paging{Limit: 1}}); ; {
				page := testkit.Do(w.t, users[who], scheduling.List.Call, in)
				for _, s := range page.Items {
					got = append(got, s.ID)
				}
				if in.Cursor = string(page.NextCursor); in.Cursor == "" {
					break
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s lists %v, want %v", who, got, want)
			}
		}
	})
}

func TestGrantCannotExceedTheKey(t *testing.T) {
	inWorld(t, func(w *world) {
		key := testkit.Do(w.t, w.alice, apikey.Create.Call, apikey.CreateInput{PrincipalID: "alice", Name: "narrow", Scopes: []keyscope.Scope{"schedule.create", "schedule.update"}})
		narrow, in := w.As(key.Token), input(settings{Timing: every(10)})
		s := testkit.Do(w.t, narrow, scheduling.Create.Call, in)
		in.Job.Grant = []keyscope.Scope{"object.read"}
		_ = testkit.Fails(w.t, fault.PermissionDenied, narrow, scheduling.Create.Call, in)
		_ = testkit.Fails(w.t, fault.PermissionDenied, narrow, scheduling.Update.Call, scheduling.UpdateInput{ID: s.ID, Job: &in.Job})
		granting := testkit.Do(w.t, w.alice, scheduling.Create.Call, in).ID
		testkit.Do(w.t, narrow, scheduling.Update.Call, scheduling.UpdateInput{ID: granting, Name: op.Put("renamed")})
		move := scheduling.UpdateInput{ID: granting, ScopeID: op.Put(w.sharedScope())}
		_ = testkit.Fails(w.t, fault.PermissionDenied, narrow, scheduling.Update.Call, move)
		if moved := testkit.Do(w.t, w.alice, scheduling.Update.Call, move); string(moved.Job.Payload) != string(in.Job.Payload) {
			t.Errorf("the moved schedule has the payload %s", moved.Job.Payload)
		}
	})
}

func TestRevokingAllKeysEndsGrants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		s.Clock.Follow()
		w := &world{Solo: s, t: t, alice: s.User("alice")}
		in := input(settings{Timing: every(10)})
		in.Job.Grant = []keyscope.Scope{"*.*"}
		schedule, reserve := testkit.Do(w.t, w.alice, scheduling.Create.Call, in), job.ReserveInput{Queue: in.Job.Queue}
		w.lead(25 * time.Second)
		token := w.As(testkit.Do(w.t, w.alice, job.Reserve.Call, reserve).Jobs[0].Token)

		admin := urn.Token{KeyID: "pat_01890a5d0c1e7000a000000000000099", Secret: strings.Repeat("A", 43)}
		testkit.Do(w.t, w.Gateway.System(), auth.RevokeAll.Call, auth.RevokeAllInput{KeyID: admin.KeyID, Digest: fmt.Sprintf("%x", admin.Digest())})
		_ = testkit.Fails(w.t, fault.APIKeyInvalid, token, job.List.Call, job.ListInput{})
		w.alice = w.As(testkit.Do(w.t, w.As(admin.Reveal()), apikey.Create.Call, apikey.CreateInput{PrincipalID: "alice", Name: "new"}).Token)
		if leases := testkit.Do(w.t, w.alice, job.Reserve.Call, reserve).Jobs; len(leases) > 0 {
			t.Errorf("a revoked grant gave the key %s", leases[0].KeyID)
		}
		_ = testkit.Fails(w.t, fault.PermissionDenied, w.alice, scheduling.Trigger.Call, scheduling.Input{ID: schedule.ID})
		w.lead(10 * time.Second)
		w.skipped(schedule.ID, scheduling.SkipAccessRevoked)

		testkit.Do(w.t, w.alice, scheduling.Update.Call, scheduling.UpdateInput{ID: schedule.ID, Job: &in.Job})
		w.lead(10 * time.Second)
		w.ran(schedule, 10, 20, 40)
		testkit.Do(w.t, w.As(testkit.Do(w.t, w.alice, job.Reserve.Call, reserve).Jobs[0].Token), job.List.Call, job.ListInput{})
	})
}

func TestArchivingTheOwnerArchivesAllSchedules(t *testing.T) {
	inWorld(t, func(w *world) {
		scope := w.sharedScope()
		for range 130 {
			w.create(settings{Timing: every(3600), ScopeID: scope})
		}
		open := func() int {
			return len(testkit.Do(w.t, w.bob, scheduling.List.Call, scheduling.ListInput{Paging: op.Paging{Limit: 200}}).Items)
		}
		testkit.Do(w.t, w.Admin(), identity.Archive.Call, identity.ArchiveInput{ID: "alice"})
		atOnce := open()
		w.lead(time.Second)
		if atOnce != 30 || open() != 0 {
			t.Errorf("%d schedules were open at once, and %d later", atOnce, open())
		}
	})
}
