//go:build e2e

package browser_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/weir-store/weir/tests/wasm"
)

func TestPluginRuns(t *testing.T) {
	t.Parallel()
	s, folder := newStore(t, 1), t.TempDir()
	for name, content := range map[string][]byte{
		"plugin.json": []byte(`{"name": "chat", "version": "1", "hooks": [{"after": "object.created"}]}`), "plugin.wasm": wasm.Asking("", true),
	} {
		if err := os.WriteFile(filepath.Join(folder, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	id := s.root.mustShell(t, `weir plugin install "$1" --grant-all -o name`, folder)
	plugin := s.root.must(t, "POST", "/v1/plugins/"+id+"/activate", object{})
	p := newPage(t, s)
	p.signInWithKey(s.root, "/plugins/"+id)
	p.waitText(".band.warning", "member of no scope but its own")

	scope := s.root.create(t, "/v1/scopes", object{"name": "Sales"})
	s.root.mustShell(t, `weir scope add-member "$1" --principal-id "$2"`, scope, plugin["principal_id"].(string))
	s.root.create(t, "/v1/objects", object{"type": "order", "data": object{}, "scope_id": scope})
	until(t, "a failed run", func() bool { return len(s.root.items(t, "/v1/plugins/"+id+"/runs")) > 0 })
	p.visit("/plugins/" + id)
	p.waitText("tbody", "trap")
	p.click("Retry: evt_*")
	p.submit()
	p.waitText(".band", "Runs shows the outcome")
	p.click("Log")
	p.waitText("dialog pre", "object.created")
}
