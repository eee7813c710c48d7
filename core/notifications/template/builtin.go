package template

import (
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/tenancy/invitation"
)

// Default returns the built-in template for a kind of message.
func Default(name string) Template {
	return Template{Name: name, Source: BuiltIn, Parts: builtIn[name]}
}

const (
	ignore           = "If you did not request this, ignore this message."
	cancelChange     = "If you did not request this, change or reset your password now, which cancels the request. If you cannot, contact your administrator."
	askAdministrator = "If you did not expect this, contact your administrator."
	unexpected       = "The sender chose the names in this message. If you did not expect an invitation, ignore it."
	invitationToken  = "Invitation: {{target_id}}\nToken: {{token}}"
	unsubscribe      = `<a href="{{unsubscribe_link}}" style="color:#59636e">Unsubscribe</a>`
	moreEvents       = "Further events of this kind: {{more}}"
	moreUnread       = "Further unread notifications: {{more}}"
	disabled         = "The webhook {{target_id}} was disabled, because its receiver answered 410 Gone or failed for five days.\n\n" +
		"To see the failed attempts: weir webhook deliveries {{target_id}}\nTo continue where it stopped: weir webhook resume {{target_id}}"
	erasure = "You requested the erasure of your account. It begins 7 days after the request, and cannot be undone after that.\n\n" +
		"To keep your account: weir erasure cancel {{target_id}}\nIf you did not request this, cancel it and change your password."
)

// explanations are the values of body in security mail.
var explanations = map[string]string{
	mail.Verify:          "An account was registered with this address. To verify the address, use this within a day:",
	mail.Reset:           "A new password was requested for your account. To choose one, use this within a day:",
	mail.AccountExists:   "This address was used to register, but it already has an account. Log in, or reset your password if you forgot it.",
	mail.WebhookDisabled: "A webhook was disabled, because its receiver answered 410 Gone or failed for five days.",
	mail.Erasure:         "The erasure of your account was requested. It begins in 7 days, unless you cancel it.",
	mail.ConfirmEmail:    "This address was entered as the new address of an account. To confirm it, log in to that account and use this within a day:",
	mail.EmailTaken:      "This address was entered as the new address of an account, but it already belongs to another account. Nothing was changed.",
	mail.EmailChange:     "A new e-mail address was requested for your account. It replaces this address as soon as it is confirmed.",
	mail.AccountChanged:  "An administrator or an application has set a new e-mail address or a new password for your account.",
}

var builtIn = map[string]Parts{
	mail.Verify:         withToken("Verify your address", explanations[mail.Verify]),
	mail.Reset:          withToken("Choose a new password", explanations[mail.Reset]),
	mail.AccountExists:  notice("You have an account", explanations[mail.AccountExists], ignore),
	mail.ConfirmEmail:   withToken("Confirm your new address", explanations[mail.ConfirmEmail]),
	mail.EmailTaken:     notice("This address already has an account", explanations[mail.EmailTaken], ignore),
	mail.EmailChange:    notice("A new address was requested for your account", explanations[mail.EmailChange], cancelChange),
	mail.AccountChanged: notice("Your account was changed", explanations[mail.AccountChanged], askAdministrator),
	mail.Invitation: {
		"{{title}}", "{{body}}\n\n{{link}}{{^link}}" + invitationToken + "{{/link}}\n\n" + unexpected + "\n",
		page(heading+paragraph("{{body}}")+section("link", button("Open the invitation"))+"{{^link}}\n"+paragraph(invitationToken)+"{{/link}}\n", unexpected),
	},
	mail.WebhookDisabled: {"Your webhook was disabled", disabled + "\n", page(heading+paragraph(disabled), "")},
	mail.Erasure:         {"Your account will be erased in 7 days", erasure + "\n", page(heading+paragraph(erasure), "")},
	mail.Notification: {
		"{{title}}",
		"{{body}}\n\n{{#more}}\n" + moreEvents + "\n\n{{/more}}\n{{#link}}\n{{link}}\n\n{{/link}}\n" +
			section("unsubscribe_link", "Unsubscribe from this topic: {{unsubscribe_link}}\n"),
		page(heading+paragraph("{{body}}")+section("more", paragraph(moreEvents))+section("link", button("Open")),
			section("unsubscribe_link", unsubscribe+" from this topic.\n")),
	},
	mail.Digest: {
		"{{title}}",
		"{{#items}}\n{{title}}\n{{body}}\n{{#more}}\n" + moreEvents + "\n{{/more}}\n{{#link}}\n{{link}}\n{{/link}}\n\n{{/items}}\n" +
			"{{#more}}\n" + moreUnread + "\n\n{{/more}}\nUnsubscribe from this digest: {{unsubscribe_link}}\n",
		page(heading+section("items", digestItem)+section("more", paragraph(moreUnread)), unsubscribe+" from this digest."),
	},
}

func notice(subject, explanation, advice string) Parts {
	return Parts{subject, explanation + "\n\n" + advice + "\n", page(heading+paragraph(explanation), advice)}
}

func withToken(subject, explanation string) Parts {
	const code = `<p style="margin:0 0 16px;padding:12px;background:#f6f8fa;font-family:monospace;word-break:break-all">{{token}}</p>`
	return Parts{
		subject, explanation + "\n\n{{link}}{{^link}}{{token}}{{/link}}\n\n" + ignore + "\n",
		page(heading+paragraph(explanation)+section("link", button(subject))+"{{^link}}\n"+code+"\n{{/link}}\n", ignore),
	}
}

// Mail programs ignore style sheets and most layout other than tables.
const (
	heading    = `<h1 dir="auto" style="margin:0 0 16px;font-size:20px;line-height:1.3">{{title}}</h1>` + "\n"
	digestItem = `<div dir="auto" style="padding:12px 0;border-top:1px solid #d1d9e0">
<b>{{#link}}<a href="{{link}}" style="color:#0b5cad;text-decoration:none">{{title}}</a>{{/link}}{{^link}}{{title}}{{/link}}</b>
<div style="white-space:pre-wrap">{{body}}</div>
{{#more}}
<div style="color:#59636e">` + moreEvents + `</div>
{{/more}}
</div>
`
)

func page(content, footer string) string {
	return `<!doctype html>
<html>
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1"><title>{{title}}</title></head>
<body style="margin:0;padding:24px 12px;background:#f6f8fa;color:#1f2328;font:16px/1.5 -apple-system,'Segoe UI',Helvetica,Arial,sans-serif">
<table role="presentation" align="center" width="100%" cellpadding="0" cellspacing="0" style="max-width:600px;table-layout:fixed">
<tr><td style="padding:24px 24px 8px;background:#ffffff;border:1px solid #d1d9e0;border-radius:8px;overflow-wrap:break-word">
` + content + `</td></tr>
<tr><td style="padding:16px 24px;color:#59636e;font-size:13px">` + footer + `</td></tr>
</table>
</body>
</html>
`
}

func paragraph(text string) string {
	return `<p dir="auto" style="margin:0 0 16px;white-space:pre-wrap">` + text + "</p>\n"
}

func button(label string) string {
	return `<p style="margin:0 0 16px"><a href="{{link}}" style="display:inline-block;padding:10px 20px;background:#0b5cad;color:#ffffff;` +
		`border-radius:6px;font-weight:600;text-decoration:none">` + label + "</a></p>\n"
}

func section(name, content string) string {
	return "{{#" + name + "}}\n" + content + "{{/" + name + "}}\n"
}

// SecurityValues returns the values of security mail, except time and link.
func SecurityValues(c mail.Content) mail.Values {
	v := mail.Values{Title: builtIn[c.Kind].Subject, Body: explanations[c.Kind], Token: c.Token, TargetID: c.About}
	if c.Kind == mail.WebhookDisabled {
		v.EventType, v.TargetType = "webhook.disabled", "webhook"
	}
	return v
}

// InvitationValues returns the values of an invitation, except time, ID, token and link.
func InvitationValues(m invitation.Mail) mail.Values {
	v := mail.Values{ScopeName: plainName(m.OrgName), ActorName: plainName(m.SenderName), TargetType: invitation.Entity}
	org, invited := "an organization", "You are invited"
	if v.ScopeName != "" {
		org = `"` + v.ScopeName + `"`
	}
	if v.ActorName != "" {
		invited = `"` + v.ActorName + `" has invited you`
	}
	v.Title = "Invitation to join " + org
	v.Body = invited + " to join " + org + " with the role " + string(m.Role) + ". The invitation expires on " +
		time.UnixMicro(int64(m.ExpiresAt)).UTC().Format("2 January 2006 at 15:04 UTC.")
	return v
}

// maxName is the length of a name in an invitation, in characters.
const maxName = 80

// plainName returns a name as one short line that cannot pass for the text around it.
func plainName(name string) string {
	words := strings.FieldsFunc(name, func(r rune) bool { return isBreak(r) || unicode.Is(unicode.Bidi_Control, r) })
	return shorten(strings.ReplaceAll(strings.Join(words, " "), `"`, "'"), maxName)
}

// shorten cuts a longer text to limit characters, of which the last is "…".
func shorten(text string, limit int) string {
	if utf8.RuneCountInString(text) <= limit {
		return text
	}
	return string([]rune(text)[:limit-1]) + "…"
}

// maxExcerpt is the length of a body in a digest, in characters. It lets the longest digest fit into a message.
const maxExcerpt = 300

// DigestValues returns the values of a digest with the listed notifications and a number of further ones, except time and
// links. It shortens the bodies of the items.
func DigestValues(items []mail.Values, more int) mail.Values {
	for i := range items {
		items[i].Body = shorten(items[i].Body, maxExcerpt)
	}
	title := "1 unread notification"
	if n := len(items) + more; n != 1 {
		title = strconv.Itoa(n) + " unread notifications"
	}
	return mail.Values{Title: "Daily digest: " + title, Items: items, More: more}
}
