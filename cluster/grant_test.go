package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
)

// tokenRows records which node used which join token. The secret of all tokens is "secret".
type tokenRows struct {
	mu   sync.Mutex
	used map[string]string
}

func (r *tokenRows) redeem(_ context.Context, by membership.Redemption) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !strings.HasPrefix(by.Token, "token") || by.Secret != "secret" || r.used[by.Token] != "" && r.used[by.Token] != by.Node+string(by.Key) {
		return fault.New(fault.PermissionDenied, "no")
	}
	r.used[by.Token] = by.Node + string(by.Key)
	return nil
}

func (r *tokenRows) granted(token, node string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.HasPrefix(r.used[token], node)
}

func (r *tokenRows) holds(node string, key []byte) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, by := range r.used {
		if by == node+string(key) {
			return true
		}
	}
	return false
}

func (r *tokenRows) revoke() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.used)
}

// takeTokens makes the nodes of a cluster accept join tokens.
func (w *testCluster) takeTokens() *tokenRows {
	tokens := &tokenRows{used: map[string]string{}}
	w.redeem, w.granted, w.holds = tokens.redeem, tokens.granted, tokens.holds
	return tokens
}

// A node without the cluster key joins by a token, follows a change of the keys, and is
// disconnected when it is removed.
func TestJoinByToken(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	tokens := w.takeTokens()
	w.form("a", "b", "c")
	token, err := w.follower().JoinToken("token", "secret")
	if err != nil {
		t.Fatal(err)
	}
	if token, err = membership.ParseToken(token.Text()); err != nil || len(token.Members) != 3 {
		t.Fatalf("%v, %v", token, err)
	}

	dir := t.TempDir()
	identity, err := trust.FromGrant("d", dir)
	if err != nil {
		t.Fatal(err)
	}
	enroll := func(i *trust.Identity, change func(*membership.Token)) error {
		asked := token
		change(&asked)
		return membership.Enroll(t.Context(), i, asked, w.net.Dialer("d"))
	}
	if err := enroll(identity, func(t *membership.Token) { t.Secret = "guess" }); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("a wrong secret: %v", err)
	}
	if err := enroll(identity, func(t *membership.Token) { t.Pin = sha256.Sum256(nil) }); err == nil {
		t.Error("the node trusts a cluster that did not issue its token")
	}
	for range 2 { // the second time as after an answer that was lost
		if err := enroll(identity, func(*membership.Token) {}); err != nil {
			t.Fatal(err)
		}
	}
	thief, err := trust.FromGrant("e", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := enroll(thief, func(*membership.Token) {}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("another node uses the token again: %v", err)
	}

	// The grant is on disk.
	if w.identity["d"], err = trust.FromGrant("d", dir); err != nil {
		t.Fatal(err)
	}
	d := w.startIn("d", dir, newTestEngine(), 0, quick)
	d.awaitReady()
	d.write(t, "x", "1")

	before, _ := d.config.Identity.Fingerprints()
	w.rekey(t, strings.Repeat("k", 40)+"\n"+strings.Repeat("n", 40))
	w.rekey(t, strings.Repeat("n", 40)+"\n"+strings.Repeat("k", 40))
	w.rekey(t, strings.Repeat("n", 40))
	d.write(t, "x", "2")
	if after, _ := d.config.Identity.Fingerprints(); after == before {
		t.Error("the certificate is still of the old key")
	}

	for _, name := range []string{"a", "b", "c"} { // connections that stay open
		if _, err := d.client.Call(t.Context(), name, methodStatus, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.leader().remove(t.Context(), "d"); err != nil {
		t.Fatal(err)
	}
	tokens.revoke()
	for _, name := range []string{"a", "b", "c"} {
		eventually(t, name+" does not let the removed node in", func() bool {
			_, err := d.client.Call(t.Context(), name, methodStatus, nil)
			return err != nil
		})
	}
	// Its old certificate does not let it back in.
	if err := d.grants.RenewOnce(t.Context()); err == nil {
		t.Error("the removed node had its certificate renewed")
	}
}

// A node that was away for longer than its certificate is valid is locked out. With a new token
// it comes back as the same member. No other node can take its place.
func TestComeBackByANewToken(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	var away atomic.Int64
	w.clock = func() time.Time { return time.Now().Add(time.Duration(away.Load())) }
	w.takeTokens()
	w.form("a", "b", "c")
	token, err := w.follower().JoinToken("token", "secret")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	load := func() *trust.Identity {
		t.Helper()
		identity, err := trust.FromGrant("d", dir)
		if err != nil {
			t.Fatal(err)
		}
		identity.Clock = w.clock
		return identity
	}
	if err := membership.Enroll(t.Context(), load(), token, w.net.Dialer("d")); err != nil {
		t.Fatal(err)
	}
	w.identity["d"] = load()
	d := w.startIn("d", dir, newTestEngine(), 0, quick)
	d.awaitReady()
	server := d.server()
	w.stop(d)

	away.Store(int64(31 * 24 * time.Hour))
	ask := func() error {
		conn, err := mux.DialOnce(t.Context(), w.net.Dialer("d"), load(), trust.JoinProtocol, token.Members[0])
		if err != nil {
			return err
		}
		var reply struct{ Grant *trust.Grant }
		err = errors.Join(json.NewEncoder(conn).Encode(struct{}{}), json.NewDecoder(conn).Decode(&reply))
		_ = conn.Close() // the other side may have closed it
		if err == nil && reply.Grant == nil {
			err = errors.New("rejected")
		}
		return err
	}
	if err := ask(); err == nil {
		t.Error("a certificate that has ended is renewed")
	}
	token.ID = "token of before"
	thief, err := trust.FromGrant("d", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	thief.Clock = w.clock
	if err := membership.Enroll(t.Context(), thief, token, w.net.Dialer("e")); !fault.Is(err, fault.AlreadyExists) {
		t.Errorf("another machine takes the name of the member: %v", err)
	}
	token.ID = "token of now"
	if err := membership.Enroll(t.Context(), load(), token, w.net.Dialer("d")); err != nil {
		t.Fatalf("the node does not come back: %v", err)
	}
	w.identity["d"] = load()
	if got := w.identity["d"].Granted().Token(); got != token.ID {
		t.Errorf("its certificate hangs on %q", got)
	}
	d = w.restart(d)
	d.awaitReady()
	d.write(t, "x", "1")
	if d.server() != server || ask() != nil {
		t.Error("it is not the member that it was, or cannot renew what it has")
	}
}

// A certificate with the name of a member would have that member's rights, even after its token
// was revoked.
func TestTokenGrantsNoMembersName(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	tokens := w.takeTokens()
	w.form("a", "b", "c")
	token, err := w.follower().JoinToken("token", "secret")
	if err != nil {
		t.Fatal(err)
	}
	imposter, err := trust.FromGrant("a", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := membership.Enroll(t.Context(), imposter, token, w.net.Dialer("d")); !fault.Is(err, fault.AlreadyExists) || imposter.Granted() != nil {
		t.Errorf("a stranger takes the name of a member: %v", err)
	}
	if len(tokens.used) != 0 {
		t.Error("the token is used up by it")
	}
}

// A node that used a token and never joined does not own the name: its certificate must not
// pass for the certificate of a later member.
func TestUnusedGrantDoesNotReserveName(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	tokens := w.takeTokens()
	w.admit = func(_ context.Context, _, node, token string) error {
		if token != "token" && tokens.granted("token", node) {
			return fault.New(fault.AlreadyExists, "squatted")
		}
		return nil
	}
	held := ""
	w.bars = func(token, node, server string) bool { return server != "" && token != held }
	w.form("a")
	leader := w.leader()
	token, err := leader.JoinToken("token", "secret")
	if err != nil {
		t.Fatal(err)
	}
	squatter, err := trust.FromGrant("d", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := membership.Enroll(t.Context(), squatter, token, w.net.Dialer("d")); err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		node, token string
		taken       bool
	}{{"d", "", false}, {"e", "", true}, {"d", squatter.Granted().Token(), true}, {"d", "", true}} { // the last is a member by now
		request, err := json.Marshal(membership.JoinRequest{Server: row.node + ".01234567", Address: row.node, Token: row.token})
		if err != nil {
			t.Fatal(err)
		}
		_, err = leader.members.HandleJoin(t.Context(), row.node, request)
		if row.taken != (err == nil) || err != nil && !fault.Is(err, fault.AlreadyExists) {
			t.Errorf("%s with the token %q: %v", row.node, row.token, err)
		}
	}

	// The name belongs to a member now. Certificates with other tokens are rejected, for calls
	// and for Raft.
	other := trust.Name{Node: "d", Grant: "token"}
	if err := leader.admission.AdmitCall(other); err == nil || leader.admission.AdmitRaft(other) == nil {
		t.Error("another certificate passes for the member's certificate")
	}
	held = other.Grant
	if err := leader.admission.AdmitCall(other); err != nil || leader.admission.AdmitRaft(other) != nil {
		t.Errorf("the member is refused: %v", err)
	}
}

// rekey changes the cluster keys on all nodes that have them, and waits until every node uses
// the first one and accepts them all.
func (w *testCluster) rekey(t *testing.T, text string) {
	t.Helper()
	keys, err := trust.ParseKeys([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	var accepts []string
	for name, r := range w.nodes {
		if w.identity[name] != nil {
			continue
		}
		if err := r.Rekey(keys); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		_, accepts = r.config.Identity.Fingerprints()
	}
	eventually(t, "all nodes have the keys", func() bool {
		for _, r := range w.nodes {
			if _, got := r.config.Identity.Fingerprints(); !slices.Equal(got, accepts) {
				return false
			}
		}
		return true
	})
	for _, r := range w.nodes {
		r.write(t, "key", accepts[0])
	}
}

// A file without a key in use would separate the node from all others.
func TestForeignKeysAreRejected(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a")
	keys, err := trust.ParseKeys([]byte(strings.Repeat("x", 40)))
	if err != nil {
		t.Fatal(err)
	}
	if err := w.leader().Rekey(keys); err == nil {
		t.Error("the keys were taken")
	}
	w.leader().write(t, "x", "1")
}
