package mail

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/email"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/notifications/template"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
)

// draft is a message before it is rendered.
type draft struct {
	to       string
	template template.Template
	values   mail.Values
	// waitsInQuietHours is set for immediate notifications, whose retries can fall into them.
	waitsInQuietHours bool
}

var (
	errDropped = errors.New("mail: the message must not be sent any more")
	errKeyring = errors.New("mail: the keyring of the leader cannot decrypt the address; install the keyring of the cluster")
)

// draft returns the message of a row as of now. body contains the decrypted texts of the row.
func (t *Template) draft(v *op.View, r *outbox.Row, body []string) (*draft, error) {
	kind, _ := mail.KindOf(r)
	if kind == mail.Invitation {
		return t.invitationDraft(v, r, mail.ContentOf(r, body))
	}

	if kind == mail.ConfirmEmail {
		return t.confirmationDraft(v, r, mail.ContentOf(r, body))
	}

	if kind != mail.Notification && kind != mail.Digest {
		return t.securityDraft(v, r, mail.ContentOf(r, body))
	}

	var items []*notifications.Message
	var further int
	if kind == mail.Digest {
		items, further = email.DigestOf(v, r)
	} else if m, ok := notifications.MailOf(v, r.OwnerID, urn.ID(r.Reference)); ok {
		items = append(items, m)
	}

	if len(items) == 0 {
		return nil, errDropped
	}

	security := items[0].Topic == rule.Security
	address, status := mail.AddressOf(v, v.Sealer, r.OwnerID)
	if status != mail.AddressOK && (status != mail.AddressSuppressed || !r.Retried && !security) {
		return nil, errDropped
	}

	to, ok := v.Sealer.Unseal(address.Sealed)
	if !ok {
		return nil, errKeyring
	}

	values, err := t.valuesOf(v, r, items, further)
	org := items[0].OrgID
	if slices.ContainsFunc(items, func(m *notifications.Message) bool { return m.OrgID != org }) {
		org = "" // the template of an organization never shows the notifications of another
	}

	if org != "" && feature.Offers.Enabled(v) && !consent.TrustsAll(v) && !tenancy.Joined(v, org, r.OwnerID, v.Time) {
		org = ""
	}

	return &draft{to: to, template: template.For(v, org, kind), values: values, waitsInQuietHours: kind == mail.Notification && !security}, err
}

func (t *Template) securityDraft(v *op.View, r *outbox.Row, c mail.Content) (d *draft, err error) {
	d = &draft{to: firstAddress(c.To), template: template.For(v, "", c.Kind), values: template.SecurityValues(c)}
	d.values.Time = v.Time.String()
	if r.CreatedAt != 0 {
		d.values.Time = r.CreatedAt.String()
	}
	if c.Token != "" && t.PublicURL != "" {
		// Browsers do not send the fragment, so no server logs the token.
		d.values.Link, err = link(t.PublicURL, c.Kind, "#token="+c.Token)
	}
	return d, err
}

// confirmationDraft links to the application, or else to the console. If another user has the address, the message reports that instead.
func (t *Template) confirmationDraft(v *op.View, r *outbox.Row, c mail.Content) (*draft, error) {
	address, err := identifier.Resolve(v, v.Sealer, firstAddress(c.To))
	if err != nil {
		return nil, err
	}
	if holder, stored, _ := identifier.Verified(v, address); holder != r.RecipientID && identifier.IsVerified(v, address) {
		to, ok := v.Sealer.Unseal(stored)
		if !ok {
			return nil, errKeyring
		}
		return t.securityDraft(v, r, mail.Content{Kind: mail.EmailTaken, To: []string{to}})
	}
	d, err := t.securityDraft(v, r, c)
	switch {
	case t.PublicURL != "":
		d.values.Link, err = link(t.PublicURL, "confirm-email", "#token="+c.Token)
	case t.Console:
		d.values.Link, err = link(t.api(), "console/confirm-email", "#token="+c.Token)
	}
	return d, err
}

// invitationDraft links to the console, or to the application if the nodes serve no console.
func (t *Template) invitationDraft(v *op.View, r *outbox.Row, c mail.Content) (d *draft, err error) {
	m, ok := invitation.MailOf(v, r)
	if !ok {
		return nil, errDropped
	}
	d = &draft{to: firstAddress(c.To), template: template.For(v, "", c.Kind), values: template.InvitationValues(m)}
	d.values.Time, d.values.TargetID, d.values.Token = r.CreatedAt.String(), c.About, c.Token
	switch {
	case t.Console:
		d.values.Link, err = link(t.api(), "console/invitations/"+c.About, "#token="+c.Token)
	case t.PublicURL != "":
		d.values.Link, err = link(t.PublicURL, "invitations/"+c.About, "#token="+c.Token)
	}
	return d, err
}

// valuesOf returns the values of a notification, or of a digest.
func (t *Template) valuesOf(v *op.View, r *outbox.Row, items []*notifications.Message, further int) (values mail.Values, err error) {
	listed, topic := make([]mail.Values, len(items)), items[0].Topic
	for i, m := range items {
		listed[i] = m.Values
		if listed[i].Link, err = t.linkTo(m); err != nil {
			return values, err
		}
		if m.Topic != topic {
			topic = email.DailyTopics
		}
	}
	values = listed[0]
	if kind, _ := mail.KindOf(r); kind == mail.Digest {
		values = template.DigestValues(listed, further)
		values.Time = r.CreatedAt.String()
		if values.Link, err = t.linkTo(&notifications.Message{}); err != nil {
			return values, err
		}
	}
	if topic == rule.Security { // it cannot be turned off
		return values, nil
	}
	token, err := email.Token(v.Sealer, r.OwnerID, topic)
	if err == nil {
		values.UnsubscribeLink, err = link(t.api(), email.Unsubscribe.Path, "?token="+token)
	}
	return values, err
}

// linkTo returns the page of a notification in the application, or else the page of its target in the console. For the zero
// message it returns the page of all notifications.
func (t *Template) linkTo(m *notifications.Message) (string, error) {
	switch target := urn.ID(m.Values.TargetID); {
	case t.PublicURL != "":
		return link(t.PublicURL, strings.TrimSuffix("notifications/"+string(m.ID), "/"), "")
	case !t.Console:
		return "", nil
	case urn.IsValid(target, urn.PrefixObject):
		return link(t.api(), "console/objects/"+string(target), "")
	case m.ScopeID != "":
		return link(t.api(), "console/scopes/"+string(m.ScopeID), "")
	}
	return link(t.api(), "console", "")
}

// link returns the URL of a path with a query or fragment, in ASCII, which every mail program recognizes as a link.
func link(base, path, rest string) (string, error) {
	u, err := url.Parse(base)
	if err != nil {
		return "", fmt.Errorf("mail: write a link: %w", err)
	}
	host, err := asciiDomain(u.Hostname())
	if err != nil {
		return "", fmt.Errorf("mail: write a link: %w", err)
	}
	u.Host = strings.Replace(u.Host, u.Hostname(), host, 1)
	return u.JoinPath(path).String() + rest, nil
}

// firstAddress returns the first identifier that is an e-mail address; empty if there is none.
func firstAddress(identifiers []string) string {
	for _, text := range identifiers {
		if _, err := parseAddress(text); err == nil {
			return text
		}
	}
	return ""
}
