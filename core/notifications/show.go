package notifications

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Application is the service of the node that names the application which shows notifications.
type Application struct {
	// URL is empty if there is none.
	URL string
}

// link returns the page of a notification; empty without a URL.
func (a Application) link(id urn.ID) string {
	if a.URL == "" {
		return ""
	}
	return strings.TrimRight(a.URL, "/") + "/notifications/" + string(id)
}

var renderNeeds = []op.Service{op.ServiceOf[mail.Renderer](), op.ServiceOf[Application](), fingerprint.Service}

// Texts are the members of a notification that require access to its event.
type Texts struct {
	Title      string `json:"title,omitempty" doc:"the title, as plain text"`
	Body       string `json:"body,omitempty" doc:"the body, as plain text"`
	TargetType string `json:"target_type,omitempty" doc:"the type of the event's target"`
	TargetID   urn.ID `json:"target_id,omitempty" doc:"the target of the event"`
}

// Notification is a notification as its recipient sees it.
type Notification struct {
	Header
	Hidden bool `json:"hidden" doc:"whether you cannot see the event any more; the texts and the target are then absent"`
	Texts
}

// Columns implements op.Tabular.
func (Notification) Columns() []string {
	return []string{"id", "created_at", "status", "topic", "title", "more"}
}

// TableColumns implements op.Listed.
func (Notification) TableColumns() []string {
	return []string{"id", "status", "title!", "created_at", "topic", "more"}
}

func (r *reader) show(row *Row) Notification {
	values, visible := row.render(r.view)
	r.dataRead += len(values.Data)
	return Notification{Header: r.current(row), Hidden: !visible, Texts: textsOf(values)}
}

func textsOf(v mail.Values) Texts { return Texts{v.Title, v.Body, v.TargetType, urn.ID(v.TargetID)} }

// event returns the event, unless it was pruned.
func (r *Row) event(v *op.View) (*events.Event, bool) {
	entry, ok := audit.EntryAt(v.Now, r.Sequence)
	if !ok {
		return nil, false
	}
	return slicesx.Find(events.All(v.Now, entry), func(e *events.Event) bool { return e.ID == r.EventID })
}

// render returns the values of the templates, with the title and the body. It returns false unless the callers of all views
// see the event. Names that one of them cannot read are replaced by IDs.
func (r *Row) render(views ...*op.View) (mail.Values, bool) {
	v := views[0]
	e, ok := r.event(v)
	if !ok || slices.ContainsFunc(views, func(v *op.View) bool { return !events.Visible(v, e) }) {
		return mail.Values{}, false
	}
	readable := func(target op.Target) bool {
		return !slices.ContainsFunc(views, func(v *op.View) bool { return !v.Decide("read", op.Read, target).Allowed })
	}
	values := mail.Values{
		EventType: e.Type, TargetType: e.TargetType, TargetID: string(e.TargetID), ActorName: string(e.ActorID), ScopeName: string(r.ScopeID),
		Time: e.Time.String(), Link: op.UseIn[Application](v).link(r.ID), More: r.More,
	}
	if actor, ok := identity.Find(v.Now, e.ActorID); ok && actor.DisplayName != "" && readable(op.Principal(actor.ID)) {
		values.ActorName = actor.DisplayName
	}
	if r.ScopeID != "" {
		if scope, ok := tenancy.Find(v.Now, r.ScopeID); ok && scope.Name != "" && readable(op.Scope(scope.ID)) {
			values.ScopeName = scope.Name
		}
	}
	text := func(template, fallback string, limit int) string {
		renderer := op.UseIn[mail.Renderer](v)
		text, err := renderer.Text(cmp.Or(template, fallback), &values, limit)
		if err != nil {
			text, _ = renderer.Text(fallback, &values, limit) // tests render the defaults
		}
		return text
	}
	title, body := r.templates(v)
	if strings.Contains(title, mail.DataName) || strings.Contains(body, mail.DataName) {
		values.Data = dataOf(e, views)
	}
	values.Title, values.Body = text(strings.TrimSpace(title), rule.DefaultTitle, mail.MaxTitle), text(body, rule.DefaultBody, mail.MaxBody)
	return values, true
}

// dataOf returns the data of an event, if the callers of all views may read it and it has no known leak.
func dataOf(e *events.Event, views []*op.View) (data []byte) {
	for _, v := range views {
		shown := events.Show(v, e)
		if _, known := events.KnownLeakInData(v, &shown); known || shown.Data == nil {
			return nil
		}
		data = *shown.Data
	}
	return data
}

// templates returns the current templates; empty ones stand for the defaults.
func (r *Row) templates(v *op.View) (title, body string) {
	if stored, ok := rule.Find(v.Now, urn.ID(r.source())); ok {
		return stored.Title, stored.Body
	}
	for _, b := range builtIns {
		if b.Name == r.BuiltIn {
			return b.Title, b.Body
		}
	}
	return "", ""
}
