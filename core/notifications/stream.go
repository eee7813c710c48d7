package notifications

import (
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/key"
)

// StreamInput is the input of Stream.
type StreamInput struct {
	Cursor op.Cursor `json:"cursor,omitempty" op:"query,max=512" doc:"continue after the message with this id; without it the stream starts now"`
}

// Update is a message of Stream.
type Update struct {
	Unread       int           `json:"unread" doc:"the number of your unread notifications"`
	Notification *Notification `json:"notification,omitempty" doc:"a new notification; absent if only the number has changed"`
}

// Columns implements op.Tabular.
func (Update) Columns() []string {
	return []string{"unread", "notification.id", "notification.topic", "notification.title"}
}

// streamPosition is the number up to which a stream has read, and the unread count that it last sent; -1 if none.
type streamPosition struct {
	number uint64
	unread int
}

const cursorFormat = "%d.%d"

func (p streamPosition) cursor() op.Cursor {
	return op.Cursor(fmt.Sprintf(cursorFormat, p.number, p.unread))
}

// Stream sends the new notifications of the caller, and each change of its unread count.
var Stream = op.NewFeed[StreamInput, Update](Ops, op.Spec[StreamInput, op.Raw]{
	Name:    "stream",
	Summary: "Follow your new notifications and the number of unread ones.",
	Doc: "The response consists of server-sent events, of which the first has the current number. Each has an id, with which the stream " +
		"resumes on any node without a missing or repeated notification.",
	Route:  "GET /v1/notifications/stream",
	Access: op.Anyone("read"),
	Faults: []fault.Code{fault.InvalidCursor},
	Needs:  renderNeeds,
}, func(v *op.View, _ StreamInput, cursor op.Cursor) (op.Part, error) {
	at := streamPosition{NumberAt(v.Now), -1}
	if cursor != "" {
		if _, err := fmt.Sscanf(string(cursor), cursorFormat, &at.number, &at.unread); err != nil {
			return op.Part{}, err
		}
	}
	return newReader(v).part(at)
})

// part returns the messages after a position.
func (r *reader) part(at streamPosition) (part op.Part, err error) {
	part.Start = at.cursor()
	unread, size := r.unread(""), 0
	send := func(n *Notification) {
		var data op.JSON
		data, err = op.Marshal(Update{unread, n})
		at.unread, size = unread, size+len(data)
		part.Messages = append(part.Messages, op.Message{Cursor: at.cursor(), Data: data})
	}
	for row := range rows.Scan(r.view.Now, after(key.Notification, r.RecipientID, at.number)) {
		at.number = row.Number
		if r.lists(row) {
			n := r.show(row)
			send(&n)
		}
		part.Scanned++
		if part.More = part.Scanned == batch || size > op.MaxPartBytes/2 || r.dataRead > maxPageData; err != nil || part.More {
			break
		}
	}
	if !part.More {
		at.number = NumberAt(r.view.Now) // it decreases after a restore
	}
	if err == nil && at.unread != unread {
		send(nil)
	}
	part.Next = at.cursor()
	return part, err
}
