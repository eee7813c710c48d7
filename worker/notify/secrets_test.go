package notify

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestManagersOfASecretAreNotified(t *testing.T) {
	w := newWorld(t)
	admin := w.person("admin")
	w.join(admin.id, tenancy.Admin)
	reading := func() (is bool) {
		w.view(func(v *op.View) { _, is = notifications.PositionOf(v) })
		return is
	}
	create := func(name string, r *secrets.Rotation) secrets.Input {
		return secrets.Input{ID: testkit.Do(w.t, w.alice, secrets.Create.Call, secrets.CreateInput{Name: name, Value: name + "-Zq7xK2pW9mT4vB8n", ScopeID: w.scope, Rotation: r}).ID}
	}
	create("manual", &secrets.Rotation{EveryDays: 1})
	db := create("db", &secrets.Rotation{Queue: "q"})
	ref := testkit.Do(w.t, w.alice, secrets.Grant.Call, secrets.GrantInput{Input: db, HolderID: w.bob.id})
	testkit.Do(w.t, w.bob, secrets.Resolve.Call, secrets.ResolveInput{Token: ref.Token})
	testkit.Do(w.t, w.alice, rotation.Start.Call, db)

	for i, c := range []struct {
		title string
		cause func()
	}{
		{"The rotation of a secret failed", func() {
			testkit.Do(w.t, w.alice, rotation.Fail.Call, rotation.FailInput{StepInput: rotation.StepInput{Input: db, Version: 2}, Outcome: rotation.Unknown})
		}},
		{"A secret must be rotated", func() {
			w.Clock.Advance(25 * time.Hour)
			w.RunDeadlines("")
		}},
		{"A secret was found in other data", func() {
			_ = testkit.Fails(w.t, fault.SecretLeakDetected, w.bob, tenancy.Create.Call, tenancy.CreateInput{Name: "db-Zq7xK2pW9mT4vB8n"})
		}},
		{"A secret is compromised", func() {
			testkit.Do(w.t, w.alice, secrets.Compromise.Call, secrets.CompromiseInput{Input: db, Version: 1, Reason: "logged"})
		}},
	} {
		w.equal(reading(), false)
		c.cause()
		w.note(false)
		w.equal(reading(), true)
		w.process()
		for _, manager := range []person{w.alice, admin} {
			all := w.inbox(manager)
			w.equal(len(all), i+1)
			w.equal([]any{all[0].Title, all[0].Topic, strings.Contains(all[0].Body, string(all[0].TargetID))}, []any{c.title, "secrets", true})
		}
	}
	w.equal([]any{reading(), len(w.inbox(w.bob))}, []any{false, 0})
}

func TestOfferedSecretsNotifyNoReceiver(t *testing.T) {
	w := newWorld(t)
	stranger := w.person("stranger")
	testkit.Do(w.t, w.bob, rule.Create.Call, rule.CreateInput{EventTypes: []string{"secret.*", "secret_ref.*"}, Recipients: rule.Recipients{Principals: []urn.ID{w.bob.id}}})
	shared := testkit.Do(w.t, stranger, secrets.Create.Call, secrets.CreateInput{Name: "shared", Value: "v"})
	testkit.Do(w.t, stranger, secrets.Grant.Call, secrets.GrantInput{Input: secrets.Input{ID: shared.ID}, HolderID: w.bob.id})
	given := testkit.Do(w.t, stranger, secrets.Create.Call, secrets.CreateInput{Name: "db", Value: "v", OwnerID: w.bob.id, Rotation: &secrets.Rotation{EveryDays: 1}})
	w.Clock.Advance(25 * time.Hour)
	w.RunDeadlines("")
	w.process()
	w.equal(len(w.inbox(w.bob)), 0)

	testkit.Do(w.t, w.bob, offer.Accept.Call, offer.Input{ID: given.ID})
	testkit.Do(w.t, w.Admin(), secrets.Compromise.Call, secrets.CompromiseInput{Input: secrets.Input{ID: given.ID}, Version: 1, Reason: "logged"})
	w.process()
	w.equal(slices.ContainsFunc(w.inbox(w.bob), func(n notifications.Notification) bool { return n.Title == "A secret is compromised" }), true)
}
