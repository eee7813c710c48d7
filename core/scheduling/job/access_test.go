package job_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

var grant = []keyscope.Scope{"object.read"}

func (w *world) list(r op.Runner, in job.ListInput) (ids []urn.ID) {
	w.t.Helper()
	in.Limit = 2
	for {
		page := testkit.Do(w.t, r, job.List.Call, in)
		for _, j := range page.Items {
			ids = append(ids, j.ID)
		}
		if in.Cursor = string(page.NextCursor); in.Cursor == "" {
			return ids
		}
	}
}

func TestCallersReachOnlyTheirJobs(t *testing.T) {
	w := newWorld(t)
	edited, administered, foreign := w.scope(tenancy.Editor), w.scope(tenancy.Admin), w.scope("")
	hidden := []urn.ID{w.enqueue(w.alice, "", job.Definition{}), w.enqueue(w.alice, edited, job.Definition{}), w.enqueue(w.alice, foreign, job.Definition{})}
	own := []urn.ID{w.enqueue(w.bob, "", job.Definition{}), w.enqueue(w.bob, edited, job.Definition{}), w.enqueue(w.alice, administered, job.Definition{})}
	equal(t, w.list(w.bob, job.ListInput{}), own...)
	equal(t, w.list(w.bob, job.ListInput{Queue: queue, Status: job.Queued, Filter: job.Filter{OwnerID: "alice"}}), own[2])
	equal(t, w.list(w.worker, job.ListInput{Filter: job.Filter{ScopeID: edited}}), hidden[1], own[1])
	equal(t, w.list(w.Admin(), job.ListInput{}))
	equal(t, w.events(w.bob, events.Filter{Type: "job.*", ScopeID: edited}), "job.created")
	for _, id := range hidden {
		_ = testkit.Fails(w.t, fault.NotFound, w.bob, job.Get.Call, job.Input{ID: id})
		_ = testkit.Fails(w.t, fault.NotFound, w.bob, job.Cancel.Call, job.Input{ID: id})
	}
	_ = testkit.Fails(w.t, fault.PermissionDenied, w.worker, job.Cancel.Call, job.Input{ID: own[0]})
	w.take(w.Admin(), 50)
	w.take(w.As(w.Host("host")), 50)
	if got := idsOf(w.reserve(w.bob, 50)); len(got) != len(own) {
		t.Fatalf("reserved %v, want %v", got, own)
	}
	equal(t, w.list(w.worker, job.ListInput{Status: job.Running}), own...)

	in := input(job.Definition{})
	in.ScopeID = foreign
	_ = testkit.Fails(w.t, fault.NotFound, w.bob, job.Enqueue.Call, in)
	in.ScopeID = w.scope(tenancy.Viewer)
	_ = testkit.Fails(w.t, fault.PermissionDenied, w.bob, job.Enqueue.Call, in)
	testkit.Do(w.t, w.alice, tenancy.Freeze.Call, tenancy.ScopeInput{ID: in.ScopeID})
	_ = testkit.Fails(w.t, fault.ScopeFrozen, w.alice, job.Enqueue.Call, in)

	_ = testkit.Fails(w.t, fault.PermissionDenied, w.bob, job.ListQueues.Call, job.QueuesInput{})
	_ = testkit.Fails(w.t, fault.PermissionDenied, w.bob, job.Pause.Call, job.PauseInput{Queue: queue})
	_ = testkit.Fails(w.t, fault.PermissionDenied, w.bob, job.GetQueue.Call, job.QueueInput{Queue: queue, ScopeID: edited})
	testkit.Do(w.t, w.alice, job.Pause.Call, job.PauseInput{Queue: queue, ScopeID: foreign})
	queues := testkit.Do(w.t, w.bob, job.ListQueues.Call, job.QueuesInput{ScopeID: administered}).Items
	if len(queues) != 1 || queues[0].Counts != (job.Counts{Running: 1}) || len(queues[0].PausedScopes) > 0 {
		t.Fatalf("queues of the scope: %+v", queues)
	}
}

func TestCallOfAnOrganizationReachesOnlyItsJobs(t *testing.T) {
	w := newWorld(t)
	name := "Acme"
	acme := testkit.Do(w.t, w.For(w.Host("host"), newUser(w)), org.Create.Call, org.CreateInput{Name: &name})
	owner := w.As(testkit.Do(w.t, w.Admin(), apikey.Create.Call, apikey.CreateInput{PrincipalID: user, Name: "all"}).Token)
	inOrg := w.As(testkit.Do(w.t, owner, apikey.Create.Call, apikey.CreateInput{PrincipalID: user, Name: "acme", OrgID: acme.Org.ID}).Token)
	personal, ofOrg := w.enqueue(owner, "", job.Definition{UniqueKey: "u"}), w.enqueue(inOrg, "", job.Definition{UniqueKey: "u"})
	if w.expect(ofOrg, job.Queued, "").OrgID != acme.Org.ID {
		t.Fatal("the job does not belong to the organization")
	}
	_ = testkit.Fails(w.t, fault.NotFound, inOrg, job.Get.Call, job.Input{ID: personal})
	equal(t, w.list(inOrg, job.ListInput{}), ofOrg)
	equal(t, w.events(inOrg, events.Filter{Type: "job.*"}), "job.created")
	w.take(inOrg, 50, ofOrg)
	w.take(owner, 50, personal)
}

const user urn.ID = "usr_01890a5d0c1e7000a000000000000001"

func newUser(w *world) urn.ID {
	return testkit.Do(w.t, w.Admin(), identity.Create.Call, identity.CreateInput{ID: user, Kind: identity.KindUser}).ID
}

func TestJobDiesWhenItsOwnerLosesAccess(t *testing.T) {
	for name, revoke := range map[string]func(w *world, scope urn.ID){
		"suspended": func(w *world, _ urn.ID) {
			testkit.Do(w.t, w.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "bob"})
		},
		"left": func(w *world, scope urn.ID) {
			testkit.Do(w.t, w.bob, tenancy.Leave.Call, tenancy.ScopeInput{ID: scope})
		},
		"archived": func(w *world, scope urn.ID) {
			testkit.Do(w.t, w.alice, tenancy.Archive.Call, tenancy.ScopeInput{ID: scope})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			scope := w.scope(tenancy.Editor)
			lost, other := w.enqueue(w.bob, scope, job.Definition{}), w.enqueue(w.alice, "", job.Definition{})
			revoke(w, scope)
			w.take(w.worker, 1, other)
			w.expect(lost, job.Dead, job.CodeAccessRevoked)
			w.verify()
		})
	}
}

func TestJobToken(t *testing.T) {
	w := newWorld(t)
	object := objects.GetInput{ID: testkit.Do(w.t, w.alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID}
	id := w.enqueue(w.alice, "", job.Definition{Grant: grant})
	repeating := changing{w.worker, func(c *op.Call) { c.IdempotencyKey = "short" }}
	lease := w.take(repeating, 2, id)[0]
	if again := w.take(repeating, 2, id)[0]; again.Token != lease.Token || again.LeaseToken != lease.LeaseToken {
		t.Fatal("a repeated reserve returned another lease")
	}
	token := w.As(lease.Token)
	w.pass(50 * time.Second)
	testkit.Do(w.t, w.worker, job.Extend.Call, job.ExtendInput{LeaseInput: leaseOf(lease)})
	w.pass(50 * time.Second)
	testkit.Do(w.t, token, objects.Get.Call, object)
	_ = testkit.Fails(w.t, fault.InsufficientScope, token, objects.Update.Call, objects.UpdateInput{ID: object.ID, Data: op.JSON(`{}`)})
	denied := testkit.Do(w.t, w.alice, audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{Outcome: "denied"}}).Items[0]
	if key := testkit.Do(w.t, w.alice, apikey.Get.Call, apikey.GetInput{ID: denied.CredentialID}); denied.ActorID != "alice" || key.Name != string(id) {
		t.Fatalf("the entry %+v names the key %+v", denied, key)
	}
	w.Clock.Advance(10 * time.Second)
	_ = testkit.Fails(w.t, fault.APIKeyInvalid, token, objects.Get.Call, object)
	w.pass(0)

	second := w.enqueue(w.alice, "", job.Definition{Grant: grant})
	leases := w.take(w.worker, 2, id, second)
	_ = testkit.Fails(w.t, fault.APIKeyInvalid, token, objects.Get.Call, object)
	w.ack(leaseOf(leases[0]))
	_ = testkit.Fails(w.t, fault.APIKeyInvalid, w.As(leases[0].Token), objects.Get.Call, object)
	testkit.Do(w.t, w.As(leases[1].Token), objects.Get.Call, object)
	narrow := testkit.Do(w.t, w.alice, apikey.Create.Call, apikey.CreateInput{PrincipalID: "alice", Name: "jobs", Scopes: []keyscope.Scope{"job.*"}})
	_ = testkit.Fails(w.t, fault.PermissionDenied, w.As(narrow.Token), job.Enqueue.Call, input(job.Definition{Grant: grant}))
	testkit.Do(w.t, w.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "alice"})
	_ = testkit.Fails(w.t, fault.APIKeyInvalid, w.As(leases[1].Token), objects.Get.Call, object)
	w.verify()
}

func TestJobTokenCannotOutlastItsJob(t *testing.T) {
	w := newWorld(t)
	id := w.enqueue(w.alice, "", job.Definition{Grant: []keyscope.Scope{"*.*"}})
	lease := w.take(w.worker, 1, id)[0]
	token := w.As(lease.Token)
	_ = testkit.Fails(w.t, fault.PermissionDenied, token, apikey.Create.Call, apikey.CreateInput{PrincipalID: "alice", Name: "copy"})
	_ = testkit.Fails(w.t, fault.PermissionDenied, token, job.Enqueue.Call, input(job.Definition{Grant: grant}))
	_ = testkit.Fails(w.t, fault.PermissionDenied, token, webhook.Create.Call, webhook.Create.Example.(webhook.CreateInput))
	w.enqueue(token, "", job.Definition{})
	if !testkit.Do(w.t, w.alice, apikey.Introspect.Call, apikey.IntrospectInput{Token: lease.Token}).Active {
		t.Error("introspection reports the token of a running job as invalid")
	}
}

func TestOwnerRevokesAJobToken(t *testing.T) {
	w := newWorld(t)
	lease := w.take(w.worker, 1, w.enqueue(w.alice, "", job.Definition{Grant: []keyscope.Scope{"job.read"}}))[0]
	_ = testkit.Fails(w.t, fault.NotFound, w.bob, apikey.Revoke.Call, apikey.RevokeInput{ID: lease.KeyID})
	testkit.Do(w.t, w.alice, apikey.Revoke.Call, apikey.RevokeInput{ID: lease.KeyID})
	testkit.Do(w.t, w.worker, job.Extend.Call, job.ExtendInput{LeaseInput: leaseOf(lease)})
	_ = testkit.Fails(w.t, fault.APIKeyInvalid, w.As(lease.Token), job.List.Call, job.ListInput{})
	w.ack(leaseOf(lease))
	testkit.Do(w.t, w.alice, events.List.Call, events.ListInput{})
	w.verify()
}

func TestJobsNeedTheirFeatureLevel(t *testing.T) {
	w := &world{Solo: testkit.At(t, feature.Jobs.Level()-1), t: t}
	_ = testkit.Fails(w.t, fault.FeatureLevel, w.Admin(), job.Enqueue.Call, input(job.Definition{}))
	_ = testkit.Fails(w.t, fault.FeatureLevel, w.Admin(), identity.Permit.Call, identity.PermitInput{ID: "root", Permission: op.WorkJobs})
}
