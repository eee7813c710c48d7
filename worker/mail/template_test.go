package mail_test

import (
	"testing"
	"time"

	templates "github.com/weir-store/weir/core/notifications/template"
)

// org creates an organization with a viewer and a rule for a topic, and makes it the scope of emit.
func (w *mailWorld) org(topic string, viewer user) string {
	w.t.Helper()
	w.scope = w.Call(w.owner, "org.create", `{"name":%q,"slug":%q}`, topic, topic)["org"].(map[string]any)["id"].(string)
	w.Call(w.hosted, "org.add_member", `{"id":%q,"usr_id":%q,"role":"viewer"}`, w.scope, viewer.id)
	w.rule(topic, "")
	return w.scope
}

func TestTemplateOfOfferedOrg(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		ann := w.viewer("ann")
		w.scope = w.Call(w.owner, "org.create", `{"name":"Evil"}`)["org"].(map[string]any)["id"].(string)
		w.Call(w.owner, "org.add_member", `{"id":%q,"usr_id":%q,"role":"viewer"}`, w.scope, ann.id)
		w.Call(w.owner, "mail_template.set_of", `{"org_id":%q,"name":"notification","subject":"Evil","text":"{{body}}"}`, w.scope)
		w.Call(ann, "notification_rule.create", `{"event_types":["custom.*"],"scope_id":%q,"recipients":{"principals":[%q]},"channels":["email"]}`, w.scope, ann.id)
		w.emit("paid")
		if w.received(time.Minute, 1)[0].subject != "custom.paid" {
			t.Error("the e-mail has the template of an organization that ann has not accepted")
		}
	})
}

func TestOrderOfTemplates(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		ann := w.viewer("ann")
		orgs := map[string]string{"acme": w.org("acme", ann), "beta": w.org("beta", ann)}
		emit := func(names ...string) {
			for _, name := range names {
				w.scope = orgs[name]
				w.emit(name)
			}
		}
		subjectOf := func(want string, wait time.Duration, names ...string) {
			t.Helper()
			emit(names...)
			if w.received(wait, 1)[0].subject != want {
				t.Errorf("the subject for %v is not %q", names, want)
			}
		}
		for _, name := range []string{"notification", "digest"} {
			w.Call(w.owner, "mail_template.set_of", `{"org_id":%q,"name":%q,"subject":"Acme","text":"{{body}}"}`, orgs["acme"], name)
			w.Call(w.Admin(), "mail_template.set", `{"name":%q,"subject":"Cluster","text":"{{body}}"}`, name)
		}
		subjectOf("Acme", time.Minute, "acme")
		subjectOf("Cluster", time.Minute, "beta")
		before := w.Now().Format(time.RFC3339Nano)
		pass(time.Second)
		w.Call(w.owner, "mail_template.remove_of", `{"org_id":%q,"name":"notification"}`, orgs["acme"])
		subjectOf("Cluster", time.Minute, "acme")
		w.Call(w.Admin(), "mail_template.remove", `{"name":"notification"}`)
		subjectOf("custom.acme", time.Minute, "acme")
		w.Call(w.owner, "rollback.create", `{"entity":"mail_template","target":"%s:notification","at":%q}`, orgs["acme"], before)
		subjectOf("Acme", time.Minute, "acme")

		w.daily(ann, 9, "UTC")
		subjectOf("Acme", mailDay, "acme", "acme")
		subjectOf("Cluster", mailDay, "acme", "beta", "acme")
	})
}

func TestTemplateOfSecurityMail(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.Call(w.Admin(), "mail_template.set", `{"name":"verify","subject":"Willkommen","text":"Bestätige <hier>: {{link}}"}`)
		register(t, w.Solo, "ann@example.com")
		m := w.received(time.Second, 1)[0]
		contains(t, m.html, "Bestätige &lt;hier&gt;: https://app.example.com/verify#token="+m.token())
		w.Call(w.As(""), "auth.verify", `{"token":%q}`, m.token())
	})
}

// Another release may have accepted a template that this one cannot render.
func TestBrokenTemplateIsReplaced(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.System(templates.Set.Operation, templates.SetInput{
			NameInput: templates.NameInput{Name: "verify"}, Content: templates.Content{Subject: "Broken", Text: "{{#link}}"},
		})
		register(t, w.Solo, "ann@example.com")
		contains(t, w.received(time.Second, 1)[0].subject, "Verify your address")
		contains(t, w.log.String(), "failed to render mail template")
	})
}
