package bulk_test

import (
	"strings"
	"testing"
)

func TestImportWarnsOfAKeptRenamedField(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"customer","schema":{},"renamed":{"data.phone":"data.mobile"}}`)
	w.constrain(w.root, `{"type":"customer","name":"email","paths":["data.email"],"per":"cluster"}`)
	w.Call(w.ann, "object.create", `{"type":"customer","data":{"email":"a@example.org","mobile":"1"}}`)

	file := w.write("a.ndjson", strings.Repeat(`{"email":"a@example.org","phone":null}`+"\n", 600)) // two calls
	out := w.ann.weir(0, "import", file, "--type", "customer", "--key", "email")
	if got := strings.Count(out, "also set data.mobile to null"); got != 1 {
		t.Errorf("an import that clears one path printed the finding %d times, want once:\n%s", got, out)
	}
}
