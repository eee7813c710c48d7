package secrets_test

import (
	"context"
	"testing"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
)

// overtaken is a log in which a script runs between the preparation of the next command and its entry.
type overtaken struct {
	gateway.Log
	world  *secretsWorld
	script string
}

func (l *overtaken) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	script := l.script
	l.script = ""
	l.world.play(script)
	return l.Log.Propose(ctx, command)
}

func TestTransferRacesOtherCommands(t *testing.T) {
	const (
		transfer = `root secret.transfer {"id":"$api","owner_id":"eve"}`
		rotate   = `bob secret.rotate {"id":"$api","value":"three"}`
		destroy  = `bob secret.destroy {"id":"$api","versions":[1]}`
	)
	for _, c := range []struct{ prepared, first, then string }{
		{transfer, rotate, `eve secret.reveal {"id":"$api"} value:three`},
		{rotate, transfer, `eve secret.reveal {"id":"$api"} value:three`},
		{transfer, destroy + "\n" + rotate, `eve secret.reveal {"id":"$api","version":1} !precondition-failed`},
	} {
		w, script := newScriptedWorld(t)
		w.play(`
			alice scope.add_member {"id":"$team","principal_id":"bob","role":"admin"}
			alice secret.create {"name":"api","value":"one","scope_id":"$team"} api=id
			alice secret.rotate {"id":"$api","value":"two"}`)
		w.Configure(func(config *gateway.Config) { config.Log = &overtaken{config.Log, w, c.first} })
		w.play(c.prepared + "\n" + c.then)
		w.check()
		script.View(func(v *op.View) {
			s, _ := secrets.Find(v, urn.ID(w.names["api"]))
			for version := range s.NewestVersion {
				stored, ok := s.Stored(v, version+1)
				id, _ := stored.Key.Split()
				if k, _ := keys.Find(v, id); ok && k.Slot.Owner.PrincipalID != "eve" {
					t.Errorf("%+v: version %d is under a data key of %s", c, version+1, k.Slot.Owner.PrincipalID)
				}
			}
		})
	}
}

func TestValuesCannotBeMoved(t *testing.T) {
	w, script := newScriptedWorld(t)
	w.play(`
		alice secret.create {"name":"api","value":"key"} api=id
		alice secret.rotate {"id":"$api","value":"new"}`)
	script.Change(func(tx *op.Tx) {
		from, _ := secrets.Find(tx, urn.ID(w.names["db"]))
		to, _ := secrets.Find(tx, urn.ID(w.names["api"]))
		stored, _ := from.Stored(tx, 1)
		moved := &values.Sealed{SealID: to.SealID, Ciphertext: stored.Ciphertext, Key: keys.Envelope{Wrapped: stored.Key}}
		if err := values.NewSet(to.ID, to.SealID, keys.Owner{PrincipalID: "alice"}).Add(tx, 1, moved); err != nil {
			t.Error(err)
		}
	})
	w.play(`
		alice secret.reveal {"id":"$api","version":1} !dependency-unavailable
		alice secret.access {"id":"$api","limit":1} items.0.reason:value_unavailable`)
}
