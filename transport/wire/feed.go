package wire

import (
	"bufio"
	"cmp"
	"io"
	"net/http"
	"strings"

	"github.com/weir-store/weir/core/op"
)

// HeaderLastEventID has the cursor with which a client of server-sent events resumes.
const HeaderLastEventID = "Last-Event-ID"

// The last message of a feed has one of these kinds.
const (
	// MessageEnd has a problem document.
	MessageEnd = "end"
	// MessageComplete reports that the feed has no further items.
	MessageComplete = "complete"
)

// EncodeFeed returns messages as server-sent events, or a comment if there are none. Their data must be on one line.
func EncodeFeed(messages ...op.Message) (b []byte) {
	if len(messages) == 0 {
		return []byte(": heartbeat\n\n")
	}
	for _, m := range messages {
		if m.Kind != op.MessageItem {
			b = append(b, "event: "+m.Kind+"\n"...)
		}
		if m.Cursor != "" {
			b = append(b, "id: "+m.Cursor+"\n"...)
		}
		b = append(append(append(b, "data: "...), m.Data...), "\n\n"...)
	}
	return b
}

// FeedDecoder reads the output of EncodeFeed.
type FeedDecoder struct{ lines *bufio.Scanner }

// NewFeedDecoder returns a decoder of a response body.
func NewFeedDecoder(r io.Reader) *FeedDecoder {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 4*op.MaxPartBytes)
	return &FeedDecoder{lines}
}

// Next is like op.FeedReader's Next. It drops a message that was cut off.
func (d *FeedDecoder) Next() ([]op.Message, error) {
	var m op.Message
	for d.lines.Scan() {
		line := d.lines.Text()
		name, value, _ := strings.Cut(line, ":")
		value = strings.TrimPrefix(value, " ")
		switch {
		case name == "event":
			m.Kind = value
		case name == "id":
			m.Cursor = op.Cursor(value)
		case name == "data":
			m.Data = op.JSON(value)
		case line != "": // a comment or an unknown field
		case m.Data == nil:
			return nil, nil
		case m.Kind == MessageComplete:
			return nil, io.EOF
		case m.Kind == MessageEnd:
			return nil, ReadProblem(http.StatusBadGateway, nil, m.Data)
		default:
			return []op.Message{m}, nil
		}
	}
	return nil, cmp.Or(d.lines.Err(), io.ErrUnexpectedEOF)
}
