package files

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/transport/wire"
)

func TestDownloadsAreComparedWithTheirUpload(t *testing.T) {
	digest := digestOf([]byte("abcd"))
	for name, row := range map[string]struct {
		digest, length, body string
		last                 int
		wrong, fails         bool
	}{
		"the file":                   {digest: digest, length: "4", body: "abcd"},
		"a range":                    {digest: digest, length: "2", body: "cd", last: 2},
		"a break":                    {digest: digest, length: "4", body: "ab", fails: true},
		"a flipped byte":             {digest: digest, length: "4", body: "abXd", wrong: true},
		"a flipped byte and a break": {digest: digest, length: "4", body: "aX", wrong: true},
		"another range":              {digest: digest, length: "2", body: "ab", last: 2, wrong: true},
		"a part of the file":         {digest: digest, length: "2", body: "ab", wrong: true},
		"a file without an upload":   {digest: digestOf(nil), length: "0", wrong: true},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(wire.HeaderReprDigest, row.digest)
			w.Header().Set("Content-Length", row.length)
			_, _ = io.WriteString(w, row.body)
		}))
		f := file{Workload: &Workload{}}
		f.Cluster = &workload.Cluster{Nodes: []string{node.URL}, Means: &nemesis.Means{Transport: loopback.Transport(nil)}}
		f.contents.Store(digest, []byte("abcd"))
		if got, err := f.get(t.Context(), 0, row.last); (got == model.WrongBytes) != row.wrong || (err != nil) != row.fails {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
		node.Close()
	}
}
