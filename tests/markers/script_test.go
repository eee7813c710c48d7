package markers_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

type doc = map[string]any

// script runs the calls of the files in testdata, and remembers their markers.
type script struct {
	t *testing.T
	// connect returns a runner for a token, which may be empty.
	connect func(token string) op.Runner
	// names are the values of $name, and the tokens of the callers.
	names doc
	// receiver is the URL of a server for webhooks, which replaces RECEIVER.
	receiver string
	// fake runs a line that begins with that word.
	fake func(step string)
	// markers has the first member of each marker, and planted all members that had one in a successful call.
	markers map[string]member
	planted map[member]bool
	// calls are the successful calls with a credential, and ids the IDs in their outputs.
	calls []pastCall
	ids   map[string]bool
}

type pastCall struct {
	caller string
	call   op.Call
}

func newScript(t *testing.T, rootToken string, connect func(token string) op.Runner) *script {
	receiver := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(receiver.Close)
	return &script{
		t: t, connect: connect, receiver: receiver.URL, names: doc{"root": rootToken, "anonymous": ""},
		markers: map[string]member{}, planted: map[member]bool{}, ids: map[string]bool{},
	}
}

// play runs a file. A line is: caller operation input [name=path in the output]...
func (s *script) play(file string) {
	s.t.Helper()
	for _, line := range readLines(s.t, file) {
		caller, rest, _ := strings.Cut(line, " ")
		if caller == "fake" {
			s.fake(rest)
		} else if err := s.runLine(caller, rest); err != nil {
			s.t.Errorf("%.200s: %v", line, err)
		}
	}
	if s.t.Failed() {
		s.t.FailNow()
	}
}

var idPattern = regexp.MustCompile(`[a-z]{3}_[0-9a-f]{32}`)

func (s *script) runLine(caller, line string) error {
	name, rest, _ := strings.Cut(line, " ")
	end := strings.LastIndexByte(rest, '}') + 1
	var in any
	if err := json.Unmarshal([]byte(rest[:end]), &in); err != nil {
		return err
	}
	call := s.newCall(name, nil)
	call.IdempotencyKey = fmt.Sprintf("call-%032d", len(s.calls))
	if call.Operation.Kind == op.KindQuery && call.Operation.Intake == nil || caller == "anonymous" {
		call.IdempotencyKey = ""
	}
	input, err := json.Marshal(s.expand(member(name), call.Operation.Input, in))
	if err != nil {
		return err
	}
	call.Input = input
	reply, err := s.run(caller, call)
	if err != nil {
		return err
	}
	if call.IdempotencyKey != "" {
		s.calls = append(s.calls, pastCall{caller, call})
	}
	for _, id := range idPattern.FindAll(reply.Output, -1) {
		s.ids[string(id)] = true
	}
	for pair := range strings.FieldsSeq(rest[end:]) {
		variable, path, _ := strings.Cut(pair, "=")
		s.names[variable] = valueAt(reply.Output, path)
		if s.names[variable] == nil {
			return fmt.Errorf("%s is not in %s", path, reply.Output)
		}
	}
	return nil
}

func (s *script) newCall(name string, in doc) op.Call {
	s.t.Helper()
	o, ok := catalog.Lookup(name)
	if !ok {
		s.t.Fatalf("the operation %s does not exist", name)
	}
	input, err := json.Marshal(in)
	noError(s.t, err)
	return op.Call{Op: name, Operation: o, Input: input}
}

// run makes a call. CALLER@NAME names an organization in the header.
func (s *script) run(caller string, call op.Call) (*op.Reply, error) {
	caller, org, inOrg := strings.Cut(caller, "@")
	if inOrg {
		call.Trace.OrgID = urn.ID(s.text(org))
	}
	if call.Operation.Intake != nil {
		body := testkit.BodyOf(call.Op)
		call.Body, call.BodySize = bytes.NewReader(body), int64(len(body))
	}
	return s.connect(s.text(caller)).Run(s.t.Context(), &call)
}

// do makes a call that must succeed, and returns its output.
func (s *script) do(caller, name string, in doc) (out doc) {
	s.t.Helper()
	reply, err := s.run(caller, s.newCall(name, in))
	if err != nil {
		s.t.Fatalf("%s: %v", name, err)
	}
	noError(s.t, json.Unmarshal(reply.Output, &out))
	return out
}

func (s *script) text(name string) string { return fmt.Sprint(s.names[name]) }

// expand replaces the names and the places for markers in a value of a member.
func (s *script) expand(m member, shape *op.Shape, value any) any {
	switch value := value.(type) {
	case string:
		if name, isName := strings.CutPrefix(value, "$"); isName {
			return s.names[name]
		}
		return s.plant(m, strings.Replace(value, "RECEIVER", s.receiver, 1))
	case []any:
		if shape.Form == op.FormArray {
			shape = shape.Elem
		}
		for i := range value {
			value[i] = s.expand(m, shape, value[i])
		}
	case doc:
		expanded := doc{}
		for _, name := range slices.Sorted(maps.Keys(value)) {
			if f, isField := shape.Field(name); isField {
				expanded[name] = s.expand(m.child(name), f.Shape, value[name])
			} else if shape.Form == op.FormMap {
				expanded[s.plant(m, name)] = s.expand(m.child("*"), shape.Elem, value[name])
			} else {
				expanded[s.plant(m, name)] = s.expand(m, shape, value[name])
			}
		}
		return expanded
	}
	return value
}

// placePattern matches ^ for the marker of a member, and ^(command path) for the marker of another one, whose text it repeats.
var placePattern = regexp.MustCompile(`\^(\([^)]*\))?`)

func (s *script) plant(m member, text string) string {
	return placePattern.ReplaceAllStringFunc(text, func(place string) string {
		s.planted[m] = true
		if place == "^" {
			return s.markerOf(m)
		}
		return s.markerOf(member(strings.Trim(place, "^()")))
	})
}

// markerOf returns a word of lower-case letters, which most names accept.
func (s *script) markerOf(m member) string {
	for marker, owner := range s.markers {
		if owner == m {
			return marker
		}
	}
	n := len(s.markers)
	marker := fmt.Sprintf("%s%c%c", markerPrefix, 'a'+n/26, 'a'+n%26)
	s.markers[marker] = m
	return marker
}

// valueAt returns a part of a JSON text; nil if it is absent.
func valueAt(text []byte, path string) (value any) {
	if json.Unmarshal(text, &value) != nil {
		return nil
	}
	for name := range strings.SplitSeq(path, ".") {
		index, err := strconv.Atoi(name)
		if items, isList := value.([]any); isList && err == nil && index < len(items) {
			value = items[index]
		} else {
			members, _ := value.(doc)
			value = members[name]
		}
	}
	return value
}

// erase has the administrator erase the person, with Ann as the successor wherever the dry run asks for one. It returns the erasure.
func (s *script) erase() (id any) {
	s.t.Helper()
	request := doc{"subject_id": s.names["samID"], "reason": "ticket 17", "dry_run": true}
	successors := []doc{}
	needed, _ := s.do("root", "erasure.create", request)["needs_successor"].([]any)
	for _, scope := range needed {
		successors = append(successors, doc{"org_id": scope, "usr_id": s.names["annID"]})
	}
	request["dry_run"], request["successors"] = false, successors
	return s.do("root", "erasure.create", request)["id"]
}
