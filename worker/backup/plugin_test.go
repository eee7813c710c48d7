package backup_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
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
	size.Long(t)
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

// install installs a plugin whose module has a custom section with a text, or upgrades one.
func (n *node) install(replace urn.ID, text string) integrations.Plugin {
	n.t.Helper()
	module := append([]byte("\x00asm\x01\x00\x00\x00\x00"), byte(len(text)+1), byte(len(text)))
	members, end := archive.Service{}.Pack(integrations.Files{Manifest: []byte(testkit.Manifest), Module: append(module, text...)})
	body, input := slices.Concat(members, end), in{}
	if replace != "" {
		input["replace"] = replace
	}
	out := testkit.Call(n.t, n.Admin(), op.Call{Op: integrations.Install.Name, Body: bytes.NewReader(body), BodySize: int64(len(body))}, input)
	return must(integrations.Get.Call(n.t.Context(), n.Admin(), integrations.Input{ID: urn.ID(out["id"].(string))}))
}

func TestAnOlderBackupKeepsReplacedModules(t *testing.T) {
	t.Parallel()
	for _, ending := range []string{"upgrade", "uninstall"} {
		t.Run(ending, func(t *testing.T) {
			t.Parallel()
			n, body := newSealed(t), testkit.BodyOf(marketplace.Publish.Name)
			plugin := n.install("", "first")
			listing := testkit.Call(t, n.Admin(), op.Call{Op: marketplace.Publish.Name, Body: bytes.NewReader(body), BodySize: int64(len(body))}, in{})["id"].(string)
			older := n.pass(0)
			if ending == "upgrade" {
				n.install(plugin.ID, "second")
			} else {
				n.Call(n.Admin(), "plugin.uninstall", in{"id": plugin.ID})
			}
			n.Call(n.Admin(), "listing.update", in{"id": listing, "status": "archived"})
			n.pass(day)

			restored, out := n.mustRestore(older, nil)
			if restored.moduleDigest(plugin.ID) != plugin.Digest || len(out.Warnings) > 0 || out.ErasedKeys > 0 {
				t.Errorf("restored %+v", out)
			}
			must(marketplace.Download.Call(t.Context(), restored.Admin(), marketplace.DownloadInput{Input: marketplace.Input{ID: urn.ID(listing)}}))

			n.rotate(func() {})
			restored, out = n.mustRestore(older, nil)
			warnings := strings.Join(out.Warnings, "\n")
			if !strings.Contains(warnings, "plugin check-total ("+string(plugin.ID)) || !strings.Contains(warnings, "listing check-total ("+listing) {
				t.Errorf("the warnings are %s", warnings)
			}
			if r := n.verify(older); !slices.Equal(slices.Sorted(slices.Values(r.Warnings)), slices.Sorted(slices.Values(out.Warnings))) {
				t.Errorf("the verification warns of %v", r.Warnings)
			}
			restored.resume() // its backups pass their verification
			if again := restored.install(plugin.ID, "first"); restored.moduleDigest(plugin.ID) != plugin.Digest || again.Digest != plugin.Digest {
				t.Error("an upgrade does not repair the plugin")
			}
		})
	}
}

func TestAnOlderBackupLosesThePackagesOfAnErasedPublisher(t *testing.T) {
	t.Parallel()
	n, body := newSealed(t), testkit.BodyOf(marketplace.Publish.Name)
	sam := n.User("sam")
	n.Call(n.Admin(), identity.Permit.Name, in{"id": "sam", "permission": op.PublishListings})
	listing := testkit.Call(t, sam, op.Call{Op: marketplace.Publish.Name, Body: bytes.NewReader(body), BodySize: int64(len(body))}, in{})["id"]
	older := n.pass(0)
	n.Call(n.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r"})
	n.erase("status:erased")
	n.pass(day)
	restored, out := n.mustRestore(older, nil)
	_, err := marketplace.Download.Call(t.Context(), restored.Admin(), marketplace.DownloadInput{Input: marketplace.Input{ID: urn.ID(listing.(string))}})
	if !fault.Is(err, fault.PreconditionFailed) || len(out.Warnings) > 0 || out.ErasedKeys != 1 {
		t.Errorf("restored %+v; the download gives %v", out, err)
	}
}
