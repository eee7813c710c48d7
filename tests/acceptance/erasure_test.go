//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/testkit"
)

// erasureRig is three nodes that seal content, with a user.
type erasureRig struct {
	*rig
	t           *testing.T
	admin, user *client.Client
	userID      string
	catalog     *op.Catalog
}

func newErasureRig(t *testing.T, name string) *erasureRig {
	t.Helper()
	startsNodes(t)
	r := &erasureRig{rig: newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")}), t: t, catalog: core.NewCatalog()}
	r.admin = r.client(r.Root)
	r.do(r.admin, "cluster.configure", `{"seal_content":true,"keyring_copied":true}`)
	r.userID = r.do(r.admin, "principal.create", `{"kind":"user","display_name":%q,"metadata":{"name":%[1]q}}`, name)["id"].(string)
	r.user = r.client(r.do(r.admin, "key.create", `{"id":%q,"name":%q}`, r.userID, name)["token"].(string))
	return r
}

func (r *erasureRig) client(token string) *client.Client {
	c, err := weirclient.New(r.Nodes(), token, client.Attempts(1000))
	noError(r.t, err)
	return c
}

func (r *erasureRig) do(as op.Runner, name, format string, args ...any) map[string]any {
	r.t.Helper()
	var in map[string]any
	noError(r.t, json.Unmarshal(fmt.Appendf(nil, format, args...), &in))
	o, _ := r.catalog.Lookup(name)
	return testkit.Call(r.t, as, op.Call{Op: name, Operation: o}, in)
}

func (r *erasureRig) createNotes(n int, text string) {
	r.t.Helper()
	item := op.Item{Op: "object.create", Input: op.JSON(fmt.Sprintf(`{"type":"note","data":{"text":%q}}`, text))}
	for ; n > 0; n -= 50 {
		_, err := r.user.Run(r.t.Context(), &op.Call{Items: slices.Repeat([]op.Item{item}, min(n, 50))})
		noError(r.t, err)
	}
}

func (r *erasureRig) erase() urn.ID {
	r.t.Helper()
	out, err := r.Run(r.t.Context(), "erasure", "create", "--subject-id", r.userID, "--reason", "ticket 17", "--yes", "-o", "name")
	noError(r.t, err)
	return urn.ID(bytes.TrimSpace(out))
}

func (r *erasureRig) awaitErasure(id urn.ID, limit time.Duration, reached func(e *erasure.Erasure) bool) (e erasure.Erasure) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), limit)
	defer cancel()
	for tick := time.Tick(50 * time.Millisecond); ; <-tick {
		now, err := erasure.Get.Call(ctx, r.admin, erasure.IDInput{ID: id})
		if err != nil {
			r.t.Fatalf("the erasure is %+v: %v", e, err)
		}
		if e = now; reached(&e) {
			return e
		}
	}
}

func (r *erasureRig) restartLeader() {
	r.t.Helper()
	leader, err := r.Leader(r.t.Context())
	noError(r.t, err)
	noError(r.t, r.Kill(leader))
	noError(r.t, r.Start(leader))
}

// filesWith returns the files below a folder that contain a text.
func filesWith(t *testing.T, folder, text string) (files []string) {
	t.Helper()
	noError(t, filepath.WalkDir(folder, func(path string, d fs.DirEntry, _ error) error {
		if d != nil && d.Type().IsRegular() {
			if content, _ := readSparse(path); bytes.Contains(content, []byte(text)) { // a running node deletes files
				files = append(files, path)
			}
		}
		return nil
	}))
	return files
}

// The leader is killed in each step, and one member is down when the rotation begins.
func TestA7_02ErasureLeavesAnEntryForEachStep(t *testing.T) {
	const name = "zqplanted"
	r := newErasureRig(t, "Sam "+name)
	ann := r.do(r.admin, "principal.create", `{"kind":"user"}`)["id"]
	asAnn := r.client(r.do(r.admin, "key.create", `{"id":%q,"name":"k"}`, ann)["token"].(string))
	org := r.do(asAnn, "org.create", `{"name":"Acme"}`)["org"].(map[string]any)["id"]
	r.do(r.admin, "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, org, r.userID)
	minutes := r.do(r.user.InOrg(urn.ID(org.(string))), "object.create", `{"type":"note","org_id":%q,"data":{"text":"minutes"}}`, org)["id"]
	held := r.do(r.user, "object.create", `{"type":"note","data":{"text":%q}}`, name)["id"]
	r.createNotes(300, name)
	r.do(r.user, "secret.create", `{"name":%q,"value":"a-value-of-some-length"}`, name)
	r.do(r.admin, "hold.place", `{"name":"case","target_id":%q}`, held)
	if len(filesWith(t, r.dir, name)) == 0 {
		t.Fatal("the search finds nothing before the erasure")
	}

	id := r.erase()
	r.restartLeader()
	r.awaitErasure(id, time.Minute, func(e *erasure.Erasure) bool { return e.HeldObjects == 1 })
	r.restartLeader()
	r.do(r.admin, "hold.release", `{"name":"case"}`)
	r.awaitErasure(id, time.Minute, func(e *erasure.Erasure) bool { return e.Step != erasure.StepObjects })
	r.restartLeader()
	r.awaitErasure(id, time.Minute, func(e *erasure.Erasure) bool { return slices.Contains(e.WaitingFor, "weir keyring rotate") })

	for node := range 3 {
		noError(t, r.Ready(t.Context(), node))
	}
	down, err := r.Leader(t.Context())
	noError(t, err)
	noError(t, r.Kill(down))
	r.do(r.admin, "keyring.rotate", `{"without_backup_keys":true}`)
	if e := r.awaitErasure(id, time.Minute, func(e *erasure.Erasure) bool { return slices.Equal(e.WaitingFor, []string{r.Name(down), "rotation"}) }); e.Status != erasure.Erased {
		t.Errorf("with a member that is down: %+v", e)
	}
	noError(t, r.Start(down))
	e := r.awaitErasure(id, 2*time.Minute, func(e *erasure.Erasure) bool { return e.Status == erasure.Confirmed })

	if files := filesWith(t, r.dir, name); len(files) > 0 || e.Counts.Objects != 301 {
		t.Errorf("%+v; the name is in %v", e.Counts, files)
	}
	var actions []string
	for _, entry := range r.do(r.admin, "audit.entries", `{"target_id":%q,"order":"sequence"}`, id)["items"].([]any) {
		if action := entry.(map[string]any)["action"].(string); action != "erasure_batch" {
			actions = append(actions, action)
		}
	}
	testkit.EqualText(t, actions, "[create erasure_archive erasure_objects erasure_records erasure_keys]")
	r.do(asAnn, "object.transfer_all", `{"previous_owner_id":%q,"owner_id":%q,"org_id":%q}`, r.userID, ann, org)
	testkit.EqualText(t, r.do(asAnn, "object.get", `{"id":%q}`, minutes)["data"], "map[text:minutes]")
	for node := range 3 {
		testkit.EqualText(t, r.until(t, 200, node, "GET", "/v1/audit/verify?bodies=true", "")["valid"], true)
	}

	shown, err := r.Run(t.Context(), "erasure", "get", string(id), "-o", "json")
	noError(t, err)
	logKey := r.do(r.admin, "audit.keys", `{}`)["keys"].([]any)[0].(map[string]any)["verifier_key"].(string)
	verify := func(text []byte) (string, error) {
		file := filepath.Join(t.TempDir(), "erasure.json")
		noError(t, os.WriteFile(file, text, 0o600))
		out, err := r.Run(t.Context(), "audit", "verify", "--statement", file, "--key", logKey)
		return string(out), err
	}
	if out, err := verify(shown); err != nil || !strings.Contains(out, "erased "+r.userID+" with 301 objects") {
		t.Errorf("the certificate: %v\n%s", err, out)
	}
	if out, err := verify(bytes.Replace(shown, []byte(`\"objects\":301`), []byte(`\"objects\":302`), 1)); err == nil {
		t.Errorf("a changed certificate is valid:\n%s", out)
	}
}
