package system_test

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// memberStore is a store to which nodes are added and from which they are removed.
type memberStore struct {
	*testkit.Solo
	t *testing.T
}

// token creates a join token for n4 that a machine with the given key has used.
func (w memberStore) token(key string) urn.ID {
	w.t.Helper()
	made, err := system.CreateJoinToken.Call(w.t.Context(), w.Admin(), system.JoinTokenInput{NodeID: "n4"})
	if err != nil {
		w.t.Fatal(err)
	}
	_, secret, _ := strings.Cut(made.Token, ".")
	digest := sha256.Sum256([]byte(secret))
	in := system.RedeemInput{ID: made.JoinToken.ID, Digest: hex.EncodeToString(digest[:]), NodeID: "n5", Key: key}
	if _, err := system.Redeem.Call(w.t.Context(), w.Gateway.System(), in); !fault.Is(err, fault.PermissionDenied) {
		w.t.Errorf("another node uses the token: %v", err)
	}
	in.NodeID = "n4"
	if _, err := system.Redeem.Call(w.t.Context(), w.Gateway.System(), in); err != nil {
		w.t.Fatal(err)
	}
	return made.JoinToken.ID
}

func TestCopyRefusesTheJoinTokensOfItsOriginal(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	create := func() system.RedeemInput {
		made, err := system.CreateJoinToken.Call(t.Context(), s.Admin(), system.JoinTokenInput{NodeID: "n4"})
		if err != nil {
			t.Fatal(err)
		}
		_, secret, _ := strings.Cut(made.Token, ".")
		digest := sha256.Sum256([]byte(secret))
		return system.RedeemInput{ID: made.JoinToken.ID, Digest: hex.EncodeToString(digest[:]), NodeID: "n4"}
	}
	check := func(in system.RedeemInput) (f *fault.Fault) {
		if err := s.Confirmed(t.Context(), func(v *op.View) error { f = system.CheckJoinToken(v, in, v.Time); return nil }); err != nil {
			t.Fatal(err)
		}
		return f
	}
	old := create()
	s.Clock.Advance(time.Second)
	s.Restore(true)
	if check(old) == nil {
		t.Error("the token of the original is valid")
	}
	if f := check(create()); f != nil {
		t.Error(f)
	}
}

func (w memberStore) admit(server string, token urn.ID) error {
	in := system.AdmitInput{NodeID: "n4", ServerID: server, JoinTokenID: token}
	_, err := system.Admit.Call(w.t.Context(), w.Gateway.System(), in)
	return err
}

func (w memberStore) look(fn func(v state.View)) {
	w.t.Helper()
	err := w.Look(func(v state.View) error { fn(v); return nil })
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w memberStore) barred(token urn.ID, server string) (barred bool) {
	w.t.Helper()
	w.look(func(v state.View) { barred = system.RejectsCertificate(v, token, "n4", server) })
	return barred
}

// Only one member at a time can have a name. If two nodes were admitted with the same name,
// the second one in the log is rejected, and its certificate does not replace the certificate of the
// first.
func TestNamesAreOfOneMember(t *testing.T) {
	ctx := context.Background()
	w := memberStore{testkit.New(t), t}
	if _, err := system.CreateJoinToken.Call(ctx, w.Admin(), system.JoinTokenInput{}); !fault.Is(err, fault.ValidationFailed) {
		t.Errorf("a token for any node: %v", err)
	}
	first := w.token("k1")
	if w.barred(first, "n4.legacy") || w.barred("jtk_01890a5d0c1e7000a000000000000099", "n4.legacy") {
		t.Error("a member of whom the state knows nothing is barred")
	}
	for range 2 {
		if err := w.admit("n4.key", ""); !fault.Is(err, fault.AlreadyExists) || !strings.Contains(err.Error(), string(first)) {
			t.Errorf("a node with the cluster key takes the name of another: %v", err)
		}
	}
	if err := w.admit("n4.one", first); err != nil {
		t.Fatal(err)
	}
	if err := w.admit("n4.one", first); err != nil {
		t.Errorf("again: %v", err)
	}
	second := w.token("k2")
	if err := w.admit("n4.two", second); !fault.Is(err, fault.AlreadyExists) {
		t.Errorf("two tokens for one name: %v", err)
	}
	if w.barred(first, "n4.one") || !w.barred(second, "n4.one") {
		t.Error("the certificate of the member is not told from the other")
	}
	// Revoking the token does not remove the member.
	if _, err := system.RevokeJoinToken.Call(ctx, w.Admin(), system.RevokeJoinTokenInput{ID: first}); err != nil {
		t.Fatal(err)
	}
	if w.barred(first, "n4.one") {
		t.Error("a member whose token was revoked is cut off before its certificate ends")
	}
	w.System(system.Admit.Operation, system.AdmitInput{NodeID: "n4", ServerID: "n4.two", JoinTokenID: second})
	if w.barred(second, "n4.two") || !w.barred(first, "n4.two") || !w.barred(first, "") || w.barred(second, "n4.three") {
		t.Error("the name has not gone over to the next member")
	}
}

// A removed node is not a member, and its name can be reused.
func TestNamesOfRemovedNodesAreFree(t *testing.T) {
	ctx := context.Background()
	w := memberStore{testkit.New(t), t}
	old := w.token("k1")
	if err := w.admit("n4.old", old); err != nil {
		t.Fatal(err)
	}
	if _, err := system.Remove.Call(ctx, w.Admin(), system.RemoveInput{ID: "n4"}); err != nil {
		t.Fatal(err)
	}
	for _, server := range []string{"n4.old", "n4.again"} {
		if err := w.admit(server, old); !fault.Is(err, fault.PermissionDenied) {
			t.Errorf("the removed node comes back by what let it in, as %s: %v", server, err)
		}
	}
	next := w.token("k2")
	if err := w.admit("n4.new", next); err != nil {
		t.Errorf("a new token for the name: %v", err)
	}
	if !w.barred(old, "n4.new") || w.barred(next, "n4.new") {
		t.Error("the removed node passes for the new one")
	}
	if _, err := system.Remove.Call(ctx, w.Admin(), system.RemoveInput{ID: "n4"}); err != nil {
		t.Fatal(err)
	}
	if err := w.admit("n4.key", ""); err != nil || !w.barred(next, "n4.key") || !w.barred(old, "n4.key") {
		t.Errorf("a node with the cluster key under the name: %v", err)
	}
}

// A node that returns with its original key stays the same member with a new token.
func TestNodesComeBackByANewToken(t *testing.T) {
	w := memberStore{testkit.New(t), t}
	first := w.token("k1")
	if err := w.admit("n4.one", first); err != nil {
		t.Fatal(err)
	}
	holds := func(key string) (holds bool) {
		w.look(func(v state.View) { holds = system.HasJoined(v, "n4", key) })
		return holds
	}
	if !holds("k1") || holds("k2") {
		t.Error("the member is not known by its key")
	}
	second := w.token("k1")
	if w.barred(second, "n4.one") || !w.barred(first, "n4.one") || !holds("k1") {
		t.Error("the member does not hang on the new token")
	}
	w.look(func(v state.View) {
		if system.Granted(v, first, "n4") || !system.Granted(v, second, "n4") {
			t.Error("the token of before still opens, or the new one does not")
		}
	})
}

// Log entries of join tokens without a node, which earlier versions created, are still
// applied. New ones cannot be created.
func TestTokensForNoNodeAreReplayed(t *testing.T) {
	digest := sha256.Sum256([]byte("secret"))
	input, f := canon.Parse([]byte(`{"digest":"` + hex.EncodeToString(digest[:]) + `"}`))
	if f != nil {
		t.Fatal(f)
	}
	if _, f := op.Load(system.CreateJoinToken.Operation, input); f != nil {
		t.Errorf("an entry from before cannot be read: %v", f)
	}
	if _, f := op.Decode(system.CreateJoinToken.Operation, input); f == nil {
		t.Error("one for no node can still be made")
	}
	if s := op.SchemaOf(system.CreateJoinToken.Operation, input); s != 1 {
		t.Errorf("it is of schema %d", s)
	}
}
