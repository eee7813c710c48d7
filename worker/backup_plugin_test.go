package worker_test

import (
	"bytes"
	"testing"

	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/testkit"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// moduleDigest reads the module of a plugin as a node does before a run.
func (n *node) moduleDigest(id urn.ID) string {
	n.t.Helper()
	var content *op.Content
	var bodies blob.Bodies
	n.ok(n.Confirmed(n.t.Context(), func(v *op.View) (err error) {
		p, _ := integrations.Find(v, id)
		bodies = op.UseIn[blob.Bodies](v)
		content, err = blob.Locate(v, p.Ref)
		return err
	}))
	return integrations.Digest(must(bodies.Read(n.t.Context(), content)))
}

// Modules and packages open after a restore, and after rotations that replace their data keys.
func TestRestoreKeepsPluginsAndListings(t *testing.T) {
	t.Parallel()
	n, ctx, body := newSealed(t), t.Context(), testkit.BodyOf(marketplace.Publish.Name)
	n.pass(0)
	published := testkit.Call(t, n.Admin(), op.Call{Op: marketplace.Publish.Name, Body: bytes.NewReader(body), BodySize: int64(len(body))}, in{})
	listing := marketplace.Input{ID: urn.ID(published["id"].(string))}
	install := func(n *node, name string) marketplace.Installed {
		return must(marketplace.Install.Call(ctx, n.Admin(), marketplace.InstallInput{Input: listing, Name: name}))
	}
	kept := install(n, "kept")
	check := func(n *node, when string) {
		t.Helper()
		files, f := archive.Service{}.Unpack(must(marketplace.Download.Call(ctx, n.Admin(), marketplace.DownloadInput{Input: listing})).Body)
		if f != nil || string(files.Manifest) != testkit.Manifest || integrations.Digest(files.Module) != kept.Digest || n.moduleDigest(kept.ID) != kept.Digest {
			t.Errorf("%s, the package or the module differs: %v", when, f)
		}
		if n.Call(n.Admin(), "compliance.report", in{})["passed"] != true {
			t.Errorf("%s, a compliance check fails", when)
		}
	}
	// A destroyed module marks the data key of the others, so the next rotation replaces it.
	replaceKeys := func(n *node) {
		n.Call(n.Admin(), "plugin.uninstall", in{"id": install(n, "gone").ID})
		n.rotate(func() {})
	}
	older := n.pass(day)
	replaceKeys(n)
	check(n, "after a rotation")
	for _, id := range []string{older, n.pass(day)} {
		restored, _ := n.mustRestore(id, nil)
		check(restored, "after a restore")
		if id != older {
			restored.resume()
			replaceKeys(restored)
			check(restored, "after a restore and a rotation")
		}
	}
}
