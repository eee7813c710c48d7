package guards_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/client/files"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	builder "github.com/weir-store/weir/worker/unique"
)

const (
	editorID = "usr_01890a5d0c1e7000a0000000000000f1"
	viewerID = "usr_01890a5d0c1e7000a0000000000000f2"
)

// sender is a connected organization with a note that is not sent yet. Its editor and viewer do not know the connector.
type sender struct {
	*testkit.Side
	t              *testing.T
	note, team     any
	editor, viewer op.Runner
}

func newSender(t *testing.T, terms connector.TermsInput) *sender {
	t.Helper()

	here, _ := testkit.Sides(t)
	here.Connect(terms)
	s := &sender{Side: here, t: t, editor: here.Store.User(editorID), viewer: here.Store.User(viewerID)}

	s.team = s.call("scope.create", `{"name":"team","parent_id":%q}`, s.OrgID)["id"]
	for user, role := range map[string]string{editorID: "editor", viewerID: "viewer"} {
		s.call("org.add_member", `{"id":%q,"usr_id":%q,"role":"viewer"}`, s.OrgID, user)
		s.call("scope.add_member", `{"id":%q,"principal_id":%q,"role":%q}`, s.team, user, role)
	}

	s.note = s.call("object.create", `{"type":"note","data":{"n":1},"scope_id":%q,"level":"write"}`, s.team)["id"]

	return s
}

func (s *sender) call(name, input string, args ...any) map[string]any {
	s.t.Helper()

	return s.Store.Call(s.Owner, name, input, args...)
}

func (s *sender) share(object any) map[string]any {
	s.t.Helper()

	return s.call("scope.project", `{"id":%q,"object_id":%q}`, s.Row().OutgoingScopeID(), object)
}

// put uploads a file of the note, and returns the codes of the findings.
func (s *sender) put(key string) (codes []string) {
	s.t.Helper()

	in := blob.PutInput{ID: urn.ID(s.note.(string)), Key: key}
	file, err := files.Upload(s.t.Context(), s.editor, in, files.Source{Bytes: strings.NewReader("x"), Size: 1})
	if err != nil {
		s.t.Fatal(err)
	}

	if file.Findings != nil {
		for _, f := range *file.Findings {
			codes = append(codes, f.Code)
		}
	}

	return codes
}

func hasFinding(out map[string]any, code string) bool {
	return strings.Contains(fmt.Sprint(out["findings"]), "code:"+code+" ")
}

func TestGetTellsWritersOfThePartner(t *testing.T) {
	t.Parallel()
	s := newSender(t, notesBothWays)

	expect := func(step string, as op.Runner, want string) {
		t.Helper()
		for range 3 { // the later answers can come from the cache
			out := s.Store.Call(as, "object.get", `{"id":%q}`, s.note)
			if got := fmt.Sprint(out["sent_to_partner"], out["sent_by"]); got != want {
				t.Errorf("%s: the get has %s, want %s", step, got, want)
			}
		}
	}
	const absent = "<nil> <nil>"
	expect("before the share", s.editor, absent)

	s.share(s.note)
	expect("the editor", s.editor, "true <nil>")
	expect("the owner", s.Owner, fmt.Sprintf("true [%s]", s.ID))
	expect("the viewer", s.viewer, absent)

	s.call("scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, s.team, viewerID)
	expect("the new editor", s.viewer, "true <nil>")

	s.call("connector.set_terms", `{"id":%q,"send":[]}`, s.ID)
	expect("outside the terms", s.editor, absent)
}

func TestWritesTellOfThePartner(t *testing.T) {
	t.Parallel()
	s := newSender(t, notesBothWays)
	writes := map[string]string{
		"object.update": `{"id":%q,"data":{"n":2}}`,
		"object.patch":  `{"id":%q,"patch":{"m":3}}`,
		"object.modify": `{"id":%q,"add":{"data.n":1}}`,
		"file.update":   `{"id":%q,"path":"a","metadata":{"k":1}}`,
		"file.delete":   `{"id":%q,"key":"b"}`,
	}

	for _, isShared := range []bool{false, true} {
		s.put("a")
		s.put("b")
		if isShared {
			s.share(s.note)
		}

		for name, input := range writes {
			out := s.Store.Call(s.editor, name, input, s.note)
			if hasFinding(out, op.CodeSentToPartner) != isShared || strings.Contains(fmt.Sprint(out), string(s.ID)) {
				t.Errorf("%s returns %v, want a finding without the connector: %t", name, out, isShared)
			}
		}
	}

	out := s.call("object.patch", writes["object.patch"], s.note)
	if !strings.Contains(fmt.Sprint(out["warning"]), string(s.ID)) {
		t.Errorf("the owner's patch returns %v, want a warning that names the connector", out)
	}

	s.call("connector.revoke", `{"id":%q}`, s.ID)
	if out := s.call("object.patch", writes["object.patch"], s.note); out["findings"] != nil {
		t.Errorf("after the revocation, a patch returns %v, want no finding", out)
	}
}

func TestUpsertsAndRollbacksTellOfThePartner(t *testing.T) {
	t.Parallel()
	s := newSender(t, connector.TermsInput{Send: []string{"memo"}})
	s.Store.Call(s.Store.Admin(), "unique.create", `{"name":"k","type":"memo","paths":["data.k"],"per":"creator"}`)
	for turns, more := new(unique.Turns), true; more; {
		var err error
		if more, err = builder.Step(t.Context(), s.Store.Gateway, turns); err != nil {
			t.Fatal(err)
		}
	}

	const upsert = `{"type":"memo","key":"k","data":{"k":1,"n":%d}}`
	id := s.call("object.upsert", upsert, 1)["id"]
	s.share(id)
	shared := s.Store.Engine.Published()

	for _, out := range []map[string]any{
		s.call("object.upsert", upsert, 2),
		s.call("object.import", `{"key":"k","items":[{"type":"memo","data":{"k":1,"n":3}}]}`),
		s.call("rollback.create", `{"target":%q,"at":"%d"}`, id, shared),
	} {
		if !hasFinding(out, op.CodeSentToPartner) {
			t.Errorf("a write returns %v, want the finding %s", out, op.CodeSentToPartner)
		}
	}
}

func TestFilesThatAreNotSent(t *testing.T) {
	t.Parallel()
	for _, withFiles := range []bool{false, true} {
		terms := notesBothWays
		terms.Files = &withFiles
		s := newSender(t, terms)

		bare := s.call("object.create", `{"type":"note","data":{}}`)["id"]
		if out := s.share(bare); hasFinding(out, "files-not-sent") {
			t.Errorf("the share of an object without files returns %v, want no finding about files", out)
		}

		s.put("a")
		out := s.share(s.note)
		warns := strings.Contains(fmt.Sprint(out["warnings"]), "set-terms --files")
		if hasFinding(out, "files-not-sent") == withFiles || warns == withFiles {
			t.Errorf("with the term files %t, the share returns %v", withFiles, out)
		}

		if got := s.put("b"); slices.Contains(got, "files-not-sent") == withFiles || got[0] != op.CodeSentToPartner {
			t.Errorf("with the term files %t, a new file has the findings %v", withFiles, got)
		}

		out = s.Store.Call(s.editor, "upload.create", `{"object_id":%q,"key":"c","length":5}`, s.note)
		if hasFinding(out, "files-not-sent") == withFiles {
			t.Errorf("with the term files %t, a new upload returns %v", withFiles, out)
		}
	}
}

func TestHoldsOfCopies(t *testing.T) {
	t.Parallel()
	s := newSender(t, notesBothWays)
	original := s.Other.Share("note", `{}`)
	s.Other.Send(original)
	copied := s.Imports()[original].ID

	for i, c := range []struct {
		filter string
		covers bool
	}{
		{fmt.Sprintf(`,"target_id":%q`, copied), true},
		{fmt.Sprintf(`,"scope_id":%q`, s.Row().IncomingScopeID), true},
		{fmt.Sprintf(`,"scope_id":%q`, s.OrgID), true},
		{fmt.Sprintf(`,"actor_id":%q`, s.Row().PrincipalID()), true},
		{"", true},
		{fmt.Sprintf(`,"target_id":%q`, s.note), false},
		{fmt.Sprintf(`,"scope_id":%q`, s.team), false},
		{fmt.Sprintf(`,"actor_id":%q`, editorID), false},
	} {
		out := s.Store.Call(s.Store.Admin(), "hold.place", `{"name":"h%d"%s}`, i, c.filter)
		warns := strings.Contains(fmt.Sprint(out["warnings"]), "revokes the connector")
		if hasFinding(out, "hold-copies") != c.covers || warns != c.covers {
			t.Errorf("the hold {%s} returns %v, want a finding about copies: %t", c.filter, out, c.covers)
		}

		s.View(func(v *op.View) {
			h, _ := objects.Find(v, copied)
			if got := lifecycle.LoadHolds(v).Protect(h); got != c.covers {
				t.Errorf("the hold {%s} protects the copy: %t, want %t", c.filter, got, c.covers)
			}
		})
		s.Store.Call(s.Store.Admin(), "hold.release", `{"name":"h%d"}`, i)
	}
}

func TestGuardsThatLeaveOutCopies(t *testing.T) {
	t.Parallel()
	s := newSender(t, connector.TermsInput{Receive: []string{"patient"}})

	for name, input := range map[string]string{
		"unique.create": `{"name":"u","type":"patient","paths":["data.n"],"per":"cluster","strict":true}`,
		"contract.set": `{"type":"result","strict":true,` +
			`"schema":{"type":"object","properties":{"of":{"type":"string"}}},` +
			`"references":[{"path":"data.of","type":"patient","on_delete":"restrict"}]}`,
	} {
		if out := s.Store.Call(s.Store.Admin(), name, input); !hasFinding(out, op.CodeCopiesNotCovered) {
			t.Errorf("%s returns %v, want a finding about copies", name, out)
		}
	}
}
