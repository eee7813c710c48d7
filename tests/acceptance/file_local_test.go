//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"testing"
)

const chunkSize = 1 << 20

// noise returns random bytes.
func noise(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.Read(b) // never fails: see crypto/rand
	return b
}

// attach uploads a file to a path.
func (p person) attach(t *testing.T, node int, path string, content []byte, more ...string) answer {
	t.Helper()
	return p.at(t, node, "PUT", path, string(content), append(more, "Content-Type", "application/octet-stream")...)
}

func TestA22_01LocalFiles(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	files := "/v1/objects/" + alice.note(t, object{}) + "/files/"
	for i, size := range []int{0, 1, chunkSize, 2*chunkSize + 7} {
		path, content := fmt.Sprint(files, size), noise(size)
		alice.attach(t, i%3, path, content).is(t, http.StatusCreated, "")
		sum := sha256.Sum256(content)
		for node := range 3 {
			a := alice.at(t, node, "GET", path, nil)
			if a.status != http.StatusOK || !bytes.Equal(a.body, content) || a.header.Get("Repr-Digest") != "sha-256=:"+base64.StdEncoding.EncodeToString(sum[:])+":" {
				t.Errorf("%d bytes at node %d: status %d, %d bytes, %v", size, node, a.status, len(a.body), a.header)
			}
			if size > chunkSize {
				a = alice.at(t, node, "GET", path, nil, "Range", fmt.Sprintf("bytes=%d-%d", chunkSize-3, 2*chunkSize+2))
				if a.status != http.StatusPartialContent || !bytes.Equal(a.body, content[chunkSize-3:2*chunkSize+3]) {
					t.Errorf("a range at node %d: status %d, %d bytes", node, a.status, len(a.body))
				}
			}
		}
	}
}

func TestA22_03LocalBackendIsReported(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	alice.attach(t, 0, "/v1/objects/"+alice.note(t, object{})+"/files/a", noise(1)).good(t)
	alice.everywhere(t, "GET", "/v1/storage", nil, http.StatusForbidden, "permission-denied")
	for node := range 3 {
		var status object
		until(t, "healthy storage", func(context.Context) bool {
			status = root().at(t, node, "GET", "/v1/storage", nil).good(t)
			return status["healthy"] == true
		})
		if status["backend"] != "local" || status["detected_from"] != "default" || nodeOf(status, "node_id", cluster.Name(2))["missing"] != json.Number("0") {
			t.Errorf("node %d reports %v", node, status)
		}
	}
	var printed struct{ Backend string }
	if out := mustWeir(t, "storage", "status", "-o", "json"); json.Unmarshal([]byte(out), &printed) != nil || printed.Backend != "local" {
		t.Errorf("weir storage status prints %s", out)
	}
}

func TestA22_04DeletedFileIsNotFound(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	files := "/v1/objects/" + alice.note(t, object{}) + "/files"
	alice.attach(t, 0, files+"/a.txt", noise(10)).good(t)
	alice.everywhere(t, "GET", files+"/a.txt", nil, http.StatusOK, "")
	alice.everywhere(t, "DELETE", files+"/a.txt", nil, http.StatusNoContent, "")
	alice.everywhere(t, "GET", files+"/a.txt", nil, http.StatusNotFound, "not-found")
	for node := range 3 {
		if a := alice.at(t, node, "HEAD", files+"/a.txt", nil); a.status != http.StatusNotFound {
			t.Error(a)
		}
		if listed := alice.at(t, node, "GET", files, nil).items(t); len(listed) > 0 {
			t.Errorf("node %d lists %v", node, listed)
		}
	}
}

func TestA22_05FileMetadataAndPrefixes(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	files := "/v1/objects/" + alice.note(t, object{}) + "/files"
	keys := []string{"test/0", "test/1", "test/2", "test/3", "test/4"}
	alice.attach(t, 0, files+"/tests", nil).good(t)
	var uploads sync.WaitGroup
	for i, key := range keys {
		uploads.Go(func() {
			t.Run(key, func(t *testing.T) {
				alice.at(t, i%3, "PUT", files+"/"+key, "hello", "Content-Type", "text/plain", "Weir-Metadata", `{"size":1,"draft":true,"tags":["a",null]}`).good(t)
			})
		})
	}
	uploads.Wait()
	metadata := object{"size": json.Number("1"), "draft": true, "tags": []any{"a", nil}}
	for node := range 3 {
		var listed []string
		for _, file := range alice.at(t, node, "GET", files+"?prefix=test/", nil).items(t) {
			data := file["data"].(object)
			listed = append(listed, data["key"].(string))
			if data["size"] != json.Number("5") || !reflect.DeepEqual(data["metadata"], metadata) {
				t.Errorf("node %d lists %v", node, data)
			}
		}
		if other := alice.at(t, node, "GET", files+"?prefix=unknown/", nil).items(t); !slices.Equal(listed, keys) || len(other) > 0 {
			t.Errorf("node %d lists %v, and %v for an unknown prefix", node, listed, other)
		}
	}
}
