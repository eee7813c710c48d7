package connector_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// atBothLevels runs a test with a receiver whose imports share a key, and with one where each has its own.
func atBothLevels(t *testing.T, name string, test func(t *testing.T, a, b *testkit.Side)) {
	t.Helper()

	for _, level := range []uint64{12, system.Level} {
		t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) {
			t.Parallel()

			receiver := testkit.At(t, level)
			b, a := testkit.NewSides(receiver, receiver.Token(testkit.OrgOwner))
			test(t, a, b)
		})
	}
}

// keyOfImport returns the key of the import of an object, and the data key that wraps it; nil if none does.
func keyOfImport(s *testkit.Side, origin urn.ID) (wrapped keys.Wrapped, k *keys.DataKey) {
	ref := string(s.Imports()[origin].ID)

	s.View(func(v *op.View) {
		if !objects.HasContentKey(v, ref) {
			ref = s.Row().KeyRef
		}

		wrapped, _ = objects.WrappedKey(v, ref)
		id, _ := wrapped.Split()
		k, _ = keys.Find(v, id)
	})

	return wrapped, k
}

func TestKeysOfImportsAreUnderDataKeysOfTheOrganization(t *testing.T) {
	t.Parallel()

	for _, sealed := range []string{"before the pairing", "before the first copy", "after it"} {
		atBothLevels(t, sealed, func(t *testing.T, a, b *testkit.Side) {
			sealAt := func(moment string) {
				if moment == sealed {
					b.Store.Seal()
				}
			}

			sealAt("before the pairing")
			a.Connect(connector.TermsInput{Send: []string{"invoice"}})
			sealAt("before the first copy")
			id := a.Share("invoice", `{"n":1}`)
			a.Send(id)
			sealAt("after it")
			testkit.EqualText(t, string(b.Imports()[id].Data), `{"n":1}`)

			_, k := keyOfImport(b, id)
			if k == nil || k.Slot.Owner != (keys.Owner{OrgID: b.OrgID}) || k.Marked {
				t.Fatalf("the data key is %+v", k)
			}

			testkit.Call(t, b.Owner, op.Call{Op: "connector.revoke"}, map[string]any{"id": b.ID})
			b.Store.RunDeadlines("connector")
			b.View(func(v *op.View) { k, _ = keys.Find(v, k.ID) })
			if !k.Marked {
				t.Error("the revocation has not marked the data key")
			}
		})
	}
}

func TestResumeReplacesOnlyALostKey(t *testing.T) {
	t.Parallel()

	for _, lost := range []bool{false, true} {
		atBothLevels(t, fmt.Sprint("lost is ", lost), func(t *testing.T, a, b *testkit.Side) {
			a.Store.Seal()
			b.Store.Seal()
			a.Connect(connector.TermsInput{Send: []string{"invoice"}})
			id := a.Share("invoice", `{"n":1}`)
			a.Send(id)

			was, _ := keyOfImport(b, id)
			b.Restore(b.Store.Length())
			if lost {
				next := testkit.EpochKey(2)
				shared := next.NewDataKey(testkit.NewRandom(5), keys.SharedSlot())

				b.Store.System(keys.Abandon.Operation, op.Nothing{})
				b.Store.System(keys.Announce.Operation, keys.AnnounceInput{Epoch: next.Epoch, Last: 1})
				b.Store.System(keys.Activate.Operation, keys.ActivateInput{Epoch: next.Epoch, Shared: shared})
				b.Store.Configure(func(*gateway.Config) {}) // it forgets the data keys
			}

			b.Settle()
			play(t, b, "a.resume a.send")
			a.Compare()

			is, k := keyOfImport(b, id)
			got := b.Imports()[id].Data
			if (is != was) != lost || k == nil || k.Slot.Owner.OrgID != b.OrgID || string(got) != `{"n":1}` {
				t.Errorf("the key has changed: %t; the data key is %+v, and the copy %s", is != was, k, got)
			}
		})
	}
}
