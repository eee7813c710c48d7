package openapi_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/transport/openapi"
	"github.com/weir-store/weir/transport/openapi/contract"
)

var update = flag.Bool("update", false, "write the golden files")

// promised lists the facts that clients of this major version rely on.
const promised = "testdata/v1.txt"

// TestNothingPromisedIsTakenBack compares the document with these facts. -update adds new
// ones. Changes that break clients need a new major version, or removing a line from the file
// by hand.
func TestNothingPromisedIsTakenBack(t *testing.T) {
	raw, err := openapi.Document(core.Sets(), "test")
	if err != nil {
		t.Fatal(err)
	}
	d, err := contract.Read(raw)
	if err != nil {
		t.Fatal(err)
	}
	now := d.Facts()
	text, err := os.ReadFile(promised)
	if err != nil {
		t.Fatal(err)
	}
	for _, broken := range contract.Breaks(strings.Split(strings.TrimSpace(string(text)), "\n"), now) {
		t.Error(broken)
	}
	if *update && !t.Failed() {
		if err := os.WriteFile(promised, []byte(strings.Join(now, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
