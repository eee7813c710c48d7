package erasure_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/sealing"
)

const address = planted + "@example.com"

func (w *world) digests(text string) (all []op.Digest) {
	w.t.Helper()
	w.check(w.Confirmed(w.t.Context(), func(v *op.View) error {
		id, err := v.Sealer.Identifier(text)
		all = []op.Digest{id.Login, id.Exact}
		return err
	}))
	return all
}

// plantRecords creates one record of each kind that a user or an organization can own.
func (w *world) plantRecords(as op.Runner, holder, scope string) (secret string) {
	w.t.Helper()
	secret = w.id(as, "secret.create", `{%s"name":"$","value":"value-of-$-1234","description":"$"}`, scope)
	w.do(as, "secret.rotate", `{"id":%q,"value":"second-value-of-$","reason":"for $"}`, secret)
	w.do(as, "secret.grant", `{"id":%q,"holder_id":%q}`, secret, holder)
	hook := w.id(as, "webhook.create", `{%s"name":"$","url":"http://127.0.0.1:9/$","event_types":["object.created"]}`, scope)
	w.do(as, "webhook.update", `{"id":%q,"name":"other $"}`, hook)
	w.do(as, "schedule.create", `{%s"name":"$","interval_seconds":86400,"job":{"queue":"q","name":"n","payload":{"a":"$"}}}`, scope)
	w.do(as, "job.enqueue", `{%s"queue":"q","name":"n","unique_key":"$","payload":{"a":"$%s"}}`, scope, strings.Repeat("x", 600))
	w.do(as, "notification_rule.create", `{%s"name":"$","title":"$","event_types":["object.created"],"recipients":{"principals":[%q]}}`, scope, holder)
	return secret
}

func TestPersonIsErased(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, asAnn := w.user()
	org := w.id(asAnn, "org.create", `{"name":"Acme"}`)
	w.do(asAnn, "invitation.create", `{"id":%q,"identifier":%q,"role":"member","expires_at":"2026-01-05T00:00:00Z"}`, org, address)
	id, token := w.Register(address)
	sam, asSam := string(id), w.As(token)
	for i := range 3 {
		w.do(w.Admin(), "principal.update", `{"id":%q,"display_name":"Sam $ %d","metadata":{"city":"$"}}`, sam, i)
	}
	named := fmt.Sprint(w.Engine.Published())
	w.do(w.As(""), "auth.login", `{"identifier":%q,"password":"Correct-Horse-7","device":"phone of $"}`, address)
	w.do(w.Admin(), "key.create", `{"id":%q,"name":"laptop of $"}`, sam)
	w.do(w.Admin(), "impersonation.start", `{"user_id":%q,"reason":"a call from $"}`, sam)
	w.do(w.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, org, sam)
	w.do(asSam, "agent.create", `{"name":"assistant of $"}`)
	w.do(asSam, "notification.set_preferences", `{"topics":{"$":{"email":"daily"}}}`)
	note := w.id(asSam, "object.create", `{"type":"note","data":{"text":"$"}}`)
	ofOrg := w.id(inOrg{asSam, urn.ID(org)}, "object.create", `{"type":"note","org_id":%q,"data":{"text":"minutes"}}`, org)
	given := w.id(asSam, "object.create", `{"type":"note","data":{"text":"a gift"}}`)
	w.do(asSam, "object.transfer", `{"id":%q,"owner_id":%q}`, given, ann)
	offered := w.id(asAnn, "scope.create", `{"name":"Club"}`)
	w.do(asAnn, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer","offer":true}`, offered, sam)
	secret := w.plantRecords(asSam, sam, "")
	w.do(asSam, "secret.grant", `{"id":%q,"holder_id":%q}`, secret, ann)
	rename := op.Call{Op: "principal.update", IdempotencyKey: "rename-0123456789abcdef0123456789"}
	testkit.Call(t, w.Admin(), rename, doc{"id": sam, "display_name": planted})
	other := op.Call{Op: "scope.create", IdempotencyKey: "other-0123456789abcdef01234567890"}
	unrelated := testkit.Call(t, asAnn, other, doc{"name": "Unrelated"})

	digests, full := w.digests(address), w.backup(0)
	if found := w.holders(digests...); !found["identifier"] || !found["invitation_pending"] || !found["job_payload"] || !found["idempotency_day"] {
		t.Fatalf("the search finds only %v", found)
	}
	revision := w.Engine.Published()
	dry := w.do(w.Admin(), "erasure.create", `{"subject_id":%q,"reason":"r","dry_run":true}`, sam)
	if counts := dry["counts"].(doc); counts["objects"] != 1.0 || counts["records"].(float64) < 15 || dry["id"] != nil {
		t.Errorf("dry run at %d: %v", revision, dry)
	}
	w.lead()
	w.do(asSam, "object.get", `{"id":%q}`, note)

	e := w.erase(sam)
	testkit.EqualText(t, e["waiting_for"], "[weir keyring rotate]")
	testkit.EqualText(t, e["counts"].(doc)["objects"], 1)
	testkit.EqualText(t, w.id(w.Admin(), "erasure.create", `{"subject_id":%q,"reason":"again"}`, sam), e["id"])
	w.verify(digests...)
	w.verifyIncrement(full)
	w.verifyAnswers(asAnn)

	w.Refused(fault.PrincipalInactive, w.Admin(), "principal.update", `{"id":%q,"display_name":"Sam"}`, sam)
	w.Refused(fault.APIKeyInvalid, asSam, "object.get", `{"id":%q}`, note)
	w.Refused(fault.InvalidTransition, w.Admin(), "erasure.cancel", `{"id":%q}`, e["id"])
	w.Refused(fault.Erased, w.Admin(), "temporal.history", `{"entity":"principal","id":%q}`, sam)
	testkit.EqualText(t, w.do(asAnn, "object.get", `{"id":%q}`, given)["data"], "map[text:a gift]")
	w.do(asAnn, "object.transfer_all", `{"previous_owner_id":%q,"owner_id":%q,"org_id":%q}`, sam, ann, org)
	testkit.EqualText(t, w.do(asAnn, "object.get", `{"id":%q}`, ofOrg)["data"], "map[text:minutes]")
	if _, err := testkit.Try(t, w.Admin(), op.Call{Op: "principal.get", At: named}, doc{"id": sam}); !fault.Is(err, fault.Erased) {
		t.Errorf("the past of the principal: %v", err)
	}
	if list := fmt.Sprint(testkit.Call(t, w.Admin(), op.Call{Op: "principal.list", At: named}, doc{})); strings.Contains(list, planted) || !strings.Contains(list, sam) {
		t.Errorf("the list of the past: %s", list)
	}
	_, _ = testkit.Try(t, w.Admin(), op.Call{Op: "rollback.create"}, doc{"entity": "principal", "target": sam, "at": named, "mode": "overwrite"})
	testkit.EqualText(t, w.do(w.Admin(), "principal.get", `{"id":%q}`, sam)["lifecycle"], "archived")

	if _, err := testkit.Try(t, w.Admin(), rename, doc{"id": sam, "display_name": planted}); !fault.Is(err, fault.Erased) {
		t.Errorf("the repeat of a call about the subject: %v", err)
	}
	testkit.EqualText(t, testkit.Call(t, asAnn, other, doc{"name": "Unrelated"}), unrelated)

	// Another person can get the address, and the subject stays absent from the past.
	w.Register(address)
	for k := range w.past(w.Engine, revision) {
		if strings.HasPrefix(k, "identifier") {
			t.Errorf("the past has %q", k)
		}
	}
}

func TestOrganizationIsErased(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, asAnn := w.user()
	org := w.id(asAnn, "org.create", `{"name":"$","slug":"$-first"}`)
	forOrg := inOrg{asAnn, urn.ID(org)}
	w.do(asAnn, "org.update", `{"id":%q,"slug":"$-second"}`, org)
	scope := w.id(asAnn, "scope.create", `{"name":"$","parent_id":%q,"description":"$","metadata":{"a":"$"}}`, org)
	w.do(asAnn, "principal.create", `{"kind":"service","display_name":"$","org_id":%q}`, org)
	w.do(asAnn, "invitation.create", `{"id":%q,"identifier":%q,"role":"member","expires_at":"2026-01-05T00:00:00Z"}`, org, address)
	w.do(asAnn, "setting.set", `{"id":%q,"key":"theme","value":"$"}`, scope)
	w.do(asAnn, "pipeline.create", `{"name":"$","description":"$","scope_id":%q,"stages":[{"name":"draft"},{"name":"done"}]}`, scope)
	w.do(asAnn, "target.create", `{"name":"$","scope_id":%q,"config":{"a":"$"}}`, scope)
	w.do(asAnn, "inbox.create", `{"name":"$","scope_id":%q}`, scope)
	w.do(asAnn, "event.emit", `{"type":"custom.paid","scope_id":%q,"data":{"a":"$"}}`, scope)
	w.do(asAnn, "rule.create", `{"name":"$","description":"$","rule_type":"access","effect":"deny","scope_id":%q}`, scope)
	w.do(asAnn, "oidc.set_of", `{"org_id":%q,"title":"$","issuer":"https://$.example","client_id":"$","redirect_uris":["https://$.example/"]}`, org)
	w.do(forOrg, "environment.create", `{"name":"$","description":"$"}`)
	w.do(forOrg, "contract.set", `{"type":"invoice","schema":{},"description":"$"}`)
	w.do(asAnn, "mail_template.set_of", `{"org_id":%q,"name":"notification","subject":"$","text":"$"}`, org)
	w.do(forOrg, "object.create", `{"type":"note","org_id":%q,"data":{"text":"$"}}`, org)
	w.do(w.Admin(), "usage.record", `{"id":%q,"events":[{"metric":"emails","amount":3,"key":"$"},{"metric":"emails","amount":4,"key":"b","metadata":{"to":"$"}}]}`, org)
	w.plantRecords(forOrg, ann, fmt.Sprintf(`"scope_id":%q,`, scope))
	own := w.id(asAnn, "object.create", `{"type":"note","data":{"text":"mine"}}`)
	full := w.backup(0)

	w.Refused(fault.PreconditionFailed, w.Admin(), "erasure.create", `{"subject_id":%q,"reason":"r"}`, org)
	before := fmt.Sprint(w.Engine.Published())
	w.do(asAnn, "org.revoke", `{"id":%q}`, org)
	w.Refused(fault.PermissionDenied, asAnn, "erasure.create", `{"subject_id":%q,"reason":"r"}`, org)
	testkit.EqualText(t, w.erase(org)["counts"].(doc)["objects"], 1)
	w.verify(w.digests(address)...)
	w.verifyIncrement(full)
	w.verifyAnswers(asAnn)
	testkit.EqualText(t, w.do(asAnn, "object.get", `{"id":%q}`, own)["data"], "map[text:mine]")
	testkit.EqualText(t, w.do(w.Admin(), "usage.get", `{"id":%q,"granularity":"event"}`, org)["items"], "[]")
	testkit.EqualText(t, w.do(w.Admin(), "usage.get", `{"id":%q}`, org)["items"].([]any)[0].(doc)["amount"], 7)
	w.Refused(fault.Erased, w.Admin(), "usage.record", w.input(`{"id":%q,"events":[{"metric":"emails","amount":3,"key":"$"}]}`, org))
	_, _ = testkit.Try(t, w.Admin(), op.Call{Op: "rollback.create"}, doc{"entity": "scope", "target": org, "at": before, "mode": "overwrite"})
	testkit.EqualText(t, w.do(w.Admin(), "org.admin_get", `{"id":%q}`, org)["status"], "revoked")
}

func TestOwnRequestWaitsSevenDays(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	user, token := w.Register(address)
	sam, asSam := string(user), w.As(token)
	ann, asAnn := w.user()
	note := w.id(asSam, "object.create", `{"type":"note","data":{}}`)
	const request = `{"subject_id":%q,"reason":"I am $"}`

	first := w.id(asSam, "erasure.create", request, sam)
	testkit.EqualText(t, len(w.do(w.Admin(), "mail.list", `{"kind":"erasure"}`)["items"].([]any)), 1)
	w.Refused(fault.NotFound, asAnn, "erasure.get", `{"id":%q}`, first)
	w.Refused(fault.NotFound, asAnn, "erasure.cancel", `{"id":%q}`, first)
	w.Refused(fault.PermissionDenied, asAnn, "erasure.create", w.input(request, sam))
	testkit.EqualText(t, w.do(asAnn, "erasure.list", `{}`)["items"], "[]")
	testkit.EqualText(t, len(w.do(asSam, "erasure.list", `{}`)["items"].([]any)), 1)
	w.Clock.Advance(6 * 24 * time.Hour)
	w.lead()
	testkit.EqualText(t, w.expect(first, erasure.Running)["step"], erasure.StepWait)
	w.do(asSam, "erasure.cancel", `{"id":%q}`, first)
	w.Clock.Advance(2 * 24 * time.Hour)
	w.lead()
	w.expect(first, erasure.Cancelled)
	w.do(asSam, "object.get", `{"id":%q}`, note)

	org := w.id(asSam, "org.create", `{"name":"Acme"}`)
	const withSuccessor = `{"subject_id":%q,"reason":"I am $","successors":[{"org_id":%q,"usr_id":%q}]}`
	w.Refused(fault.SoleOwner, asSam, "erasure.create", w.input(request, sam))
	w.Refused(fault.MembershipNotActive, asSam, "erasure.create", w.input(withSuccessor, sam, org, ann))
	w.do(w.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, org, ann)
	second := w.id(asSam, "erasure.create", withSuccessor, sam, org, ann)
	scope := w.id(asSam, "scope.create", `{"name":"Late"}`)
	w.do(asSam, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, scope, ann)
	w.Clock.Advance(7 * 24 * time.Hour)
	w.lead()
	if e := w.expect(second, erasure.Running); !strings.HasPrefix(fmt.Sprint(e["last_error"]), "sole-owner") {
		t.Fatalf("the sole owner of a new scope: %v", e)
	}
	w.do(asSam, "scope.archive", `{"id":%q}`, scope)
	w.lead()
	w.expect(second, erasure.Erased)
	w.do(asAnn, "org.update", `{"id":%q,"name":"Ann's"}`, org)
	w.verify()
}

func TestWhoCanRequest(t *testing.T) {
	t.Parallel()
	const request = `{"subject_id":%q,"reason":"r"}`
	plain := &world{Solo: testkit.New(t), t: t}
	plain.Refused(fault.InvalidTransition, plain.Admin(), "erasure.create", plain.input(request, "root"))

	w := newWorld(t)
	w.Refused(fault.PreconditionFailed, w.Admin(), "erasure.create", w.input(request, "root")) // the last administrator
	w.Refused(fault.NotFound, w.Admin(), "erasure.create", w.input(request, "unknown"))
	sam, token := w.Register(address)
	w.Refused(fault.PermissionDenied, w.As(w.do(w.As(token), "agent.create", `{"name":"a"}`)["token"].(string)), "erasure.create", w.input(request, sam))
	login := w.do(w.As(""), "auth.login", `{"identifier":%q,"password":"Correct-Horse-7"}`, address)
	w.Clock.Advance(31 * time.Minute)
	session := w.As(w.do(w.As(""), "session.refresh", `{"refresh_token":%q}`, login["refresh_token"])["access_token"].(string))
	w.Refused(fault.StepUpRequired, session, "erasure.create", w.input(request, sam))
	under := op.Call{Op: "erasure.create", Impersonation: urn.ID(w.id(w.Admin(), "impersonation.start", `{"user_id":%q,"reason":"a support case","mode":"write"}`, sam))}
	if _, err := testkit.Try(t, w.Admin(), under, w.input(request, sam)); err == nil {
		t.Error("an impersonation has requested an erasure")
	}
	ordered := w.id(w.Admin(), "erasure.create", request, sam)
	w.Refused(fault.InvalidTransition, w.As(token), "erasure.cancel", `{"id":%q}`, ordered)
}

func TestHeldObjectsKeepTheErasureRunning(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	asSam := w.User("sam")
	held := w.id(asSam, "object.create", `{"type":"note","data":{}}`)
	w.do(asSam, "object.create", `{"type":"note","data":{}}`)
	w.do(w.Admin(), "hold.place", `{"name":"case-17","target_id":%q}`, held)
	w.do(w.Admin(), "hold.place", `{"name":"trail","target_id":"sam"}`)
	testkit.EqualText(t, w.do(w.Admin(), "erasure.create", `{"subject_id":"sam","reason":"r","dry_run":true}`)["holds"], "[case-17]")
	if own := w.do(asSam, "erasure.create", `{"subject_id":"sam","reason":"r","dry_run":true}`); own["holds"] != nil || own["held_objects"] != 1.0 {
		t.Errorf("the subject's dry run: %v", own)
	}
	id := w.id(w.Admin(), "erasure.create", `{"subject_id":"sam","reason":"r"}`)
	w.lead()
	e := w.expect(id, erasure.Running)
	testkit.EqualText(t, []any{e["held_objects"], e["counts"].(doc)["objects"], e["waiting_for"]}, "[1 1 [legal hold]]")
	revision := w.Engine.Published()
	w.lead()
	if w.Engine.Published() != revision {
		t.Error("an erasure that waits for a hold writes to the log")
	}
	w.do(w.Admin(), "hold.release", `{"name":"case-17"}`)
	w.lead()
	remains := w.expect(id, erasure.Erased)["remains"].([]any)
	if !slices.Contains(remains, "held_audit_entries") || !slices.Contains(remains, "custom_principal_id") {
		t.Errorf("remains: %v", remains)
	}
	w.verify()
}

func TestOfferedObjectsStayOutOfAnErasure(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]string{11: "[erased 2]", 12: "[erased 1]"} {
		w := sealed(t, testkit.At(t, level))
		asDan, asSam := w.User("dan"), w.User("sam")
		offered, accepted := w.id(asDan, "object.create", `{"type":"note","data":{}}`), w.id(asDan, "object.create", `{"type":"note","data":{}}`)
		w.do(asDan, "object.transfer", `{"id":%q,"owner_id":"sam"}`, accepted)
		w.do(asSam, "offer.accept", `{"id":%q}`, accepted)
		if level == 12 {
			w.do(w.Admin(), "hold.place", `{"name":"case-17","actor_id":"dan"}`)
		}
		w.do(asDan, "object.transfer", `{"id":%q,"owner_id":"sam"}`, offered)
		e := w.erase("sam")
		testkit.EqualText(t, []any{e["status"], e["counts"].(doc)["objects"]}, want)
		if level == 12 {
			w.do(w.Admin(), "object.restore", `{"id":%q}`, offered)
		}
	}
}

func TestErasureWaitsForTheHoldOnAFormerOwner(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	asDan, asSam := w.User("dan"), w.User("sam")
	given := w.id(asDan, "object.create", `{"type":"note","data":{}}`)
	w.do(w.Admin(), "hold.place", `{"name":"case-17","actor_id":"dan"}`)
	w.do(w.Admin(), "hold.place", `{"name":"other","actor_id":"root"}`)
	w.do(asDan, "object.transfer", `{"id":%q,"owner_id":"sam"}`, given)
	w.do(asSam, "offer.accept", `{"id":%q}`, given)
	id := w.id(w.Admin(), "erasure.create", `{"subject_id":"sam","reason":"r"}`)
	w.lead()
	e := w.expect(id, erasure.Running)
	testkit.EqualText(t, []any{e["held_objects"], e["holds"]}, "[1 [case-17]]")
	w.do(w.Admin(), "hold.release", `{"name":"case-17"}`)
	w.lead()
	w.expect(id, erasure.Erased)
}

// The history of one row does not fit into one command, and neither do the objects.
func TestBatches(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	asSam := w.User("sam")
	for i := range 80 {
		w.do(w.Admin(), "principal.update", `{"id":"sam","metadata":{"n":%d,"text":"$","roles":%q}}`, i, strings.Repeat("x", 15_000))
	}
	w.do(w.Admin(), "principal.update", `{"id":"sam","metadata":{}}`)
	for range 250 {
		testkit.Call(t, asSam, op.Call{Op: "object.create"}, doc{"type": "note", "data": doc{}})
	}
	testkit.EqualText(t, w.do(w.Admin(), "erasure.create", `{"subject_id":"sam","reason":"r","dry_run":true}`)["counts"].(doc)["objects"], 250)
	testkit.EqualText(t, w.erase("sam")["counts"].(doc)["objects"], 250)
	if found := w.holders(); len(found) > 0 {
		t.Errorf("personal data is left in %v", found)
	}
	w.Verify()
}

// The restored state is older than the erasure, and its subject is a sole owner there.
func TestRepeatAfterRestore(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	w := sealed(t, s)
	asSam, asAnn := w.User("sam"), w.User("ann")
	w.do(w.Admin(), "principal.update", `{"id":"sam","display_name":"$"}`)
	w.do(asSam, "scope.create", `{"name":"Club"}`)
	cancelled := w.id(asAnn, "erasure.create", `{"subject_id":"ann","reason":"r"}`)
	const confirmed = "ers_01890a5d0c1e7000a000000000000001"
	script.Change(func(tx *op.Tx) {
		erasure.Repeat(tx, erasure.Row{ID: confirmed, SubjectID: "sam", Status: erasure.Confirmed, ErasedAt: state.Time(1)})
		erasure.Repeat(tx, erasure.Row{ID: urn.ID(cancelled), SubjectID: "ann", Status: erasure.Cancelled})
	})
	w.Refused(fault.APIKeyInvalid, asSam, "erasure.list", `{}`)
	w.Clock.Advance(8 * 24 * time.Hour)
	w.lead()
	w.expect(confirmed, erasure.Erased)
	w.expect(cancelled, erasure.Cancelled)
	if found := w.holders(); len(found) > 0 {
		t.Errorf("personal data is left in %v", found)
	}
}

func TestSealingErasesEarlierResults(t *testing.T) {
	t.Parallel()
	w := &world{Solo: testkit.New(t), t: t}
	note := op.JSON(fmt.Sprintf(`{"type":"note","data":{"text":%q}}`, planted))
	batch := op.Call{IdempotencyKey: "batch", Items: slices.Repeat([]op.Item{{Op: "object.create", Input: note}}, 3)}
	repeat := func(call op.Call) error {
		_, err := w.Admin().Run(t.Context(), &call)
		return err
	}
	other := op.Call{Op: "scope.create", IdempotencyKey: "scope", Input: op.JSON(`{"name":"Club"}`)}
	w.check(errors.Join(repeat(batch), repeat(other)))
	if !w.holders()["idempotency_day"] {
		t.Fatal("the result has no content")
	}
	sealed(t, w.Solo)
	w.check(sealing.Step(t.Context(), w.Gateway))
	if found := w.holders(); len(found) > 0 {
		t.Errorf("content is left in %v", found)
	}
	if err := repeat(batch); !fault.Is(err, fault.Erased) {
		t.Errorf("the repeat: %v", err)
	}
	w.check(repeat(other))
	testkit.EqualText(t, len(w.do(w.Admin(), "object.list", `{}`)["items"].([]any)), 3)
}

func TestLimitOfMembersDoesNotStopAnErasure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do(w.Admin(), "plan.set", `{"name":"default","currency":"EUR","limits":[{"metric":"members","limit":1}]}`)
	ann, asAnn := w.user()
	successor, _ := w.user()
	org := w.id(asAnn, "org.create", `{"name":"Acme"}`)
	id := w.id(w.Admin(), "erasure.create", `{"subject_id":%q,"reason":"r","successors":[{"org_id":%q,"usr_id":%q}]}`, ann, org, successor)
	w.lead()
	w.expect(id, erasure.Erased)
}
