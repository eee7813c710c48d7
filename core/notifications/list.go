package notifications

import (
	"iter"
	"strconv"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// GetInput names a notification.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=ntf" doc:"ID of the notification"`
}

// find returns a notification of the caller's inbox, or one that only another channel has delivered, whose link must work too.
func (r *reader) find(action string, id urn.ID) (*Row, error) {
	row, ok := Find(r.view.Now, id)
	if !ok || !r.owns(row) || !row.Unlisted && !r.shows(row.group()) {
		return nil, system.MissingTarget(r.view, action, op.Target{Entity: Entity, ID: id})
	}
	return row, nil
}

// Get returns a notification.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Notification]{
	Name:    "get",
	Summary: "Show one of your notifications.",
	Route:   "GET /v1/notifications/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: example.ID},
	Result:  example,
	Needs:   renderNeeds,
}, func(v *op.View, in GetInput) (Notification, error) {
	r := newReader(v)
	row, err := r.find("read", in.ID)
	if err != nil {
		return Notification{}, err
	}
	return r.show(row), nil
})

// ListInput is the input of List.
type ListInput struct {
	Status  string `json:"status,omitempty" op:"query,enum=unread|read|dismissed" doc:"only notifications with this status"`
	Topic   string `json:"topic,omitempty" op:"query,compared" doc:"only notifications of this topic"`
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only notifications of this scope"`
	op.Paging
}

func (in *ListInput) validate() *fault.Fault {
	if _, err := strconv.ParseUint(in.Cursor, 10, 64); err != nil && in.Cursor != "" {
		return op.ForeignCursor()
	}
	return checkTopic(in.Topic)
}

func checkTopic(topic string) *fault.Fault {
	if topic != "" && !rule.IsTopic(topic) {
		return events.Invalid("topic", rule.TopicForm)
	}
	return nil
}

func (in *ListInput) matches(h Header) bool {
	return (in.Status == "" || in.Status == h.Status) && (in.Topic == "" || in.Topic == h.Topic) &&
		(in.ScopeID == "" || h.ScopeID != "" && tenancy.SameScope(in.ScopeID, h.ScopeID))
}

// scan returns the rows after the cursor, newest first.
func (in *ListInput) scan(v *op.View) iter.Seq[*Row] {
	scan, space := rows.Scan, key.Notification
	if in.Status == StatusUnread {
		scan, space = unread.Scan, key.NotificationUnread
	}
	last, _ := strconv.ParseUint(in.Cursor, 10, 64) // validated
	r := after(space, v.Caller.ID, last)
	r.Reverse = true
	return scan(v.Now, r)
}

// InboxPage is a page of notifications.
type InboxPage struct {
	Unread int `json:"unread" doc:"the number of your unread notifications, regardless of the filters"`
	op.Page[Notification]
}

// Counted returns the page with the length of the whole list.
func (p InboxPage) Counted(total int64) any {
	p.Total = &total
	return p
}

// Signed returns the page with a signed cursor.
func (p InboxPage) Signed(sign func(op.Cursor) op.Cursor) any {
	p.Page, _ = p.Page.Signed(sign).(op.Page[Notification])
	return p
}

// maxPageData is the number of bytes of event data after which a page ends.
const maxPageData = 16 << 20

// List returns the inbox of the caller.
var List = op.NewQuery(Ops, op.Spec[ListInput, InboxPage]{
	Name:     "list",
	Summary:  "List your notifications, newest first, with the number of unread ones.",
	Doc:      "Notifications are kept for 90 days. Topics whose preference for in_app is off are omitted.",
	Route:    "GET /v1/notifications",
	Access:   op.Anyone("list"),
	Faults:   []fault.Code{fault.InvalidCursor},
	Example:  ListInput{Status: StatusUnread},
	Result:   InboxPage{1, op.NewPage([]Notification{example}, "")},
	Validate: (*ListInput).validate,
	Needs:    renderNeeds,
}, func(v *op.View, in ListInput) (InboxPage, error) {
	r := newReader(v)
	cursor := func(row *Row) op.Cursor { return op.CursorOf(row.Number) }
	found := op.PageBy(in.scan(v), in.Paging, func(row *Row) (*Row, bool) { return row, r.lists(row) && in.matches(r.current(row)) }, cursor)
	items := make([]Notification, 0, len(found.Items))
	for i, row := range found.Items {
		if r.dataRead > maxPageData {
			found.NextCursor = cursor(found.Items[i-1])
			break
		}
		items = append(items, r.show(row))
	}
	return InboxPage{r.unread(""), op.NewPage(items, found.NextCursor)}, nil
})

var (
	exampleRule = urn.ID("nrl_01890a5d0c1e7000a000000000000090")
	example     = Notification{
		Header: Header{
			ID: "ntf_01890a5d0c1e7000a000000000000091", RecipientID: "bob", RuleID: &exampleRule, EventID: events.Example.ID, Topic: "general",
			CreatedAt: events.Example.Time, Status: StatusUnread,
		},
		Texts: Texts{Title: "Alice changed a note", Body: "Open it to see the changes.", TargetType: events.Example.TargetType, TargetID: events.Example.TargetID},
	}
)
