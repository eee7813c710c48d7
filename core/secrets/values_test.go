package secrets_test

import (
	"testing"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// A command is prepared on one state and applied to a later one. What does not fit that one must be prepared again.
func TestOutdatedCiphertextsAreNotStored(t *testing.T) {
	t.Parallel()
	w, script := newScriptedWorld(t)

	script.Change(func(tx *op.Tx) {
		s, _ := secrets.Find(tx, urn.ID(w.names["db"]))
		stored, _ := s.Stored(tx, 1)
		key := keys.Envelope{Wrapped: stored.Key}
		own := values.NewSet(s.ID, s.SealID, keys.Owner{PrincipalID: "alice"})
		foreign := values.NewSet(s.ID, s.SealID, keys.Owner{PrincipalID: "bob"})

		for what, err := range map[string]error{
			"no value":                own.Add(tx, 2, nil),
			"value of another secret": own.Add(tx, 2, &values.Sealed{SealID: "other", Key: key}),
			"value of another owner":  foreign.Add(tx, 2, &values.Sealed{SealID: s.SealID, Key: key}),
			"too few keys":            own.ReplaceKeys(tx, nil),
			"key of another version":  own.ReplaceKeys(tx, []values.RewrappedKey{{Version: 2, Key: key}}),
			"key under another owner": foreign.ReplaceKeys(tx, []values.RewrappedKey{{Version: 1, Key: key}}),
		} {
			if err == nil || err.Error() != keys.Outdated().Error() {
				t.Errorf("storing %s: got %v, want %v", what, err, keys.Outdated())
			}
		}
	})

	w.play(`alice secret.reveal {"id":"$db"} value:one`)
}

// incompleteKeyring is the keyring of a node that can lack the key of the current epoch.
type incompleteKeyring struct {
	testkit.Keyring
	lacksKey bool
}

func (k *incompleteKeyring) EpochKey(number uint64) ([]byte, bool) {
	if k.lacksKey {
		return nil, false
	}

	return k.Keyring.EpochKey(number)
}

func TestNodeWithoutTheEpochKeyStoresNothing(t *testing.T) {
	t.Parallel()
	w := newSecretsWorld(t)
	keyring := &incompleteKeyring{lacksKey: true}
	w.Configure(func(c *gateway.Config) { c.Keys = keyring })

	w.play(`
		alice secret.create {"name":"api","value":"v"} !dependency-unavailable
		alice secret.rotate {"id":"$db","value":"two"} !dependency-unavailable
		alice secret.transfer {"id":"$db","owner_id":"bob"} !dependency-unavailable
		alice secret.reveal {"id":"$db"} !dependency-unavailable`)

	keyring.lacksKey = false
	w.play(`
		alice secret.list {} items.*.id:$db items.0.active_version:1
		alice secret.reveal {"id":"$db"} value:one`)
}
