package bulk_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestExportThroughATarget(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.Call(w.root, "principal.permit", `{"id":"root","permission":"data.read"}`)
	w.Call(w.root, "contract.set", `{"type":"comment","schema":{},
		"references":[{"path":"data.post","type":"post","inherit":true}]}`)

	post := w.Call(w.ann, "object.create", `{"type":"post","data":{}}`)["id"].(string)
	w.Call(w.ann, "object.create", `{"type":"comment","data":{"post":%q,"text":"first"}}`, post)
	w.Call(w.ann, "object.create", `{"type":"comment","data":{"text":"elsewhere"}}`)

	if got := w.ann.weir(0, "export", "-", "--through", post); !strings.Contains(got, "first") ||
		strings.Contains(got, "elsewhere") {
		t.Errorf("the export through %s is %s, want only its comment", post, got)
	}

	testkit.Contains(t, w.ann.weir(2, "export", "-", "--through", "x"), "--through: ")
}
