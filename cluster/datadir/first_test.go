package datadir

import (
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/raftlog"
)

func TestOnlyTheKeyringOfAnUnformedClusterIsRemoved(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ entry, formed, kept bool }{
		"before the first entry":     {},
		"after the first entry":      {entry: true, kept: true},
		"a member with an empty log": {formed: true, kept: true},
	} {
		path := t.TempDir()
		d, err := Open(path, "a")
		if err != nil {
			t.Fatal(err)
		}
		store, err := raftlog.Open(path, "", hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		log, err := raftlog.New(store, raftlog.Options{})
		if err != nil {
			t.Fatal(err)
		}

		err = errors.Join(d.BeginForming(), SaveKeyring(path, []byte("keys")), log.SetUint64(raftlog.TermKey, 1))
		if c.entry {
			err = errors.Join(err, log.StoreLog(&raft.Log{Index: 1, Term: 1}))
		}
		if c.formed {
			err = errors.Join(err, d.EndForming())
		}
		if err := errors.Join(err, log.Close(), RemoveUnusedKeyring(path)); err != nil {
			t.Fatal(err)
		}

		if ring, err := ReadKeyring(path); err != nil || (ring != nil) != c.kept {
			t.Errorf("%s: got the keyring %q and error %v, want kept = %t", name, ring, err, c.kept)
		}
	}
}
