//go:build e2e

package acceptance_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/wasm"
)

// result runs a command of the program that must succeed, and returns its output.
func (r *rig) result(t *testing.T, args ...string) (out object) {
	t.Helper()
	raw, err := r.Run(t.Context(), append(args, "-o", "json")...)
	noError(t, err)
	noError(t, json.Unmarshal(raw, &out))
	return out
}

func (r *rig) logKey(t *testing.T) string {
	t.Helper()
	return r.result(t, "audit", "keys")["keys"].([]any)[0].(object)["verifier_key"].(string)
}

// changedAfter returns a copy of a package in which the byte after a text differs.
func changedAfter(t *testing.T, archive []byte, text string) string {
	t.Helper()
	at := bytes.Index(archive, []byte(text))
	if at < 0 {
		t.Fatalf("the package does not contain %q", text)
	}
	changed := slices.Clone(archive)
	changed[at+len(text)] ^= 1
	return save(t, "changed.tar", string(changed))
}

func TestListingsTravelAsSignedFiles(t *testing.T) {
	startsNodes(t)
	options := nemesis.Options{Binary: filepath.Join(dir, "weir")}
	a, b := newRig(t, options), newRig(t, options)
	module, file := wasm.Module("refuse"), filepath.Join(t.TempDir(), "invoice.tar")
	digest := fmt.Sprintf("%x", sha256.Sum256(module))
	a.result(t, "listing", "publish", save(t, "unsigned.tar", packed(t, beforeWrite("invoice"), module)), "--visibility", "public")
	_, err := a.Run(t.Context(), "listing", "download", "invoice", "--to", file)
	noError(t, err)
	key := a.logKey(t)
	noError(t, a.Close())

	verified := a.result(t, "listing", "verify", file, "--key", key) // no node answers
	matches(t, verified, object{"name": "invoice", "version": "1.0.0", "module_sha256": digest})
	archive, err := os.ReadFile(file)
	noError(t, err)
	for name, c := range map[string]struct{ file, key string }{
		"a changed module":   {changedAfter(t, archive, "refused by the "), key},
		"a changed manifest": {changedAfter(t, archive, `"types":["`), key},
		"a changed proof":    {changedAfter(t, archive, `\nindex `), key},
		"another key":        {file, b.logKey(t)},
	} {
		for _, verb := range []string{"verify", "publish"} {
			if _, err := b.Run(t.Context(), "listing", verb, c.file, "--key", c.key); err == nil || !strings.Contains(err.Error(), "statement-invalid") {
				t.Errorf("%s with %s: %v", verb, name, err)
			}
		}
	}
	if listed := b.until(t, 200, 0, "GET", "/v1/listings", "")["items"].([]any); len(listed) > 0 {
		t.Errorf("refused packages are listed: %v", listed)
	}

	b.result(t, "listing", "publish", file, "--key", key)
	if shown := fmt.Sprint(b.result(t, "listing", "get", "invoice")); !strings.Contains(shown, verified["key_words"].(string)) {
		t.Errorf("the listing lacks the words of %v: %s", verified, shown)
	}
	matches(t, b.result(t, "listing", "install", "invoice", "--name", "copy", "--grant-all"), object{"module_sha256": digest, "status": "installed"})
	b.result(t, "plugin", "activate", "copy")
	for node := range 3 {
		matches(t, b.until(t, 422, node, "POST", "/v1/objects", `{"type":"invoice","data":{}}`), object{"code": "hook-refused"})
	}
}
