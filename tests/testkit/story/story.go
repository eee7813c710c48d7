// Package story runs scripts of calls on a testkit.Solo, for the tests of plugins and listings. A line has the form
//
//	[until] CALLER[@ORG][+BRANCH][%REQUEST][#KEY] OPERATION INPUT [NAME=PATH ...] [<< PACKAGE] [-> [CODE] [CHECK ...]]
//
// CALLER is a name of the seed, of a plugin, or in Store.Callers. ORG and BRANCH are names for the headers Weir-Org and Weir-Environment,
// REQUEST is a request ID, and KEY an idempotency key. $NAME stands for a value that an earlier line
// has kept; the path @ is the revision. CODE is the expected fault, whose problem document then is the output. A CHECK is PATH=VALUE,
// PATH~TEXT (contains) or PATH!~TEXT. With until, the call is repeated after each change of the store until the checks hold.
//
// PACKAGE is a manifest, followed by the requests of its module, each after " | ". The operation "start" installs it, grants all and
// activates it. The other lines are "wait DURATION", "seal", "flush" (commits denials), "copy", "retain", "index" (builds unique constraints),
// "link" (builds references), "cascade" (deletes referrers), "login NAME" (makes the token in $NAME a caller)
// and "erase NAME".
package story

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	constraints "github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/wasm"
	"github.com/weir-store/weir/worker/cascade"
	"github.com/weir-store/weir/worker/erasure"
	"github.com/weir-store/weir/worker/plugin/archive"
	"github.com/weir-store/weir/worker/references"
	"github.com/weir-store/weir/worker/retention"
	"github.com/weir-store/weir/worker/unique"
)

// Store is a store in which una owns the organization org, with the admin ada and the member otto, and eve owns rival. Both owners
// may install plugins. pat may publish listings, and zoe has nothing.
type Store struct {
	Solo    *testkit.Solo
	Names   map[string]string
	Callers map[string]op.Runner
	tb      testing.TB
}

const seed = `root cluster.configure {"trust_all_users":true}
root principal.permit {"id":"$una","permission":"plugin.install"}
root principal.permit {"id":"$eve","permission":"plugin.install"}
root principal.permit {"id":"$pat","permission":"listing.publish"}
una org.create {"name":"Acme"} org=org.id
eve org.create {"name":"Rival"} rival=org.id
una org.add_member {"id":"$org","usr_id":"$ada","role":"admin"}
una org.add_member {"id":"$org","usr_id":"$otto","role":"member"}`

// Unseeded returns a store that has only the caller root.
func Unseeded(tb testing.TB, solo *testkit.Solo) *Store {
	tb.Helper()
	return &Store{Solo: solo, tb: tb, Names: map[string]string{}, Callers: map[string]op.Runner{"root": solo.Admin()}}
}

// New seeds a store.
func New(tb testing.TB, solo *testkit.Solo) *Store {
	tb.Helper()
	s := Unseeded(tb, solo)
	for i, name := range []string{"una", "ada", "otto", "eve", "pat", "zoe"} {
		s.Names[name] = "usr_01890a5d0c1e7000a0000000000000b" + strconv.Itoa(i)
		s.Callers[name] = solo.User(urn.ID(s.Names[name]))
	}
	s.Play(seed)
	return s
}

// Run plays the stories of a file, each of which begins with "== TITLE", after the lines before the first. A title that ends with "*" is
// also played on a store that seals content.
func Run(t *testing.T, file string, open func(*testing.T, *testkit.Solo) *Store) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	stories := strings.Split(string(text), "\n== ")
	for _, story := range stories[1:] {
		title, script, _ := strings.Cut(story, "\n")
		play := func(title string, solo func(testing.TB, ...*op.Set) *testkit.Solo) {
			t.Run(title, func(t *testing.T) {
				t.Parallel()
				s := open(t, solo(t))
				s.Play(stories[0] + "\n" + script)
				s.Comply()
			})
		}
		title, both := strings.CutSuffix(title, " *")
		play(title, testkit.New)
		if both {
			play(title+", sealed", testkit.NewSealed)
		}
	}
}

// Comply fails the test if a compliance check finds a violation, or the audit trail does not verify.
func (s *Store) Comply() {
	s.tb.Helper()
	for _, r := range testkit.Checks(s.tb, s.Solo.Admin()) {
		if r.Found > 0 {
			s.tb.Errorf("%s: %q", r.Check, r.Violations)
		}
	}
	s.Solo.Verify()
}

// Play runs a script, and returns the output of its last call.
func (s *Store) Play(script string) (output []byte) {
	s.tb.Helper()
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)

		switch verb, rest, _ := strings.Cut(line, " "); verb {
		case "", "#":
		case "seal":
			s.Solo.Seal()
		case "flush":
			s.Solo.Configure(func(*gateway.Config) {})
		case "copy":
			s.Solo.Restore(true)
		case "retain":
			s.retain()
		case "index":
			for turns, more := new(constraints.Turns), true; more; {
				var err error
				more, err = unique.Step(s.tb.Context(), s.Solo.Gateway, turns)
				s.must(err)
			}
		case "link":
			s.link()
		case "cascade":
			s.cascade()
		case "login":
			s.Callers[rest] = s.Solo.As(s.Names[rest])
		case "erase":
			s.erase(rest)
		case "wait":
			d, err := time.ParseDuration(rest)
			s.must(err)
			s.Solo.Clock.Advance(d)
		case "until":
			output = s.until(rest)
		default:
			var problem string
			if output, problem = s.try(line); problem != "" {
				s.tb.Errorf("%s\n%s in %.2000s", line, problem, output)
			}
		}
	}
	return output
}

// Problem makes the call of a line, and returns the expectation that it does not meet; empty if it meets all.
func (s *Store) Problem(line string) string {
	s.tb.Helper()
	output, problem := s.try(line)
	if problem == "" {
		return ""
	}
	return fmt.Sprintf("%s in %.2000s", problem, output)
}

func (s *Store) must(err error) {
	s.tb.Helper()
	if err != nil {
		s.tb.Fatal(err)
	}
}

func (s *Store) erase(name string) {
	s.tb.Helper()
	s.Play(`root erasure.create {"subject_id":"$` + name + `","reason":"test"} erasure=id`)
	for e, more := new(erasure.Eraser), true; more; {
		var err error
		more, _, err = e.Round(s.tb.Context(), s.Solo.Gateway)
		s.must(errors.Join(err, retention.Sweep(s.tb.Context(), s.Solo.Gateway)))
	}
	s.Play(`root erasure.get {"id":"$erasure"} -> status=erased`)
}

func (s *Store) link() {
	s.tb.Helper()
	for turns, more := new(references.Turns), true; more; {
		var err error
		more, err = references.Step(s.tb.Context(), s.Solo.Gateway, turns)
		s.must(err)
	}
}

func (s *Store) cascade() {
	s.tb.Helper()
	for root, first := urn.ID(""), true; first || root != ""; first = false {
		var err error
		root, err = cascade.Step(s.tb.Context(), s.Solo.Gateway, root)
		s.must(err)
	}
}

func (s *Store) retain() {
	s.tb.Helper()
	for rounds, worked := retention.NewRounds(s.Solo.Gateway), true; worked; {
		var err error
		worked, _, err = rounds.Next(s.tb.Context())
		s.must(err)
	}
}

// patience ends a test that waits for something that does not happen.
const patience = 2 * time.Minute

func (s *Store) until(line string) []byte {
	s.tb.Helper()
	ctx, cancel := context.WithTimeout(s.tb.Context(), patience)
	defer cancel()
	for {
		seen := s.Solo.Published()
		output, problem := s.try(line)
		if problem == "" {
			return output
		}
		if err := s.Solo.WaitChange(ctx, seen); err != nil {
			s.tb.Fatalf("%s\n%s in %.3000s: %v", line, problem, output, err)
		}
	}
}

var (
	variable = regexp.MustCompile(`\$\w+`)
	form     = regexp.MustCompile(`^(\w+)(?:@(\w+))?(?:\+(\w+))?(?:%([\w-]+))?(?:#(\w+))? (\S+) (\{.*\})(.*)$`)
)

// try makes the call of a line, and returns its output and the first expectation that it does not meet.
func (s *Store) try(line string) (output []byte, problem string) {
	s.tb.Helper()
	line = variable.ReplaceAllStringFunc(line, func(name string) string { return cmp.Or(s.Names[name[1:]], name) })
	line, wanted, _ := strings.Cut(line, " -> ")
	line, body, hasBody := strings.Cut(line, " << ")
	part := form.FindStringSubmatch(line)
	if part == nil {
		s.tb.Fatalf("%s is not a call", line)
	}
	call := op.Call{Op: part[6], Input: op.JSON(part[7]), RequestID: part[4], IdempotencyKey: part[5]}
	call.Trace = op.Trace{OrgID: urn.ID(s.Names[part[2]]), EnvironmentID: urn.ID(s.Names[part[3]])}
	if hasBody {
		data := []byte(body)
		if strings.HasPrefix(body, "{") {
			data = Package(body)
		}
		call.Body, call.BodySize = bytes.NewReader(data), int64(len(data))
	}
	reply, err := s.Do(part[1], call)
	if f, refused := fault.Of(err); refused {
		code, checks, _ := strings.Cut(wanted, " ")
		output, err = f.MarshalJSON()
		s.must(err)
		if code != string(f.Code) {
			return output, "an unexpected fault"
		}
		return output, check(output, checks)
	}
	s.must(err)
	output = reply.Output
	if reply.Stream != nil {
		output, err = io.ReadAll(reply.Stream)
		s.must(errors.Join(err, reply.Stream.Close()))
	}
	for pair := range strings.FieldsSeq(part[8]) {
		name, path, _ := strings.Cut(pair, "=")
		s.Names[name] = valueAt(output, path)
		if path == "@" {
			s.Names[name] = strconv.FormatUint(reply.Revision, 10)
		}
	}
	return output, check(output, wanted)
}

// Do makes a call as a caller of a script.
func (s *Store) Do(caller string, call op.Call) (*op.Reply, error) {
	s.tb.Helper()
	runner := s.Callers[caller]
	id := urn.ID(s.Names[caller])
	if runner == nil {
		runner, call.Proof = s.Solo, &op.Proof{Principal: id.WithPrefix(urn.PrefixService), Credential: id}
	}
	switch call.Op {
	case "start":
		return s.start(runner, call)
	case op.Batch:
		s.must(json.Unmarshal(call.Input, &struct{ Items *[]op.Item }{&call.Items}))
		call.Input = nil
	}
	return runner.Run(s.tb.Context(), &call)
}

func (s *Store) start(as op.Runner, call op.Call) (*op.Reply, error) {
	call.Op = integrations.Install.Name
	reply, err := as.Run(s.tb.Context(), &call)
	if err != nil {
		return nil, err
	}
	var p integrations.Plugin
	s.must(json.Unmarshal(reply.Output, &p))
	in, grants := integrations.Input{ID: p.ID}, slices.Concat(p.Grants, p.Ungranted)
	if _, err = integrations.Update.Call(s.tb.Context(), as, integrations.UpdateInput{Input: in, Grants: &grants}); err == nil {
		_, err = integrations.Activate.Call(s.tb.Context(), as, in)
	}
	return reply, err
}

// Package returns the archive for the PACKAGE of a line. A last request "trap" makes the runs fail, and a single one that is a word names
// a module of tests/wasm. A manifest with terms has no module.
func Package(text string) []byte {
	manifest, requests, _ := strings.Cut(text, " | ")
	requests, trap := strings.CutSuffix(requests, "trap")
	files := integrations.Files{Manifest: []byte(manifest), Module: wasm.Asking(strings.ReplaceAll(requests, " | ", "\n")+"\n", trap)}
	if strings.Contains(manifest, `"terms"`) {
		files.Module = nil
	} else if requests != "" && requests[0] != '{' {
		files.Module = wasm.Module(requests)
	}
	members, end := archive.Service{}.Pack(files)
	return append(members, end...)
}

// Func is a caller for Store.Callers that returns a value as its output.
type Func func(call *op.Call) any

// Run implements op.Runner.
func (f Func) Run(_ context.Context, call *op.Call) (*op.Reply, error) {
	output, err := json.Marshal(f(call))
	return &op.Reply{Output: output}, err
}
