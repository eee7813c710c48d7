//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/base64"
	"testing"
)

func TestLeakedSecretIsFoundOnEachNode(t *testing.T) {
	shareCluster(t)
	alice, value := newcomer(t, "alice"), "leak-"+random()
	note := alice.note(t, object{"dsn": "postgres://app:" + value + "@db"})
	secret := "/v1/secrets/" + text(alice.must(t, "POST", "/v1/secrets", object{"name": "db", "value": value})["id"])
	for node := range 3 {
		a := alice.at(t, node, "POST", "/v1/objects", object{"type": "note", "data": object{"auth": base64.StdEncoding.EncodeToString([]byte("app:" + value))}})
		a.is(t, 422, "secret-leak-detected")
		if a.place(t) != "/data/auth" {
			t.Errorf("node %d answers %v", node, a)
		}
	}
	until(t, "the earlier write is a finding", func(context.Context) bool { return len(alice.ask(t, "GET", secret+"/findings", nil).items(t)) == 1 })
	alice.must(t, "POST", secret+"/findings/"+note+"/dismiss", nil)
	alice.must(t, "PATCH", "/v1/objects/"+note, object{"password": value})
}

// A follower applies an entry later than the leader acknowledges it.
func TestNewSecretIsRefusedAtOnce(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	for i := range 9 {
		value := "leak-" + random()
		alice.at(t, i/3, "POST", "/v1/secrets", object{"name": random(), "value": value}).good(t)
		alice.at(t, i%3, "POST", "/v1/objects", object{"type": "note", "data": object{"password": value}}).is(t, 422, "secret-leak-detected")
	}
}
