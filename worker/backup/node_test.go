package backup_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/offline"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker"
	"github.com/weir-store/weir/worker/backup"
	keytasks "github.com/weir-store/weir/worker/keys"
	"github.com/weir-store/weir/worker/runner"
)

const day = 24 * time.Hour

var (
	recoveryKey               = must(age.GenerateX25519Identity())
	backupIdentity, recipient = recoveryKey.String(), recoveryKey.Recipient().String()
)

// node is a store of one node whose tasks the test runs step by step. Its clock starts on a Thursday.
type node struct {
	*testkit.Solo
	t         *testing.T
	scheduler *backup.Scheduler
	member    *keytasks.Member
	rotator   *keytasks.Rotator
	signer    *worker.Signer
	// stored is the keyring file of the node.
	stored []byte
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (n *node) ok(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func newNode(t *testing.T, recovery string) *node {
	t.Helper()
	return nodeOf(t, testkit.New(t), recovery)
}

func nodeOf(t *testing.T, s *testkit.Solo, recovery string) *node {
	t.Helper()
	first, _ := testkit.Keyring{}.EpochKey(1)
	plain := &keyring.Unlocked{Keyring: must(keyring.Generate().WithEpoch(1, first))}
	if err := plain.Protect(t.Context(), "", keyring.Protection{}); err != nil {
		t.Fatal(err)
	}
	return start(t, s, must(plain.Encode()), recovery, depot.Folder{Path: t.TempDir()})
}

func start(t *testing.T, s *testkit.Solo, stored []byte, recovery string, place depot.Depot) *node {
	t.Helper()
	n, log := &node{Solo: s, t: t, stored: stored}, slog.New(slog.DiscardHandler)
	cluster := read(n, backupsource.NameOf).ClusterID
	ring := must(keyring.NewStore(keyring.Options{
		Settings: keyring.Settings{Protection: keyring.Protection{Recipient: recovery}}, Stored: stored, Log: log,
		Save: func(file []byte) error {
			n.stored = file
			return nil
		},
		ClusterID: func() (string, error) { return cluster, nil },
	}))
	n.signer = &worker.Signer{Seed: ring.Seed}
	source := backupsource.New(backupsource.Config{
		NodeID: "n1", File: filepath.Join(t.TempDir(), "ended"), Engine: s.Engine, Keys: ring, Chunks: s.Config.Chunks, Sign: n.signer.Sign, Clock: s.Clock.Now, Log: log,
	})
	t.Cleanup(source.Close)
	s.Configure(func(c *gateway.Config) {
		c.Keys, c.Streams = ring, map[*op.Operation]gateway.Stream{system.Backup.Operation: source.Prepare}
	})
	n.signer.Store = s.Gateway
	n.scheduler = &backup.Scheduler{
		Settings: backup.Settings{Place: place, Every: day, Keep: 30 * day},
		Store:    s.Gateway, Self: s.Self(), Keys: ring, Data: t.TempDir(), Servers: n.Servers, Leading: func() bool { return true }, Log: log,
	}
	n.member = keytasks.NewMember(keytasks.Config{Store: s.Gateway, Keyring: ring, Cluster: n, Log: log})
	n.rotator = keytasks.NewRotator(n.member)
	return n
}

func (*node) Servers() (string, []string) { return testkit.Server, []string{testkit.Server} }

func (*node) Fetch(context.Context, string) ([]byte, error) {
	return nil, errors.New("no other member")
}

func read[T any](n *node, fn func(state.View) T) T { return must(runner.Read(n.Gateway, fn)) }

// step runs a scheduler until it changes nothing any more.
func (n *node) step(s *backup.Scheduler) {
	n.t.Helper()
	for range 10 {
		before := n.Published()
		_, err := s.Step(n.t.Context())
		n.ok(err)
		if n.Published() == before {
			return
		}
	}
	n.t.Fatal("the scheduler does not come to rest")
}

// pass advances the clock, does what is due, and returns the last successful backup.
func (n *node) pass(d time.Duration) string {
	n.t.Helper()
	n.Clock.Advance(d)
	n.step(n.scheduler)
	return read(n, backups.Load).Last.ID
}

// rotate carries out the running rotation or a new one, and calls between after each step of a task.
func (n *node) rotate(between func()) {
	n.t.Helper()
	ctx := n.t.Context()
	if read(n, keys.RotationOf).Began == 0 {
		n.Call(n.Admin(), keys.Rotate.Name, in{})
	}
	for range 10 {
		must(n.rotator.Step(ctx))
		n.ok(n.member.Sync(ctx))
		n.ok(n.member.Rewrite(ctx))
		between()
		n.pass(time.Second)
		between()
		if read(n, keys.RotationOf).Began == 0 {
			return
		}
	}
	n.t.Fatalf("the rotation does not end: %+v, %+v", read(n, keys.RotationOf), read(n, backups.Load))
}

func (n *node) health(reasons ...string) backups.HealthReport {
	n.t.Helper()
	h := must(backups.Health.Call(n.t.Context(), n.Admin(), backups.HealthInput{}))
	if !slices.Equal(h.Reasons, reasons) || h.OK != (len(reasons) == 0 || reasons[0] == backups.KeyringNotStored) {
		n.t.Fatalf("the health is %+v, want the reasons %v", h, reasons)
	}
	return h
}

// kinds returns F for each full backup in the place, and i for each incremental one.
func (n *node) kinds() (kinds string) {
	for _, l := range must(depot.List(n.t.Context(), n.scheduler.Place)) {
		kinds += map[bool]string{false: "F", true: "i"}[l.Manifest.Incremental()]
	}
	return kinds
}

func (n *node) path(name ...string) string {
	return filepath.Join(append([]string{n.scheduler.Place.String()}, name...)...)
}

// damage changes one byte of a file in the place.
func (n *node) damage(name ...string) {
	n.t.Helper()
	content := must(os.ReadFile(n.path(name...)))
	content[len(content)/2] ^= 1
	n.ok(os.WriteFile(n.path(name...), content, 0o600))
}

// keyrings opens the keyrings in the place with the recovery key, and skips their second files.
func (n *node) keyrings() (rings []*keyring.Unlocked) {
	n.t.Helper()
	for _, name := range must(depot.Keyrings(n.t.Context(), n.scheduler.Place, read(n, backupsource.NameOf).ClusterID)) {
		if name.Checksum != "" {
			continue
		}
		encoded := must(depot.ReadKeyring(n.t.Context(), n.scheduler.Place, name))
		file := must(keyring.ParseFile(encoded))
		if !file.Wrapped() || bytes.Contains(encoded, []byte(`"key"`)) {
			n.t.Fatalf("%s is not encrypted", name)
		}
		rings = append(rings, must(file.Recover(backupIdentity)))
	}
	return rings
}

// restore restores a backup with the keyrings in the place, and starts a node with the same place.
func (n *node) restore(id string, change func(*offline.Restoration)) (*node, *offline.Restored, error) {
	n.t.Helper()
	r := &offline.Restoration{Chain: must(depot.Find(n.t.Context(), n.scheduler.Place, id)), Data: n.t.TempDir(), NodeID: "n1", Keyrings: n.keyrings(), Now: n.Clock.Now}
	if change != nil {
		change(r)
	}
	out, err := r.Run(n.t.Context())
	if err != nil {
		if left := must(os.ReadDir(r.Data)); len(left) > 0 {
			n.t.Errorf("a refused restore leaves %v", left)
		}
		return nil, nil, err
	}
	engine := must(badgerdb.Open(datadir.Engine(r.Data), badgerdb.Options{}))
	n.t.Cleanup(func() { n.ok(engine.Close()) })
	s := testkit.Open(n.t, engine)
	s.Root, s.Config.Chunks = n.Root, blobfs.NewDir(filepath.Join(r.Data, blobfs.DirName))
	return start(n.t, s, must(datadir.ReadKeyring(r.Data)), recipient, n.scheduler.Place), out, nil
}

func (n *node) mustRestore(id string, change func(*offline.Restoration)) (*node, *offline.Restored) {
	n.t.Helper()
	restored, out, err := n.restore(id, change)
	n.ok(err)
	return restored, out
}
