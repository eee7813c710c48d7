package template

import (
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/identity/mail"
)

// maxMessage is the maximum length of the rendered text and HTML together, in bytes.
const maxMessage = 256 << 10

// Render returns the parts of a message. Handlers of commands must not call it.
func (t Template) Render(r mail.Renderer, v mail.Values) (out Parts, err error) {
	if v.Link == "" && !strings.Contains(t.Text, "token}}") {
		v.Link = v.Token // a node without a public URL has no link
	}
	if out.Subject, err = r.Text(t.Subject, &v, mail.MaxTitle); err != nil {
		return Parts{}, err
	}
	out.Subject = strings.Join(strings.FieldsFunc(out.Subject, isBreak), " ")
	if out.Text, err = r.Part(t.Text, &v, false, maxMessage/2); err != nil {
		return Parts{}, err
	}
	if t.HTML == "" {
		t.HTML, v.Title, v.Body = page(paragraph("{{body}}"), ""), out.Subject, out.Text
	}
	out.HTML, err = r.Part(t.HTML, &v, true, maxMessage-len(out.Text))
	return out, err
}

// isBreak reports whether a subject has a space instead of the character.
func isBreak(r rune) bool {
	return r == ' ' || unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp)
}
