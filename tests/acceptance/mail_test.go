//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/loopback"
)

const unsubscribePath = "/v1/notifications/unsubscribe?token="

var unsubscribeToken = regexp.MustCompile(regexp.QuoteMeta(unsubscribePath) + `([\w.-]+)`)

// mailRule makes the custom events of a name send e-mails of a topic to the viewers of a scope.
func mailRule(scope, name, topic string) object {
	return object{
		"event_types": []string{"custom." + name}, "scope_id": scope, "recipients": object{"roles": []string{"viewer"}},
		"channels": []string{"in_app", "email"}, "topic": topic,
	}
}

// mailViewer returns a new viewer of a scope, and its address, which has received one message.
func (p person) mailViewer(t *testing.T, scope string) (person, string) {
	t.Helper()
	email := someone(t)
	viewer, _ := login(t, email, goodPassword)
	p.add(t, scope, viewer, "viewer")
	viewer.acceptOffers(t)
	return viewer, email
}

// browse makes a request without a credential. It does not compare the response with the OpenAPI document, which has no pages.
func browse(t *testing.T, method, address, media, body string) (status int, text string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", media)
	reply, err := loopback.Client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := io.ReadAll(reply.Body)
	if err := errors.Join(err, reply.Body.Close()); err != nil {
		t.Fatal(err)
	}
	return reply.StatusCode, string(raw)
}

func TestUnsubscribe(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	scope := alice.scope(t, "")
	ann, email := alice.mailViewer(t, scope)
	const form = "application/x-www-form-urlencoded"
	for i, c := range []struct{ topic, media, body, reply string }{
		{"encoded", form, "List-Unsubscribe=One-Click", `{"topics":["encoded"]}`},
		{"multipart", "multipart/form-data; boundary=b", "--b\r\nContent-Disposition: form-data; name=\"List-Unsubscribe\"\r\n\r\nOne-Click\r\n--b--\r\n", `["multipart"]`},
		{"empty", "", "", `["empty"]`},
		{"page", form, "List-Unsubscribe=One-Click&page=1", "<b>page</b>"},
	} {
		alice.must(t, "POST", "/v1/notification-rules", mailRule(scope, c.topic, c.topic))
		alice.must(t, "POST", "/v1/events", object{"type": "custom." + c.topic, "scope_id": scope})
		m, _ := post.await(t, email, i+2)
		token := unsubscribeToken.FindStringSubmatch(m.text)[1]
		planted.add("token to unsubscribe", token)
		request := func(method, token, body string, status int, reply string) {
			t.Helper()
			if got, text := browse(t, method, cluster.Nodes()[i%3]+unsubscribePath+token, c.media, body); got != status || !strings.Contains(text, reply) {
				t.Fatalf("%s: got %d %s, want %d with %s", c.topic, got, text, status, reply)
			}
		}
		request("GET", token, "", 200, `<form method="post">`)
		request("POST", token+"x", c.body, 400, "is not valid")
		for _, want := range []int{i, i + 1} {
			if got := ann.must(t, "GET", "/v1/notifications/preferences", nil)["topics"].(object); len(got) != want {
				t.Fatalf("%s: the topics are %v", c.topic, got)
			}
			request("POST", token, c.body, 200, c.reply)
		}
	}
}

// The request is larger than others may be.
func TestTemplateOfOneMebibyte(t *testing.T) {
	shareCluster(t)
	root().ask(t, "PUT", "/v1/admin/mail-templates/digest", object{"subject": "x", "text": strings.Repeat("x", 1<<20)}).is(t, 422, "validation-failed")
}

// The leader dies while messages are sent and not yet reported. Repeated messages have the same Message-ID.
func TestMailWhileTheLeaderDies(t *testing.T) {
	if ranInChild(t) {
		return
	}
	const events = 30
	alice := newcomer(t, "alice")
	scope := alice.scope(t, "")
	ann, email := alice.mailViewer(t, scope)
	alice.must(t, "POST", "/v1/notification-rules", mailRule(scope, "paid", "billing"))
	victim := awaitLeader(t)
	for range events {
		alice.must(t, "POST", "/v1/events", object{"type": "custom.paid", "scope_id": scope})
	}
	post.await(t, email, 2)
	if err := errors.Join(cluster.Kill(victim), cluster.Start(victim), cluster.Ready(t.Context(), victim)); err != nil {
		t.Fatal(err)
	}
	post.await(t, email, events+1)
	until(t, "no waiting e-mail", func(context.Context) bool {
		return len(root().ask(t, "GET", "/v1/admin/mail?recipient_id="+ann.id, nil).items(t)) == 0
	})
	if got := len(post.to(email)); got != events+1 {
		t.Errorf("%d messages for %d events", got-1, events)
	}
}
