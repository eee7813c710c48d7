package main

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/worker"
)

// aged is a store with old entries, which commands reach over HTTP from an empty folder.
type aged struct {
	*testkit.Solo
	t *testing.T
	// failAt is the number of the call of audit.prune that fails.
	failAt, calls atomic.Int64
}

func newAged(t *testing.T, level uint64, entries int) *aged {
	t.Helper()
	s := &aged{Solo: testkit.At(t, level), t: t}
	s.fill(entries)
	server, err := transport.NewServer(transport.Config{Sets: core.Sets(), Runner: s, Version: "test", Logger: slog.New(slog.DiscardHandler), Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	listening := httptest.NewServer(server.Handler)
	t.Cleanup(listening.Close)
	t.Setenv("WEIR_SERVER", listening.URL)
	t.Setenv("WEIR_TOKEN", s.Root)
	t.Chdir(t.TempDir())
	return s
}

func (s *aged) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if call.Op == audit.Prune.Name && s.calls.Add(1) == s.failAt.Load() {
		return nil, fault.New(fault.PermissionDenied, "interrupted")
	}
	return s.Solo.Run(ctx, call)
}

// fill adds signed entries and lets 401 days pass.
func (s *aged) fill(entries int) {
	s.t.Helper()
	in := objects.CreateManyInput{Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 100)}
	for range entries / 100 {
		if _, err := objects.CreateMany.Call(s.t.Context(), s.Admin(), in); err != nil {
			s.t.Fatal(err)
		}
	}
	signer := worker.Signer{Store: s.Gateway, Seed: func(string) ([32]byte, error) { return [32]byte{1}, nil }}
	if err := signer.Sign(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	s.Clock.Advance(401 * 24 * time.Hour)
}

// expect runs a command line, and checks its exit status and a part of its output.
func (s *aged) expect(line string, status int, text string) result {
	s.t.Helper()
	r := command(s.t, "", strings.Fields(line)...)
	if r.status != status || !strings.Contains(r.out+r.err, text) {
		s.t.Fatalf("%s: status %d, want %d and %q\n%s%s", line, r.status, status, text, r.out, r.err)
	}
	return r
}

func (s *aged) read(file string) []byte {
	s.t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		s.t.Fatal(err)
	}
	return content
}

const (
	allowPruning = "audit set-retention --prune-after-days 400"
	pruneTo      = "audit prune --before 400d -o json --export "
)

func TestPruningGuide(t *testing.T) {
	page, err := os.ReadFile("../../docs/operating/pruning.md")
	if err != nil {
		t.Fatal(err)
	}
	s, variables, out := newAged(t, 11, 300), map[string]string{}, ""
	assignment := regexp.MustCompile(`^(\w+)=\$\((.*)\)$`)
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(string(page), -1) {
		for line := range strings.SplitSeq(block[1], "\n") {
			name := ""
			if m := assignment.FindStringSubmatch(line); m != nil {
				name, line = m[1], m[2]
			}
			line = strings.NewReplacer(`"`, "", "'", "").Replace(os.Expand(line, func(name string) string { return variables[name] }))
			out = s.expect(strings.TrimPrefix(line, "weir "), 0, "").out
			variables[name] = strings.TrimSpace(out)
		}
	}
	if !regexp.MustCompile(`(?s)verdict +valid.*first +1\n.*signed +3\d\d`).MatchString(out) {
		t.Errorf("the archive:\n%s", out)
	}
	s.expect("audit verify -o json", 0, `"first":203`) // the entries of the last request reach into the incomplete tile
	s.expect("compliance run --checks trace_integrity,trace_coverage,row_integrity", 0, "all invariants hold")
}

func TestPruneResumesAndReachesTheEnd(t *testing.T) {
	s := newAged(t, 10, 4400) // at this level, the operation reports more=false after its first call
	s.expect(allowPruning, 0, "")
	s.failAt.Store(2)
	s.expect(pruneTo+"first", 4, `"more":true`)
	first := s.read("first")
	s.expect(pruneTo+"first", 0, `"base":4302,"more":false,"stopped":"parent"`)
	s.expect(pruneTo+"first", 0, `"removed":0`)

	s.fill(600)
	var rest audit.PruneResult
	if err := json.Unmarshal([]byte(s.expect(pruneTo+"first", 0, "are not in the file and stay").out), &rest); err != nil {
		t.Fatal(err)
	}
	s.expect("audit verify --file first -o json", 0, `"last":`+strconv.FormatUint(rest.Base, 10))
	s.expect(pruneTo+"first", 2, "name a new file")
	s.expect(pruneTo+"second", 0, `exporting the entries 4405 to`)
	if !bytes.Equal(first, s.read("first")) {
		t.Error("the first export was changed")
	}
}

func TestPruneRefuses(t *testing.T) {
	other := newAged(t, 11, 400)
	other.expect("audit export --file all", 0, "")
	foreign := other.read("all")

	s := newAged(t, 11, 300)
	s.expect("audit prune --before 2y --export new", 0, "nothing was exported")
	s.expect(pruneTo+"new", 5, "weir audit set-retention")
	s.expect(allowPruning, 0, "")
	s.expect("audit export --file all", 0, "")
	s.expect("audit export --file late --from 5", 0, "")
	s.expect("audit export --file filtered --action create", 0, "")
	all := s.read("all")
	for name, content := range map[string][]byte{"cut": all[:len(all)/2], "foreign": foreign, "notes": []byte("notes\n"), "empty": nil} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for flags, text := range map[string]string{
		"--export cut": "incomplete", "--export empty": "incomplete", "--export foreign": "another trail", "--export notes": "not an export",
		"--export late": "begins with 1", "--export filtered": "filter", "--export .": "regular file", "--export none/new": "can't be written",
		"": "must name a file", "--export -": "must name a file", "--export new --to 3": "--to", "--export new --before 400": "400d",
	} {
		s.expect("audit prune --before 400d "+flags, 2, text)
	}
	s.expect("audit prune --before 0s --export new", 5, "use --before 400d")
	if _, err := os.Stat("new"); !os.IsNotExist(err) {
		t.Errorf("a refused command wrote a file: %v", err)
	}
	if _, err := audit.Place.Call(t.Context(), s.Admin(), audit.PlaceInput{Name: "all"}); err != nil {
		t.Fatal(err)
	}
	s.expect(pruneTo+"all", 5, `"stopped":"hold"`)
	s.expect("audit verify -o json", 0, `"first":1,`)
	s.expect("audit prune --to 1 --head "+strings.Repeat("5e", 32), 1, "not the hash")
}
