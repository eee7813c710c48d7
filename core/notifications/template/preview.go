package template

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
)

// Draft contains parts to preview before they are stored.
type Draft struct {
	Subject string `json:"subject,omitempty" op:"blank" doc:"a subject to show instead of the stored one"`
	Text    string `json:"text,omitempty" op:"blank" doc:"a plain text to show instead of the stored one"`
	HTML    string `json:"html,omitempty" op:"blank" doc:"HTML to show instead of the stored one"`
}

func (d *Draft) parts() Parts { return Parts{d.Subject, d.Text, d.HTML} }

// PreviewInput is the input of Preview.
type PreviewInput struct {
	NameInput
	Draft
}

// PreviewOfInput is the input of PreviewOf.
type PreviewOfInput struct {
	OfInput
	Draft
}

var examplePreview = Parts{Subject: "Acme: Invoice 1042 was updated", Text: "Alice changed the invoice.", HTML: "<p>Alice changed the invoice.</p>"}

// Preview renders a template of the cluster.
var Preview = op.NewQuery(Ops, op.Spec[PreviewInput, Parts]{
	Name:     "preview",
	Summary:  "Show an e-mail with sample values, without sending it.",
	Route:    "POST /v1/admin/mail-templates/{name}/preview",
	Access:   op.Holding("read", op.Administer),
	Faults:   []fault.Code{fault.ValidationFailed},
	Example:  PreviewInput{NameInput: NameInput{mail.Notification}},
	Result:   examplePreview,
	Validate: func(in *PreviewInput) *fault.Fault { return validate("", in.Name, in.parts()) },
	Needs:    renderer,
}, func(v *op.View, in PreviewInput) (Parts, error) { return in.render(v, "", in.Name) })

// PreviewOf renders a template of an organization.
var PreviewOf = op.NewQuery(Ops, op.Spec[PreviewOfInput, Parts]{
	Name:     "preview_of",
	Summary:  "Show an e-mail of your organization with sample values, without sending it.",
	Route:    "POST /v1/orgs/{org_id}/mail-templates/{name}/preview",
	Access:   op.May("read", op.Admin, func(in PreviewOfInput) op.Target { return op.Scope(in.OrgID) }),
	Faults:   []fault.Code{fault.NotFound, fault.ValidationFailed},
	Example:  PreviewOfInput{OfInput: OfInput{exampleOrg, mail.Notification}},
	Result:   examplePreview,
	Validate: func(in *PreviewOfInput) *fault.Fault { return validate(in.OrgID, in.Name, in.parts()) },
	Needs:    renderer,
}, func(v *op.View, in PreviewOfInput) (Parts, error) { return in.render(v, in.OrgID, in.Name) })

func (d *Draft) render(v *op.View, org urn.ID, name string) (Parts, error) {
	r := op.UseIn[mail.Renderer](v)
	if err := checkSyntax(r, name, d.parts()); err != nil {
		return Parts{}, err
	}
	t := For(v, org, name)
	if d.Text != "" { // as for Set, a text without HTML stands for both
		t.Text, t.HTML = d.Text, ""
	}
	t.Subject, t.HTML = cmp.Or(d.Subject, t.Subject), cmp.Or(d.HTML, t.HTML)
	return t.Render(r, sampleValues(name))
}

// sampleValues returns values like the values of a real message.
func sampleValues(name string) mail.Values {
	const (
		site = "https://app.example.com"
		at   = "2026-01-01T09:00:00Z"
	)
	item := mail.Values{
		EventType: "object.updated", TargetType: "invoice", TargetID: "obj_01890a5d0c1e7000a000000000000001", ActorName: "Alice", ScopeName: "Billing",
		Time: at, Link: site + "/notifications/ntf_01890a5d0c1e7000a000000000000061", Title: "Invoice 1042 was updated", Body: "Alice changed the invoice.",
		UnsubscribeLink: site + "/v1/notifications/unsubscribe?token=sample",
	}
	switch name {
	case mail.Notification:
		return item
	case mail.Digest:
		second := item
		second.Title, second.More = "Invoice 1043 was updated", 2
		v := DigestValues([]mail.Values{item, second}, 3)
		v.Time, v.Link, v.UnsubscribeLink = at, site+"/notifications", item.UnsubscribeLink
		return v
	case mail.Invitation:
		v := InvitationValues(invitation.Mail{OrgName: "Acme", SenderName: "Alice", Role: tenancy.Member, ExpiresAt: 1767862800000000})
		v.Time, v.TargetID, v.Token = at, "inv_01890a5d0c1e7000a000000000000051", "sample"
		v.Link = site + "/console/invitations/" + v.TargetID + "#token=sample"
		return v
	}
	v := SecurityValues(mail.Content{Kind: name})
	v.Time = at
	switch name {
	case mail.Verify, mail.Reset:
		v.Token, v.Link = "sample", site+"/"+name+"#token=sample"
	case mail.ConfirmEmail:
		v.Token, v.Link = "sample", site+"/confirm-email#token=sample"
	case mail.Erasure:
		v.TargetID = "ers_01890a5d0c1e7000a000000000000001"
	case mail.WebhookDisabled:
		v.TargetID = "whk_01890a5d0c1e7000a000000000000001"
	}
	return v
}
