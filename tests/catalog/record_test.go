package catalog_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

var recordTo = flag.String("record", "", "file for the logs of all scenarios, which package fsm holds later versions to")

// inID matches the unique part of a typed id.
var inID = regexp.MustCompile(`_01[0-9a-f]{30}`)

// TestRecord writes a log for each scenario with the digests of its states, for the last
// version with a feature level. Each call is also made by a principal without permission, and
// for a missing target.
func TestRecord(t *testing.T) {
	if *recordTo == "" {
		t.Skip("nobody asks for it")
	}
	var text, packed bytes.Buffer
	seed, all := scenarios(t)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		sc := all[name]
		p := play(t, testkit.New(t), seed, sc)
		calls := []step{sc.call}
		if sc.call.as != "system" {
			stranger, absent := sc.call, sc.call
			stranger.as, absent.input = "zoe", inID.ReplaceAllString(p.expand(sc.call.input), "_01890a5d0c1e7000a0000000000fffff")
			calls = []step{stranger, absent, sc.call, sc.call}
		}
		if sc.undo != nil {
			calls = append(calls, *sc.undo, sc.call)
		}
		for i, x := range calls {
			x.name = ""
			_, _ = p.run(x, fmt.Sprint("call ", i)) // refusals belong to it
		}
		m := machine(t, memdb.New())
		text.WriteString(name + "\n")
		for i, data := range p.Entries {
			apply(t, m, i, data)
			fmt.Fprintf(&text, "%s %.4x\n", base64.StdEncoding.EncodeToString(data), m.Head().Digest)
		}
	}
	out := gzip.NewWriter(&packed)
	_, err := text.WriteTo(out)
	if err := errors.Join(err, out.Close(), os.WriteFile(*recordTo, packed.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
}
