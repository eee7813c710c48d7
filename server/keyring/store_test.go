package keyring_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/keyring"
)

const cluster = "0123456789abcdef0123456789abcdef"

// remote is a wrapper that can fail, or hang like a server that does not answer.
type remote struct {
	keyring.Wrapper
	name            string
	mode, rotations atomic.Int32
}

const (
	answers = iota
	hangs
	denies
)

func newRemote(t *testing.T, name string) *remote {
	t.Helper()
	return &remote{Wrapper: keyring.NewKeyFile(keyFile(t, keyring.NewKey())), name: name}
}

func (r *remote) Name() string { return r.name }

func (r *remote) reach(ctx context.Context) error {
	switch r.mode.Load() {
	case hangs:
		<-ctx.Done()
		return errors.New("no answer")
	case denies:
		return &keyring.RefusedError{Reason: "access denied", Detail: "to account 42"}
	}
	return nil
}

func (r *remote) version() string { return fmt.Sprint("v", 1+r.rotations.Load()) }

func (r *remote) Wrap(ctx context.Context, cluster string, key []byte) ([]byte, string, error) {
	if err := r.reach(ctx); err != nil {
		return nil, "", err
	}
	wrapped, _, err := r.Wrapper.Wrap(ctx, cluster, key)
	return wrapped, r.version(), err
}

func (r *remote) Unwrap(ctx context.Context, cluster string, c keyring.Copy) ([]byte, string, error) {
	if err := r.reach(ctx); err != nil {
		return nil, "", err
	}
	key, _, err := r.Wrapper.Unwrap(ctx, cluster, c)
	return key, c.KeyVersion, err
}

func (r *remote) Superseded(_ context.Context, _ string, c keyring.Copy) (bool, error) {
	return c.KeyVersion != r.version(), nil
}

// node runs a store in virtual time, with its file in memory.
type node struct {
	*keyring.Store
	t       *testing.T
	file    atomic.Pointer[[]byte]
	full    atomic.Bool
	fatal   atomic.Pointer[error]
	writes  atomic.Int32
	yielded atomic.Bool
	stop    func()
}

func wrappedBy(wrappers ...keyring.Wrapper) keyring.Settings {
	return keyring.Settings{Protection: keyring.Protection{Wrappers: wrappers}}
}

// start returns a node after its first attempt; an error of NewStore counts as fatal.
func start(t *testing.T, stored []byte, settings keyring.Settings) *node {
	t.Helper()
	n := &node{t: t, stop: func() {}}
	n.file.Store(&stored)
	fatal := func(err error) { n.fatal.Store(&err) }
	var err error
	n.Store, err = keyring.NewStore(keyring.Options{
		Settings: settings, Stored: stored, Fatal: fatal, Log: slog.New(slog.DiscardHandler),
		ClusterID: func() (string, error) { return cluster, nil },
		Save: func(encoded []byte) error {
			if n.full.Load() {
				return errors.New("the disk is full")
			}
			if f, err := keyring.ParseFile(encoded); err != nil || !f.Wrapped() && (settings.Wrappers != nil || settings.External != nil) {
				t.Errorf("a plain or invalid file was written: %v", err)
			}
			n.file.Store(&encoded)
			n.writes.Add(1)
			return nil
		},
	})
	if err != nil {
		fatal(err)
		return n
	}
	ctx, cancel := context.WithCancel(t.Context())
	n.stop = func() { cancel(); synctest.Wait() }
	go n.Run(ctx, func(locked error) { n.yielded.Store(locked != nil) })
	synctest.Wait()
	return n
}

func found(t *testing.T, settings keyring.Settings) *node {
	t.Helper()
	n := start(t, nil, settings)
	if err := n.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n
}

func (n *node) restart(settings keyring.Settings) *node {
	n.t.Helper()
	n.stop()
	return start(n.t, n.stored(), settings)
}

func (n *node) stored() []byte { return *n.file.Load() }

func (n *node) failure() error {
	if err := n.fatal.Load(); err != nil {
		return *err
	}
	return nil
}

func (n *node) ring() *keyring.Keyring {
	n.t.Helper()
	if err := n.failure(); err != nil {
		n.t.Fatal(err)
	}
	ring, err := n.Keyring()
	if err != nil {
		n.t.Fatal(err)
	}
	return ring
}

// rotate replaces the epoch before this one, and returns the fingerprint.
func (n *node) rotate(epoch uint64) string {
	n.t.Helper()
	if err := n.Update(withEpoch(epoch)); err != nil {
		n.t.Fatal(err)
	}
	return n.ring().Fingerprint()
}

func withEpoch(epoch uint64) func(*keyring.Keyring) (*keyring.Keyring, error) {
	return func(k *keyring.Keyring) (*keyring.Keyring, error) {
		return k.WithoutEpoch(epoch-1).WithEpoch(epoch, keyring.NewKey())
	}
}

func (n *node) wantFingerprint(want string) {
	n.t.Helper()
	if got := n.ring().Fingerprint(); got != want {
		n.t.Errorf("fingerprint %s, want %s", got, want)
	}
}

func pass(d time.Duration) { <-time.After(d); synctest.Wait() }

func TestFileKeepsFormat1UntilTheFirstEpoch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := found(t, keyring.Settings{})
		sent, err := n.Encode()
		if err != nil || !bytes.HasPrefix(sent, []byte(`{"format":1,"secret":`)) || !bytes.Equal(sent, n.stored()) {
			t.Fatalf("the node sends or stores another format than 1: %v", err)
		}
		id := n.ring().ID()
		want := n.rotate(1)
		if f := parseFile(t, n.stored()); f.Format != 2 || f.ClusterID != cluster || f.Fingerprint != want || want == id {
			t.Errorf("format %d, cluster %s, fingerprint %s", f.Format, f.ClusterID, f.Fingerprint)
		}
		n = n.restart(keyring.Settings{})
		n.wantFingerprint(want)
		if n.ring().ID() != id || n.writes.Load() != 0 {
			t.Error("the permanent part changed, or a start wrote the file")
		}
	})
}

func TestFailedWriteChangesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := found(t, keyring.Settings{})
		want := n.rotate(1)
		n.full.Store(true)
		if n.Update(withEpoch(2)) == nil {
			t.Error("the update succeeded")
		}
		n.wantFingerprint(want)
	})
}

func TestWrapperAwayForAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kms := newRemote(t, "transit:a")
		n := found(t, wrappedBy(kms))
		kms.mode.Store(hangs)
		pass(time.Hour)
		want := n.rotate(1)
		if w := n.Wrappers()[0]; w.Up || w.Stale || w.Error != "no answer" {
			t.Errorf("status %+v", w)
		}
		n = n.restart(wrappedBy(kms))
		pass(time.Hour)
		if err := n.Locked(); !fault.Is(err, fault.KeyringUnavailable) || !strings.Contains(err.Error(), "transit: no answer") {
			t.Errorf("the cause is %v", err)
		}
		if n.Missing() || !n.yielded.Load() || n.failure() != nil || n.Update(withEpoch(2)) == nil {
			t.Errorf("a locked node fetches, leads, stops or writes: %v", n.failure())
		}
		kms.mode.Store(answers)
		pass(35 * time.Second)
		n.wantFingerprint(want)
		if !n.Wrappers()[0].Up || n.yielded.Load() || n.writes.Load() != 0 {
			t.Errorf("status %+v after %d writes", n.Wrappers(), n.writes.Load())
		}
	})
}

func TestStartStopsOnlyIfAllWrappersRefuse(t *testing.T) {
	for name, row := range map[string]struct {
		first, second int32
		open, fatal   bool
	}{
		"second answers after a refusal": {denies, answers, true, false},
		"second answers after a timeout": {hangs, answers, true, false},
		"one may still answer":           {denies, hangs, false, false},
		"all refuse":                     {denies, denies, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, b := newRemote(t, "transit:a"), newRemote(t, "awskms:b")
				n := found(t, wrappedBy(a, b))
				n.stop()
				a.mode.Store(row.first)
				b.mode.Store(row.second)
				n = n.restart(wrappedBy(a, b))
				pass(5 * time.Second)
				if (n.Check() == nil) != row.open || keyring.IsRefused(n.failure()) != row.fatal {
					t.Errorf("check: %v; fatal: %v", n.Check(), n.failure())
				}
				if strings.Contains(fmt.Sprint(n.Locked()), "account") || row.fatal && !strings.Contains(n.failure().Error(), "account") {
					t.Errorf("the text of the server is public, or lost: %v; %v", n.Locked(), n.failure())
				}
			})
		})
	}
}

func TestRunningNodeFollowsKeyVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kms := newRemote(t, "transit:a")
		n := found(t, wrappedBy(newRemote(t, "awskms:b"), kms))
		expect := func(version string, superseded bool, writes int32) {
			t.Helper()
			stored, status := parseFile(t, n.stored()).Wrappers[1], n.Wrappers()[1]
			if stored.KeyVersion != version || status.Copy.KeyVersion != version || status.Superseded != superseded || n.writes.Load() != writes {
				t.Errorf("%s is stored after %d writes, status %+v; want %s", stored.KeyVersion, n.writes.Load(), status, version)
			}
		}
		pass(time.Hour)
		expect("v1", false, 1)
		kms.rotations.Add(1)
		pass(30 * time.Second)
		expect("v2", false, 2)

		kms.rotations.Add(1)
		want := n.rotate(1)
		synctest.Wait()
		expect("v3", false, 4)

		kms.rotations.Add(1)
		n.full.Store(true)
		pass(time.Minute)
		kms.mode.Store(hangs)
		pass(time.Minute)
		expect("v3", true, 4)
		kms.mode.Store(answers)
		n.full.Store(false)
		pass(time.Minute)
		expect("v4", false, 5)
		n.restart(wrappedBy(kms)).wantFingerprint(want)
	})
}

func TestMoveToAnotherWrapper(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := newRemote(t, "transit:a"), newRemote(t, "awskms:b")
		n := found(t, wrappedBy(a))
		want := n.rotate(1)
		for _, early := range []keyring.Settings{wrappedBy(b), {}} {
			if err := n.restart(early).failure(); !keyring.IsRefused(err) || !strings.Contains(err.Error(), "wrapped by transit:a") {
				t.Errorf("a start without the first wrapper: %v", err)
			}
		}
		b.mode.Store(hangs)
		n = n.restart(wrappedBy(a, b))
		n.wantFingerprint(want)
		if !n.Wrappers()[1].Stale {
			t.Errorf("status %+v", n.Wrappers())
		}
		b.mode.Store(answers)
		pass(time.Minute)
		both := parseFile(t, n.stored())
		if n.Wrappers()[1].Stale || len(both.Wrappers) != 2 {
			t.Fatalf("status %+v", n.Wrappers())
		}
		n = n.restart(wrappedBy(b))
		n.wantFingerprint(want)
		moved := parseFile(t, n.stored())
		if !slices.Equal(moved.WrapperNames(), []string{"awskms:b"}) {
			t.Errorf("wrappers %v", moved.WrapperNames())
		}
		moved.Wrappers = both.Wrappers
		if _, err := moved.Unlock(t.Context(), []keyring.Wrapper{a}); err == nil {
			t.Error("the copy of the removed wrapper opens the new file")
		}
	})
}

func TestPlainFileIsUsedOnlyOnceItIsWrapped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := found(t, keyring.Settings{})
		want := n.rotate(1)
		plain := parseFile(t, n.stored())
		kms := newRemote(t, "transit:a")
		kms.mode.Store(hangs)
		n = n.restart(wrappedBy(kms))
		pass(time.Minute)
		if n.Check() == nil {
			t.Error("the node uses a keyring that it cannot store")
		}
		kms.mode.Store(answers)
		pass(time.Minute)
		n.wantFingerprint(want)
		wrapped := parseFile(t, n.stored())
		wrapped.Key, wrapped.Wrappers = plain.Key, nil
		if _, err := keyring.ParseFile(encode(t, wrapped)); err == nil {
			t.Error("the key that was on disk opens the wrapped file")
		}
	})
}

func TestJoiningNodeWaitsForAWrapper(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kms, ring := newRemote(t, "transit:a"), keyring.Generate()
		n := start(t, nil, wrappedBy(kms))
		kms.mode.Store(hangs)
		if n.Accept(t.Context(), ring.Encode()) == nil || !n.Missing() || n.Locked() == nil || n.stored() != nil || n.failure() != nil {
			t.Errorf("locked: %v; fatal: %v", n.Locked(), n.failure())
		}
		kms.mode.Store(answers)
		if err := n.Accept(t.Context(), ring.Encode()); err != nil {
			t.Fatal(err)
		}
		n.restart(wrappedBy(kms)).wantFingerprint(ring.Fingerprint())

		kms.mode.Store(denies)
		if n = start(t, nil, wrappedBy(kms)); n.Create(t.Context()) == nil || !keyring.IsRefused(n.failure()) {
			t.Errorf("fatal: %v", n.failure())
		}
	})
}

func TestExternalKeyringEncryptsItsEpochs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		external := func() keyring.Settings {
			encoded := keyring.Generate().Encode()
			return keyring.Settings{External: parseFile(t, encoded), ExternalPath: keyFile(t, encoded)}
		}
		settings := external()
		n := found(t, settings)
		if n.stored() != nil || n.Missing() {
			t.Fatal("the node stores or fetches a keyring without epochs")
		}
		want := n.rotate(1)
		n.restart(settings).wantFingerprint(want)
		n.restart(wrappedBy(keyring.NewKeyFile(settings.ExternalPath))).wantFingerprint(want)

		other := external()
		other.ExternalPath = settings.ExternalPath
		if err := n.restart(other).failure(); !errors.Is(err, keyring.ErrExternal) {
			t.Errorf("a start with another keyring: %v", err)
		}
		kms := newRemote(t, "transit:a")
		settings.Wrappers = []keyring.Wrapper{kms}
		n.restart(settings).restart(wrappedBy(kms)).wantFingerprint(want)
	})
}

func TestWrappedFileContainsNoSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := found(t, wrappedBy(newRemote(t, "transit:a")))
		n.rotate(1)
		var c struct {
			Secret  []byte            `json:"secret"`
			LogSeed []byte            `json:"log_seed"`
			Epochs  map[uint64][]byte `json:"epochs"`
		}
		if err := json.Unmarshal(n.ring().Encode(), &c); err != nil {
			t.Fatal(err)
		}
		all := slices.Concat(n.stored(), parseFile(t, n.stored()).Payload)
		for _, secret := range [][]byte{c.Secret, c.LogSeed, c.Epochs[1]} {
			if bytes.Contains(all, secret) || bytes.Contains(all, base64.StdEncoding.AppendEncode(nil, secret)) {
				t.Error("the file contains a secret")
			}
		}
	})
}
