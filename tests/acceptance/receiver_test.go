//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	reference "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// message is a request to a receiver.
type message struct {
	header http.Header
	body   []byte
	// answered is a time before the response was sent.
	arrived, answered time.Time

	Type string `json:"type"`
	Data struct {
		TargetID string `json:"target_id"`
		Version  int    `json:"version"`
	} `json:"data"`
}

func (m message) id() string { return m.header.Get("Webhook-Id") }

// signedWith reports whether the reference library accepts the message.
func (m message) signedWith(secret string) bool {
	verifier, err := reference.NewWebhook(secret)
	return err == nil && verifier.Verify(m.body, m.header) == nil
}

// receiver is a webhook with its HTTPS server.
type receiver struct {
	route, secret string

	mu       sync.Mutex
	messages []message
}

// responder can delay the response to a message, or set it; the default is 200. The context ends
// with the connection or the test, and then the message does not count as received.
type responder func(context.Context, http.ResponseWriter, message)

// subscribe creates a webhook for updates of objects, with further settings. respond may be nil.
func (p person) subscribe(t *testing.T, settings object, respond responder) *receiver {
	t.Helper()
	r := new(receiver)
	server, err := serveReceiver(sink.TLS, func(w http.ResponseWriter, req *http.Request) {
		ctx, cancel := context.WithCancel(req.Context())
		defer cancel()
		defer context.AfterFunc(t.Context(), cancel)()
		m := message{header: req.Header, arrived: time.Now()}
		var err error
		if m.body, err = io.ReadAll(req.Body); err != nil {
			panic(http.ErrAbortHandler)
		}
		if err := json.Unmarshal(m.body, &m); err != nil || req.Method != http.MethodPost || m.header.Get("Content-Type") != "application/json" {
			t.Errorf("%s %v %s: %v", req.Method, m.header, m.body, err)
		}
		if respond != nil {
			respond(ctx, w, m)
		}
		if ctx.Err() != nil {
			panic(http.ErrAbortHandler)
		}
		m.answered = time.Now()
		r.mu.Lock()
		defer r.mu.Unlock()
		r.messages = append(r.messages, m)
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	r.route, r.secret = p.webhook(t, server.URL, settings)
	return r
}

// webhook creates a webhook for updates of objects, which is archived at the end of the test.
func (p person) webhook(t *testing.T, url string, settings object) (route, secret string) {
	t.Helper()
	in := object{"url": url, "event_types": []string{"object.updated"}}
	maps.Copy(in, settings)
	made := p.must(t, "POST", "/v1/webhooks", in)
	route = "/v1/webhooks/" + made["id"].(string)
	t.Cleanup(func() {
		if a, err := send(context.WithoutCancel(t.Context()), 0, p.token, "DELETE", route, nil, nil); err != nil || a.status/100 != 2 {
			t.Error(a, err)
		}
	})
	return route, made["secret"].(string)
}

func (r *receiver) received() []message {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.messages)
}

// await returns the first message about a version of an object.
func (r *receiver) await(t *testing.T, id string, version int) message {
	t.Helper()
	i := -1
	until(t, "a message about "+id, func(context.Context) bool {
		i = slices.IndexFunc(r.received(), func(m message) bool { return m.Data.TargetID == id && m.Data.Version == version })
		return i >= 0
	})
	return r.received()[i]
}

// change updates an object and returns its new version.
func (p person) change(t *testing.T, id string) int {
	t.Helper()
	return int(num(p.must(t, "PUT", "/v1/objects/"+id, object{"data": object{"text": random()}})["version"]))
}

// changeAll updates objects in one batch, exactly once even if the leader has just changed.
func (p person) changeAll(t *testing.T, ids []string) {
	t.Helper()
	var updates []object
	for _, id := range ids {
		updates = append(updates, object{"op": "object.update", "input": object{"id": id, "data": object{"text": random()}}})
	}
	var a answer
	key := random()[:20]
	until(t, "the result of a batch", func(ctx context.Context) bool {
		var err error
		a, err = send(ctx, int(turn.Add(1)%3), p.token, "POST", "/v1/batch", object{"operations": updates}, header{"Idempotency-Key", key})
		return err == nil && a.status != 503 && a.status != 504
	})
	a.good(t)
}

// listedAs waits until the delivery of an event is listed with a status, and returns it.
func (p person) listedAs(t *testing.T, route, event, status string) object {
	t.Helper()
	var items []object
	until(t, "a delivery with the status "+status, func(context.Context) bool {
		items = p.ask(t, "GET", route+"/deliveries?status="+status+"&event_id="+event, nil).items(t)
		return len(items) > 0
	})
	return items[0]
}

// outboxRows returns the number of the principal's messages that are waiting or dead.
func (p person) outboxRows(t *testing.T) int {
	t.Helper()
	return len(root().ask(t, "GET", "/v1/admin/outbox?kind=webhook&owner_id="+p.id, nil).items(t))
}
