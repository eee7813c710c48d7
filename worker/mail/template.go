package mail

import (
	"bytes"
	"fmt"
	"net/url"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/urn"
)

// Template contains what all messages have in common.
type Template struct {
	// From is the address of the sender, with or without a name.
	From string
	// PublicURL is the application that links lead to. Without it messages contain the
	// token alone.
	PublicURL string
}

// text is the text of one kind of message, and the page that its link leads to.
type text struct {
	subject, body, page string
}

var texts = map[string]text{
	mail.Verify:        {"Verify your address", "An account was registered with this address. To verify the address, use this within a day:", "verify"},
	mail.AccountExists: {"You have an account", "This address was used to register, but it already has an account. Log in, or reset your password if you forgot it.", ""},
	mail.Reset:         {"Choose a new password", "A new password was requested for your account. To choose one, use this within a day:", "reset"},
	mail.WebhookDisabled: {"Your webhook was disabled", "The webhook {id} was disabled, because its receiver answered 410 Gone or failed for five days.\r\n\r\n" +
		"To see the failed attempts: weir webhook deliveries {id}\r\nTo continue where it stopped: weir webhook resume {id}", ""},
}

const footer = "If you did not request this, ignore this message."

// message writes a message. A message that is sent twice has the same Message-ID.
func (t *Template) message(id urn.ID, c mail.Content, to string, now time.Time) ([]byte, error) {
	from, err := parseAddress(t.From)
	if err != nil {
		return nil, fmt.Errorf("mail: parse the sender: %w", err)
	}
	receiver, err := parseAddress(to)
	if err != nil {
		return nil, Undeliverable{errNoAddress} // err quotes the address
	}
	kind := texts[c.Kind]
	paragraphs := []string{kind.body, c.Token, footer}
	switch {
	case c.About != "":
		paragraphs = []string{strings.ReplaceAll(kind.body, "{id}", c.About)}
	case c.Token == "":
		paragraphs = []string{kind.body, footer}
	case t.PublicURL != "":
		if paragraphs[1], err = t.link(kind.page, c.Token); err != nil {
			return nil, fmt.Errorf("mail: write the link: %w", err)
		}
	}
	// The text is ASCII in short lines. Programs read it from the files of Folder, where an
	// encoding would split the token.
	m := gomail.NewMsg(gomail.WithEncoding(gomail.NoEncoding), gomail.WithNoDefaultUserAgent())
	m.FromMailAddress(from)
	m.SetGenHeaderPreformatted("To", strings.Trim(receiver.String(), "<>"))
	m.Subject(kind.subject)
	m.SetDateWithValue(now.UTC())
	m.SetMessageIDWithValue(string(id) + from.Address[strings.LastIndexByte(from.Address, '@'):])
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	m.SetBodyString(gomail.TypeTextPlain, strings.Join(paragraphs, "\r\n\r\n")+"\r\n")
	var b bytes.Buffer
	if _, err := m.WriteTo(&b); err != nil {
		return nil, fmt.Errorf("mail: write a message: %w", err)
	}
	return b.Bytes(), nil
}

// link returns the URL of a page with a token, in ASCII, which every mail program
// recognizes as a link. Browsers do not send the fragment, so no server logs the token.
func (t *Template) link(page, token string) (string, error) {
	u, err := url.Parse(t.PublicURL)
	if err != nil {
		return "", err
	}
	host, err := asciiDomain(u.Hostname())
	if err != nil {
		return "", err
	}
	u.Host = strings.Replace(u.Host, u.Hostname(), host, 1)
	u = u.JoinPath(page)
	u.Fragment = "token=" + token
	return u.String(), nil
}
