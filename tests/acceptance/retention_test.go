//go:build e2e

package acceptance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/s3test"
)

func TestA7_01DeleteHidesAndRestoreReturns(t *testing.T) {
	shareCluster(t)
	owner := user(t, "owner")
	path := "/v1/objects/" + owner.note(t, object{"text": "kept"})
	listed := func(want int) {
		t.Helper()
		for node := range 3 {
			if items := owner.at(t, node, "GET", "/v1/objects", nil).good(t)["items"].([]any); len(items) != want {
				t.Errorf("node %d lists %v", node, items)
			}
		}
	}
	listed(1)
	owner.must(t, "DELETE", path, nil)
	owner.everywhere(t, "GET", path, nil, 404, "not-found")
	listed(0)
	owner.must(t, "POST", path+"/restore", object{})
	listed(1)
	for node := range 3 {
		if d := difference(owner.at(t, node, "GET", path, nil).good(t), object{"lifecycle": "active", "data": object{"text": "kept"}}); d != "" {
			t.Error(d)
		}
	}
}

// sealed switches sealing on, and waits until all content is sealed.
func (r *rig) sealed(t *testing.T) {
	t.Helper()
	r.until(t, 200, 0, "PATCH", "/v1/cluster/limits", `{"seal_content":true,"keyring_copied":true}`)
	probe := r.until(t, 201, 0, "POST", "/v1/objects", memo)["id"].(string)
	r.until(t, 200, 0, "PUT", "/v1/objects/"+probe+"/tier", `{"tier":"hot"}`)
}

func TestA7_03RetentionDeletesThenPurges(t *testing.T) {
	startsNodes(t)
	binary, err := buildWithFailpoints()
	noError(t, err)
	r := newRig(t, nemesis.Options{Binary: binary, Failpoints: true, Env: steadyNodes})
	r.sealed(t)
	create := func(typ string) string {
		return "/v1/objects/" + r.until(t, 201, 0, "POST", "/v1/objects", `{"type":"`+typ+`","data":{"n":1}}`)["id"].(string)
	}
	old, other := create("log"), create("note")
	for _, action := range []string{"delete", "purge"} {
		rule := r.until(t, 201, 1, "POST", "/v1/rules", `{"name":"r","rule_type":"retention","effect":"deny","conditions":{"retention":{"action":"`+action+`","after_days":2}}}`)
		r.until(t, 201, 2, "POST", fmt.Sprint("/v1/rules/", rule["id"], "/bindings"), `{"target_type":"object_type","target_id":"log"}`)
	}
	// after sets the clocks. The writes wake the tasks, which otherwise notice a jump within a minute.
	after := func(days time.Duration, path string, want int) {
		t.Helper()
		noError(t, r.SetClock(days*24*time.Hour))
		r.await(t, func() bool {
			r.ask(0, "POST", "/v1/objects", memo)
			status, _ := r.ask(0, "GET", path, "")
			return status == want
		}, func() string { return fmt.Sprint(path, " does not answer ", want) })
		for i := range 3 {
			r.until(t, want, i, "GET", path, "")
			r.until(t, 200, i, "GET", other, "")
		}
	}
	after(3, old, 404)
	r.until(t, 200, 1, "GET", old+"/versions/1", "")
	after(6, old+"/versions/1", 410)
	r.until(t, 410, 2, "POST", old+"/restore", "{}")
	if v := r.until(t, 200, 1, "GET", "/v1/audit/verify?bodies=true", ""); v["valid"] != true {
		t.Error(v)
	}
}

func TestColdVersionsInS3(t *testing.T) {
	startsNodes(t)
	r := newBucketRig(t)
	r.sealed(t)
	first := r.until(t, 201, 0, "POST", "/v1/objects", `{"type":"log","data":{"n":1}}`)
	path := "/v1/objects/" + first["id"].(string)
	r.until(t, 200, 1, "PUT", path, `{"data":{"n":2}}`)
	diff := fmt.Sprint(r.until(t, 200, 2, "GET", path+"/diff?from=1&to=2", ""))
	r.until(t, 200, 1, "PUT", path+"/tier", `{"tier":"cold"}`)
	rollback := fmt.Sprintf(`{"target":%q,"at":%q}`, first["id"], first["updated_at"])

	r.s3.Fail(s3test.Overload)
	r.until(t, 200, 0, "GET", "/v1/objects?filter=data.n%3D2", "")
	if a := r.until(t, 503, 2, "GET", path+"/versions/1", ""); a["code"] != "dependency-unavailable" {
		t.Error(a)
	}
	r.s3.Fail(nil)

	// A backup fails while a chunk of a file is lost, and succeeds after its purge.
	pack := r.objects("first")
	r.put(t, 0, "lost", []byte("bytes"))
	for _, chunk := range r.objects("first") {
		if chunk != pack[0] {
			noError(t, os.Remove(chunk))
		}
	}
	folder := filepath.Join(r.dir, "backups")
	r.backup(t, 1, "create", folder)
	parent := filepath.Dir(filepath.Dir(r.files))
	r.until(t, 204, 0, "DELETE", parent, "")
	r.until(t, 204, 1, "POST", parent+"/purge", "")
	clear(r.want)
	r.backup(t, 0, "create", folder)

	keyring := filepath.Join(t.TempDir(), "keyring")
	content, err := os.ReadFile(filepath.Join(r.data(0), "keyring"))
	noError(t, err)
	noError(t, os.WriteFile(keyring, content, 0o600))
	r.restore(t, folder, keyring, "") // onto the disks of the nodes
	if got := fmt.Sprint(r.until(t, 200, 2, "GET", path+"/diff?from=1&to=2", "")); got != diff {
		t.Errorf("%s, want %s", got, diff)
	}
	r.until(t, 200, 1, "POST", "/v1/rollbacks", rollback)
	if d := difference(r.until(t, 200, 0, "GET", path, ""), object{"data": first["data"]}); d != "" {
		t.Error(d)
	}
}
