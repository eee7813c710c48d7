package template

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// maxPart is the maximum length of the text and of the HTML of a template, in bytes.
const maxPart = 64 << 10

var renderer = []op.Service{op.ServiceOf[mail.Renderer]()}

// NameInput names a template of the cluster.
type NameInput struct {
	Name string `json:"name" op:"path,max=64" doc:"notification, digest, invitation, verify, known, reset, confirm_email, email_taken, email_change, account_changed, webhook_disabled or erasure"`
}

// OfInput names a template of an organization.
type OfInput struct {
	OrgID urn.ID `json:"org_id" op:"path,id=org" doc:"the organization"`
	Name  string `json:"name" op:"path,max=64" doc:"notification or digest"`
}

// Content is the content of a template.
type Content struct {
	Subject string `json:"subject" op:"required,min=1" doc:"the subject, at most 256 characters"`
	Text    string `json:"text" op:"required,min=1" doc:"the plain text, at most 64 KiB"`
	HTML    string `json:"html,omitempty" doc:"the HTML, at most 64 KiB; without it, the HTML of a message shows its plain text"`
}

// SetInput is the input of Set.
type SetInput struct {
	NameInput
	Content
}

// SetOfInput is the input of SetOf.
type SetOfInput struct {
	OfInput
	Content
}

const (
	exampleOrg urn.ID = "org_01890a5d0c1e7000a000000000000007"
	syntax            = "Templates are mustache without partials. The names are event_type, target_type, target_id, actor_name, scope_name, time, link, " +
		"more, title, body and items; also unsubscribe_link in notification and digest, and token in invitation, verify, reset and confirm_email."
)

var (
	exampleContent = Content{Subject: "Acme: {{title}}", Text: "{{body}} {{link}}", HTML: "<p>{{body}}</p>"}
	example        = Template{Name: mail.Notification, Source: Cluster, Parts: Parts(exampleContent), Version: 1, UpdatedAt: sample.Time}
	exampleOf      = Template{Name: mail.Notification, OrgID: exampleOrg, Source: Organization, Parts: example.Parts, Version: 1, UpdatedAt: example.UpdatedAt}
)

// Set stores a template of the cluster.
var Set = op.NewCommand(Ops, op.Spec[SetInput, Template]{
	Name:      "set",
	Since:     feature.MailManagement,
	Summary:   "Set the template of the cluster for one kind of e-mail.",
	Doc:       syntax,
	Route:     "PUT /v1/admin/mail-templates/{name}",
	Access:    op.Holding("update", op.Administer),
	Faults:    []fault.Code{fault.ValidationFailed, fault.VersionConflict},
	Example:   SetInput{NameInput{mail.Notification}, exampleContent},
	Result:    example,
	Undo:      op.Reversible("mail_template.remove"),
	Versioned: true,
	Validate:  func(in *SetInput) *fault.Fault { return validate("", in.Name, Parts(in.Content)) },
	Needs:     renderer,
	Prepare:   func(env op.Env, in *SetInput) (string, error) { return "", in.check(env, in.Name) },
}, func(tx *op.Tx, in SetInput) (Template, error) {
	return set(tx, Template{Name: in.Name, Source: Cluster, Parts: Parts(in.Content)})
})

// SetOf stores a template of an organization.
var SetOf = op.NewCommand(Ops, op.Spec[SetOfInput, Template]{
	Name:      "set_of",
	Since:     feature.MailManagement,
	Summary:   "Set the template of your organization for notifications or digests.",
	Doc:       syntax,
	Route:     "PUT /v1/orgs/{org_id}/mail-templates/{name}",
	Access:    op.May("update", op.Admin, func(in SetOfInput) op.Target { return op.Scope(in.OrgID) }),
	Faults:    []fault.Code{fault.NotFound, fault.ValidationFailed, fault.VersionConflict, fault.OrgNotActive, fault.ScopeFrozen},
	Example:   SetOfInput{OfInput{exampleOrg, mail.Notification}, exampleContent},
	Result:    exampleOf,
	Undo:      op.Reversible("mail_template.remove_of"),
	Versioned: true,
	Validate:  func(in *SetOfInput) *fault.Fault { return validate(in.OrgID, in.Name, Parts(in.Content)) },
	Needs:     renderer,
	Prepare:   func(env op.Env, in *SetOfInput) (string, error) { return "", in.check(env, in.Name) },
}, func(tx *op.Tx, in SetOfInput) (Template, error) {
	return set(tx, Template{Name: in.Name, OrgID: in.OrgID, Source: Organization, Parts: Parts(in.Content)})
})

func set(tx *op.Tx, t Template) (Template, error) {
	if err := checkOpen(tx, t.OrgID); err != nil {
		return Template{}, err
	}
	r := op.Record{Action: "create", Entity: Entity, TargetID: t.id(), ScopeID: t.OrgID}
	var current uint64
	before, stored := find(tx, t.id())
	if stored {
		t.Version = before.Version
	}
	if stored && !before.Removed {
		r.Action, r.Before, current = "update", before, before.Version
	}
	if f := tx.CheckVersion(current, 0); f != nil {
		return Template{}, f
	}
	if current != 0 && before.Parts == t.Parts {
		return *before, nil
	}
	after := t.store(tx)
	r.After = after
	tx.Record(r)
	return *after, nil
}

// Remove removes a template of the cluster.
var Remove = op.NewCommand(Ops, op.Spec[NameInput, op.Nothing]{
	Name:    "remove",
	Since:   feature.MailManagement,
	Summary: "Remove a template of the cluster; the built-in one applies again.",
	Route:   "DELETE /v1/admin/mail-templates/{name}",
	Access:  op.Holding("delete", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: NameInput{mail.Notification},
	Undo:    op.Reversible("mail_template.set"),
	Relief:  true,
}, func(tx *op.Tx, in NameInput) (op.Nothing, error) { return op.Nothing{}, remove(tx, "", in.Name) })

// RemoveOf removes a template of an organization.
var RemoveOf = op.NewCommand(Ops, op.Spec[OfInput, op.Nothing]{
	Name:    "remove_of",
	Since:   feature.MailManagement,
	Summary: "Remove a template of your organization; the cluster's template applies again.",
	Route:   "DELETE /v1/orgs/{org_id}/mail-templates/{name}",
	Access:  op.May("delete", op.Admin, func(in OfInput) op.Target { return op.Scope(in.OrgID) }).OrHolding(op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.OrgNotActive, fault.ScopeFrozen},
	Example: OfInput{exampleOrg, mail.Notification},
	Undo:    op.Reversible("mail_template.set_of"),
	Relief:  true,
	Options: []op.Option{op.WithCheck(tenancy.CheckOpenScope)},
}, func(tx *op.Tx, in OfInput) (op.Nothing, error) { return op.Nothing{}, remove(tx, in.OrgID, in.Name) })

func remove(tx *op.Tx, org urn.ID, name string) error {
	if !slices.Contains(namesOf(org), name) || !gateOf(name).Enabled(tx) {
		return op.NotFound()
	}
	if err := checkOpen(tx, org); err != nil {
		return err
	}
	before, ok := templates.Get(tx, keyOf(org, name))
	if !ok || before.Removed {
		return nil
	}
	t := *before
	t.Parts, t.Removed = Parts{}, true
	tx.Record(op.Record{Action: "delete", Entity: Entity, TargetID: t.id(), ScopeID: org, Before: before, After: t.store(tx)})
	return nil
}

// checkOpen returns an error if an organization accepts no changes.
func checkOpen(tx *op.Tx, id urn.ID) error {
	if id == "" {
		return nil
	}
	org, ok := tenancy.Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	return org.CheckOpen(tx).ErrorOrNil()
}

// validate checks the name and the lengths of a template.
func validate(org urn.ID, name string, p Parts) *fault.Fault {
	switch names := namesOf(org); {
	case !slices.Contains(names, name):
		detail := "must be one of " + strings.Join(names, ", ")
		return fault.New(fault.ValidationFailed, "name %s", detail).At(fault.Item{Parameter: "name", Code: "invalid", Detail: detail})
	case utf8.RuneCountInString(p.Subject) > mail.MaxTitle:
		return tooLong("subject", string([]rune(p.Subject)[:mail.MaxTitle]), "256 characters")
	case len(p.Text) > maxPart:
		return tooLong("text", p.Text[:maxPart], "64 KiB")
	case len(p.HTML) > maxPart:
		return tooLong("html", p.HTML[:maxPart], "64 KiB")
	}
	return nil
}

// tooLong returns the fault for a field of which only the given beginning fits.
func tooLong(field, fits, limit string) *fault.Fault {
	detail := fmt.Sprintf("%s: the template exceeds %s here; shorten it", mail.Position(fits), limit)
	return fault.InvalidField("/"+field, "too-long", detail)
}

func (c *Content) check(env op.Env, name string) error {
	// Nodes of earlier releases do not know a later name, so it must not enter their log.
	if !gateOf(name).EnabledAt(feature.MailManagement.Level()) {
		if err := op.Inspect(env, func(v *op.View) error { return checkLevel(v, name) }); err != nil {
			return err
		}
	}
	return checkSyntax(op.Use[mail.Renderer](env), name, Parts(*c))
}

func checkLevel(v *op.View, name string) error {
	gate := gateOf(name)
	if gate.Enabled(v) {
		return nil
	}

	return fault.New(fault.FeatureLevel,
		"the template %s requires feature level %d; upgrade all nodes, then run weir db migrate", name, gate.Level())
}

func checkSyntax(r mail.Renderer, name string, p Parts) error {
	names := append(mail.EventNames(), "title", "body", "items")
	switch name {
	case mail.Notification, mail.Digest:
		names = append(names, "unsubscribe_link")
	case mail.Invitation, mail.Verify, mail.Reset, mail.ConfirmEmail:
		names = append(names, "token")
	}
	for _, part := range [][2]string{{"subject", p.Subject}, {"text", p.Text}, {"html", p.HTML}} {
		if f := r.Check(part[0], part[1], names); f != nil {
			return f
		}
	}
	return nil
}
