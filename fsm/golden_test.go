package fsm_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

var update = flag.Bool("update", false, "record the log anew")

const recorded = "testdata/history.log"

// A recorded log always results in the same states. Each line is an entry and the digest of
// the state after it.
func TestRecordedLog(t *testing.T) {
	if *update {
		record(t)
	}
	b, err := os.ReadFile(recorded)
	if err != nil {
		t.Fatal(err)
	}
	m, err := fsm.New(memdb.New(), core.NewCatalog())
	if err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(bytes.NewReader(b))
	lines.Buffer(nil, 1<<20)
	n := uint64(0)
	for lines.Scan() {
		n++
		data, digest, _ := strings.Cut(lines.Text(), " ")
		raw, err := base64.StdEncoding.DecodeString(data)
		if err != nil {
			t.Fatal(err)
		}
		applyRaw(t, m, n, raw)
		if sum := m.Head().Digest; hex.EncodeToString(sum[:]) != digest {
			t.Fatalf("the state after entry %d is another than when it was recorded", n)
		}
	}
	if err := lines.Err(); err != nil || n < 20 {
		t.Fatalf("%d entries: %v", n, err)
	}
}

// Logs recorded by other versions result in the same states as then, so that nodes of both
// versions can be in one cluster, and a node can replay its existing log. TestRecord in
// package testkit records one for each feature level and each release.
func TestLogsOfOlderLevels(t *testing.T) {
	files, err := filepath.Glob("testdata/level*.log.gz")
	if err != nil || len(files) < 2 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			replay(t, file)
		})
	}
}

// replay applies the logs in a file. Each log is a line with a name, followed by a line per
// entry with the first bytes of the digest of the state after it.
func replay(t *testing.T, file string) {
	packed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, 1<<20)
	var m *fsm.Machine
	catalog := core.NewCatalog()
	name, n, logs, parted := "", uint64(0), 0, false
	for lines.Scan() {
		data, digest, ok := strings.Cut(lines.Text(), " ")
		if !ok {
			name, n, logs, parted = data, 0, logs+1, false
			if m, err = fsm.New(memdb.New(), catalog); err != nil {
				t.Fatal(err)
			}
			continue
		}
		raw, err := base64.StdEncoding.DecodeString(data)
		if err != nil {
			t.Fatal(err)
		}
		n++
		applyRaw(t, m, n, raw)
		if sum := m.Head().Digest; !parted && !strings.HasPrefix(hex.EncodeToString(sum[:]), digest) {
			parted = true
			t.Errorf("%s: the state after entry %d differs from the recorded one", name, n)
		}
	}
	if err := lines.Err(); err != nil || logs < 200 {
		t.Fatalf("%d logs: %v", logs, err)
	}
}

func applyRaw(t *testing.T, m *fsm.Machine, index uint64, raw []byte) {
	t.Helper()
	e, err := entry.Decode(raw)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := m.Apply(index, 1, e); err != nil {
		t.Fatal(err)
	}
}

// record runs operations of all layers and writes the log.
func record(t *testing.T) {
	t.Helper()
	s := testkit.New(t)
	alice, bob := s.User("alice"), s.User("bob")
	do := func(r op.Runner, name, input string) op.JSON {
		t.Helper()
		reply, err := r.Run(context.Background(), &op.Call{Op: name, Input: op.JSON(input), IdempotencyKey: name + input})
		if err != nil {
			t.Fatalf("%s %s: %v", name, input, err)
		}
		return reply.Output
	}
	id := func(raw op.JSON) string {
		t.Helper()
		var out struct{ ID string }
		if err := op.Unmarshal(raw, &out); err != nil {
			t.Fatal(err)
		}
		return out.ID
	}
	note := id(do(alice, "object.create", `{"type":"note","data":{"n":1152921504606846977,"text":"ü"}}`))
	team := id(do(alice, "scope.create", `{"name":"team","metadata":{"a":1}}`))
	below := id(do(alice, "scope.create", `{"name":"below","parent_id":"`+team+`"}`))
	for _, step := range []struct {
		as       op.Runner
		op, rest string
	}{
		{alice, "scope.add_member", `{"id":"` + team + `","principal_id":"bob","role":"editor"}`},
		{alice, "scope.project", `{"id":"` + team + `","object_id":"` + note + `","level":"write"}`},
		{bob, "object.update", `{"id":"` + note + `","version":1,"data":{"text":"b"}}`},
		{alice, "scope.freeze", `{"id":"` + below + `"}`},
		{alice, "scope.unfreeze", `{"id":"` + below + `"}`},
		{alice, "scope.update", `{"id":"` + team + `","metadata":{"a":null,"b":[1.50]}}`},
		{alice, "object.delete", `{"id":"` + note + `","reason":"r"}`},
		{alice, "object.restore", `{"id":"` + note + `"}`},
		{alice, "scope.unproject", `{"id":"` + team + `","object_id":"` + note + `"}`},
		{bob, "scope.leave", `{"id":"` + team + `"}`},
		{alice, "scope.archive", `{"id":"` + below + `"}`},
		{alice, "rollback.create", `{"target":"` + note + `","at":"1","reason":"r"}`},
		{alice, "rollback.create", `{"target":"` + below + `","at":"2026-01-01T00:00:00Z"}`},
		{s.Admin(), "principal.permit", `{"id":"bob","permission":"audit.read"}`},
		{s.Admin(), "principal.forbid", `{"id":"bob","permission":"audit.read"}`},
	} {
		do(step.as, step.op, step.rest)
	}
	host := s.Host("shop")
	do(s.For(host, "bob"), "object.create", `{"type":"note","data":{}}`)
	if _, err := s.For(host, "bob").Run(context.Background(), &op.Call{Op: "object.delete", Input: op.JSON(`{"id":"` + note + `"}`)}); err == nil {
		t.Fatal("a host deletes for bob what is not his")
	}
	do(s.Admin(), "principal.forbid", `{"id":"shop","permission":"org.host"}`)
	if _, err := bob.Run(context.Background(), &op.Call{Op: "object.update", Input: op.JSON(`{"id":"` + note + `","data":{}}`)}); err == nil {
		t.Fatal("bob still writes")
	}
	reply, err := alice.Run(context.Background(), &op.Call{Items: []op.Item{
		{Op: "object.create", Input: op.JSON(`{"type":"memo","data":{}}`)},
		{Op: "scope.project", Input: op.JSON(`{"id":"` + team + `","object_id":{"$result":[0,"id"]}}`)},
	}})
	if err != nil {
		t.Fatalf("batch: %v %v", err, reply)
	}
	m, err := fsm.New(memdb.New(), core.NewCatalog())
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	for i, raw := range s.Entries {
		applyRaw(t, m, uint64(i+1), raw)
		fmt.Fprintf(&b, "%s %x\n", base64.StdEncoding.EncodeToString(raw), m.Head().Digest)
	}
	if err := os.WriteFile(recorded, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}
