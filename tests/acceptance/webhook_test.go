//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client/webhook"
)

func TestA5_01SignedDelivery(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	thin, full := alice.subscribe(t, nil, nil), alice.subscribe(t, object{"payload": "full"}, nil)
	id := alice.note(t, object{})
	update := alice.ask(t, "PUT", "/v1/objects/"+id, object{"data": object{"title": "<Größe>"}})
	m := thin.await(t, id, 2)
	if !m.signedWith(thin.secret) || m.signedWith(full.secret) {
		t.Errorf("want a signature with only the secret of this webhook: %v", m.header)
	}
	secrets := []string{thin.secret}
	event, err := webhook.Verify(secrets, m.header, m.body, m.arrived)
	if err != nil || event.Type != "object.updated" || event.ActorID != alice.id || event.TargetType != "note" || event.Revision != update.revision(t) || event.Target != nil {
		t.Errorf("%s: %v", m.body, err)
	}
	if _, err := webhook.Verify(secrets, m.header, bytes.Replace(m.body, []byte("note"), []byte("vote"), 1), m.arrived); !errors.Is(err, webhook.ErrMismatch) {
		t.Errorf("with a changed byte: %v", err)
	}
	if _, err := webhook.Verify(secrets, m.header, m.body, m.arrived.Add(6*time.Minute)); !errors.Is(err, webhook.ErrTimestamp) {
		t.Errorf("6 minutes later: %v", err)
	}
	for node := range 3 {
		if got := alice.at(t, node, "GET", "/v1/events/"+m.id(), nil).good(t); got["target_id"] != id {
			t.Errorf("node %d has the event %v", node, got)
		}
	}
	alice.listedAs(t, thin.route, m.id(), "delivered")
	if n := len(thin.received()); n != 1 {
		t.Errorf("%d requests, want 1", n)
	}

	m = full.await(t, id, 2)
	var target struct{ Data struct{ Title string } }
	event, err = webhook.Verify([]string{full.secret}, m.header, m.body, m.arrived)
	if err := errors.Join(err, json.Unmarshal(event.Target, &target)); err != nil || target.Data.Title != "<Größe>" || !m.signedWith(full.secret) {
		t.Errorf("full payload %s: %v", m.body, err)
	}
	alice.must(t, "PUT", "/v1/objects/"+id, object{"data": object{"title": strings.Repeat("a title ", 8<<10)}})
	m = full.await(t, id, 3)
	if event, err := webhook.Verify([]string{full.secret}, m.header, m.body, m.arrived); err != nil || !event.Truncated || event.Target != nil {
		t.Errorf("large payload %.500s: %v", m.body, err)
	}
}

func TestA5_02RetryUntilSuccess(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	released, release := context.WithCancel(t.Context())
	defer release()
	failing := alice.subscribe(t, nil, func(_ context.Context, w http.ResponseWriter, m message) {
		if m.header.Get("Webhook-Attempt") == "1" {
			<-released.Done()
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	healthy := alice.subscribe(t, nil, nil)
	id := alice.note(t, object{})
	event := healthy.await(t, id, alice.change(t, id)).id() // while the other receiver does not respond
	release()

	until(t, "the retry", func(context.Context) bool { return len(failing.received()) > 1 }) // takes 10 s, so it does not poll the cluster
	alice.listedAs(t, failing.route, event, "delivered")
	attempts := failing.received()
	if rows := alice.outboxRows(t); len(attempts) != 2 || rows != 0 {
		t.Fatalf("%d attempts and %d rows for further ones, want 2 and 0", len(attempts), rows)
	}
	for i, m := range attempts {
		if m.id() != event || m.header.Get("Webhook-Attempt") != strconv.Itoa(i+1) || !m.signedWith(failing.secret) || !bytes.Equal(m.body, attempts[0].body) {
			t.Errorf("attempt %d for %s: %v %s", i+1, event, m.header, m.body)
		}
	}
}

func TestA5_03SecretRotation(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	r, id := alice.subscribe(t, nil, nil), alice.note(t, object{})
	rotate := func(in object) string { return alice.must(t, "POST", r.route+"/secrets/rotate", in)["secret"].(string) }
	next := func() message { return r.await(t, id, alice.change(t, id)) }

	first, second := r.secret, rotate(object{})
	if m := next(); first == second || !m.signedWith(first) || !m.signedWith(second) {
		t.Errorf("during the overlap: %v", m.header)
	}
	third := rotate(object{"overlap_seconds": 1})
	until(t, "the end of the overlap", func(context.Context) bool {
		m := next()
		if m.signedWith(first) || !m.signedWith(third) {
			t.Fatalf("after the second rotation: %v", m.header)
		}
		return !m.signedWith(second)
	})
	fourth := rotate(object{"overlap_seconds": 0})
	if m := next(); m.signedWith(third) || !m.signedWith(fourth) {
		t.Errorf("without an overlap: %v", m.header)
	}
}
