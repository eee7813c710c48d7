package keys_test

import (
	"context"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// step runs a step of a rotation, and checks its code.
func step[In any](t *testing.T, s *testkit.Solo, what string, want fault.Code,
	call func(context.Context, op.Runner, In) (op.Nothing, error), in In,
) {
	t.Helper()
	_, err := call(t.Context(), s.Gateway.System(), in)
	testkit.ExpectCode(t, what, err, want)
}

func epochsOf(script *testkit.Script) (epochs *keys.Epochs) {
	script.View(func(v *op.View) { epochs = keys.Load(v) })

	return epochs
}

var confirmed = keys.RotateInput{WithoutBackupKeys: true}

func TestRotationNeedsAnAdministratorAndAConfirmation(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	_ = testkit.Fails(t, fault.PermissionDenied, s.User("alice"), keys.Rotate.Call, confirmed)
	_ = testkit.Fails(t, fault.PreconditionFailed, s.Admin(), keys.Rotate.Call, keys.RotateInput{})
	step(t, s, "a start without a cause", fault.PreconditionFailed, keys.Start.Call, op.Nothing{})

	testkit.Do(t, s.Admin(), keys.Rotate.Call, confirmed)
	_ = testkit.Fails(t, fault.InvalidTransition, s.Admin(), keys.Rotate.Call, confirmed)
}

// A deposed leader could send the refused steps.
func TestStepsOfARotationHaveOneOrder(t *testing.T) {
	t.Parallel()
	const refused = fault.PreconditionFailed
	s, script := testkit.NewScripted(t)
	first := testkit.EpochKey(1).Epoch
	second := testkit.EpochKey(2).Epoch
	announce := keys.AnnounceInput{Epoch: second, Last: 1}
	activate := keys.ActivateInput{Epoch: second}

	step(t, s, "announcing without a request", refused, keys.Announce.Call, announce)
	testkit.Do(t, s.Admin(), keys.Rotate.Call, confirmed)
	step(t, s, "activating before the announcement", refused, keys.Activate.Call, activate)
	step(t, s, "announcing a used number", refused, keys.Announce.Call, keys.AnnounceInput{Epoch: first, Last: 1})
	step(t, s, "announcing from an old state", refused, keys.Announce.Call, keys.AnnounceInput{Epoch: second})
	step(t, s, "announcing", "", keys.Announce.Call, announce)

	other := keys.ActivateInput{Epoch: keys.Epoch{Number: 2, Check: "other"}}
	step(t, s, "activating another key", refused, keys.Activate.Call, other)
	step(t, s, "activating", "", keys.Activate.Call, activate)
	if e := epochsOf(script); e.Current != second || !e.InUse(1) || e.Retired(1) {
		t.Fatalf("the epochs after the activation are %+v, want 2 as the current one and 1 in use", e)
	}

	rewrap := keys.RewrapInput{Epoch: 2}
	script.View(func(v *op.View) {
		for _, k := range keys.OfEpoch(v, 1, "") {
			rewrap.Keys = append(rewrap.Keys, keys.Rewrapped{ID: k.ID, Wrapped: "rewrapped"})
		}
	})
	step(t, s, "rewrapping for the old epoch", refused, keys.Rewrap.Call, keys.RewrapInput{Epoch: 1, Keys: rewrap.Keys})
	step(t, s, "rewrapping", "", keys.Rewrap.Call, rewrap)
	step(t, s, "rewrapping after the end", refused, keys.Rewrap.Call, rewrap)
	if e := epochsOf(script); !e.Retired(1) || e.Retired(2) {
		t.Errorf("the epochs after the last data key are %+v, want only 1 retired", e)
	}
}

func TestEnvelopeMustFitItsOwnerAndSlot(t *testing.T) {
	t.Parallel()
	_, script := testkit.NewScripted(t)
	alice := keys.Owner{PrincipalID: "alice"}
	bob := keys.Owner{PrincipalID: "bob"}

	envelope := func(digit string, owner keys.Owner, epoch uint64) keys.Envelope {
		id := strings.Repeat(digit, 32)
		k := &keys.DataKey{ID: id, Slot: keys.SlotAt(owner, 0), Epoch: epoch, Wrapped: "wrapped"}

		return keys.Envelope{Wrapped: keys.Wrapped(id + ".text"), New: k}
	}
	withoutKey := keys.Envelope{Wrapped: envelope("a", alice, 1).Wrapped}

	for _, c := range []struct {
		name     string
		envelope keys.Envelope
		owner    keys.Owner
		outdated bool
	}{
		{"an unknown data key", withoutKey, alice, true},
		{"a new data key of another owner", envelope("a", alice, 1), bob, true},
		{"a new data key of another epoch", envelope("a", alice, 2), alice, true},
		{"the first data key of a slot", envelope("a", alice, 1), alice, false},
		{"the stored data key", withoutKey, alice, false},
		{"the stored data key of another owner", withoutKey, bob, true},
		{"a second data key of a slot", envelope("b", alice, 1), alice, true},
		{"the first data key of another slot", envelope("b", bob, 1), bob, false},
	} {
		var err error
		script.Change(func(tx *op.Tx) { _, err = c.envelope.Accept(tx, c.owner) })
		if keys.IsOutdated(err) != c.outdated || (err != nil) != c.outdated {
			t.Errorf("accepting %s: got %v, want outdated: %t", c.name, err, c.outdated)
		}
	}
}
