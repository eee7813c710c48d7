package compliance

import (
	"bytes"
	"encoding/hex"
	"reflect"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// checkSecrets checks invariant 10. A token is a violation only where commands reject it, so that no user can cause one.
func checkSecrets(c *checkRun) bool {
	for _, t := range state.Tables() {
		space := t.Space()
		unguarded := space.Volatile || space.ID == key.Object.ID || space.ID == key.ObjectVersion.ID
		done := c.walk(c.viewOf(space), []key.Space{space}, func(k key.Key, raw []byte, row any) {
			token := urn.ContainsToken(raw)
			if !token && !containsPrivateKey(raw) {
				return
			}
			text := space.Name + " " + rowName(k, row) + " contains what looks like a secret"
			if token && !unguarded {
				c.result.violation(text)
			} else {
				c.result.warning(text + "; if it is a real one, revoke it")
			}
		})
		if !done {
			return false
		}
	}
	return true
}

func containsPrivateKey(text []byte) bool {
	return bytes.Contains(text, []byte("-----BEGIN PRIVATE KEY-----"))
}

// rowName returns the ID of the record that a row belongs to, or else its key, unless that would show the secret.
func rowName(k key.Key, row any) string {
	if v := reflect.Indirect(reflect.ValueOf(row)); v.Kind() == reflect.Struct {
		for _, name := range []string{"ID", "ObjectID"} {
			if f := v.FieldByName(name); f.IsValid() && f.Type() == reflect.TypeFor[urn.ID]() {
				return f.String()
			}
		}
	}
	if urn.ContainsToken(k) || containsPrivateKey(k) {
		return "(its name is not shown)"
	}
	return hex.EncodeToString(k)
}
