// Package template renders the mustache templates of notifications and e-mails. It accepts variables, sections, inverted
// sections and comments. The work of rendering is at most the length of the template times mail.MaxItems.
package template

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/cbroglie/mustache"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
)

const ellipsis = "…"

// Renderer implements mail.Renderer. It is safe for concurrent use.
type Renderer struct{}

// Check implements mail.Renderer.
func (Renderer) Check(field, template string, names []string) *fault.Fault {
	err := (&checker{template: template, names: names}).check()
	if err == nil {
		return nil
	}
	return fault.New(fault.ValidationFailed, "%s: %v", field, err).
		At(fault.Item{Pointer: "/" + field, Code: string(fault.InvalidFormat), Detail: err.Error()})
}

// Text implements mail.Renderer.
func (Renderer) Text(template string, values *mail.Values, limit int) (string, error) {
	text, err := render(template, values, false, limit*utf8.UTFMax)
	if err != nil || utf8.RuneCountInString(text) <= limit {
		return text, err
	}
	return string([]rune(text)[:limit-1]) + ellipsis, nil
}

// Part implements mail.Renderer.
func (Renderer) Part(template string, values *mail.Values, html bool, limit int) (string, error) {
	text, err := render(template, values, html, limit)
	if err != nil || len(text) <= limit {
		return text, err
	}
	end := limit - len(ellipsis)
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + ellipsis, nil
}

// render stops as soon as the result is longer than limit bytes.
func render(template string, values *mail.Values, html bool, limit int) (string, error) {
	template = strings.TrimPrefix(template, "\uFEFF") // the byte-order mark of the file that it was read from
	c := checker{template: template}
	if err := c.check(); err != nil {
		return "", fmt.Errorf("template: %w", err)
	}
	context := contextOf(values)
	parsed, err := mustache.ParseStringPartialsRaw(bindData(template, c.data, values.Data, context), &mustache.StaticProvider{}, !html)
	if err != nil {
		return "", fmt.Errorf("template: %w", err)
	}
	out := &limitedBuffer{limit: limit}
	if err := parsed.FRender(out, context); err != nil && !errors.Is(err, errFull) {
		return "", fmt.Errorf("template: %w", err)
	}
	return out.text.String(), nil
}

// contextOf returns the values by name. It uses maps, because the library would call the methods of a struct.
func contextOf(v *mail.Values) map[string]any {
	items := make([]map[string]any, min(len(v.Items), mail.MaxItems))
	for i := range items {
		items[i] = contextOf(&v.Items[i])
	}
	return map[string]any{
		"event_type": v.EventType, "target_type": v.TargetType, "target_id": v.TargetID,
		"actor_name": v.ActorName, "scope_name": v.ScopeName, "time": v.Time, "link": v.Link, "more": v.More,
		"title": v.Title, "body": v.Body, listName: items, "token": v.Token, "unsubscribe_link": v.UnsubscribeLink,
	}
}

var errFull = errors.New("the result is longer than the limit")

// limitedBuffer rejects writes once it contains more than limit bytes.
type limitedBuffer struct {
	text  strings.Builder
	limit int
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.text.Len() > b.limit {
		return 0, errFull
	}
	return b.text.Write(p)
}
