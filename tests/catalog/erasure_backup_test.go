package catalog_test

import (
	"context"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/offline"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/tests/testkit"
)

// serveBackups gives the store a real keyring, which a restore needs, and a folder for its backups.
func (s *erasureStore) serveBackups() {
	s.t.Helper()
	first, _ := testkit.Keyring{}.EpochKey(1)
	ring, err := keyring.Generate().WithEpoch(1, first)
	s.check(err)
	s.ring = &keyring.Unlocked{Keyring: ring}
	s.place = backup.Folder{Path: s.t.TempDir()}

	s.check(s.ring.Protect(s.t.Context(), "", keyring.Protection{}))
	stored, err := s.ring.Encode()
	s.check(err)
	keys, err := keyring.NewStore(keyring.Options{Stored: stored, Log: s.Config.Logger})
	s.check(err)
	source := backupsource.New(backupsource.Config{
		NodeID: "n1", File: filepath.Join(s.t.TempDir(), backupsource.FileName),
		Engine: s.Engine, Keys: keys, Chunks: s.Config.Chunks, Clock: s.Clock.Now, Log: s.Config.Logger,
		Sign: func(context.Context) error { return nil }, // scenarios sign checkpoints with keys of their own
	})
	s.t.Cleanup(source.Close)

	s.Configure(func(c *gateway.Config) {
		c.Keys = ring
		c.Streams = map[*op.Operation]gateway.Stream{system.Backup.Operation: source.Prepare}
	})
}

// eraseBetweenBackups is eraseAll between a full and an incremental backup. It verifies the later one, and restores
// both.
func (s *erasureStore) eraseBetweenBackups() {
	s.t.Helper()
	before := s.takeBackup(nil)
	s.eachBatch = true
	s.eraseAll()
	after := s.takeBackup(before.Last())

	verification := offline.Verification{Chain: after, Dir: s.t.TempDir(), Keyrings: []*keyring.Unlocked{s.ring}}
	report, err := verification.Run(s.t.Context())
	s.check(err)
	if !report.Valid || report.Unopened != nil {
		s.t.Errorf("the later backup has the damage %q, and the keyring error %v", report.Damage, report.Unopened)
	}

	s.restore(after, true).finishErasures()

	// The earlier backup takes the erasures from the later one, and repeats them.
	earlier := s.restore(before, false)
	earlier.verify("before the erasures are repeated", integrityChecks...)
	earlier.Seal()
	for _, subject := range earlier.subjects() {
		earlier.revoke(subject)
	}
	earlier.finishErasures()
}

// takeBackup takes a backup, which is full if base is nil.
func (s *erasureStore) takeBackup(base *backup.Manifest) *backup.Chain {
	s.t.Helper()
	maps.Copy(s.reached, s.filledTables())
	s.Clock.Advance(time.Second)

	open := func(ctx context.Context, in system.BackupInput) (io.ReadCloser, error) {
		return system.OpenBackup(ctx, s.Self(), in)
	}
	in := system.BackupInput{ListParts: true}
	if base != nil {
		in.Since = base.Revision
	}
	stream, err := open(s.t.Context(), in)
	s.check(err)
	defer func() { s.check(stream.Close()) }()

	creation := backupsource.NewCreation(s.place, base, open)
	creation.Now = s.Clock.Now
	manifest, err := creation.Run(s.t.Context(), stream)
	s.check(err)

	chain, err := backup.Find(s.t.Context(), s.place, manifest.ID)
	s.check(err)
	return chain
}

// restore restores a backup, and opens its data directory.
func (s *erasureStore) restore(chain *backup.Chain, revokeAll bool) *erasureStore {
	s.t.Helper()
	restoration := offline.Restoration{
		Chain: chain, Data: s.t.TempDir(), NodeID: "n1", Keyrings: []*keyring.Unlocked{s.ring}, Now: s.Clock.Now,
		RevokeAll: revokeAll,
	}
	out, err := restoration.Run(s.t.Context())
	s.check(err)

	engine, err := badgerdb.Open(datadir.Engine(restoration.Data), badgerdb.Options{MemTableSize: 8 << 20})
	s.check(err)
	s.t.Cleanup(func() { s.check(engine.Close()) })

	restored := &erasureStore{Solo: testkit.Open(s.t, engine), t: s.t, reached: s.reached}
	restored.Root = s.Root
	if revokeAll {
		token, err := os.ReadFile(out.RootKey)
		s.check(err)
		restored.Root = strings.TrimSpace(string(token))
	}
	restored.Configure(func(c *gateway.Config) {
		c.Keys = s.ring.Keyring
		c.Chunks = blobfs.NewDir(filepath.Join(restoration.Data, blobfs.DirName))
	})
	maps.Copy(s.reached, restored.filledTables())
	return restored
}
