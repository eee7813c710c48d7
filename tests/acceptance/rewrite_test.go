//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

var rewriteObjects = flag.Int("rewrite-objects", 100, "objects of 1 KiB under the data key that a rotation replaces; the target is 100000")

// filesContaining returns the files below a directory that contain a text.
func filesContaining(dir, text string) (found []string) {
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error { // running nodes delete files
		if err == nil && d.Type().IsRegular() && d.Name() != "reserve" {
			if content, _ := readSparse(path); bytes.Contains(content, []byte(text)) {
				found = append(found, path)
			}
		}
		return nil
	})
	return found
}

func createLargeNotes(ctx context.Context, t *testing.T, c op.Runner, n int) {
	t.Helper()
	for made := 0; made < n; made += 50 {
		call := &op.Call{}
		for range 50 {
			call.Items = append(call.Items, op.Item{Op: objects.Create.Name, Input: op.JSON(`{"type":"note","data":{"text":"` + strings.Repeat("x", 1024) + `"}}`)})
		}
		_, err := c.Run(ctx, call)
		noError(t, err)
	}
}

// A text from before sealing is in tables and logs. Clients write during the rotation, and the member whose turn it is dies.
func TestRotationRewritesFiles(t *testing.T) {
	startsNodes(t)
	const planted = "planted-text-4f1c9b"
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute+time.Duration(*rewriteObjects)*5*time.Millisecond)
	defer cancel()
	c, err := weirclient.New(r.Nodes(), r.Root, client.Attempts(1000))
	noError(t, err)
	create := func(ctx context.Context, text string) (urn.ID, error) {
		o, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "note", Data: op.JSON(fmt.Sprintf(`{"text":%q}`, text))})
		return o.ID, err
	}
	kept, err := create(ctx, planted)
	noError(t, err)
	purged, err := create(ctx, planted)
	noError(t, err)
	if found := filesContaining(r.dir, planted); len(found) < 2 {
		t.Fatalf("the search finds the text only in %v", found)
	}
	if _, err := system.Configure.Call(ctx, c, system.ConfigureInput{SealContent: new(true)}); !fault.Is(err, fault.PreconditionFailed) {
		t.Fatalf("sealing without a way to recover the keyring: %v", err)
	}
	_, err = system.Configure.Call(ctx, c, system.ConfigureInput{SealContent: new(true), KeyringCopied: true})
	noError(t, err)
	createLargeNotes(ctx, t, c, *rewriteObjects)
	_, err = objects.Delete.Call(ctx, c, objects.DeleteInput{ID: purged})
	noError(t, err)
	until(t, "the end of sealing", func(ctx context.Context) bool {
		_, err := lifecycle.Purge.Call(ctx, c, lifecycle.PurgeInput{ID: purged})
		return err == nil
	})

	var writer sync.WaitGroup
	var slowest time.Duration
	written := map[urn.ID]string{kept: planted}
	running, stop := context.WithCancel(ctx)
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for tick := time.Tick(50 * time.Millisecond); running.Err() == nil; <-tick {
			text, begin := fmt.Sprint("during ", len(written)), time.Now()
			id, err := create(ctx, text)
			if err != nil {
				t.Errorf("a create failed: %v", err)
				return
			}
			written[id], slowest = text, max(slowest, time.Since(begin))
		}
	})
	begin := time.Now()
	await := func(state string, waiting int) (status keys.KeyringStatus) {
		for tick := time.Tick(20 * time.Millisecond); status.State != keys.Idle && (status.State != state || len(status.WaitingFor) > waiting); <-tick {
			status, err = keys.Status.Call(ctx, c, op.Nothing{})
			noError(t, err)
		}
		t.Logf("%s after %s", status.State, time.Since(begin))
		return status
	}
	_, err = keys.Rotate.Call(ctx, c, keys.RotateInput{WithoutBackupKeys: true})
	noError(t, err)
	await(keys.Rewriting, 3)
	await(keys.Rewriting, 2)
	noError(t, r.Kill(1))
	noError(t, r.Restart(ctx, 1))
	status := await(keys.Idle, 0)
	if found := filesContaining(r.dir, planted); len(found) > 0 || status.Progress.Replaced == 0 {
		t.Errorf("the text is in %v; status: %+v", found, status)
	}
	stop()
	writer.Wait()
	t.Logf("the slowest of %d creates took %s", len(written), slowest)
	checkTexts(ctx, t, r, written)
}

// checkTexts reads a third of the objects from each node.
func checkTexts(ctx context.Context, t *testing.T, r *rig, written map[urn.ID]string) {
	t.Helper()
	ids := slices.Collect(maps.Keys(written))
	for node := range 3 {
		one, err := weirclient.New(r.Nodes()[node:node+1], r.Root, client.Attempts(1000))
		noError(t, err)
		for _, id := range ids[node*len(ids)/3 : (node+1)*len(ids)/3] {
			text := written[id]
			if o, err := objects.Get.Call(ctx, one, objects.GetInput{ID: id}); err != nil || !bytes.Contains(o.Data, []byte(text)) {
				t.Fatalf("%s returns %s, %v; want %q", r.Name(node), o.Data, err, text)
			}
		}
	}
}
