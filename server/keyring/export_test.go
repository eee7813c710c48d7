package keyring_test

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/server/keyring"
)

func TestExport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		export := func(n *node) *keyring.Exported {
			t.Helper()
			x, err := n.Export()
			if err != nil {
				t.Fatal(err)
			}
			return x
		}
		if x := export(found(t, keyring.Settings{})); x.File != nil {
			t.Errorf("a keyring without a wrapper is exported: %s", x.File)
		}
		kms := newRemote(t, "transit:a")
		n := found(t, wrappedBy(kms))
		first := export(n)
		f, err := keyring.ParseFile(first.File)
		if err != nil || !f.Wrapped() || bytes.Contains(first.File, []byte(`"key"`)) {
			t.Fatalf("exported %s: %v", first.File, err)
		}
		if u, err := f.Unlock(t.Context(), []keyring.Wrapper{kms}); err != nil || u.Keyring.Fingerprint() != n.ring().Fingerprint() {
			t.Errorf("the wrapper does not open the export: %v", err)
		}
		<-time.After(time.Minute) // virtual time
		if n = n.restart(wrappedBy(kms)); export(n).Protection != first.Protection {
			t.Error("the protection changes by itself")
		}
		kms.rotations.Add(1)
		<-time.After(time.Minute)
		if export(n).Protection == first.Protection {
			t.Error("the protection ignores a new key of the wrapper")
		}
	})
}
