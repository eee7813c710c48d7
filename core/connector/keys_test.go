package connector_test

import (
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

// keyOfImports returns the data key that wraps the key of the connector; nil if none does.
func keyOfImports(s *testkit.Side) (k *keys.DataKey) {
	s.View(func(v *op.View) {
		wrapped, _ := objects.WrappedKey(v, s.Row().KeyRef)
		id, _ := wrapped.Split()
		k, _ = keys.Find(v, id)
	})
	return k
}

func TestKeysOfImportsAreUnderDataKeysOfTheOrganization(t *testing.T) {
	t.Parallel()
	for _, sealed := range []string{"before the pairing", "before the first copy", "after it"} {
		t.Run(sealed, func(t *testing.T) {
			t.Parallel()
			a, b := testkit.Sides(t)
			sealAt := func(moment string) {
				if moment == sealed {
					a.Store.Seal()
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
			for _, s := range []*testkit.Side{a, b} {
				k := keyOfImports(s)
				if k == nil || k.Slot.Owner != (keys.Owner{OrgID: s.OrgID}) || k.Marked {
					t.Fatalf("the data key is %+v", k)
				}
				testkit.Call(t, s.Owner, op.Call{Op: "connector.revoke"}, map[string]any{"id": s.ID})
				s.Store.RunDeadlines("connector")
				s.View(func(v *op.View) { k, _ = keys.Find(v, k.ID) })
				if !k.Marked {
					t.Error("the revocation has not marked the data key")
				}
			}
		})
	}
}

func TestResumeReplacesOnlyALostKey(t *testing.T) {
	t.Parallel()
	for _, lost := range []bool{false, true} {
		a, b := connectors.Sealed(t)
		id := a.Share("invoice", `{"n":1}`)
		a.Send(id)
		was := b.Row().KeyRef
		b.Restore(b.Store.Length())
		if lost {
			b.Store.System(keys.Abandon.Operation, op.Nothing{})
			next := testkit.EpochKey(2)
			b.Store.System(keys.Announce.Operation, keys.AnnounceInput{Epoch: next.Epoch, Last: 1})
			b.Store.System(keys.Activate.Operation, keys.ActivateInput{Epoch: next.Epoch, Shared: next.NewDataKey(testkit.NewRandom(5), keys.SharedSlot())})
			b.Store.Configure(func(*gateway.Config) {}) // it forgets the data keys
		}

		b.Settle()
		play(t, b, "a.resume a.send")
		a.Compare()
		k := keyOfImports(b)
		if got := b.Imports()[id].Data; (b.Row().KeyRef != was) != lost || k == nil || k.Slot.Owner.OrgID != b.OrgID || string(got) != `{"n":1}` {
			t.Errorf("lost is %t, the data key %+v, and the copy %s", lost, k, got)
		}
	}
}
