package verbs_test

import (
	"context"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/template"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// verbsUser runs calls and command lines in a store, and keeps the inputs of its commands.
type verbsUser struct {
	t             *testing.T
	store         *testkit.Solo
	token         string
	impersonation urn.ID
	sent          []string
}

func newUser(t *testing.T, s *testkit.Solo, id urn.ID) *verbsUser {
	return &verbsUser{t: t, store: s, token: s.Token(id)}
}

func (u *verbsUser) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if strings.HasSuffix(call.Op, ".create") {
		u.sent = append(u.sent, string(call.Input))
	}
	for _, item := range call.Items {
		u.sent = append(u.sent, string(item.Input))
	}
	own := *call
	own.Token, own.Impersonation = u.token, u.impersonation
	return u.store.Run(ctx, &own)
}

func (u *verbsUser) template(data string) string {
	u.t.Helper()
	return u.store.Call(u, "object.create", `{"type":"template","data":%s}`, data)["id"].(string)
}

// expect runs a command line. It must send the input want, or end with a status other than 0 and print want.
func (u *verbsUser) expect(line, stdin string, status int, want string) {
	u.t.Helper()
	u.sent = nil
	_, err := runOn(u.t, u, stdin, strings.Fields(line)...)
	got := strings.Join(u.sent, " ")
	ok := got == want
	if err != nil {
		var text strings.Builder
		failure.Print(&text, err)
		got, ok = text.String(), strings.Contains(text.String(), want)
	}
	if !ok || failure.Status(err) != status {
		u.t.Errorf("weir %s: status %d with %s\nwant status %d with %s", line, failure.Status(err), got, status, want)
	}
}

func TestTemplateOverrides(t *testing.T) {
	const card = `{"type":"card","reason":"r","data":{"a":{"x":1.10,"y":2},"big":1152921504606846977,"none":null,"text":"{{x}}"}}`
	s := testkit.New(t)
	alice := newUser(t, s, "alice")
	shop := s.Call(alice, "scope.create", `{"name":"Shop"}`)["id"].(string)
	for _, row := range []struct {
		template, line, file string
		status               int
		want                 string
	}{
		{card, `object create --template ID --data {"a":{"y":3.0},"big":null}`, "", 0, `{"type":"card","data":{"a":{"x":1.10,"y":3.0},"none":null,"text":"{{x}}"},"reason":"r"}`},
		{card, `object create --template ID@1 -f -`, "reason: null\ndata: {a: 1, none: null}", 0, `{"type":"card","data":{"a":1,"big":1152921504606846977,"text":"{{x}}"}}`},
		{`{"type":"a","data":{"t":1}}`, `object create --template ID@v1 --type c -f -`, `[{"type":"b"},{"data":{"f":2}}]`, 0, `{"type":"c","data":{"t":1}} {"type":"c","data":{"f":2,"t":1}}`},
		{`{"name":"@/etc/hostname","description":"-"}`, `scope create --template ID`, "", 0, `{"name":"@/etc/hostname","description":"-"}`},
		{`{"name":"a","parent_id":"Shop"}`, `scope create --template ID`, "", 0, `{"name":"a","parent_id":"` + shop + `"}`},
		{`{"id":"alice","name":"laptop"}`, `key create --template ID`, "", 0, `{"id":"alice","name":"laptop"}`},
		{`{"id":"bob","name":"laptop"}`, `key create alice --template ID`, "", 0, `{"id":"alice","name":"laptop"}`},
		{`{"type":"a"}`, `object create --template ID`, "", 2, "--data: must be set"},
		{card, `object create --template ID -f -`, `{"type":null}`, 2, "--type: must be set"},
		{card, `scope create --template ID`, "", 2, `--template (/data): unknown field "data"`},
		{`{"type":"a","data":"@/etc/hostname"}`, `object create --template ID`, "", 2, "--template (/data): must be a JSON object"},
		{card, `object create --template ID --type=`, "", 2, "--type: "},
		{card, `object create --template ID@2`, "", 3, "--template could not be read"},
		{card, `object create --template ID@0`, "", 2, "write obj_"},
		{card, `object create --template ID@`, "", 2, "write obj_"},
		{card, `object create --template= --type a --data {}`, "", 2, "write obj_"},
	} {
		alice.expect(strings.Replace(row.line, "ID", alice.template(row.template), 1), row.file, row.status, row.want)
	}
	in := template.RenderInput{ID: urn.ID(alice.template(card)), Overrides: op.JSON(`{"reason":null,"data":{"a":{"y":3.0}}}`)}
	got := string(testkit.Do(t, alice, template.Render.Call, in).Data)
	if want := `{"data":{"a":{"x":1.10,"y":3.0},"big":1152921504606846977,"none":null,"text":"{{x}}"},"type":"card"}`; got != want {
		t.Errorf("rendered %s, want %s", got, want)
	}
}

func TestTemplateOfAnotherPrincipal(t *testing.T) {
	s := testkit.New(t)
	alice, dan, root := newUser(t, s, "alice"), newUser(t, s, "dan"), &verbsUser{t: t, store: s, token: s.Root}
	id := alice.template(`{"name":"review"}`)
	team := s.Call(alice, "scope.create", `{"name":"Team"}`)["id"].(string)
	s.Call(alice, "scope.add_member", `{"id":%q,"principal_id":"dan","role":"editor"}`, team)
	s.Call(alice, "scope.project", `{"id":%q,"object_id":%q,"level":"write"}`, team, id)
	s.Call(dan, "object.patch", `{"id":%q,"patch":{"members":[{"principal_id":"dan"}]}}`, id)
	alice.expect("environment create --template "+id, "", 2, "then use --template "+id+"@2")
	if len(alice.sent) > 0 {
		t.Errorf("sent %s", alice.sent)
	}
	alice.expect("environment create --template "+id+"@1", "", 0, `{"name":"review"}`)
	alice.expect("environment create --template "+id+"@2", "", 0, `{"name":"review","members":[{"principal_id":"dan"}]}`)

	// Only the caller's own names are looked up.
	s.Call(dan, "object.update", `{"id":%q,"data":{"name":"a","parent_id":"Team"}}`, id)
	alice.expect("scope create --template "+id+"@3", "", 2, "--template (/parent_id): ")
	alice.expect("scope create --template "+id+"@3 --parent-id Team", "", 0, `{"name":"a","parent_id":"`+team+`"}`)
	alice.expect("scope create --template "+id+"@3 -f -", "{\"name\":\"b\",\"parent_id\":\"Team\"}", 0, `{"name":"b","parent_id":"`+team+`"}`)

	impersonation := s.Call(root, "impersonation.start", `{"user_id":"alice","reason":"repairs her template","mode":"write"}`)["id"].(string)
	root.impersonation = urn.ID(impersonation)
	alice.expect("scope create --template "+root.template(`{"name":"c"}`), "", 2, "written by root")
}

// The history that render reads is limited, and a longer one may contain changes of others.
func TestTemplateWithLongHistory(t *testing.T) {
	s := testkit.New(t)
	alice := newUser(t, s, "alice")
	id := alice.template(`{}`)
	for range 17 {
		s.Call(alice, "object.update", `{"id":%q,"data":{"x":%q}}`, id, strings.Repeat("x", 250<<10))
	}
	s.Call(alice, "object.update", `{"id":%q,"data":{"name":"a"}}`, id)
	alice.expect("scope create --template "+id, "", 2, id+"@19")
}
