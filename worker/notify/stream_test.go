package notify

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestStreamReadsLargeDataInParts(t *testing.T) {
	w := newWorld(t)
	const secret = "a shared secret"
	source := testkit.Do(w.t, w.alice, inbox.Create.Call, inbox.CreateInput{Name: "app", ScopeID: w.scope, Scheme: inbox.GitHub, Secret: secret})
	for range 18 {
		w.rule(rule.CreateInput{EventTypes: []string{"inbound.*"}, Title: "Order {{data.order}}"})
	}
	_, start := w.follow("")()
	body := `{"order":1,"padding":"` + strings.Repeat("x", 1_000_000) + `"}`
	headers := map[string]string{"x-hub-signature-256": fmt.Sprintf("sha256=%x", canon.HMAC([]byte(secret), []byte(body)))}
	testkit.Do(w.t, w.As(""), inbox.Receive.Call, inbox.ReceiveInput{ID: source.ID, SignedRequest: op.SignedRequest{Headers: headers, Body: body}})
	w.process()
	input, _ := op.Marshal(notifications.StreamInput{Cursor: start})
	reply, err := w.bob.Run(t.Context(), &op.Call{Op: notifications.Stream.Name, Input: input})
	w.equal(err, nil)
	t.Cleanup(func() { w.equal(reply.Feed.Close(), nil) })
	for _, want := range []int{17, 1} {
		items := 0
		for items == 0 {
			messages, err := reply.Feed.Next(t.Context())
			w.equal(err, nil)
			for _, m := range messages {
				if m.Kind == op.MessageItem {
					items++
				}
			}
		}
		w.equal(items, want)
	}
}
