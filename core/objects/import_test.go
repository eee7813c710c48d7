package objects_test

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func newImporter(tb testing.TB) (*testkit.Solo, *testkit.Importer) {
	tb.Helper()
	const owner = "usr_01890a5d0c1e7000a0000000000000e0"
	s, script := testkit.NewScripted(tb)
	created, err := org.Create.Call(context.Background(), s.User(owner), org.CreateInput{})
	if err != nil {
		tb.Fatal(err)
	}
	return s, script.NewImporter(created.Org.ID, owner)
}

func TestNewImportWritesThreeKeys(t *testing.T) {
	_, c := newImporter(t)
	c.Receive("", "invoice", 1, `{}`)
	in := c.Seal("", "invoice", 1, `{"secret":true}`)
	c.Change(func(tx *op.Tx) {
		before, _ := tx.Writes()
		h, f := objects.PutImport(tx, in)
		if after, _ := tx.Writes(); f != nil || after-before != 3 || len(tx.Records()) > 0 {
			t.Errorf("%d keys, %d records: %v", after-before, len(tx.Records()), f)
			return
		}
		x, _ := objects.FindVersion(tx, h.ID, 1)
		if _, _, ok := x.Unmasked(tx.View()); ok || bytes.Contains(x.EncodeRow(), []byte("secret")) {
			t.Error("a command can read the content")
		}
		c.Record(tx, "create", h)
	})
}

func TestRefusedImportsWriteNothing(t *testing.T) {
	s, c := newImporter(t)
	id := c.Receive("", "invoice", 1, `{}`)
	var entry urn.ID
	c.View(func(v *op.View) {
		typ, _ := objects.FindType(v, "invoice")
		entry = typ.EntryID
	})
	if _, err := registry.Archive.Call(context.Background(), s.Admin(), registry.EntryInput{ID: entry}); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		id   urn.ID
		typ  string
		want fault.Code
	}{
		{"", "secret", fault.ValidationFailed},
		{"", "weir.listing", fault.ValidationFailed},
		{"", "invoice", fault.PreconditionFailed},
		{id, "order", fault.PreconditionFailed},
		{testkit.OriginID, "order", fault.NotFound},
	} {
		in := c.Seal(x.id, x.typ, 2, `{}`)
		c.Change(func(tx *op.Tx) {
			_, f := objects.PutImport(tx, in)
			if keys, _ := tx.Writes(); f == nil || f.Code != x.want || keys > 0 {
				t.Errorf("%+v: %v, %d keys", x, f, keys)
			}
		})
	}
	c.Receive(id, "invoice", 2, `{}`) // an archived type prevents only new objects
}

func TestDamagedContentIsAbsent(t *testing.T) {
	_, c := newImporter(t)
	const data = `{ "b": 1.10, "a": "\u00e4" }`
	sealed := c.Seal("", "invoice", 1, data).Sealed
	c.View(func(v *op.View) {
		open := func(b []byte) (op.JSON, bool) {
			x := objects.Version{Body: objects.Body{Alg: "aes-256-gcm", KeyRef: string(c.ID), Bytes: b}}
			content, _, ok := x.Unmasked(v)
			return content, ok
		}
		if content, _ := open(sealed); string(content) != data {
			t.Errorf("the content is %s", content)
		}
		for i := range sealed {
			flipped := bytes.Clone(sealed)
			flipped[i] ^= 1
			for _, b := range [][]byte{sealed[:i], flipped} {
				if _, ok := open(b); ok {
					t.Errorf("content with damage at byte %d was opened", i)
				}
			}
		}
	})
}

// BenchmarkPutImports measures one command with 256 new imports of 1 KiB.
func BenchmarkPutImports(b *testing.B) {
	_, c := newImporter(b)
	in := c.Seal("", "invoice", 1, `{"text":"`+strings.Repeat("x", 1013)+`"}`)
	changed := make([]*objects.Header, 256)
	for b.Loop() {
		c.Change(func(tx *op.Tx) {
			for i := range changed {
				changed[i], _ = objects.PutImport(tx, in)
			}
			c.Record(tx, "create", changed...)
		})
	}
}
