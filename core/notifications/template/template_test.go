package template_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/notifications/template"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestInvalidTemplates(t *testing.T) {
	w := testkit.New(t)
	owner := w.User("usr_01890a5d0c1e7000a0000000000000f1")
	org := w.Call(owner, "org.create", `{"name":"acme","slug":"acme"}`)["org"].(map[string]any)["id"].(string)
	for _, c := range []struct{ name, field, text, want string }{
		{"digest", "subject", "Hi {{name}}", "subject: line 1, column 4: unknown name"},
		{"digest", "text", "{{token}}", "unknown name"},
		{"digest", "html", "<p>\n{{{title}}}", "html: line 2, column 1: unescaped"},
		{"digest", "text", "{{> footer}}", "partials"},
		{"digest", "text", "{{#items}}", "not closed"},
		{"digest", "subject", strings.Repeat("ä", 257), "line 1, column 257"},
		{"digest", "text", strings.Repeat("ä", 32<<10+1), "line 1, column 32769"},
		{"digest", "html", strings.Repeat("x", 1<<20), "line 1, column 65537"},
		{"reset", "text", "x", "must be one of digest, notification"},
	} {
		parts := map[string]string{"subject": "x", "text": "x", c.field: c.text}
		for _, name := range []string{"mail_template.set_of", "mail_template.preview_of"} {
			_, err := testkit.Try(t, owner, op.Call{Op: name}, `{"org_id":%q,"name":%q,"subject":%q,"text":%q,"html":%q}`, org, c.name, parts["subject"], parts["text"], parts["html"])
			if !fault.Is(err, fault.ValidationFailed) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s with %.20q: got %v, want %q", name, c.text, err, c.want)
			}
		}
	}

	if page, err := template.ListOf.Call(t.Context(), owner, template.ListOfInput{OrgID: urn.ID(org)}); err != nil || page.Items[0].Source != template.BuiltIn {
		t.Errorf("%+v, %v", page, err)
	}
}

// Users can start their own templates from the built-in ones.
func TestBuiltInTemplatesAreValid(t *testing.T) {
	w := testkit.New(t)
	page, err := template.List.Call(t.Context(), w.Admin(), template.ListInput{})
	if err != nil || len(page.Items) != 12 {
		t.Fatalf("%d templates, %v", len(page.Items), err)
	}
	for _, b := range page.Items {
		before := w.Call(w.Admin(), "mail_template.preview", `{"name":%q}`, b.Name)
		w.Call(w.Admin(), "mail_template.set", `{"name":%q,"subject":%q,"text":%q,"html":%q}`, b.Name, b.Subject, b.Text, b.HTML)
		if after := fmt.Sprint(w.Call(w.Admin(), "mail_template.preview", `{"name":%q}`, b.Name)); after != fmt.Sprint(before) || strings.Contains(after, "{{") {
			t.Errorf("%s: %s", b.Name, after)
		}
	}

	var totals outbox.Totals
	if err := w.Look(func(v state.View) error { totals = *outbox.TotalsOf(v, outbox.Mail); return nil }); err != nil {
		t.Fatal(err)
	}
	if totals.Waiting != 0 {
		t.Error("a preview added a message")
	}
}

func TestLongMessageIsCut(t *testing.T) {
	w := testkit.New(t)
	long := "{{#items}}" + strings.Repeat("{{link}}", 8000) + "{{/items}}"
	got := w.Call(w.Admin(), "mail_template.preview", `{"name":"digest","text":%q,"html":%q}`, long, long)
	text, html := got["text"].(string), got["html"].(string)
	if len(text)+len(html) != 256<<10 || !strings.HasSuffix(text, "…") || !strings.HasSuffix(html, "…") {
		t.Errorf("%d and %d bytes", len(text), len(html))
	}
}
