package marketplace_test

import (
	"testing"

	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// No statement verifies unless it has the signed bytes.
func FuzzStatement(f *testing.F) {
	w, _ := origins(f)
	files, _ := archive.Service{}.Unpack(w.download())
	want, refused := marketplace.Verify(files, w.Names["key"])
	if refused != nil {
		f.Fatal(refused)
	}
	f.Add(files.Statement)
	f.Add([]byte(`{"proof":" "}`))
	f.Fuzz(func(t *testing.T, statement []byte) {
		got, refused := marketplace.Verify(integrations.Files{Manifest: files.Manifest, Module: files.Module, Statement: statement}, w.Names["key"])
		if refused == nil && got != want || refused != nil && refused.Code != fault.StatementInvalid {
			t.Fatal(got, refused)
		}
	})
}
