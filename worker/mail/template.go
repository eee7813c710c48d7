package mail

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	gomail "github.com/wneessen/go-mail"

	"github.com/weir-store/weir/core/notifications/template"
	"github.com/weir-store/weir/core/urn"
)

// Template contains what all messages have in common.
type Template struct {
	// From is the address of the sender, with or without a name.
	From string
	// PublicURL is the application that links lead to. Without it security mail contains the token alone.
	PublicURL string
	// APIURL is the address of the cluster in links to the console and to unsubscribe. The default is PublicURL, and then NodeURL.
	APIURL, NodeURL string
	// Console reports whether the nodes serve the console, to which invitations link, and notifications if PublicURL is empty.
	Console bool
}

func (t *Template) api() string { return cmp.Or(t.APIURL, t.PublicURL, t.NodeURL) }

// encode returns a message in MIME. A message that is sent twice has the same Message-ID.
func (t *Template) encode(id urn.ID, d *draft, parts template.Parts, now time.Time) ([]byte, error) {
	from, err := parseAddress(t.From)
	if err != nil {
		return nil, fmt.Errorf("mail: parse the sender: %w", err)
	}
	receiver, err := parseAddress(d.to)
	if err != nil {
		return nil, Undeliverable{errNoAddress} // err quotes the address
	}
	m := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	m.FromMailAddress(from)
	m.SetGenHeaderPreformatted("To", strings.Trim(receiver.String(), "<>"))
	m.SetGenHeaderPreformatted(gomail.HeaderSubject, encodeSubject(parts.Subject))
	m.SetDateWithValue(now.UTC())
	m.SetMessageIDWithValue(string(id) + from.Address[strings.LastIndexByte(from.Address, '@'):])
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	if link := d.values.UnsubscribeLink; link != "" {
		m.SetGenHeaderPreformatted(gomail.HeaderListUnsubscribe, "<"+link+">")
		m.SetGenHeader(gomail.HeaderListUnsubscribePost, "List-Unsubscribe=One-Click")
	}
	text, html := lineEnds.Replace(parts.Text), lineEnds.Replace(parts.HTML)
	m.SetBodyString(gomail.TypeTextPlain, text, encodingOf(text))
	m.AddAlternativeString(gomail.TypeTextHTML, html, encodingOf(html))
	var b bytes.Buffer
	if _, err := m.WriteTo(&b); err != nil {
		return nil, fmt.Errorf("mail: write a message: %w", err)
	}
	return b.Bytes(), nil
}

var lineEnds = strings.NewReplacer("\r\n", "\r\n", "\r", "\r\n", "\n", "\r\n")

// maxLine is the maximum length of a line of a message (RFC 5322).
const maxLine = 998

// encodingOf leaves a part unencoded if possible. Programs read tokens from the files of Folder, where an encoding would
// split them.
func encodingOf(part string) gomail.PartOption {
	for line := range strings.SplitSeq(part, "\r\n") {
		if len(line) > maxLine || strings.ContainsFunc(line, func(r rune) bool { return r < ' ' || r > '~' }) {
			return gomail.WithPartEncoding(gomail.EncodingQP)
		}
	}
	return gomail.WithPartEncoding(gomail.NoEncoding)
}

// encodeSubject returns the folded value of the header. The encoder of the library would leave ASCII that looks like an
// encoded word unchanged, and mail programs would decode it.
func encodeSubject(subject string) string {
	if isASCII(subject) && !strings.Contains(subject, "=?") {
		return subject
	}
	// A line with an encoded word has at most 76 characters (RFC 2047).
	const maxWord = 39
	var words []string
	var word []byte
	flush := func() { words, word = append(words, "=?UTF-8?b?"+base64.StdEncoding.EncodeToString(word)+"?="), nil }
	for _, r := range subject {
		if len(word)+utf8.RuneLen(r) > maxWord {
			flush()
		}
		word = utf8.AppendRune(word, r)
	}
	flush()
	return strings.Join(words, "\r\n ")
}
