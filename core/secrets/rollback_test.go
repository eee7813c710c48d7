package secrets_test

import (
	"errors"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/urn"
)

// The entities do not rely on the checks that rollback.create makes before it calls them.
func TestRevertRefusesStrangersAndEmptyChanges(t *testing.T) {
	t.Parallel()
	w, script := newScriptedWorld(t)
	before := w.Published()
	w.play(`
		alice secret.grant {"id":"$db","holder_id":"bob"} live=id
		alice secret.grant {"id":"$db","holder_id":"eve"} revoked=id
		alice secret.revoke_ref {"id":"$revoked"}`)
	w.names["class"] = secrets.Standard
	after := w.Published()

	revert := func(caller urn.ID, entity, name string, revision uint64) (err error) {
		script.Change(func(tx *op.Tx) {
			e, _ := w.Catalog.Entity(entity)
			tx.Caller = op.Caller{ID: caller}
			err = e.Revert(tx, urn.ID(w.names[name]), tx.Past(revision))
		})

		return err
	}

	if err := revert("eve", secrets.Entity, "db", 1); !fault.Is(err, fault.NotFound) {
		t.Errorf("a stranger reverts the secret: got %v, want not-found", err)
	}

	for _, c := range []struct {
		entity, name string
		revision     uint64
	}{
		{secrets.Entity, "db", before},
		{secrets.EntityRef, "live", after},
		{secrets.EntityRef, "revoked", before},
		{secrets.EntityPolicy, "class", before},
	} {
		err := revert("alice", c.entity, c.name, c.revision)
		if _, ok := errors.AsType[op.NothingToRevert](err); !ok {
			t.Errorf("reverting %s: got %v, want nothing to revert", c.name, err)
		}
	}

	w.play(`bob secret.resolve {"secret_id":"$db"} value:one`)
}
