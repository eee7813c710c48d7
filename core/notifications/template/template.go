// Package template stores the e-mail templates of the cluster and of organizations, and contains the built-in ones.
package template

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on templates.
var Ops = &op.Set{Noun: Entity, Group: "Delivery", Short: "Customize the texts of e-mails", InOrgs: true, Templates: true, Doc: "A mail template defines the " +
	"subject, text and HTML of one kind of e-mail. An organization's template precedes the cluster's template, which precedes the built-in one."}

// Entity is the entity of the audit entries. The ID of a template is its name, after the organization and a colon if it has one.
const Entity = "mail_template"

// The sources of a template.
const (
	Organization = "organization"
	Cluster      = "cluster"
	BuiltIn      = "built_in"
)

// Parts are the parts of a template or of a rendered message.
type Parts struct {
	Subject string `cbor:"10,keyasint" json:"subject" doc:"the subject"`
	Text    string `cbor:"11,keyasint" json:"text" doc:"the plain text"`
	HTML    string `cbor:"12,keyasint,omitempty" json:"html" doc:"the HTML"`
}

// Template is the template of one kind of message.
type Template struct {
	Name   string `cbor:"1,keyasint" json:"name" doc:"the kind of message"`
	OrgID  urn.ID `cbor:"2,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization that defines it"`
	Source string `cbor:"3,keyasint" json:"source" doc:"where it is defined: organization, cluster or built_in"`
	Parts
	Version   uint64     `cbor:"4,keyasint" json:"version,omitempty" doc:"the number of changes; absent for a built-in template"`
	UpdatedAt state.Time `cbor:"5,keyasint" json:"updated_at,omitempty" doc:"when it was last changed"`
	Removed   bool       `cbor:"6,keyasint,omitempty" json:"-"`
}

// Columns implements op.Tabular.
func (Template) Columns() []string { return []string{"name", "source", "subject", "version"} }

// ETagVersion returns the version for the ETag header.
func (t Template) ETagVersion() uint64 { return t.Version }

var templates = state.NewTable(state.Spec[Template]{
	Space: key.MailTemplate,
	Key:   func(t *Template) key.Key { return keyOf(t.OrgID, t.Name) },
	References: func(t *Template, to func(key.Key)) {
		if t.OrgID != "" {
			to(state.Key(key.Scope, t.OrgID))
		}
	},
})

func keyOf(org urn.ID, name string) key.Key { return state.Key(key.MailTemplate, string(org), name) }

// namesOf returns the names of the templates that an organization can define, or the cluster if org is empty.
func namesOf(org urn.ID) []string {
	if org != "" {
		return []string{mail.Digest, mail.Notification}
	}
	return []string{
		mail.AccountChanged, mail.ConfirmEmail, mail.Digest, mail.EmailChange, mail.EmailTaken, mail.Erasure, mail.Invitation, mail.AccountExists,
		mail.Notification, mail.Reset, mail.Verify, mail.WebhookDisabled,
	}
}

// gateOf returns the gate from which all nodes know the name of a template.
func gateOf(name string) feature.Gate {
	switch name {
	case mail.Invitation:
		return feature.InvitationMail
	case mail.AccountChanged, mail.ConfirmEmail, mail.EmailChange, mail.EmailTaken:
		return feature.AccountChanges
	}
	return feature.MailManagement
}

// For returns the template that applies to a kind of message. org is empty for messages without an organization.
func For(v state.View, org urn.ID, name string) Template {
	for _, owner := range slices.Compact([]urn.ID{org, ""}) {
		if t, ok := templates.Get(v, keyOf(owner, name)); ok && !t.Removed {
			return *t
		}
	}
	return Default(name)
}

func (t Template) id() urn.ID {
	if t.OrgID == "" {
		return urn.ID(t.Name)
	}
	return t.OrgID + ":" + urn.ID(t.Name)
}

// find returns a stored template by its ID, also a removed one.
func find(v state.View, id urn.ID) (*Template, bool) {
	if org, name, ok := strings.Cut(string(id), ":"); ok && org != "" {
		return templates.Get(v, keyOf(urn.ID(org), name))
	}
	return templates.Get(v, keyOf("", string(id)))
}

// store writes the next version of a template.
func (t Template) store(tx *op.Tx) *Template {
	t.Version, t.UpdatedAt = t.Version+1, tx.Time()
	templates.Put(tx.Tx, &t)
	return &t
}
