//go:build e2e

package acceptance_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/s3test"
)

// bucketRig is a cluster that starts with its files in s3://weir/first.
type bucketRig struct {
	*chunkRig
	s3 *s3test.Server
	// want has the bytes of the uploaded files by key.
	want map[string][]byte
}

func newBucketRig(t *testing.T) *bucketRig {
	t.Helper()
	s3 := s3test.Start(t)
	env := append(slices.Concat(s3.Env(), steadyNodes), "WEIR_FILES=s3://weir/first", "WEIR_LOG_LEVEL=debug",
		"AWS_ENDPOINT_URL="+s3.URL, "AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey)
	r := &bucketRig{&chunkRig{rig: newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: env})}, s3, map[string][]byte{}}
	r.files = "/v1/objects/" + r.until(t, 201, 0, "POST", "/v1/objects", memo)["id"].(string) + "/files/"
	return r
}

func (r *bucketRig) put(t *testing.T, i int, key string, content []byte) {
	t.Helper()
	r.upload(t, i, key, content)
	r.want[key] = content
}

func (r *bucketRig) allReadable(t *testing.T) {
	t.Helper()
	for key, content := range r.want {
		for i := range 3 {
			r.download(t, i, key, 0, content)
		}
	}
}

// reports waits until the status of the storage at a node is as wanted.
func (r *bucketRig) reports(t *testing.T, i int, want object) {
	t.Helper()
	var differs string
	r.await(t, func() bool {
		differs = difference(r.until(t, 200, i, "GET", "/v1/storage", ""), want)
		return differs == ""
	}, func() string { return differs })
}

// send appends bytes to a resumable upload, unless an earlier attempt has.
func (r *bucketRig) send(t *testing.T, upload string, offset int, content []byte) {
	t.Helper()
	var a answer
	r.await(t, func() bool {
		a = r.call(0, "PATCH", upload, bytes.NewReader(content),
			"Tus-Resumable", "1.0.0", "Upload-Offset", fmt.Sprint(offset), "Content-Type", "application/offset+octet-stream")
		return r.until(t, 200, 0, "GET", upload, "")["offset"] == float64(offset+len(content))
	}, func() string { return fmt.Sprint(a) })
}

// objects returns the paths of the chunks below a prefix.
func (r *bucketRig) objects(prefix string) []string {
	found, _ := filepath.Glob(filepath.Join(r.s3.Dir, prefix, "*", "[0-9a-f]*")) // the pattern is valid
	return found
}

// backup runs a subcommand of weir backup, which must exit with a status. An election can interrupt create, which is then repeated.
func (r *bucketRig) backup(t *testing.T, status int, args ...string) (out object) {
	t.Helper()
	var problems bytes.Buffer
	got := 0
	r.await(t, func() bool {
		problems.Reset()
		cmd := r.Command(t.Context(), slices.Concat([]string{"backup"}, args, []string{"-o", "json"})...)
		cmd.Env, cmd.Stderr = append(cmd.Env, r.s3.Env()...), &problems
		text, _ := cmd.Output()
		out, got = nil, cmd.ProcessState.ExitCode()
		_ = json.Unmarshal(text, &out) // a refusal has no output
		return args[0] != "create" || got == status && (got == 0 || strings.Contains(problems.String(), "the node cannot read them"))
	}, problems.String)
	if got != status {
		t.Fatalf("weir backup %v: status %d, want %d: %v %s", args, got, status, out, &problems)
	}
	return out
}

// restore replaces the cluster. An empty backend is the default.
func (r *bucketRig) restore(t *testing.T, place, keyring, backend string) {
	t.Helper()
	for i := range 3 {
		noError(t, errors.Join(r.Kill(i), os.RemoveAll(r.data(i))))
		r.SetFlags(i, "--files="+backend)
	}
	args := []string{"restore", place, "--data", r.data(0), "--node-id", r.Name(0), "--keyring", keyring}
	if backend != "" {
		args = append(args, "--files", backend)
	}
	r.backup(t, 0, args...)
	for i := range 3 {
		noError(t, r.Restart(t.Context(), i))
	}
	r.allReadable(t)
}

func TestA22_02FilesInS3(t *testing.T) {
	startsNodes(t)
	r, text := newBucketRig(t), "planted-"+random()
	r.put(t, 0, "empty", []byte{})
	r.put(t, 1, "text", []byte(text))
	r.put(t, 2, "large", append(noise(2*chunkSize), text...))
	r.allReadable(t)
	r.download(t, 0, "large", 2*chunkSize-2, r.want["large"])
	if len(r.objects("first")) < 4 || len(r.stored(0))+len(r.stored(1))+len(r.stored(2)) > 0 {
		t.Fatalf("the bucket has %v, and the first node %v", r.objects("first"), r.stored(0))
	}
	folder, keyring := filepath.Join(r.dir, "backups"), filepath.Join(t.TempDir(), "keyring")
	content, err := os.ReadFile(filepath.Join(r.data(0), "keyring"))
	noError(t, errors.Join(err, os.WriteFile(keyring, content, 0o600)))
	hidden := newSecrets()
	hidden.add("the bytes of a file", text)
	hidden.add("the secret key of the bucket", s3test.SecretKey)

	r.incompleteBackups(t, folder, keyring)
	noError(t, hidden.search(r.dir))
	r.restore(t, folder, keyring, "")
	r.healthy(t)
	r.reports(t, 1, object{"backend": "local", "detected_from": "default"})
	r.put(t, 1, "local", []byte(text))
	encode := base64.StdEncoding.EncodeToString
	upload := r.expect(t, http.StatusCreated, "", func() answer {
		return r.call(0, "POST", "/v1/uploads", nil, "Tus-Resumable", "1.0.0", "Upload-Length", fmt.Sprint(2*len(text)),
			"Upload-Metadata", "key "+encode([]byte("resumed"))+",object_id "+encode([]byte(strings.Split(r.files, "/")[3])))
	}).header.Get("Location")
	r.send(t, upload, 0, []byte(text))

	const place = "s3://weir/backups"
	matches(t, r.backup(t, 0, "create", place), object{"chunks": 6.0, "copied_chunks": 6.0})
	r.put(t, 2, "later", []byte(text))
	matches(t, r.backup(t, 0, "create", place, "--incremental"), object{"chunks": 7.0, "copied_chunks": 1.0})
	noError(t, errors.Join(hidden.search(r.dir), hidden.search(r.s3.Dir)))
	r.backup(t, 2, "restore", place, "--data", t.TempDir(), "--node-id", "a", "--keyring", keyring, "--files", "s3://weir/first")
	r.restore(t, place, keyring, "s3://weir/second")
	r.send(t, upload, len(text), []byte(text))
	r.download(t, 2, "resumed", 0, []byte(text+text))
	r.reports(t, 1, object{"backend": "s3://weir/second", "detected_from": "--files", "healthy": true})
}

// incompleteBackups leaves files out on purpose and by damage. Its last backup is complete.
func (r *bucketRig) incompleteBackups(t *testing.T, folder, keyring string) {
	t.Helper()
	r.backup(t, 0, "create", folder, "--without-files")
	if report := r.backup(t, 0, "verify", folder); !strings.Contains(fmt.Sprint(report["findings"]), "4 of 4 chunks of files are absent") {
		t.Errorf("findings: %v", report["findings"])
	}
	all := r.objects("first")
	chunk := all[slices.IndexFunc(all, func(path string) bool { return strings.HasSuffix(path, ".2") })]
	intact, err := os.ReadFile(chunk)
	noError(t, errors.Join(err, os.WriteFile(chunk, append([]byte{^intact[0]}, intact[1:]...), 0o600)))
	r.expect(t, http.StatusServiceUnavailable, "data-damaged", r.get(0, "large", 2*chunkSize))
	matches(t, r.backup(t, 1, "create", folder, "--incremental"), object{"state": "incomplete", "copied_chunks": 3.0})
	if report := r.backup(t, 1, "verify", folder); !strings.Contains(fmt.Sprint(report["damage"]), filepath.Base(chunk)+" is missing") {
		t.Errorf("damage: %v", report["damage"])
	}
	restored := r.backup(t, 1, "restore", folder, "--data", t.TempDir(), "--node-id", "a", "--keyring", keyring, "--as-copy", "--files", "s3://weir/copy")
	matches(t, restored, object{"chunks": 3.0, "absent_chunks": 1.0})
	if !strings.Contains(r.objects("copy")[0], restored["cluster_id"].(string)+"-2/") {
		t.Errorf("the copy has %v", r.objects("copy"))
	}
	noError(t, os.WriteFile(chunk, intact, 0o600))
	matches(t, r.backup(t, 0, "create", folder, "--incremental"), object{"state": "finished", "copied_chunks": 1.0})
	matches(t, r.backup(t, 0, "verify", folder), object{"chunks": object{"intact": 4.0, "absent": 0.0}})
}

func TestA22_03S3IsReported(t *testing.T) {
	startsNodes(t)
	r := newBucketRig(t)
	r.put(t, 0, "kept", noise(chunkSize+1))
	for i := range 3 {
		r.reports(t, i, object{"backend": "s3://weir/first", "detected_from": "WEIR_FILES", "healthy": true})
	}
	for problem, fault := range map[string]s3test.Fault{"SlowDown": s3test.Overload, "in time": s3test.Stall} {
		r.s3.Fail(fault)
		r.unavailable(t, problem)
	}
	r.s3.Fail(nil)
	noError(t, os.Rename(r.s3.Dir, r.s3.Dir+"-moved"))
	r.unavailable(t, "NoSuchBucket")
	noError(t, os.Rename(r.s3.Dir+"-moved", r.s3.Dir))
	r.expect(t, http.StatusNotFound, "not-found", r.get(0, "refused", 0))
	r.put(t, 1, "later", noise(10))
	r.collects(t)
	r.allReadable(t)
	hidden := newSecrets()
	hidden.add("the access key", s3test.AccessKey)
	noError(t, hidden.search(r.dir))

	other := (r.leader(t) + 1) % 3
	r.SetFlags(other, "--files=s3://weir/other")
	noError(t, errors.Join(r.Kill(other), r.Start(other)))
	var status object
	r.await(t, func() bool {
		_, status = r.ask(other, "GET", "/v1/storage", "")
		return strings.Contains(fmt.Sprint(status["problem"]), "the cluster uses s3://weir/first")
	}, func() string { return fmt.Sprint(status) })
	r.until(t, http.StatusServiceUnavailable, other, "GET", "/readyz", "")
	r.refused(t, other)
	if left := r.objects("other"); len(left) > 0 {
		t.Errorf("the other prefix has %v", left)
	}
}

// collects makes all chunks a day old, and waits until the leader has deleted an unreferenced one.
func (r *bucketRig) collects(t *testing.T) {
	t.Helper()
	garbage, yesterday := filepath.Join(filepath.Dir(r.objects("first")[0]), strings.Repeat("f", 32)+".0"), time.Now().Add(-24*time.Hour)
	noError(t, os.WriteFile(garbage, noise(100), 0o600))
	for _, path := range r.objects("first") {
		noError(t, os.Chtimes(path, yesterday, yesterday))
	}
	var started time.Time
	r.await(t, func() bool {
		if time.Since(started) > 30*time.Second { // nodes list the bucket soon after their start, and then rarely, even after a timeout
			for i := range 3 {
				noError(t, errors.Join(r.Kill(i), r.Start(i)))
			}
			started = time.Now()
		}
		return !slices.Contains(r.objects("first"), garbage)
	}, func() string { return "the unreferenced chunk remains" })
}

// refused checks that a node cannot store bytes.
func (r *bucketRig) refused(t *testing.T, i int) {
	t.Helper()
	r.expect(t, http.StatusServiceUnavailable, "dependency-unavailable", func() answer { return r.transfer(i, "PUT", "refused", strings.NewReader("bytes")) })
}

// unavailable checks that only the bytes of files fail, and that the status names the problem.
func (r *bucketRig) unavailable(t *testing.T, problem string) {
	t.Helper()
	var calls sync.WaitGroup
	defer calls.Wait()
	calls.Go(func() { r.refused(t, 0) })
	calls.Go(func() { r.expect(t, http.StatusServiceUnavailable, "dependency-unavailable", r.get(1, "kept", 0)) })
	var text string
	r.await(t, func() bool {
		status := r.until(t, 200, 2, "GET", "/v1/storage", "")
		if text = fmt.Sprint(status); status["healthy"] != false || strings.Contains(text, s3test.AccessKey) {
			t.Fatalf("the status is %s", text)
		}
		return strings.Contains(text, problem)
	}, func() string { return fmt.Sprintf("the status is %s, want the problem %q", text, problem) })
	r.until(t, 200, 0, "GET", strings.TrimSuffix(r.files, "/"), "")
	r.until(t, 201, 1, "POST", "/v1/objects", memo)
	r.until(t, 200, 2, "GET", "/readyz", "")
}
